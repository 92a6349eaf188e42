/* The tag `owner-id`, notifications about owners, messages to some members, and finding a member by name. */
#include "node/ledger.h"

#include <stdio.h>
#include <string.h>

#include "common/node_calls.h"
#include "common/test.h"

enum { KEYS = 400 };

static unsigned notifications; /* at member 0 */

static void count_notification(void *ctx) {
    const struct member *member = ctx;
    assert_int_not_equal(selkie_node_get_state(member->node), SELKIE_NODE_STATE_JOINING);
    notifications += member == &ledger.network.members[0];
}

static void watch_owners(struct member *member, struct selkie_host *host) {
    (void)member;
    host->owners_changed = count_notification;
}

static void set_tag(unsigned member, const char *key, const char *value) {
    assert_int_equal(selkie_node_set_tag(ledger_node(member), key, value), 0);
    ledger_run(SELKIE_S(1));
}

/* Starts members 0 to 2, and leaves member 3 for later. */
static void form(void) {
    ledger_init(4);
    ledger.network.on_host = watch_owners;
    for (unsigned i = 0; i < 3; i++) {
        network_start(&ledger.network, i, "10.0.0.2");
    }
    ledger_run(SELKIE_S(2));
    notifications = 0;
}

static void start_later(const char *owner_id) {
    network_date(&ledger.network, 3);
    network_start(&ledger.network, 3, "10.0.0.1");
    set_tag(3, "owner-id", owner_id);
}

/* Writes a digit for the owner of each key. */
static const char *list_owners(unsigned view, char text[KEYS + 1]) {
    for (uint32_t key = 0; key < KEYS; key++) {
        struct selkie_inet owner;
        assert_int_equal(selkie_node_owners(ledger_node(view), &key, sizeof key, NULL, &owner, 1), 1);
        text[key] = (char)('0' + owner.ip[15] - 1);
    }
    text[KEYS] = '\0';
    return text;
}

/* ---- The tag owner-id ---- */

/* Rules: P35.9, P35.10 */
LEDGER_TEST(a_member_that_returns_at_another_address_gets_exactly_its_keys) {
    char expected[KEYS + 1], found[KEYS + 1];
    struct selkie_inet owners[4];
    form();
    set_tag(2, "owner-id", "cache-2");
    assert_non_null(strchr(list_owners(0, expected), '2'));
    for (char *at; (at = strchr(expected, '2')) != NULL;) {
        *at = '3';
    }
    start_later("cache-2");
    set_tag(2, "weight", "100"); /* the former process owns nothing while it is still alive */
    for (unsigned view = 0; view < 4; view++) {
        assert_string_equal(list_owners(view, found), expected);
    }
    assert_int_equal(selkie_node_owners(ledger_node(0), "k", 1, NULL, owners, 4), 3);
    network_crash(&ledger.network, 2);
    ledger_run(SELKIE_S(15));
    assert_string_equal(list_owners(0, found), expected);
}

/* Rules: P35.10 */
LEDGER_TEST(only_a_candidate_supersedes_another) {
    struct selkie_inet owner;
    form();
    set_tag(2, "owner-id", "0");
    set_tag(2, "app", "shop");
    start_later("0");
    assert_int_equal(selkie_node_owners(ledger_node(0), "k", 1, "app=shop", &owner, 1), 1);
}

/* Rules: P35.9 */
LEDGER_TEST(the_hash_of_an_id_is_stable_and_an_empty_id_is_none) {
    char before[KEYS + 1], after[KEYS + 1];
    form();
    list_owners(0, before);
    set_tag(1, "owner-id", "");
    assert_string_equal(list_owners(0, after), before);
    set_tag(0, "owner-id", "cache-0");
    set_tag(1, "owner-id", "cache-1");
    set_tag(2, "owner-id", "cache-2");
    struct selkie_inet owners[3];
    assert_int_equal(selkie_node_owners(ledger_node(0), "user:42", 7, NULL, owners, 3), 3);
    assert_int_equal(owners[0].ip[15] - 1, 2);
    assert_int_equal(owners[1].ip[15] - 1, 1);
}

/* ---- Notifications ---- */

static void expect_notifications(unsigned at_least, unsigned at_most) {
    assert_in_range(notifications, at_least, at_most);
    notifications = 0;
}

LEDGER_TEST(the_host_is_notified_when_keys_may_have_moved) {
    form();
    set_tag(1, "weight", "2");
    expect_notifications(1, 1);
    set_tag(0, "role", "cache");
    expect_notifications(1, 1);
    assert_int_equal(offer_service(ledger_node(1), "web", 80, true), 0);
    ledger_run(SELKIE_S(1));
    expect_notifications(1, 1);
    assert_int_equal(selkie_node_set_available(ledger_node(2), false), 0);
    ledger_run(SELKIE_S(1));
    expect_notifications(1, 1);
    start_later("new");
    expect_notifications(1, 2); /* before and after its data has arrived */
    network_crash(&ledger.network, 3);
    ledger_run(SELKIE_S(15));
    expect_notifications(1, 1);
    assert_int_equal(vote_in(ledger_node(1), ELECTION, 1), 0);
    ledger_run(SELKIE_S(15));
    expect_notifications(0, 0);
    ledger_restart(0);
    ledger_run(SELKIE_S(2));
    expect_notifications(1, 1);
    assert_int_equal(selkie_node_leave(ledger_node(0), SELKIE_S(1)), 0);
    expect_notifications(1, 1);
}

/* ---- Some of the members ---- */

LEDGER_TEST(a_message_to_all_can_be_limited) {
    const struct selkie_node_message message = {.struct_size = sizeof message, .number = 7};
    form();
    set_tag(2, "app", "shop");
    ledger_restart(0); /* the filter applies once the tags are known */
    assert_int_equal(selkie_node_send_to_all_among(ledger_node(0), "app=shop", &message), 0);
    ledger_run(SELKIE_S(2));
    assert_string_equal(ledger_received(1), "");
    assert_string_equal(ledger_received(2), "7");
}

LEDGER_TEST(a_name_finds_a_live_member_and_then_the_latest) {
    struct selkie_node_member found;
    ledger_init(4);
    network_start(&ledger.network, 0, NULL);
    ledger.network.options.name = "web";
    for (unsigned i = 1; i < 4; i++) {
        network_date(&ledger.network, i);
        network_start(&ledger.network, i, "10.0.0.1");
        ledger_run(SELKIE_S(2));
    }
    assert_false(selkie_node_find_name(ledger_node(0), "", &found));
    assert_false(selkie_node_find_name(ledger_node(0), "we", &found));
    assert_true(selkie_node_find_name(ledger_node(0), "web", &found));
    assert_true(selkie_inet_same_address(&found.address, &ledger.network.members[3].address));
    assert_int_equal(selkie_node_leave(ledger_node(3), SELKIE_S(1)), 0);
    ledger_run(SELKIE_S(2));
    assert_true(selkie_node_find_name(ledger_node(0), "web", &found));
    assert_true(selkie_inet_same_address(&found.address, &ledger.network.members[2].address));
}
