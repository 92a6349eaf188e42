/* A reconciliation that neither finishes nor times out, as on a path with heavy loss. */
#include "node/kv/scripted.h"

enum { SOURCE, PARENT, NEWCOMER, MEMBERS };

/* The parent answers that it is not synced, and that its store has this sum. */
static void accept_child(uint64_t sum) {
    const struct kv_opening opening = {.limit = LIMIT, .bucket_bits = scripted.opening.bucket_bits, .sum = sum};
    scripted_send_record((struct kv_record){.type = KV_ACCEPT, .opening = opening}, NULL, 0);
}

/* Rules: P39.17 */
STORES_TEST(a_member_whose_parent_hardly_sends_catches_up_from_another_source) {
    stores_init(MEMBERS, LIMIT);
    stores_start(SOURCE, 0);
    stores_set(SOURCE, "key", "value");
    STORES_UNTIL(stores_status(SOURCE).is_synced, SELKIE_S(20));
    scripted_start(PARENT, SOURCE, -DAY_S); /* its clock makes it the oldest member */

    /* The source's link works. Otherwise the source would link to the newcomer, in search of a bypass. */
    STORES_UNTIL(scripted.records[KV_OPEN] > 0, SELKIE_S(5));
    accept_child(scripted.opening.sum);
    scripted_send(KV_CHECKED);

    scripted.neighbour = NEWCOMER;
    scripted_forget();
    stores_start(NEWCOMER, 0);
    STORES_UNTIL(scripted.records[KV_OPEN] > 0, SELKIE_S(5));
    accept_child(scripted.opening.sum + 1);
    assert_false(stores_status(NEWCOMER).is_synced);

    /* A small frame every 2 s keeps the session open. It counts as too slow after 6 s, which is checked every 5 s. */
    for (unsigned frame = 0; frame < 6; frame++) {
        scripted_send_value(stores_key(frame), "", stores_wall_clock(NEWCOMER), 1);
        stores_run(SELKIE_S(2));
        assert_int_equal(stores_parent(NEWCOMER), PARENT);
    }
    assert_int_equal(scripted.records[KV_OPEN], 1); /* it is still the first session */
    assert_true(stores_status(NEWCOMER).is_synced);
    assert_string_equal(stores_get(NEWCOMER, "key"), "value");
}
