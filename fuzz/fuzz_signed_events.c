/* Fuzzes what a peer can send a node with a credential: events, which it can sign, revocations, which it cannot, and
 * their sums. The host gets only events that the peer may send, and the node holds only authentic revocations. */
#include <stdio.h>
#include <string.h>

#include "fuzz/host.h"
#include "fuzz/input.h"
#include "node/call.h"
#include "node/core/state.h"
#include "node/events/repair.h"
#include "node/queries/builtin/inspect.h"

enum { STEPS_MAX = 40, TEXT_MAX = 300 };

static const unsigned char authority[SELKIE_AUTHORITY_SIZE] = {1};
static struct host target, hostile;

static void start(struct host *host, unsigned number, const char *name, const char *rights) {
    const unsigned char secret[64] = {(unsigned char)number};
    char credential[SELKIE_CREDENTIAL_SIZE];
    struct selkie_node_options options;
    SELKIE_INIT(&options);
    FUZZ_MUST(selkie_credential_issue(credential, authority, name, rights, 1, secret) == NULL);
    options.credential = credential;
    options.address = host_address(number);
    host->now = SELKIE_S(1000);
    host->random = number;
    host_start(host, &options);
}

static void check_event(struct host *host, const struct selkie_node_event *event) {
    (void)host;
    FUZZ_MUST(strcmp(event->certified_name, "b") == 0 && event->name[0] == 'e');
    FUZZ_MUST(((const char *)event->payload)[event->payload_size] == '\0');
}

static void handle(payload_handler *handler, const unsigned char *payload, size_t size) {
    struct certified_peer peer = {.certificate = *trust_own(hostile.node), .address = host_address(2)};
    call_begin(target.node)->peer = &peer;
    handler(target.node, &peer.address, payload, size);
    target.node->peer = NULL;
    call_end(target.node, 0);
}

/* `changed` is the offset of a byte to change after signing, if the event is that long. */
static void send_event(uint8_t kind, size_t changed, const uint8_t *text, size_t size) {
    unsigned char payload[3 + EVENT_MAX] = {PAYLOAD_EVENTS};
    struct event_header head = {.kind = kind % EVENT_KIND_SIGNED,
                                .time = target.node->events.clock + 1,
                                .sender = *node_self(hostile.node),
                                .text = text,
                                .text_size = size};
    const size_t event_size = event_encode(hostile.node, payload + 3, &head);
    selkie_put_u16(&(struct selkie_writer){payload + 1, 2, false}, (uint16_t)event_size);
    if (changed < event_size) {
        payload[3 + changed] ^= 0x40;
    }
    handle(event_repair_receive_events, payload, 3 + event_size);
}

/* Revokes `count` names, of which the first is the peer's if `first` is 1. */
static void send_revocations(unsigned first, unsigned count, size_t changed) {
    unsigned char payload[PAYLOAD_MAX] = {PAYLOAD_REVOCATIONS};
    struct selkie_writer writer = {payload + 1, sizeof payload - 1, false};
    for (unsigned i = first; i < first + count; i++) {
        const char name[] = {(char)('a' + i % 26), '\0'};
        char text[SELKIE_CREDENTIAL_SIZE];
        const char *next = text;
        struct revocation_line line;
        FUZZ_MUST(selkie_revocation_issue(text, authority, name, 2) == NULL);
        FUZZ_MUST(revocation_parse_next(&next, &line) == PARSE_READ);
        selkie_put_u64(&writer, trust_own(hostile.node)->authority);
        selkie_put(&writer, line.revocation.bytes, line.revocation.size);
    }
    if (changed < sizeof payload) {
        payload[changed] ^= 1;
    }
    handle(revocations_receive, payload, sizeof payload - writer.left);
}

static void send_summary(uint8_t form, bool is_trusted, const uint8_t *bytes, size_t size) {
    unsigned char payload[2 + 8 + TEXT_MAX] = {PAYLOAD_REVOCATION_SUMS, form};
    struct selkie_writer writer = {payload + 2, sizeof payload - 2, false};
    selkie_put_u64(&writer, is_trusted ? trust_own(hostile.node)->authority : 0);
    selkie_put(&writer, bytes, size);
    handle(revocations_receive_summary, payload, sizeof payload - writer.left);
}

static void ask_for_revocation(bool is_trusted, const uint8_t *bytes, size_t size) {
    char text[SELKIE_FINGERPRINT_SIZE + TEXT_MAX] = "", answer[200];
    authority_fingerprint(is_trusted ? trust_own(hostile.node)->authority : 0, text);
    memcpy(text + strlen(text), bytes, size);
    const struct selkie_node_incoming_query query = {.payload = text, .payload_size = strlen(text)};
    FUZZ_MUST(credential_query_answer(target.node, &query, answer, sizeof answer) <= sizeof answer);
}

/* A Known, or an Ask that ends with the right generation. */
static void send_repair(bool is_ask, const uint8_t *bytes, size_t size) {
    unsigned char payload[1 + TEXT_MAX + 8] = {is_ask ? PAYLOAD_ASK : PAYLOAD_KNOWN};
    struct selkie_writer writer = {payload + 1, sizeof payload - 1, false};
    selkie_put(&writer, bytes, size);
    selkie_put_u64(&writer, selkie_inet_generation(node_self(target.node)));
    handle(is_ask ? event_repair_receive_ask : event_repair_receive_known, payload, sizeof payload - writer.left);
}

static void step(struct input *input) {
    const unsigned what = input_u8(input) % 5;
    const uint8_t number = (uint8_t)input_u8(input);
    const size_t changed = input_u16(input);
    size_t size = input_u16(input) % TEXT_MAX;
    const uint8_t *bytes = input_bytes(input, &size);
    if (what == 0) {
        send_event(number, changed, bytes, size);
    } else if (what == 1) {
        send_revocations(number % 32, 1 + number / 32, changed);
    } else if (what == 2) {
        send_summary(number, changed != 0, bytes, size);
    } else if (what == 3) {
        ask_for_revocation(changed != 0, bytes, size);
    } else if (size > 0) {
        send_repair(number % 2 == 0, bytes, size);
    } else {
        target.now += SELKIE_MS(100) * number;
        selkie_node_wake(target.node);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    struct selkie_cursor cursor = {0};
    struct selkie_revocation revocation;
    target = (struct host){.heard = check_event};
    hostile = (struct host){0};
    start(&target, 1, "a", "all");
    start(&hostile, 2, "b", "event:e*");
    for (unsigned i = 0; i < STEPS_MAX && input.left > 0; i++) {
        step(&input);
    }
    while (selkie_node_next_revocation(target.node, &cursor, &revocation)) {
        FUZZ_MUST(revocation.before == 2 && strlen(revocation.name) == 1);
    }
    host_end(&target);
    host_end(&hostile);
    return 0;
}
