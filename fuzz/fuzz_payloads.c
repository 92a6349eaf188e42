/* Fuzzes every kind of payload without knowing its format: two members use all features, and the payloads that they
 * really send are truncated, changed and extended on their way. They are then sealed again, as a member with the key
 * could. The members also get the queries that nodes answer themselves, with any text. Whatever arrives, a node neither
 * crashes nor leaks, and what it tells its host is well-formed (host.c).
 *
 * The first byte of the input chooses options, and the rest is steps. */
#include "fuzz/input.h"
#include "fuzz/wire.h"
#include "node/core/state.h"
#include "node/transport/envelope.h"

#include "tests/common/node_calls.h"

enum { STEPS_MAX = 60, WAIT_TICKS_MAX = 40, TEXT_MAX = 255 };
enum { ENCRYPTED = 1, CANDIDATES = 2, QUORUM = 4, PLAINTEXT_TOO = 8, NAMED_ELECTION = 16, LONG_LEASE = 32 };
enum action { TRUNCATE, TRUNCATE_EVERYWHERE, FLIP_BITS, REPLACE_TAIL, INVENT, REPLAY, RUN, QUERY, USE, ACTION_COUNT };

#define TICK SELKIE_MS(50)

static struct wire wire;

static void confirm(struct host *host, const struct selkie_node_message *message) {
    selkie_node_confirm(host->node, message->id);
}

static selkie_node *node_at(const struct selkie_inet *address) {
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        struct selkie_inet own = host_address(1 + i);
        if (selkie_inet_same_address(&own, address)) {
            return wire.hosts[i].node;
        }
    }
    return NULL;
}

/* ---- Payloads on their way ---- */

struct payload {
    struct selkie_inet from, to;
    unsigned char bytes[PAYLOAD_MAX];
    size_t size;
};

static bool open_if_kind(const struct datagram *datagram, unsigned kind, struct payload *payload) {
    struct opened opened;
    selkie_node *receiver = node_at(&datagram->to);
    if (receiver == NULL || !envelope_open(receiver, &datagram->from, datagram->bytes, datagram->size, &opened) ||
        opened.payload[0] != kind) {
        return false;
    }
    *payload = (struct payload){.from = datagram->from, .to = datagram->to, .size = opened.size};
    memcpy(payload->bytes, opened.payload, opened.size);
    return true;
}

/* Let the nodes run until one sends a payload of this kind, and take it off the wire. */
static bool intercept(unsigned kind, struct payload *payload) {
    for (unsigned tick = 0; tick < WAIT_TICKS_MAX; tick++) {
        for (const struct datagram *datagram; (datagram = wire_take(&wire)) != NULL;) {
            if (open_if_kind(datagram, kind, payload)) {
                return true;
            }
            wire_deliver(&wire, datagram);
        }
        wire_wait(&wire, TICK);
    }
    return false;
}

/* Seal the first `size` bytes, and deliver them before all that waits. */
static void inject(const struct payload *payload, size_t size) {
    if (size == 0 || size > HOST_DATAGRAM_MOST - SEALED_OVERHEAD) {
        return;
    }
    envelope_send(node_at(&payload->from), &payload->to, payload->bytes, size);
    wire_deliver(&wire, &wire.sent[--wire.count % WIRE_DATAGRAMS]);
}

static void tamper(enum action action, struct input *input) {
    struct payload payload;
    unsigned kind = input_u8(input), offset = input_u8(input), value = input_u8(input);
    if (!intercept(kind, &payload)) {
        return;
    }
    offset %= (unsigned)payload.size;
    if (action == TRUNCATE) {
        payload.size = offset;
    } else if (action == FLIP_BITS) {
        payload.bytes[offset] ^= (unsigned char)value;
    } else if (action == REPLACE_TAIL) {
        payload.size = offset + input_copy(input, payload.bytes + offset, value);
    }
    for (size_t size = 1; action == TRUNCATE_EVERYWHERE && size < payload.size && size <= TEXT_MAX; size++) {
        inject(&payload, size);
    }
    inject(&payload, payload.size);
}

static void invent(unsigned sender, struct input *input) {
    struct payload payload = {.from = host_address(1 + sender), .to = host_address(2 - sender)};
    payload.size = input_copy(input, payload.bytes, input_u8(input));
    inject(&payload, payload.size);
}

/* ---- What the programs do ---- */

static void send_query(selkie_node *node, struct input *input) {
    static const char *const names[] = {"selkie:keys",  "selkie:rtt",     "selkie:view", "selkie:services",
                                        "selkie:reach", "selkie:unknown", "echo"};
    static const char *const tags[] = {NULL, "weight\0", "weight=7\0"};
    unsigned choice = input_u8(input);
    unsigned char text[TEXT_MAX];
    struct selkie_node_query query;
    uint64_t number;
    SELKIE_INIT(&query);
    query.name = names[choice % 8 % (sizeof names / sizeof *names)];
    query.tags = tags[choice / 8 % (sizeof tags / sizeof *tags)];
    query.names = choice >= 248 ? "nobody\0" : NULL;
    query.payload = text;
    query.payload_size = input_copy(input, text, input_u8(input));
    (void)!selkie_node_send_query(node, &query, &number);
}

static void send_message(selkie_node *node, struct input *input) {
    static const unsigned char zeros[TEXT_MAX * 16];
    struct selkie_node_message message;
    unsigned size = input_u8(input);
    SELKIE_INIT(&message);
    message.name = "message";
    message.payload = zeros;
    message.payload_size = (size_t)size * 16;
    (void)!(size % 2 == 0 ? selkie_node_send_to_all(node, &message)
                          : selkie_node_send_to_owner(node, &size, sizeof size, NULL, &message));
}

static void set_weight(selkie_node *node, struct input *input) {
    char weight[8] = "";
    struct selkie_inet owner;
    (void)input_copy(input, weight, input_u8(input) % sizeof weight);
    (void)!selkie_node_set_tag(node, "weight", weight);
    FUZZ_MUST(selkie_node_owners(node, "key", 3, NULL, &owner, 1) <= 1);
}

/* Member data as another version, or a malicious member, could have it. */
static void forge_data(selkie_node *node, struct input *input) {
    unsigned char data[TEXT_MAX];
    size_t size = input_copy(input, data, input_u8(input));
    (void)!selkie_set_data(node->engine, data, size);
}

static void join_named_election(selkie_node *node, uint32_t quorum, uint64_t lease_us) {
    const struct selkie_node_election_options options = {.struct_size = sizeof options,
                                                         .name = "db",
                                                         .quorum = quorum,
                                                         .stop_timeout_us = SELKIE_S(1),
                                                         .lease_us = lease_us};
    (void)!selkie_node_join_election(node, &options);
}

static void use_elections(selkie_node *node, unsigned call) {
    struct selkie_node_election election = {.term = 0};
    (void)selkie_node_election(node, "db", &election);
    if (call < 3) {
        (void)!vote_in(node, ELECTION, call == 0 ? WIRE_NODES + 1 : call);
    } else if (call == 3) {
        (void)!selkie_node_leave_election(node, ELECTION);
    } else if (call < 7) {
        join_named_election(node, call == 4 ? WIRE_NODES + 1 : call - 4, 0);
    } else if (call == 7) {
        (void)!selkie_node_leave_election(node, "db");
    } else if (call == 8) {
        (void)!selkie_node_transfer_leader(node, "db", NULL);
    } else if (call == 9) {
        selkie_node_confirm_stop(node, "db", election.term);
    } else if (call == 10) {
        (void)!selkie_node_step_down(node, "db", election.term);
    } else {
        (void)!selkie_node_set_candidate(node, "db", call % 2 == 0);
    }
}

static void use(unsigned index, struct input *input) {
    selkie_node *node = wire.hosts[index].node;
    struct selkie_inet other = host_address(2 - index);
    unsigned feature = input_u8(input) % 9;
    if (feature == 0) {
        (void)!selkie_node_send_event(node, "event", "payload", 7);
    } else if (feature == 1) {
        send_message(node, input);
    } else if (feature == 2) {
        set_weight(node, input);
    } else if (feature == 3) {
        (void)!selkie_node_ping(node, &other);
    } else if (feature == 4) {
        (void)!offer_service(node, "web", 80, input_u8(input) % 2 == 0);
    } else if (feature == 5) {
        use_elections(node, input_u8(input) % 13);
    } else if (feature == 6) {
        selkie_node_unreachable(node, &other);
    } else if (feature == 7) {
        (void)!selkie_node_leave(node, SELKIE_S(5));
    } else {
        forge_data(node, input);
    }
}

/* ---- A run ---- */

static void step(struct input *input) {
    unsigned byte = input_u8(input), index = byte / 16 % WIRE_NODES;
    enum action action = (enum action)(byte % 16 % ACTION_COUNT);
    if (action == INVENT) {
        invent(index, input);
    } else if (action == REPLAY) {
        wire_deliver(&wire, &wire.sent[input_u8(input) % WIRE_DATAGRAMS]);
    } else if (action == RUN) {
        wire_run(&wire, TICK << byte / 32);
    } else if (action == QUERY) {
        send_query(wire.hosts[index].node, input);
    } else if (action == USE) {
        use(index, input);
    } else {
        tamper(action, input);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1, 2, 3};
    struct input input = {bytes, size};
    struct selkie_node_options options;
    unsigned flags = input_u8(&input);
    memset(&wire, 0, sizeof wire);
    SELKIE_INIT(&options);
    options.trusted_network = true;
    options.keys = key;
    options.key_count = flags & ENCRYPTED ? 1 : 0;
    options.plaintext = flags & PLAINTEXT_TOO ? SELKIE_PLAINTEXT_ACCEPT : SELKIE_PLAINTEXT_REFUSE;
    options.propagation_every_us = SELKIE_S(1);
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        wire.hosts[i].received = confirm;
    }
    wire_begin(&wire, &options);
    for (unsigned i = 0; i < WIRE_NODES && (flags & CANDIDATES) != 0; i++) {
        FUZZ_MUST(vote_in(wire.hosts[i].node, ELECTION, flags & QUORUM ? WIRE_NODES : 1) == 0);
    }
    for (unsigned i = 0; i < WIRE_NODES && (flags & NAMED_ELECTION) != 0; i++) {
        join_named_election(wire.hosts[i].node, flags & QUORUM ? WIRE_NODES : 1, flags & LONG_LEASE ? SELKIE_S(5) : 0);
    }
    for (unsigned i = 0; i < STEPS_MAX && input.left > 0; i++) {
        step(&input);
    }
    wire_run(&wire, SELKIE_S(1));
    wire_end(&wire);
    return 0;
}
