/* Fuzzes encrypted datagrams: somebody without the key sits between two members, and damages, repeats, delays, drops
 * and invents packets. That person can cut them off from each other, but not make them believe anything. Once left in
 * peace, they agree again. */
#include <string.h>

#include "fuzz/input.h"
#include "fuzz/wire.h"
#include "node/core/state.h"

enum { STEPS_MOST = 100, SENT_EVENTS_MAX = 32 };

static const unsigned char keys[2 * SELKIE_KEY_SIZE] = {1, 2, 3, [SELKIE_KEY_SIZE] = 4, 5, 6};

static struct {
    struct wire wire;
    unsigned events;                             /* that were sent; the name of each is its number */
    unsigned heard[WIRE_NODES][SENT_EVENTS_MAX]; /* how often */
} world;

/* ---- What must hold ---- */

static void hear(struct host *host, const struct selkie_node_event *event) {
    unsigned number = (unsigned)event->name[0] - 'A';
    FUZZ_MUST(event->name[1] == '\0' && number < world.events);
    FUZZ_MUST(event->payload_size == number && event->time > 0);
    FUZZ_MUST(++world.heard[host - world.wire.hosts][number] == 1);
}

/* There is nobody else, and nobody leaves. */
static void see_change(struct host *host, enum selkie_node_change change, const struct selkie_node_member *member) {
    struct selkie_inet other = host_address(host == world.wire.hosts ? 2 : 1);
    FUZZ_MUST(selkie_inet_same_address(&member->address, &other));
    FUZZ_MUST(*member->name == '\0' && *member->tags == '\0');
    FUZZ_MUST(change != SELKIE_NODE_LEFT && change != SELKIE_NODE_NAME_TAKEN);
}

static void must_agree(void) {
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        struct selkie_inet other = host_address(2 - i);
        struct selkie_node_member member;
        FUZZ_MUST(selkie_node_find(world.wire.hosts[i].node, &other, &member));
        FUZZ_MUST(member.status == SELKIE_MEMBER_ALIVE);
    }
}

/* ---- What the attacker does ---- */

static void damage(struct datagram *datagram, struct input *input) {
    unsigned place = input_u16(input), bits = input_u8(input);
    if (place < datagram->size) {
        datagram->bytes[place] ^= (unsigned char)bits;
    } else {
        datagram->size = bits < datagram->size ? datagram->size - bits : 0;
    }
}

/* One that was sent before, from anywhere, to either of them. */
static void repeat(struct input *input, bool damaged) {
    struct datagram datagram = world.wire.sent[input_u8(input) % WIRE_DATAGRAMS];
    unsigned ends = input_u8(input);
    datagram.from = host_address(1 + ends % 3);
    datagram.to = host_address(1 + ends / 3 % WIRE_NODES);
    if (damaged) {
        damage(&datagram, input);
    }
    wire_deliver(&world.wire, &datagram);
}

static void invent(struct input *input) {
    struct datagram datagram = {.from = host_address(input_u8(input)), .to = host_address(1)};
    datagram.size = input_copy(input, datagram.bytes, input_u8(input));
    wire_deliver(&world.wire, &datagram);
}

static void send_event(struct host *host) {
    const char name[2] = {(char)('A' + world.events), '\0'};
    if (world.events < SENT_EVENTS_MAX) {
        world.events++;
        if (selkie_node_send_event(host->node, name, keys, world.events - 1) != 0) {
            world.events--;
        }
    }
}

/* Deliver the next datagram, damaged or not, or drop it. */
static void pass_on(struct input *input, unsigned how) {
    struct datagram *next = wire_take(&world.wire);
    if (next && how == 1) {
        damage(next, input);
    }
    if (next && how > 0) {
        wire_deliver(&world.wire, next);
    }
}

static void step(struct input *input) {
    unsigned byte = input_u8(input), what = byte % 16, more = byte / 16;
    if (what < 6) {
        pass_on(input, what);
    } else if (what < 9) {
        repeat(input, what == 8);
    } else if (what == 9) {
        invent(input);
    } else if (what == 10) {
        send_event(&world.wire.hosts[more % WIRE_NODES]);
    } else if (what == 11) {
        wire_run(&world.wire, SELKIE_MS(200));
    } else if (what == 15 && more < WIRE_NODES) {
        sent_new_session(world.wire.hosts[more].node, 0); /* as a machine does that was restored from a VM snapshot */
    } else {
        wire_wait(&world.wire, SELKIE_MS(1) << more);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    struct selkie_node_options options;
    memset(&world, 0, sizeof world);
    SELKIE_INIT(&options);
    options.keys = keys;
    options.key_count = 1 + input_u8(&input) % 2;
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        world.wire.hosts[i].heard = hear;
        world.wire.hosts[i].changed = see_change;
    }
    wire_begin(&world.wire, &options);
    must_agree();
    for (unsigned i = 0; i < STEPS_MOST && input.left > 0; i++) {
        step(&input);
    }
    wire_run(&world.wire, SELKIE_S(20));
    must_agree();
    wire_end(&world.wire);
    return 0;
}
