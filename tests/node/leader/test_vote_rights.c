/* Elections with credentials: who may vote, hand over and raise a term. */
#include "node/signers.h"

#include "node/call.h"
#include "node/core/state.h"

#include <sodium.h>
#include <stdio.h>

#include "common/test.h"

enum { VOTERS = 3, OPERATOR = 3, HOSTILE = 4, MEMBERS = 5 };

static int join(unsigned member, const char *name) {
    const struct selkie_node_election_options options = {.struct_size = sizeof options, .name = name, .quorum = 2};
    return selkie_node_join_election(node_of(member), &options);
}

static struct selkie_node_election seen_by(unsigned member) {
    struct selkie_node_election election = {0};
    (void)selkie_node_election(node_of(member), "db", &election);
    return election;
}

static unsigned wait_for_leader(uint64_t after_term) {
    RUN_UNTIL(seen_by(OPERATOR).term > after_term && seen_by(HOSTILE).term > after_term, SELKIE_S(20));
    const struct selkie_node_election election = seen_by(OPERATOR);
    return member_number(&election.leader);
}

static unsigned form(void) {
    signers_init(MEMBERS, 1, false);
    for (unsigned i = 0; i < VOTERS; i++) {
        signers_issue(i, 0, "vote:db");
    }
    signers_issue(OPERATOR, 0, "operate");
    signers_issue(HOSTILE, 0, "vote:web-*");
    signers_start();
    for (unsigned i = 0; i < VOTERS; i++) {
        assert_int_equal(join(i, "DB"), 0);
    }
    return wait_for_leader(0);
}

NETWORK_TEST(calls_name_the_missing_right) {
    form();
    assert_int_equal(join(HOSTILE, "db"), SELKIE_NODE_E_NOT_ALLOWED);
    assert_string_equal(selkie_node_missing_right(node_of(HOSTILE)), "vote:db");
    assert_int_equal(join(OPERATOR, "db"), SELKIE_NODE_E_NOT_ALLOWED);
    assert_int_equal(selkie_node_transfer_leader(node_of(HOSTILE), "db", NULL), SELKIE_NODE_E_NOT_ALLOWED);
    assert_int_equal(selkie_node_raise_election_term(node_of(HOSTILE), "db", 5), SELKIE_NODE_E_NOT_ALLOWED);
    assert_string_equal(selkie_node_missing_right(node_of(HOSTILE)), "operate");
}

/* Rules: P42.17 */
NETWORK_TEST(requests_without_the_right_have_no_effect) {
    const unsigned leader = form();
    const uint64_t term = seen_by(leader).term;
    signers_disable_own_checks(HOSTILE);
    assert_int_equal(selkie_node_transfer_leader(node_of(HOSTILE), "db", NULL), 0);
    assert_int_equal(selkie_node_raise_election_term(node_of(HOSTILE), "db", term + 100), 0);
    for (unsigned type = 0; type < REQUEST_TYPE_COUNT; type++) {
        const struct leader_request request = {.type = type, .campaign = 1, .term = term + 100};
        for (unsigned i = 0; i < VOTERS; i++) {
            leader_wire_send_request(node_of(HOSTILE), &network.members[i].address, "db", &request);
            leader_wire_send_request(node_of(OPERATOR), &network.members[i].address, "db", &request);
        }
    }
    network_run(&network, SELKIE_S(6));
    for (unsigned i = 0; i < VOTERS; i++) {
        assert_int_equal(seen_by(i).term, term);
        assert_int_equal(table_find(node_of(i), "db")->terms.highest, term);
    }
    assert_true(network_logged(&network, leader, "m4 lacks the right vote:db") > 0);
}

/* Rules: P42.17 */
NETWORK_TEST(a_reply_counts_only_from_the_voter_itself_and_with_the_right) {
    const unsigned leader = form(), voter = (leader + 1) % VOTERS, other = (leader + 2) % VOTERS;
    network_run(&network, SELKIE_S(2)); /* until the voter set is committed, rounds follow each other quickly */
    network_crash(&network, voter);
    network.members[other].paused_until = UINT64_MAX / 2;
    struct round *round = &table_find(node_of(leader), "db")->round;
    network_run(&network, SELKIE_MS(20));
    RUN_UNTIL(round->is_open, SELKIE_S(2));
    const unsigned senders[][2] = {{HOSTILE, HOSTILE}, {other, voter}, {other, other}};
    for (unsigned i = 0; i < 3; i++) {
        const struct selkie_inet *named = &network.members[senders[i][1]].address;
        struct leader_reply reply = {.is_granted = true, .voter = *named};
        crypto_shorthash((unsigned char *)&reply.token, (const unsigned char *)named, SELKIE_INET_ADDR_SIZE,
                         round->secret);
        assert_true(round->is_open && round->granted == 0);
        leader_wire_send_reply(node_of(senders[i][0]), &network.members[leader].address, "db", &reply);
        network_run(&network, SELKIE_MS(50));
    }
    assert_false(round->is_open);
}

/* Rules: P42.19 */
NETWORK_TEST(the_log_names_the_operator) {
    const unsigned first = form();
    uint64_t term = seen_by(first).term;
    assert_int_equal(selkie_node_transfer_leader(node_of(OPERATOR), "db", NULL), 0);
    const unsigned second = wait_for_leader(term);
    assert_int_equal(network_logged(&network, first, "m3 asked for a handover in the election db"), 1);
    term = seen_by(second).term;
    assert_int_equal(selkie_node_raise_election_term(node_of(OPERATOR), "db", term + 100), 0);
    wait_for_leader(term + 100);
    for (unsigned i = 0; i < VOTERS; i++) {
        assert_int_equal(network_logged(&network, i, "m3 raised the term to "), 1);
        assert_int_equal(network_logged(&network, i, "raised the term"), 1);
        assert_int_equal(node_of(i)->stats.refused_not_allowed, 0);
    }
}

/* Rules: P42.18 */
NETWORK_TEST(a_revoked_leader_steps_down_at_once) {
    const unsigned first = form();
    const uint64_t term = seen_by(first).term;
    char name[8];
    signers_revoke(first, first);
    assert_int_equal(seen_by(first).term, 0);
    assert_int_equal(table_find(node_of(first), "db")->campaign.role, ROLE_FOLLOWER);
    assert_int_equal(selkie_node_transfer_leader(node_of(first), "db", NULL), SELKIE_NODE_E_REVOKED);
    assert_int_not_equal(wait_for_leader(term), first);
    assert_int_equal(selkie_node_leave_election(node_of(first), "db"), 0);
    snprintf(name, sizeof name, "m%u", first);
    assert_int_equal(selkie_node_set_credential(node_of(first), authority_credential(0, name, "none", 2)), 0);
}

/* Rules: P42.19 */
NETWORK_TEST(no_form_of_request_raises_a_term_without_a_line_in_the_log) {
    const unsigned voter = form(), observer = (voter + 1) % VOTERS;
    const uint64_t term = seen_by(voter).term;
    const struct leader_request requests[] = {{.type = REQUEST_RELEASE, .successor = 1, .term = term + 100},
                                              {.type = REQUEST_RELEASE, .campaign = 1, .term = term + 200},
                                              {.type = REQUEST_RENEW, .campaign = 1, .term = term + 300}};
    char line[64];
    for (unsigned i = 0; i < 3; i++) {
        const unsigned sender = i == 0 ? OPERATOR : voter;
        leader_wire_send_request(node_of(sender), &network.members[observer].address, "db", &requests[i]);
        network_run(&network, SELKIE_MS(50));
        snprintf(line, sizeof line, "m%u announced the term %llu ", sender, (unsigned long long)requests[i].term);
        assert_int_equal(network_logged(&network, observer, line), 1);
    }
}

/* The hostile member claims to lead these elections in the last term. */
static void announce_elections(unsigned first, unsigned count) {
    unsigned char section[700];
    struct selkie_writer writer = {section, sizeof section, false};
    char name[16];
    for (unsigned i = first; i < first + count; i++) {
        snprintf(name, sizeof name, "web-%u", i);
        entry_put(&writer, &(struct voter_entry){.name = name, .service = "", .term = SELKIE_NODE_TERM_MAX});
    }
    selkie_node *node = call_begin(node_of(HOSTILE));
    assert_int_equal(tags_set_section(node, SECTION_ELECTIONS, section, sizeof section - writer.left), 0);
    (void)selkie_gossip(node->engine);
    call_end(node, 0);
    network_run(&network, SELKIE_S(1));
}

/* Rules: P42.20 */
NETWORK_TEST(the_right_to_some_elections_takes_neither_the_places_nor_the_terms_of_others) {
    signers_init(MEMBERS, 1, false);
    signers_issue(HOSTILE, 0, "vote:web-*");
    signers_start();
    for (unsigned first = 0; first < 300; first += 25) {
        announce_elections(first, 25);
        if (first == 100) { /* the snapshot has to remember whose share its elections are */
            network_run(&network, SELKIE_S(11));
            network_crash(&network, 1);
            network_start(&network, 1, "10.0.0.1");
            network_run(&network, SELKIE_S(5));
        }
    }
    for (unsigned i = 0; i < VOTERS; i++) {
        assert_in_range(node_of(i)->leader.election_count, 25, 32);
        assert_int_equal(join(i, "db"), 0);
    }
    wait_for_leader(0);
    assert_true(seen_by(OPERATOR).term < SELKIE_NODE_RAISED_TERM_MAX);
}
