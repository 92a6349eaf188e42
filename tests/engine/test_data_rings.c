/* Tests who gets the changes of member data, and when. Tests that depend on the order of the rings repeat with other
 * identities. */
#include "common/test.h"

#include "data_packets.h"
#include "engine/view.h"

enum { RINGS = 8 };

/* Knows this many members, B1 and others of this generation, and is not catching up. */
static void start_among(struct fixture *f, unsigned members, char generation) {
    f->config.repair = true;
    f->config.periodic_gossip.every_us = SELKIE_MS(200);
    if (f->config.periodic_gossip.members == 0) {
        f->config.periodic_gossip.members = 3;
    }
    restart(f);
    for (unsigned i = 0; i < members; i++) {
        char member[TEXT_MAX] = "";
        text_add(member, "%c%c@0 alive", 'B' + i, i == 0 ? '1' : generation);
        know(f, member);
    }
    struct fields digest = {.size = 0};
    put(&digest, DATA_DIGEST, 1);
    put(&digest, 0, 8);
    assert_int_equal(hear_fields(f, "B1", &digest), SELKIE_OK);
    f->engine->repair.periods_connected = UINT8_MAX; /* past the extra digests of a newcomer */
    forget(f);
}

/* Our neighbour as the protocol defines it, computed anew from the whole table. */
static const char *neighbour_on(const struct fixture *f, unsigned ring) {
    const struct members *members = &f->engine->members;
    const char *nearest = NULL;
    uint64_t lowest = UINT64_MAX;
    for (uint32_t slot = 0; slot < members->used_slots; slot++) {
        const char *identity = members_identity(members, slot);
        uint64_t distance = view_hash(f->engine, identity) - view_hash(f->engine, selkie_identity(f->engine));
        for (unsigned k = 0; k <= ring % RINGS; k++) {
            distance *= UINT64_C(0x9e3779b97f4a7c15);
        }
        if (members_state(members, slot) == SELKIE_ALIVE && distance < lowest) {
            lowest = distance;
            nearest = identity;
        }
    }
    return nearest;
}

/* Sets new data of this size, and returns the ring on which that change begins. */
static unsigned set_new_data(struct fixture *f, size_t size) {
    static unsigned char bytes[SELKIE_DATA_MAX];
    bytes[0]++;
    assert_int_equal(selkie_set_data(f->engine, bytes, size), SELKIE_OK);
    return data_at(f->engine, data_find(f->engine, DATA_OWN))->item_hash % RINGS;
}

/* These three return the number of MemberData packets that the call has sent. */
static unsigned gossip(struct fixture *f) {
    forget(f);
    assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    return count_lines(f, "> member-data");
}

static unsigned run_round(struct fixture *f) {
    forget(f);
    fire(f, TIMER_PERIODIC_GOSSIP);
    return count_lines(f, "> member-data") - count_lines_with(f, "and 9 bytes"); /* without digests */
}

static unsigned receive_change(struct fixture *f, const char *owner, uint32_t version, const char *data) {
    forget(f);
    assert_int_equal(receive_changed_data(f, owner, version, data), SELKIE_OK);
    return count_lines(f, "> member-data");
}

static unsigned packets_to(const struct fixture *f, const char *member) {
    char line[TEXT_MAX] = "";
    text_add(line, "> member-data from %.2s@0 to %.2s", (const char *)selkie_identity(f->engine), member);
    return count_lines(f, line);
}

/* ---- who gets a change ---- */

/* Needs a num_indirect_probes of 1, so that each call sends one packet. */
static void expect_a_change_on_each_ring(struct fixture *f) {
    const unsigned first_ring = set_new_data(f, 1);
    for (unsigned i = 0; i < RINGS; i++) {
        assert_int_equal(gossip(f), 1);
        assert_int_equal(packets_to(f, neighbour_on(f, first_ring + i)), 1);
    }
    assert_int_equal(gossip(f), 0);
}

static void expect_rings_after_update(struct fixture *f, const char *member, const char *state) {
    char update[TEXT_MAX] = "";
    text_add(update, "%.2s@%s", member, state);
    know(f, update);
    expect_a_change_on_each_ring(f);
}

/* Rules: P18.13 */
ENGINE_TEST(a_change_goes_once_to_the_current_neighbour_on_each_ring) {
    struct fixture *f = *state;
    f->config.num_indirect_probes = 1;
    for (char generation = '1'; generation <= '8'; generation++) {
        f->config.max_transmissions = generation % 2 == 0 ? 2 : 20; /* neither applies to data */
        start_among(f, 20, generation);
        expect_a_change_on_each_ring(f);
        char neighbour[TEXT_ID_SIZE];
        memcpy(neighbour, neighbour_on(f, (unsigned)generation), sizeof neighbour);
        expect_rings_after_update(f, neighbour, "0 suspect");
        expect_rings_after_update(f, neighbour, "1 alive");
        neighbour[1] = '9'; /* it restarts, and so moves on each ring */
        expect_rings_after_update(f, neighbour, "0 alive");
        expect_rings_after_update(f, neighbour_on(f, 0), "0 down");
        assert_int_equal(selkie_change_identity(f->engine, "A2"), SELKIE_OK);
        expect_a_change_on_each_ring(f);
    }
}

/* Rules: P18.13 */
ENGINE_TEST(if_the_packets_suffice_each_member_gets_one) {
    struct fixture *f = *state;
    for (char generation = '1'; generation <= '9'; generation++) {
        f->config.num_indirect_probes = generation % 2 == 0 ? 3 : 5;
        start_among(f, 3, generation);
        set_new_data(f, 1);
        assert_int_equal(gossip(f), 3);
        for (uint32_t slot = 0; slot < 3; slot++) {
            assert_int_equal(packets_to(f, members_identity(&f->engine->members, slot)), 1);
        }
    }
}

/* Rules: P18.13 */
ENGINE_TEST(suspects_get_changes_only_if_no_member_is_alive) {
    struct fixture *f = *state;
    f->config.num_indirect_probes = 3;
    start_among(f, 4, '1');
    know(f, "B1@0 suspect, C1@0 suspect, D1@0 suspect");
    set_new_data(f, 1);
    assert_int_equal(gossip(f), 3);
    assert_int_equal(packets_to(f, "E1"), 3);
    know(f, "E1@0 suspect");
    assert_int_equal(gossip(f), 3);
}

/* Rules: P18.13 */
ENGINE_TEST(a_packet_has_the_changes_that_are_due_on_its_ring_and_the_newest_first) {
    struct fixture *f = *state;
    f->config.num_indirect_probes = 1;
    start_among(f, 10, '1');
    assert_int_equal(receive_change(f, "C1", 1, "c"), 2);
    /* Our change has to begin on the rings that C1's has used. Otherwise that change could be finished before them. */
    while (set_new_data(f, 1) != data_item_hash(f->engine, "C1", 1, "c", 1) % RINGS) {
    }
    for (unsigned i = 0; i < RINGS; i++) {
        assert_int_equal(gossip(f), 1);
        assert_int_equal(sent_fields(f)[1], 'A');
        /* The kind takes one byte, and each item 12. */
        assert_int_equal(count_lines_with(f, i < 2 ? "and 13 bytes" : "and 25 bytes"), 1);
    }
    assert_false(data_has_changes(f->engine));
}

/* ---- large tables ---- */

static void ignore_packet(void *ctx, const void *to, const void *bytes, size_t size) {
    (void)ctx, (void)to, (void)bytes, (void)size;
}

static void apply_state(struct fixture *f, uint16_t address, uint8_t state) {
    const uint16_t identity[2] = {address, 0};
    const struct selkie_member member = {.struct_size = sizeof member, .identity = identity, .state = state};
    assert_int_equal(selkie_apply_many(f->engine, &member, 1, false), SELKIE_OK);
}

/* Rules: P18.13 */
ENGINE_TEST(a_lost_neighbour_costs_only_its_ring_and_a_call_searches_1000_slots) {
    struct fixture *f = *state;
    enum { MEMBERS = 2500 };
    f->type.addr_size = TEXT_ID_SIZE;
    f->type.size = TEXT_ID_SIZE + 1;
    selkie_codec_packed(&f->codec, f->type.size);
    f->runtime.send_to = ignore_packet; /* these identities are no text */
    f->runtime.notify = NULL;
    with_data(f);
    set_new_data(f, 1);
    for (unsigned i = 0; i < MEMBERS; i++) {
        apply_state(f, (uint16_t)i, SELKIE_ALIVE);
    }
    struct data_neighbour before[RINGS];
    memcpy(before, f->engine->data->neighbours, sizeof before);
    for (unsigned ring = 0; ring < RINGS; ring++) {
        assert_ptr_equal(members_identity(&f->engine->members, before[ring].slot), neighbour_on(f, ring));
    }
    uint16_t lost;
    memcpy(&lost, neighbour_on(f, 0), sizeof lost);
    apply_state(f, lost, SELKIE_SUSPECT);
    for (unsigned ring = 0; ring < RINGS; ring++) {
        const bool is_lost = before[ring].slot == before[0].slot;
        assert_int_equal(f->engine->data->neighbours[ring].slot, is_lost ? SELKIE_NO_SLOT : before[ring].slot);
    }
    gossip(f);
    assert_int_equal(f->engine->neighbour.next_slot, 1000);
    gossip(f);
    gossip(f);
    assert_ptr_equal(members_identity(&f->engine->members, f->engine->data->neighbours[0].slot), neighbour_on(f, 0));
}

/* ---- when changes are sent ---- */

/* Rules: P18.14 */
ENGINE_TEST(new_data_is_pushed_as_often_in_a_period_as_periodic_gossip_has_members) {
    struct fixture *f = *state;
    for (uint32_t members = 1; members <= 4; members++) {
        const unsigned push = members == 1 ? 1 : 2;
        f->config.periodic_gossip.members = members;
        start_among(f, 10, '1');
        for (uint32_t version = 1; version <= members; version++) {
            assert_int_equal(receive_change(f, "C1", version, "c"), push);
            assert_int_equal(receive_change(f, "C1", version, "c"), 0); /* nothing is new */
        }
        assert_int_equal(receive_change(f, "D1", 1, "d"), 0);
        assert_int_equal(run_round(f), 0); /* those pushes took its place */
        assert_int_equal(run_round(f), push);
        assert_int_equal(receive_change(f, "D1", 2, "d"), push);
    }
}

/* Rules: P21.2, P18.14 */
ENGINE_TEST(gossip_sends_no_empty_packets_beside_a_change) {
    struct fixture *f = *state;
    f->config.num_indirect_probes = 3;
    f->with_broadcasts = true;
    for (unsigned with_update = 0; with_update <= 1; with_update++) {
        start_among(f, 10, '1');
        assert_int_equal(gossip(f), 0);
        assert_int_equal(count_lines(f, "> gossip"), 3);
        set_new_data(f, 1);
        assert_int_equal(gossip(f), 3);
        assert_int_equal(count_lines(f, "> gossip"), 0);
        assert_int_equal(run_round(f), 0);
        if (with_update) {
            learn_and_tell(f, "C1@1 alive");
        } else {
            broadcast(f, "hi");
        }
        assert_int_equal(gossip(f), 3);
        assert_int_equal(count_lines(f, "> gossip"), 3);
    }
}

/* Returns true if changes of this many members overload gossip. They all wait in the queue, because three earlier
 * changes have used up the pushes of the period. */
static bool is_overloaded_by(struct fixture *f, unsigned changes, size_t size) {
    char data[SELKIE_DATA_MAX + 1] = "";
    memset(data, 'x', size);
    f->config.num_indirect_probes = 1;
    start_among(f, 1, '1');
    for (uint32_t version = 1; version <= 3; version++) {
        receive_change(f, "B1", version, "b");
    }
    for (unsigned i = 0; i < changes; i++) {
        const char owner[] = {(char)('B' + i), '1', 0};
        const struct selkie_member member = {.struct_size = sizeof member, .identity = owner};
        assert_int_equal(selkie_apply_many(f->engine, &member, 1, false), SELKIE_OK);
        assert_int_equal(receive_change(f, owner, 4, data), 0);
    }
    assert_int_equal(gossip(f), 1);
    return f->engine->data->catching_up;
}

/* Rules: P18.29 */
ENGINE_TEST(gossip_is_overloaded_by_a_full_queue_or_by_four_packets_on_one_ring) {
    struct fixture *f = *state;
    assert_false(is_overloaded_by(f, 3, SELKIE_DATA_MAX));
    assert_true(is_overloaded_by(f, 4, SELKIE_DATA_MAX));
    assert_false(is_overloaded_by(f, DATA_CHANGES_MAX - 1, 1));
    assert_true(is_overloaded_by(f, DATA_CHANGES_MAX, 1));
}
