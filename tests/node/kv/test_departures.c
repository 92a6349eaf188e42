/* What former members leave behind in the store's bounded tables gives way to live members. */
#include "node/kv/certified.h"

#include "node/call.h"

enum { MARKS_MAX = 4096, UNTRUSTED_SIGNERS_MAX = 256, SMALL_LIMIT = 8000 };

/* ---- Marks ---- */

static void fill_marks(unsigned member, struct selkie_inet owner) {
    selkie_node *node = call_begin(stores_node(member));
    for (uint64_t origin = 1; origin <= MARKS_MAX; origin++) {
        kv_marks_raise(node, &(struct kv_mark_record){.member = owner, .origin = origin, .number = 1}, 0);
    }
    call_end(node, 0);
    assert_int_equal(node->kv->marks.count, MARKS_MAX);
}

/* Rules: P39.24 */
STORES_TEST(the_marks_of_former_members_give_way_to_a_wait) {
    stores_form(2, LIMIT);
    for (unsigned member = 0; member < 2; member++) {
        fill_marks(member, network_address("10.0.0.99:7946"));
    }
    stores_set(1, "a", "1");
    assert_int_equal(stores_wait(1, 0), 0);
}

/* Rules: P39.24 */
STORES_TEST(the_marks_of_live_members_stay_in_a_full_table) {
    stores_form(2, LIMIT);
    fill_marks(0, *node_self(stores_node(1)));
    stores_set(0, "a", "1");
    assert_int_equal(stores_wait(0, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
    assert_int_equal(stores_node(0)->kv->marks.count, MARKS_MAX);
    stores_run(SELKIE_S(45));
    assert_int_equal(stores_wait(0, 0), 0);
}

/* ---- Signers ---- */

/* A series of these is like the writes of a series of workers. */
static void delete_with_new_certificate(unsigned member, uint64_t serial, const char *key) {
    certified_issue(member, 0, "all", serial);
    stores_delete(member, key);
    assert_int_equal(stores_wait(member, 0), 0);
}

/* Member 0 relays between the two others, and the link to member 1 outlasts the certificates of member 2. */
static void form_with_key(const char *rights_of_member_1) {
    certified_init(RIGHTS_OF("all", rights_of_member_1, "all"), SMALL_LIMIT);
    certified_set_key(true);
    for (unsigned i = 0; i < 3; i++) {
        certified_start(i, 0);
        stores_run(SELKIE_MS(1));
    }
    stores_until_equal(SELKIE_S(20));
}

/* Rules: P43.2 */
STORES_TEST(trusted_signers_leave_the_table_of_untrusted_signers_free) {
    form_with_key("all");
    for (unsigned i = 0; i <= UNTRUSTED_SIGNERS_MAX; i++) {
        delete_with_new_certificate(2, 2 + i, stores_key(i));
    }
    certified_issue(1, 1, "all", 1); /* from an authority that member 0 does not know */
    stores_set(1, "a", "1");
    stores_run(SELKIE_S(5));
    assert_string_equal(stores_get(0, "a"), "1");
    assert_int_equal(stores_stats(0).kv_stalls, 0);
}

/* Rules: P43.2 */
STORES_TEST(unused_untrusted_certificates_give_way_to_a_live_signer) {
    form_with_key("");
    for (uint64_t serial = 2; stores_node(1)->kv->signers.count < UNTRUSTED_SIGNERS_MAX; serial++) {
        delete_with_new_certificate(2, serial, "k");
    }
    stores_set(0, "a", "1");
    stores_run(SELKIE_S(1));
    stores_until_equal(SELKIE_S(12));
    assert_int_equal(stores_stats(1).kv_stalls, 1);
    assert_string_equal(stores_get(1, "a"), "1");
}

/* Rules: P43.2 */
STORES_TEST(unused_certificates_do_not_last_as_long_as_their_link) {
    certified_form(RIGHTS_OF("all", "all", "all"), LIMIT);
    for (unsigned i = 0; i < 200; i++) {
        delete_with_new_certificate(2, 2 + i, "k");
    }
    stores_run(SELKIE_S(60));
    const uint64_t opened = stores_stats(1).kv_links_opened;
    assert_in_range(stores_node(1)->kv->signers.count, 150, 200);
    stores_skip(DAYS(1));
    stores_run(SELKIE_S(60));
    assert_int_equal(stores_node(1)->kv->signers.count, 1);
    assert_int_equal(stores_stats(1).kv_links_opened, opened + 1);
}

/* Makes each session of a member a day old, as if it had brought all certificates that the member has. */
static void age_sessions(unsigned member) {
    const selkie_node *node = stores_node(member);
    for (unsigned i = 0; i < node->kv->links.count; i++) {
        struct kv_link *link = node->kv->links.all[i];
        link->session.started_at = node->now - DAYS(1);
        LIST_EACH (signer, &node->kv->signers.all, struct kv_signer, link) {
            signer->received_from |= kv_link_bit(link);
        }
    }
}

/* Runs the timer of repairs early, and returns how many links it has broken. */
static unsigned count_renewals(unsigned member) {
    selkie_node *node = call_begin(stores_node(member));
    unsigned count = 0;
    node->kv->repair.send_at = node->now;
    kv_repair_run(node);
    for (unsigned i = 0; i < node->kv->links.count; i++) {
        if (node->kv->links.all[i]->session.state == KV_LINK_BROKEN) {
            count++;
        }
    }
    call_end(node, 0);
    return count;
}

/* Rules: P43.2 */
STORES_TEST(only_idle_sessions_are_renewed_and_one_at_a_time) {
    enum { SIGNERS = 140 };
    certified_form(RIGHTS_OF("all", "all", "all"), LIMIT);
    stores_skip(DAYS(1));
    stores_run(SELKIE_S(60));
    for (unsigned i = 0; i < SIGNERS; i++) {
        delete_with_new_certificate(2, 2 + i, stores_key(i));
    }
    stores_run(SELKIE_S(1));
    age_sessions(0);
    stores_link(1, 0)->session.started_at = stores_node(1)->now; /* or that end would renew the link first */

    stores_delete_range(0, 0, SIGNERS);     /* which leaves the certificates unused */
    assert_int_equal(count_renewals(0), 0); /* the deletes are due */
    stores_partition(1, SELKIE_MS(100));
    assert_int_equal(count_renewals(0), 0); /* they are sent, but not acknowledged */
    stores.network.partition = 0;
    stores_run(SELKIE_S(3));
    for (unsigned link = 0; link < 2; link++) {
        assert_int_equal(count_renewals(0), 1);
        stores_run(SELKIE_S(3));
    }
    assert_int_equal(count_renewals(0), 0);
}

/* ---- Values ---- */

/* Rules: P39.8, P39.10 */
STORES_TEST(the_ephemeral_values_of_a_former_member_free_their_space_after_a_minute) {
    stores_form(2, SMALL_LIMIT);
    unsigned count = 0;
    while (stores_try(1, stores_key(count), "", 0, true) == 0) {
        count++;
    }
    stores_until_equal(SELKIE_S(1));
    assert_int_equal(selkie_node_leave(stores_node(1), SELKIE_S(5)), 0);
    STORES_UNTIL(stores_status(0).entries == 0, SELKIE_S(5));
    stores_crash(1);
    assert_int_equal(stores_try(0, "key of a live member", "", 0, false), SELKIE_NODE_E_KV_FULL);
    stores_run(SELKIE_S(60));
    stores_set(0, "key of a live member", "");
}

/* ---- Links ---- */

/* Rules: P39.13 */
STORES_TEST(the_links_of_former_members_free_their_slots) {
    enum { WORKERS = KV_LINKS_MAX + 1 };
    stores_init(1 + WORKERS, LIMIT);
    stores_start(0, 0);
    stores_until_equal(SELKIE_S(20));
    for (unsigned worker = 1; worker <= WORKERS; worker++) {
        stores_start(worker, 0); /* at an address of its own, so that it cannot take over an earlier link */
        stores_until_equal(SELKIE_S(20));
        stores_run(SELKIE_S(1));
        assert_non_null(stores_link(0, worker));
        stores_crash(worker);
        STORES_UNTIL(stores_node(0)->kv->links.count == 0, SELKIE_S(30));
    }
}
