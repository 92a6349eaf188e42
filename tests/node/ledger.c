#include "ledger.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

#include "selkie/codec.h"

struct ledger ledger;

static char text[6 * LEDGER_MESSAGES];

/* Returns LEDGER_MEMBERS for an address that its member has moved away from. */
static unsigned member_at(const struct selkie_inet *address) {
    for (unsigned i = 0; i < ledger.network.count; i++) {
        if (selkie_inet_same_address(&ledger.network.members[i].address, address)) {
            return i;
        }
    }
    return LEDGER_MEMBERS;
}

static void record_message(struct member *member, const struct selkie_node_message *message) {
    unsigned index = (unsigned)(member - ledger.network.members);
    struct ledger_process *process = &ledger.processes[index];
    for (uint32_t i = 0; i < process->count; i++) {
        assert_int_not_equal(process->received[i].number, message->number);
    }
    assert_true(process->count < LEDGER_MESSAGES);
    process->received[process->count].number = message->number;
    process->received[process->count].id = message->id;
    process->received[process->count++].redeliveries = message->redeliveries;
    if (!process->is_slow) {
        ledger_confirm(index, LEDGER_MESSAGES);
    }
}

static void record_loss(struct member *member, const struct selkie_inet *receiver, int why,
                        const struct selkie_node_message *message) {
    assert_ptr_equal(member, &ledger.network.members[0]);
    for (uint32_t i = 0; i < ledger.lost_count; i++) {
        assert_false(ledger.lost[i].number == message->number && ledger.lost[i].receiver == member_at(receiver));
    }
    assert_true(ledger.lost_count < LEDGER_MESSAGES);
    ledger.lost[ledger.lost_count].number = message->number;
    ledger.lost[ledger.lost_count].receiver = member_at(receiver);
    ledger.lost[ledger.lost_count++].why = why;
}

void ledger_init(unsigned members) {
    memset(&ledger, 0, sizeof ledger);
    network_init(&ledger.network, members, 1);
    ledger.network.on_message = record_message;
    ledger.network.on_lost = record_loss;
    ledger.network.confirms_messages = true;
}

void ledger_start(void) {
    for (unsigned i = 0; i < ledger.network.count; i++) {
        if (ledger_node(i) == NULL) {
            network_start(&ledger.network, i, "10.0.0.1");
        }
    }
    assert_true(network_until_agreed(&ledger.network, SELKIE_S(5)) <= SELKIE_S(5));
    ledger_run(SELKIE_S(10));
}

void ledger_restart(unsigned member) {
    network_crash(&ledger.network, member);
    ledger.processes[member].count = ledger.processes[member].confirmed = 0;
    network_start(&ledger.network, member, "10.0.0.1,10.0.0.2");
}

void ledger_run(uint64_t duration_us) {
    network_run(&ledger.network, duration_us);
}

void ledger_pause(unsigned member, uint64_t duration_us) {
    ledger.network.members[member].paused_until = ledger.network.now + duration_us;
}

void ledger_move(unsigned member, const char *address) {
    struct selkie_inet *own = &ledger.network.members[member].address;
    uint64_t generation = selkie_inet_generation(own);
    *own = network_address(address);
    selkie_inet_set_generation(own, generation + 1);
    assert_int_equal(selkie_node_move(ledger_node(member), own), 0);
}

void ledger_free(void) {
    network_free(&ledger.network);
}

int ledger_tear_down(void **state) {
    (void)state;
    ledger_free();
    return 0;
}

selkie_node *ledger_node(unsigned member) {
    return ledger.network.members[member].node;
}

struct selkie_node_stats ledger_stats(unsigned member) {
    struct selkie_node_stats stats;
    selkie_node_get_stats(ledger_node(member), &stats);
    return stats;
}

uint32_t ledger_key(const char *owners) {
    struct selkie_inet found[LEDGER_MEMBERS];
    for (uint32_t key = 0;; key++) {
        size_t count = selkie_node_owners(ledger_node(0), &key, sizeof key, NULL, found, LEDGER_MEMBERS), same = 0;
        assert_true(count >= strlen(owners));
        while (owners[same] != '\0' && member_at(&found[same]) == (unsigned)(owners[same] - '0')) {
            same++;
        }
        if (owners[same] == '\0') {
            return key;
        }
    }
}

static struct selkie_node_message next_message(size_t size) {
    static const char payload[SELKIE_NODE_MESSAGE_MAX];
    return (struct selkie_node_message){.struct_size = sizeof(struct selkie_node_message),
                                        .number = ++ledger.sent,
                                        .payload = payload,
                                        .payload_size = size};
}

static int count_unless_refused(int error) {
    ledger.sent -= error != 0;
    return error;
}

int ledger_send(unsigned to, size_t size) {
    const struct selkie_node_message message = next_message(size);
    return count_unless_refused(selkie_node_send(ledger_node(0), &ledger.network.members[to].address, &message));
}

int ledger_send_to_owner(uint32_t key, size_t size) {
    const struct selkie_node_message message = next_message(size);
    return count_unless_refused(selkie_node_send_to_owner(ledger_node(0), &key, sizeof key, NULL, &message));
}

int ledger_send_to_all(size_t size) {
    const struct selkie_node_message message = next_message(size);
    return count_unless_refused(selkie_node_send_to_all(ledger_node(0), &message));
}

void ledger_confirm(unsigned member, uint32_t count) {
    struct ledger_process *process = &ledger.processes[member];
    for (; count > 0 && process->confirmed < process->count; count--) {
        selkie_node_confirm(ledger_node(member), process->received[process->confirmed++].id);
    }
}

static void append_number(uint32_t number) {
    size_t used = strlen(text);
    snprintf(text + used, sizeof text - used, "%s%u", used > 0 ? " " : "", (unsigned)number);
}

const char *ledger_received(unsigned member) {
    text[0] = '\0';
    for (uint32_t i = 0; i < ledger.processes[member].count; i++) {
        append_number(ledger.processes[member].received[i].number);
    }
    return text;
}

const char *ledger_lost(int why) {
    text[0] = '\0';
    for (uint32_t i = 0; i < ledger.lost_count; i++) {
        if (ledger.lost[i].why == why) {
            append_number(ledger.lost[i].number);
        }
    }
    return text;
}

bool ledger_is_payload(const struct datagram *datagram, int kind) {
    return datagram->bytes[0] == SELKIE_CLUSTER_MARK && datagram->bytes[SELKIE_CLUSTER_PREFIX] == kind;
}
