/* Tests that member data spreads without periodic gossip, while gossip never becomes idle, and past items that the
 * requester does not store. */
#include "common/test.h"

#include "data_packets.h"
#include "engine/view.h"

/* Rules: P18.30 */
ENGINE_TEST(without_periodic_gossip_probe_cycles_send_changes_and_requests) {
    struct fixture *f = *state;
    f->config.repair = true;
    restart(f);
    know(f, "B1@0 alive");
    assert_int_equal(selkie_set_data(f->engine, "blue", 4), SELKIE_OK);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    assert_int_equal(count_lines(f, "> member-data"), 1);
    assert_int_equal(sent_fields(f)[0], DATA_CHANGES);

    struct fields digest = {.size = 0};
    put(&digest, DATA_DIGEST, 1);
    put(&digest, 1, 8);
    hear_fields(f, "B1", &digest); /* our view is not in sync, so no request is sent immediately */
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    assert_int_equal(sent_fields(f)[0], DATA_REQUEST);
}

/* Rules: P18.30 */
ENGINE_TEST(without_periodic_gossip_at_most_ten_cycles_pass_between_requests) {
    struct fixture *f = *state;
    f->config.repair = true;
    restart(f);
    know(f, "B1@0 alive");
    struct fields digest = {.size = 0};
    put(&digest, DATA_DIGEST, 1);
    put(&digest, 1, 8);
    hear_fields(f, "B1", &digest);
    unsigned requests = 0;
    for (int cycle = 1; cycle <= 60; cycle++) {
        forget(f);
        fire(f, TIMER_PROBE_RANDOM_MEMBER);
        requests += (unsigned)count_lines(f, "> member-data");
    }
    assert_int_equal(requests, 8); /* in the cycles 2, 4, 8 and 16, and then in every eleventh */
}

/* Rules: P18.30 */
ENGINE_TEST(with_periodic_gossip_probe_cycles_send_no_data) {
    struct fixture *f = *state;
    with_data(f);
    know(f, "B1@0 alive");
    assert_int_equal(selkie_set_data(f->engine, "blue", 4), SELKIE_OK);
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    assert_int_equal(count_lines(f, "> member-data"), 0);
}

/* Knows three members, and is past the 60 gossip rounds in which a newcomer sends extra digests. */
static void start_established(struct fixture *f) {
    with_data(f);
    know(f, "B1@0 alive, C1@0 alive, D1@0 alive");
    for (int round = 0; round < 60; round++) {
        fire(f, TIMER_PERIODIC_GOSSIP);
        forget(f);
    }
}

static void gossip_new_data(struct fixture *f, int value) {
    assert_int_equal(selkie_set_data(f->engine, &value, sizeof value), SELKIE_OK);
    forget(f);
    fire(f, TIMER_PERIODIC_GOSSIP);
}

/* Rules: P17.4 */
ENGINE_TEST(every_fifth_round_sends_a_digest_while_data_keeps_changing) {
    struct fixture *f = *state;
    start_established(f);
    for (int burst = 0; burst < 2; burst++) {
        for (int round = 1; round <= 14; round++) {
            gossip_new_data(f, round);
            assert_int_equal(count_lines(f, "> sync"), round % 5 == 0);
        }
        /* An idle round restarts the count, so that single changes cost no further digests. */
        while (data_has_changes(f->engine)) {
            assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
        }
        fire(f, TIMER_PERIODIC_GOSSIP);
    }
}

/* Rules: P17.4 */
ENGINE_TEST(digests_wait_for_queued_updates_even_while_data_keeps_changing) {
    struct fixture *f = *state;
    start_established(f);
    for (int round = 1; round <= 10; round++) {
        char update[TEXT_MAX] = "";
        text_add(update, "B1@%d alive", round);
        learn_and_tell(f, update);
        gossip_new_data(f, round);
        assert_int_equal(count_lines(f, "> sync"), 0);
    }
}

/* B1 requests all data, and has none. */
static void hear_request(struct fixture *f, uint32_t salt) {
    struct fields request = {.size = 0};
    put(&request, DATA_REQUEST, 1);
    put(&request, 0, 8); /* the digest */
    put(&request, salt, 4);
    put(&request, 0, 2 + 1); /* the whole, and an empty filter */
    forget(f);
    assert_int_equal(hear_fields(f, "B1", &request), SELKIE_OK);
}

static void store(struct fixture *f, const char *owner, const char *data) {
    char member[TEXT_MAX] = "";
    text_add(member, "%s@0 alive", owner);
    know(f, member);
    assert_int_equal(receive_changed_data(f, owner, 1, data), SELKIE_OK);
}

static uint8_t list_of(const struct fixture *f, const char *owner) {
    return (uint8_t)(view_hash(f->engine, owner) >> 56);
}

/* Finds two identities with different addresses whose items are in the same list. */
static void find_owners_in_one_list(const struct fixture *f, char *first, char *second) {
    for (first[0] = 'C'; first[0] <= 'Z'; first[0]++) {
        for (second[0] = (char)(first[0] + 1); second[0] <= 'Z'; second[0]++) {
            for (second[1] = '1'; second[1] <= '9'; second[1]++) {
                if (list_of(f, first) == list_of(f, second)) {
                    return;
                }
            }
        }
    }
    fail();
}

/* Rules: P18.27 */
ENGINE_TEST(each_item_of_a_list_can_be_the_first_of_a_response) {
    struct fixture *f = *state;
    char first[] = "C1", second[] = "D1";
    with_data(f);
    find_owners_in_one_list(f, first, second);
    know(f, "B1@0 alive");
    store(f, first, "one");
    store(f, second, "two");
    hear_request(f, 0);
    const unsigned char owner = sent_fields(f)[ANSWER];
    hear_request(f, DATA_LISTS);
    assert_int_not_equal(sent_fields(f)[ANSWER], owner);
}

/* Rules: P18.27 */
ENGINE_TEST(small_items_use_the_space_that_a_large_one_leaves) {
    struct fixture *f = *state;
    enum { LARGE = 900, SMALL = 5 };
    char large[LARGE + 1] = "", response[TEXT_MAX] = "";
    memset(large, 'x', LARGE);
    with_data(f);
    know(f, "B1@0 alive");
    store(f, "C1", large);
    store(f, "D1", large);
    store(f, "E1", large);
    store(f, "F1", "small");
    text_add(response, "> member-data from A1@0 to B1 () and %d bytes", ANSWER + ITEM + LARGE + ITEM + SMALL);
    for (uint32_t start = 0; start < 4; start++) {
        hear_request(f, start * DATA_LISTS);
        assert_int_equal(count_lines(f, response), 1);
        assert_int_equal(sent_fields(f)[ANSWER - 1], 1); /* the flag `more` */
    }
}

/* Rules: P18.18, P18.12 */
ENGINE_TEST(the_share_that_ends_a_join_causes_one_data_request_and_our_data_waits_for_its_round) {
    struct fixture *f = *state;
    with_data(f);
    assert_int_equal(selkie_set_data(f->engine, "blue", 4), SELKIE_OK);
    hear(f, "feed from B1@0 (C1@0 alive)");
    assert_int_equal(count_lines(f, "> member-data"), 0);
    struct fields share;
    share.size = text_to_packet("share from C1@0 ()", "A1", share.bytes);
    put(&share, view_digest(f->engine), 8);
    put(&share, f->engine->repair.salt, 4);
    hear_bytes(f, share.bytes, share.size);
    assert_int_equal(count_lines(f, "> member-data"), 1);
    assert_int_equal(count_lines(f, "> member-data from A1@0 to C1"), 1);
    assert_int_equal(sent_fields(f)[0], DATA_REQUEST);
    /* The others store no data and never respond, which must not cause further requests. */
    forget(f);
    fire(f, TIMER_PERIODIC_GOSSIP);
    assert_int_equal(count_lines(f, "> member-data"), 1);
    assert_int_equal(count_lines_with(f, "and 16 bytes"), 1); /* our change */
}

static void hear_matching_sync(struct fixture *f) {
    struct fields sync;
    sync.size = text_to_packet("sync from C1@0 ()", "A1", sync.bytes);
    put(&sync, view_digest(f->engine), 8);
    assert_int_equal(hear_bytes(f, sync.bytes, sync.size), SELKIE_OK);
}

/* Rules: P18.18 */
ENGINE_TEST(only_the_sync_that_ends_a_join_causes_a_data_request) {
    struct fixture *f = *state;
    with_data(f);
    assert_int_equal(selkie_set_data(f->engine, "blue", 4), SELKIE_OK);
    hear(f, "feed from B1@0 (C1@0 alive)");
    hear_matching_sync(f);
    assert_int_equal(count_lines(f, "> member-data from A1@0 to C1"), 1);
    assert_int_equal(sent_fields(f)[0], DATA_REQUEST);
    /* The others store no data and never respond, so we keep catching up. */
    fire(f, TIMER_PERIODIC_GOSSIP);
    forget(f);
    hear_matching_sync(f);
    expect_nothing(f);
}
