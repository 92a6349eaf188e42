/* What a program can ask about the options and links of a simulation. */
#include "selkie/sim.h"

#include "common/test.h"

TEST(invalid_options_and_links_get_a_message_instead_of_a_panic) {
    assert_null(selkie_sim_options_validate(SELKIE_SIM_OPTIONS(.members = 3)));
    assert_non_null(selkie_sim_options_validate(&(struct selkie_sim_options){.members = 3})); /* no struct_size */
    assert_null(selkie_sim_link_validate(SELKIE_SIM_LINK(.loss_ppm = 1000000)));
    assert_non_null(selkie_sim_link_validate(SELKIE_SIM_LINK(.loss_ppm = 1000001)));
}

TEST(a_simulation_reports_its_seed) {
    selkie_sim *sim = selkie_sim_new(SELKIE_SIM_OPTIONS(.members = 1, .seed = 77));
    assert_int_equal(selkie_sim_seed(sim), 77);
    selkie_sim_free(sim);
}
