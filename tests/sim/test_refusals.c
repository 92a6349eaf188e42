/* How many packets a machine refuses. */
#include "selkie/basics.h"
#include "sim/refusals.h"

#include "common/test.h"

enum { SENDERS = 2000 };

static uint32_t refused_at(struct refusals *refusals, uint64_t now_us, uint32_t first, uint32_t senders) {
    uint32_t refused = 0;
    for (uint32_t sender = first; sender < first + senders; sender++) {
        refused += refusals_take(refusals, now_us, sender, SENDERS);
    }
    return refused;
}

TEST(a_machine_refuses_fifty_packets_at_once_and_a_thousand_a_second) {
    struct refusals refusals = {0};
    assert_int_equal(refused_at(&refusals, SELKIE_S(1), 0, 100), 50);
    assert_int_equal(refused_at(&refusals, SELKIE_S(1) + 999, 100, 100), 0);
    assert_int_equal(refused_at(&refusals, SELKIE_MS(1001), 200, 100), 1);
    assert_int_equal(refused_at(&refusals, SELKIE_MS(1011), 300, 100), 10);
    assert_int_equal(refused_at(&refusals, SELKIE_S(9), 400, 100), 50);
    refusals_free(&refusals);
}

TEST(a_sender_is_refused_six_times_at_once_and_then_once_a_second) {
    struct refusals refusals = {0};
    uint32_t refused = 0;
    for (unsigned i = 0; i < 10; i++) {
        refused += refused_at(&refusals, SELKIE_S(1), 7, 1);
    }
    assert_int_equal(refused, 6);
    assert_int_equal(refused_at(&refusals, SELKIE_S(2) - 1, 7, 1), 0);
    assert_int_equal(refused_at(&refusals, SELKIE_S(2) - 1, 8, 1), 1); /* another one is not concerned */
    assert_int_equal(refused_at(&refusals, SELKIE_S(2), 7, 1), 1);
    assert_int_equal(refused_at(&refusals, SELKIE_S(2), 7, 1), 0);
    refusals_free(&refusals);
}
