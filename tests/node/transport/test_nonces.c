/* A machine that is restored from a snapshot never encrypts two different datagrams under one nonce. fork takes the
 * snapshot while the node sends a datagram. The copy then has other random numbers, another time and other messages. */
#define _DEFAULT_SOURCE
#include "node/fixture.h"

#include "node/keys/keys.h"

#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/test.h"

enum { NONCE_AT = 2, NONCE_SIZE = 24, SNAPSHOTS = 24, LOGGED_MAX = 200 };

struct history {
    size_t count;
    struct datagram datagrams[LOGGED_MAX];
};

static const unsigned char key[SELKIE_KEY_SIZE] = {1};
static struct history *histories; /* shared with the copies: the original's, and one for each snapshot */
static unsigned self;             /* the index of this process in `histories` */

static void take_snapshot(unsigned number) {
    int status;
    pid_t copy = fork();
    if (copy == 0) {
        self = number;
        network.members[0].random += number;
        network.now += number;
        return;
    }
    assert_int_equal(waitpid(copy, &status, 0), copy);
    assert_int_equal(status, 0);
}

static bool log_datagram(struct network *unused, struct datagram *datagram) {
    struct history *history = &histories[self];
    (void)unused;
    if (selkie_inet_same_address(&datagram->from, &network.members[0].address) && history->count < LOGGED_MAX) {
        history->datagrams[history->count++] = *datagram;
        if (self == 0 && history->count <= SNAPSHOTS) {
            take_snapshot((unsigned)history->count);
        }
    }
    return true;
}

/* Messages come in pairs without time between them, so a nonce that depends on the clock would repeat. */
static void send_messages(void) {
    static unsigned char payload[5000];
    const struct selkie_node_message message = {
        .struct_size = sizeof message, .payload = payload, .payload_size = sizeof payload};
    for (unsigned i = 0; i < 8; i++) {
        memset(payload, (int)self, sizeof payload);
        if (selkie_node_send(network.members[0].node, &network.members[1].address, &message) != 0) {
            _exit(1);
        }
        if (i % 2 == 1) {
            network_run(&network, SELKIE_MS(20));
        }
    }
}

/* Returns how many nonces the two have in common. */
static unsigned check_common_nonces(const struct history *one, const struct history *other) {
    unsigned count = 0;
    for (const struct datagram *a = one->datagrams; a < one->datagrams + one->count; a++) {
        for (const struct datagram *b = other->datagrams; b < other->datagrams + other->count; b++) {
            if (a != b && memcmp(a->bytes + NONCE_AT, b->bytes + NONCE_AT, NONCE_SIZE) == 0) {
                assert_int_equal(a->size, b->size);
                assert_int_equal(memcmp(a->bytes, b->bytes, a->size), 0);
                count++;
            }
        }
    }
    return count;
}

/* Rules: P31.4 */
TEST(a_restored_machine_repeats_a_nonce_only_with_the_same_datagram) {
    const size_t size = (SNAPSHOTS + 1) * sizeof *histories;
    unsigned repeated = 0;
    histories = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_ptr_not_equal(histories, MAP_FAILED);
    network_init(&network, 2, 1);
    network.options.keys = key;
    network.options.key_count = 1;
    network.on_message = ignore_message;
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    network.on_datagram = log_datagram;
    send_messages();
    if (self != 0) {
        _exit(0);
    }
    assert_true(histories[0].count > SNAPSHOTS);
    for (unsigned i = 0; i <= SNAPSHOTS; i++) {
        assert_int_equal(check_common_nonces(&histories[i], &histories[i]), 0);
        for (unsigned j = 0; j < i; j++) {
            repeated += check_common_nonces(&histories[i], &histories[j]);
        }
    }
    assert_true(repeated > 0); /* some snapshots were in the middle of a burst */
    network_free(&network);
    munmap(histories, size);
}
