/* Revocations reach every member, and its host. */
#include "node/signers.h"

#include "node/core/state.h"
#include "node/queries/builtin/inspect.h"

#include <stdio.h>
#include <string.h>

#include "common/memory.h"
#include "common/test.h"

enum { MEMBERS = 12 };

static struct disk {
    char lines[4096];
    unsigned calls, last_calls; /* of host.revoked: all, and those without has_more */
    unsigned repeats;
    bool is_full;
} disks[MEMBERS];

static bool store_line(void *ctx, const struct selkie_revocation *revocation) {
    struct disk *disk = &disks[(struct member *)ctx - network.members];
    const size_t length = strlen(disk->lines);
    disk->calls++;
    disk->repeats += revocation->is_repeat;
    disk->last_calls += !revocation->has_more;
    if (!disk->is_full) {
        snprintf(disk->lines + length, sizeof disk->lines - length, "%s", revocation->line);
    }
    return !disk->is_full || revocation->has_more;
}

static void add_disk(struct member *member, struct selkie_host *host) {
    (void)member;
    host->revoked = store_line;
}

static void init(unsigned count, bool has_key) {
    memset(disks, 0, sizeof disks);
    signers_init(count, 1, has_key);
    network.on_host = add_disk;
}

static unsigned held_by(unsigned member) {
    struct selkie_cursor cursor = {0};
    struct selkie_revocation revocation;
    unsigned count = 0;
    while (selkie_node_next_revocation(node_of(member), &cursor, &revocation)) {
        count++;
    }
    return count;
}

static bool all_hold(unsigned count) {
    for (unsigned i = 0; i < network.count; i++) {
        if (held_by(i) != count) {
            return false;
        }
    }
    return true;
}

static const char *ledger_of(unsigned authority, unsigned first, unsigned count) {
    static char text[400 * 304];
    size_t size = 0;
    for (unsigned i = first; i < first + count; i++) {
        char name[16];
        snprintf(name, sizeof name, "old-%u", i);
        size += (size_t)snprintf(text + size, sizeof text - size, "%s", authority_revocation(authority, name, 5));
    }
    return text;
}

static void restart_with(unsigned member, const char *revocations) {
    network_crash(&network, member);
    network.options.revocations = revocations;
    network_start(&network, member, "10.0.0.1 10.0.0.2");
    network.options.revocations = NULL;
}

static uint64_t bytes_sent_in(uint64_t duration_us) {
    uint64_t bytes = 0;
    for (unsigned i = 0; i < network.count; i++) {
        network.members[i].sent_bytes = 0;
    }
    network_run(&network, duration_us);
    for (unsigned i = 0; i < network.count; i++) {
        bytes += network.members[i].sent_bytes;
    }
    return bytes;
}

/* Rules: P42.1, P42.5 */
NETWORK_TEST(every_host_stores_a_revocation_once) {
    init(MEMBERS, true);
    signers_start();
    assert_int_equal(selkie_node_revoke(node_of(3), ledger_of(0, 0, 1)), 0);
    node_of(3)->revocations.announcement.size = 0;
    RUN_UNTIL(all_hold(1), SELKIE_MS(200));
    restart_with(5, disks[5].lines);
    assert_int_equal(held_by(5), 1);
    network_run(&network, SELKIE_S(5));
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_string_equal(disks[i].lines, ledger_of(0, 0, 1));
    }
}

/* Rules: P42.2 */
NETWORK_TEST(a_revocation_is_sent_to_members_that_are_considered_failed) {
    init(3, true);
    signers_start();
    network.partition = 1;
    RUN_UNTIL(selkie_active_count(node_of(0)->engine) == 0 && network_status(&network, 1, 0) == SELKIE_MEMBER_FAILED,
              SELKIE_S(60));
    network.partition = 0;
    assert_int_equal(selkie_node_revoke(node_of(0), ledger_of(0, 0, 1)), 0);
    RUN_UNTIL(all_hold(1), SELKIE_MS(50));
}

/* Rules: P42.4 */
NETWORK_TEST(members_without_a_certificate_catch_up) {
    init(4, true);
    for (unsigned i = 0; i < 4; i++) {
        signers_issue(i, NO_CERTIFICATE, NULL);
    }
    signers_start();
    assert_int_equal(selkie_node_revoke(node_of(0), ledger_of(0, 0, 40)), 0);
    RUN_UNTIL(all_hold(40), SELKIE_S(5));
    restart_with(2, NULL);
    RUN_UNTIL(all_hold(40), SELKIE_S(5));
}

static char answer[512];

static void note_answer(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    if (reply->kind == SELKIE_REPLY_ANSWER) {
        snprintf(answer, sizeof answer, "%.*s", (int)reply->answer_size, (const char *)reply->answer);
    }
}

static const char *ask_member_1(unsigned authority, const char *name_and_before) {
    struct selkie_credential_info info;
    char payload[200];
    uint64_t number;
    assert_null(selkie_credential_read(&info, authority_line(authority), NULL));
    const int size = snprintf(payload, sizeof payload, "%s %s", info.trusted[0], name_and_before);
    const struct selkie_node_query query = {.struct_size = sizeof query,
                                            .name = "selkie:credentials",
                                            .names = "m1\0",
                                            .payload = payload,
                                            .payload_size = (size_t)size};
    network.on_reply = note_answer;
    answer[0] = '\0';
    assert_int_equal(selkie_node_send_query(node_of(0), &query, &number), 0);
    RUN_UNTIL(answer[0] != '\0', SELKIE_S(2));
    return answer;
}

/* Rules: P42.5, P42.6 */
NETWORK_TEST(a_member_confirms_a_revocation_only_when_its_host_has_stored_it) {
    init(2, true);
    signers_issue(0, 0, "none");
    signers_start();
    assert_non_null(strstr(ask_member_1(0, "old-0 5"), " 0 00000000 stored\nrevocation missing\n"));
    assert_non_null(strstr(answer, "key yes\ncertificate "));
    disks[1].is_full = true;
    assert_int_equal(selkie_node_revoke(node_of(0), ledger_of(0, 0, 3)), 0);
    assert_int_equal(disks[0].calls, 3);
    assert_int_equal(disks[0].last_calls, 1);
    network_run(&network, SELKIE_MS(3500));
    assert_int_equal(disks[1].last_calls, 3);
    assert_int_equal(selkie_node_revoke(node_of(1), ledger_of(0, 3, 1)), 0);
    assert_int_equal(disks[1].calls, 10);
    assert_int_equal(disks[1].repeats, 6);
    assert_non_null(strstr(ask_member_1(0, "old-0 5"), " held\nrevocation held\n"));
    disks[1].is_full = false;
    RUN_UNTIL(strlen(disks[1].lines) == strlen(disks[0].lines), SELKIE_S(4));
    assert_non_null(strstr(ask_member_1(0, "old-0 5"), " stored\nrevocation stored\n"));
    assert_non_null(strstr(ask_member_1(0, "old-0 6"), "revocation missing\n"));
    assert_non_null(strstr(ask_member_1(1, "old-0 5"), "revocation untrusted\n"));
}

static const char *answer_of_member_0(void) {
    const struct selkie_node_incoming_query query = {.payload = ""};
    answer[credential_query_answer(node_of(0), &query, answer, sizeof answer - 1)] = '\0';
    return answer;
}

/* Rules: P42.6 */
NETWORK_TEST(a_refused_member_is_reported_for_a_minute_despite_other_senders) {
    static const unsigned char sealed[100] = {SEALED_FORMAT};
    char line[80], text[SELKIE_INET_TEXT_SIZE];
    struct selkie_member member = {.struct_size = sizeof member};
    init(3, false);
    signers_start();
    const struct selkie_inet *address = &network.members[1].address;
    network_crash(&network, 1);
    RUN_UNTIL(selkie_find(node_of(0)->engine, address, &member) && member.state == SELKIE_DOWN, SELKIE_S(60));
    assert_non_null(strstr(answer_of_member_0(), "\nserial 1\n"));
    assert_null(strstr(answer, "refused"));
    selkie_node_receive(node_of(0), address, sealed, sizeof sealed);
    for (unsigned i = 1; i <= 20; i++) {
        struct selkie_inet other;
        snprintf(text, sizeof text, "192.0.2.%u:7946", i);
        assert_true(selkie_inet_parse(&other, text));
        network_run(&network, SELKIE_S(1));
        selkie_node_receive(node_of(0), &other, sealed, sizeof sealed);
    }
    snprintf(line, sizeof line, "\nrefused %s down\n", selkie_inet_format(address, text));
    network_run(&network, SELKIE_S(38));
    assert_non_null(strstr(answer_of_member_0(), line));
    assert_non_null(strstr(answer, "\nrefused 192.0.2.20:7946 other\n"));
    network_run(&network, SELKIE_S(5));
    assert_null(strstr(answer_of_member_0(), line));
}

NETWORK_TEST(a_failed_import_has_no_effect) {
    static struct memory memory;
    const struct selkie_allocator allocator = memory_allocator(&memory);
    char text[4096];
    init(1, true);
    network.options.allocator = &allocator;
    signers_trust(0, 1);
    signers_start();
    assert_int_equal(selkie_node_revoke(node_of(0), ledger_of(2, 0, 2)), SELKIE_NODE_E_BAD_CREDENTIAL);
    snprintf(text, sizeof text, "%srevocation\n", ledger_of(0, 0, 2));
    assert_int_equal(selkie_node_revoke(node_of(0), text), SELKIE_NODE_E_BAD_CREDENTIAL);
    snprintf(text, sizeof text, "%s", ledger_of(0, 0, 2));
    strstr(text, "old-1")[4] = '7';
    assert_int_equal(selkie_node_revoke(node_of(0), text), SELKIE_NODE_E_BAD_CREDENTIAL);
    text[0] = '\0';
    for (unsigned authority = 0; authority < 3; authority++) { /* the last one is not trusted */
        snprintf(text + strlen(text), sizeof text - strlen(text), "%s", ledger_of(authority, 0, 2));
    }
    int error = SELKIE_NODE_E_NO_MEMORY;
    for (unsigned failing = 1; error == SELKIE_NODE_E_NO_MEMORY; failing++) {
        assert_int_equal(held_by(0) + disks[0].calls, 0);
        memory.fail_at = memory.asked + failing;
        error = selkie_node_revoke(node_of(0), text);
    }
    memory.fail_at = 0;
    assert_int_equal(error, 0);
    assert_int_equal(disks[0].calls, 4);
    assert_int_equal(selkie_node_revoke(node_of(0), authority_revocation(0, "old-1", 9)), 0);
    assert_int_equal(held_by(0), 4);
    assert_int_equal(disks[0].calls, 5);
    network_free(&network);
    assert_int_equal(memory.blocks, 0);
}

/* Rules: P42.3 */
NETWORK_TEST(members_that_trust_different_authorities_fall_silent) {
    init(4, true);
    signers_trust(0, 1);
    signers_trust(1, 1);
    signers_start();
    const uint64_t at_rest = bytes_sent_in(SELKIE_S(20));
    assert_int_equal(selkie_node_revoke(node_of(0), ledger_of(1, 0, 100)), 0);
    RUN_UNTIL(held_by(1) == 100, SELKIE_S(10));
    network_run(&network, SELKIE_S(1));
    assert_true(bytes_sent_in(SELKIE_S(20)) < at_rest + at_rest / 4);
    assert_int_equal(held_by(2), 0);
}

/* Rules: P42.3, P42.4 */
NETWORK_TEST(sessions_repair_the_revocations_of_every_trusted_authority) {
    init(4, false);
    for (unsigned i = 0; i < 4; i++) {
        signers_issue(i, i < 3 ? 0 : 1, "all");
        signers_trust(i, i < 3 ? 1 : 0);
        signers_trust(i, 2);
    }
    signers_start();
    network.loss_percent = 10;
    for (unsigned authority = 0; authority < 3; authority++) {
        assert_int_equal(selkie_node_revoke(node_of(authority), ledger_of(authority, 0, 30)), 0);
    }
    RUN_UNTIL(all_hold(90), SELKIE_S(10));
    restart_with(2, NULL);
    RUN_UNTIL(all_hold(90), SELKIE_S(10));
}

NETWORK_TEST(a_revocation_survives_passes_1_and_2) {
    init(3, true);
    for (unsigned i = 0; i < 3; i++) {
        signers_issue(i, NO_CERTIFICATE, NULL);
    }
    signers_start();
    signers_revoke(0, 2);
    RUN_UNTIL(all_hold(1), SELKIE_S(1));
    assert_int_equal(selkie_node_set_credential(node_of(2), authority_credential(0, "m2", "all", 1)),
                     SELKIE_NODE_E_REVOKED);
    signers_issue(1, 1, "all");
    signers_trust(1, 0);
    assert_int_equal(selkie_node_set_credential(node_of(1), network.members[1].credential), 0);
    assert_true(all_hold(1));
}

/* Rules: P42.3 */
NETWORK_TEST(a_hostile_peer_draws_limited_replies) {
    unsigned char sums[2 + 8 + 4 * REVOCATION_BUCKETS] = {PAYLOAD_REVOCATION_SUMS, 1};
    init(2, false);
    signers_start();
    assert_int_equal(selkie_node_revoke(node_of(0), ledger_of(0, 0, 400)), 0);
    RUN_UNTIL(all_hold(400), SELKIE_S(5));
    selkie_put_u64(&(struct selkie_writer){sums + 2, 8, false}, trust_own(node_of(0))->authority);
    network.members[0].sent = 0;
    for (unsigned i = 0; i < 100; i++) {
        envelope_send(node_of(1), &network.members[0].address, sums, sizeof sums);
        network_run(&network, SELKIE_MS(10));
    }
    assert_in_range(network.members[0].sent, 32, 80);

    struct revocation_batch batch = {.size = 0};
    const struct authority *authority = &node_of(1)->trust->authorities[0];
    struct held_revocation forged = *authority->revocations.items[0];
    forged.revocation.bytes = forged.bytes;
    forged.bytes[0]++;
    while (revocation_batch_add(node_of(1), &batch, authority, &forged)) {
    }
    envelope_send(node_of(1), &network.members[0].address, batch.payload, batch.size);
    network_run(&network, SELKIE_MS(100));
    assert_int_equal(node_of(0)->stats.revocations_ignored, 1);
    assert_int_equal(network_logged(&network, 0, "ignored a revocation from 10.0.0.2:7946: its signature"), 1);
    assert_int_equal(disks[0].calls, 400);
}

NETWORK_TEST(the_host_of_a_revoked_node_stores_its_revocation) {
    init(3, false);
    signers_start();
    signers_revoke(0, 2);
    RUN_UNTIL(disks[2].calls == 1, SELKIE_S(5));
}

/* Rules: P42.4 */
NETWORK_TEST(a_contact_repairs_the_revocations_of_an_authority_that_issued_neither_certificate) {
    init(MEMBERS, false);
    signers_trust(0, 1);
    signers_trust(1, 1);
    signers_start();
    for (unsigned i = 0; i < 3; i++) {
        network_run(&network, SELKIE_S(2));
        network.partition = 1;
        assert_int_equal(selkie_node_revoke(node_of(0), ledger_of(1, i, 1)), 0);
        network_run(&network, SELKIE_MS(200));
        network.partition = 0;
        for (unsigned pings = 0; held_by(1) == i; pings++) {
            assert_true(pings < 12);
            assert_int_equal(selkie_node_ping(node_of(1), &network.members[0].address), 0);
            network_run(&network, SELKIE_MS(100));
        }
    }
}
