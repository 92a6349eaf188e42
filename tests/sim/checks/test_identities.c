/* The table of all identities that there ever were. */
#include "sim/checks/identities.h"

#include "common/test.h"

enum { MANY = 1000 };

TEST(each_identity_keeps_its_highest_incarnation) {
    selkie_sim *sim = selkie_sim_new(SELKIE_SIM_OPTIONS(.members = MANY));
    struct identities all = {0};
    for (uint32_t member = 0; member < MANY; member++) {
        const void *identity = selkie_sim_identity(sim, member);
        assert_null(identities_find(&all, sim, identity));
        identities_note(&all, sim, identity, (uint16_t)(member + 1));
        identities_note(&all, sim, identity, (uint16_t)(member + 7));
        identities_note(&all, sim, identity, 3);
    }
    for (uint32_t member = 0; member < MANY; member++) {
        assert_int_equal(*identities_find(&all, sim, selkie_sim_identity(sim, member)), member + 7);
    }
    assert_int_equal(all.count, MANY);
    identities_free(&all);
    selkie_sim_free(sim);
}
