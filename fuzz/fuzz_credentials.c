/* Fuzzes the text of credentials and revocations, and the pairwise sessions of two nodes. The target has the gate key,
 * and the sessions of the first node. A node opens a session only with a certificate of the other. */
#include "fuzz/input.h"
#include "fuzz/wire.h"
#include "node/core/state.h"
#include "node/transport/envelope.h"
#include "node/transport/pairwise/session.h"

enum { STEPS_MAX = 40, TEXT_MAX = 4 * SELKIE_CREDENTIAL_SIZE };

static const unsigned char authority[SELKIE_AUTHORITY_SIZE] = {1}, secrets[WIRE_NODES][64] = {{2}, {3}};
static char credentials[WIRE_NODES][SELKIE_CREDENTIAL_SIZE], revocation[SELKIE_CREDENTIAL_SIZE];
static struct wire wire;

static void issue_once(void) {
    if (revocation[0] == '\0') {
        FUZZ_MUST(selkie_credential_issue(credentials[0], authority, "a", "owner", 1, secrets[0]) == NULL);
        FUZZ_MUST(selkie_credential_issue(credentials[1], authority, "*.b", "service:a-rather-long-name*,tag:zone=*", 1,
                                          secrets[1]) == NULL);
        FUZZ_MUST(selkie_revocation_issue(revocation, authority, "a", 2) == NULL);
    }
}

/* ---- Text ---- */

/* The bytes 1 to 3 stand for lines that the fuzzer could not find. */
static void expand_text(char text[TEXT_MAX], struct input *input) {
    text[0] = '\0';
    for (size_t length = 0; input->left > 0 && length < TEXT_MAX - SELKIE_CREDENTIAL_SIZE; length = strlen(text)) {
        const char byte[2] = {(char)input_u8(input)};
        const char *const pieces[] = {byte, credentials[0], credentials[1], revocation};
        if (byte[0] == 4 && length > 0) { /* and this changes an earlier byte */
            const size_t at = input_u16(input) % length;
            text[at] = (char)input_u8(input);
        } else {
            snprintf(text + length, TEXT_MAX - length, "%s", pieces[byte[0] > 0 && byte[0] < 4 ? byte[0] : 0]);
        }
    }
}

static void read_text(struct input *input) {
    char text[TEXT_MAX], errmsg[SELKIE_ERRMSG_SIZE];
    struct selkie_credential_info info;
    expand_text(text, input);
    if (selkie_credential_read(&info, text, revocation) == NULL && info.name[0] != '\0') {
        FUZZ_MUST(info.serial == 1 && info.is_revoked == (strcmp(info.name, "a") == 0));
        FUZZ_MUST(!selkie_rights_allow(info.rights, "all") && !selkie_rights_allow(info.rights, "tag:owner-id=x"));
    }
    FUZZ_MUST(selkie_credential_read(&info, credentials[1], text) == NULL && !info.is_revoked);
    FUZZ_MUST(selkie_credential_read(&info, credentials[0], text) == NULL);
    if (selkie_rights_validate(text, errmsg) == NULL && strchr(text, ',') == NULL && strcmp(text, "none") != 0) {
        FUZZ_MUST(selkie_rights_allow(text, text) || strstr(text, "owner-id=") != NULL);
    }
    (void)selkie_rights_allow(text, "store-read");
    (void)certified_name_covers("*.b", text);
}

/* ---- Sessions ---- */

static void deliver_gated(struct datagram *datagram, const unsigned char *message, size_t size) {
    selkie_node *node = wire.hosts[0].node;
    gate_seal(node, trust_own(node)->authority, datagram->bytes, message, size);
    datagram->size = size + SEALED_OVERHEAD;
    wire_deliver(&wire, datagram);
}

/* Delivers a changed copy of the next datagram, and then the original. The change is inside the gate if there is one. */
static void change_next(struct input *input) {
    const struct datagram *next = wire_take(&wire);
    const size_t at = input_u16(input), cut = input_u8(input);
    const unsigned char mask = (unsigned char)input_u8(input);
    unsigned char message[DATAGRAM_MAX];
    struct gated gated;
    if (next == NULL) {
        return;
    }
    struct datagram original = *next, changed = *next;
    if (gate_open(wire.hosts[0].node, changed.bytes, changed.size, message, &gated)) {
        message[at % gated.size] ^= mask;
        deliver_gated(&changed, message, gated.size - cut % gated.size);
    } else {
        changed.bytes[at % changed.size] ^= mask;
        changed.size -= cut % changed.size;
        wire_deliver(&wire, &changed);
    }
    wire_wait(&wire, 0);
    wire_deliver(&wire, &original);
    wire_wait(&wire, 0);
}

static void send_input(struct input *input, bool is_gated) {
    struct datagram datagram = {.from = host_address(1), .to = host_address(2)};
    unsigned char payload[PAYLOAD_MAX] = {0};
    const size_t size = 1 + input_u16(input) % (HOST_DATAGRAM_MOST - ENVELOPE_MAX), given = input_u8(input);
    (void)input_copy(input, payload, given);
    if (is_gated) {
        deliver_gated(&datagram, payload, size);
    } else {
        envelope_send(wire.hosts[0].node, &datagram.to, payload, size);
    }
}

/* As a restart of the second node, or a restore of the first from a VM snapshot would. */
static void damage_session(unsigned how) {
    const struct selkie_inet other = host_address(2 - how % 2);
    struct pairwise_session *session = pairwise_session_at(wire.hosts[how % 2].node, &other, true);
    if (session != NULL && how < 2) {
        pairwise_session_close(wire.hosts[how % 2].node, session);
    } else if (session != NULL) {
        session->counter -= min_u64(session->counter, how / 2);
    }
}

static void deliver_from_elsewhere(unsigned how) {
    const struct datagram *next = wire_take(&wire);
    if (next != NULL) {
        struct datagram moved = *next;
        moved.from = host_address(WIRE_MALICIOUS);
        moved.size = how == 0 ? WIRE_ROOM : moved.size;
        wire_deliver(&wire, &moved);
        wire_deliver(&wire, &moved);
    }
}

/* The second node changes its data, its certificate or its address. */
static void change_second_node(unsigned how) {
    static const char *const rights[] = {"tag:zone=*", "none"};
    char credential[SELKIE_CREDENTIAL_SIZE];
    selkie_node *node = wire.hosts[1].node;
    const struct selkie_inet address = host_address(WIRE_MALICIOUS);
    if (how < 4) {
        FUZZ_MUST(selkie_credential_issue(credential, authority, how < 2 ? "*.c" : "d", rights[how % 2], 1,
                                          secrets[1]) == NULL);
        (void)!selkie_node_set_credential(node, credential);
    } else if (how < 6) {
        (void)!selkie_node_set_tag(node, how == 4 ? "zone" : "role", "a");
    } else if (how == 6) {
        (void)!selkie_node_move(node, &address);
    } else if (selkie_node_add_key(node, secrets[0]) == 0) {
        (void)!selkie_node_set_credential(node, NULL);
    }
}

static void run_step(struct input *input) {
    const unsigned step = input_u8(input) % 10, argument = input_u8(input);
    if (step == 0) {
        change_next(input);
    } else if (step == 1 || step == 2) {
        send_input(input, step == 1);
    } else if (step == 3) {
        wire_run(&wire, SELKIE_MS(10) * argument);
    } else if (step == 4) {
        wire_wait(&wire, SELKIE_S(20) * argument);
    } else if (step == 5) {
        damage_session(argument);
    } else if (step == 6) {
        wire.hosts[argument % 2].allocations_until_failure = argument / 2;
    } else if (step == 7) {
        (void)!selkie_node_revoke(wire.hosts[1].node, revocation);
    } else if (step == 8) {
        deliver_from_elsewhere(argument);
    } else {
        change_second_node(argument % 8);
    }
}

static void run_sessions(struct input *input) {
    const struct selkie_node_options first = {.struct_size = sizeof first, .credential = credentials[0]};
    const struct selkie_node_options second = {
        .struct_size = sizeof second, .credential = credentials[1], .name = "x.b"};
    memset(&wire, 0, sizeof wire); /* the last input may have left a failing allocation */
    wire_begin_unlike(&wire, &first, &second);
    for (unsigned i = 0; i < STEPS_MAX && input->left > 0; i++) {
        run_step(input);
    }
    wire_run(&wire, SELKIE_MS(200));
    const unsigned char *authority_key = wire.hosts[0].node->trust->authorities[0].keys->key;
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        LIST_EACH (session, &wire.hosts[i].node->pairwise.sessions.by_age, struct pairwise_session, by_age) {
            FUZZ_MUST(certificate_is_signed_by(&session->peer.certificate, authority_key));
            FUZZ_MUST((strcmp(session->peer.certificate.name, "a") == 0) == (i == 1));
        }
    }
    wire_end(&wire);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    issue_once();
    if (input_u8(&input) % 2 == 0) {
        read_text(&input);
    } else {
        run_sessions(&input);
    }
    return 0;
}
