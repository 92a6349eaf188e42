/* Tests of the periodic tasks: again first, then the sends, and only as long as they are configured. */
#include <string.h>

#include "common/test.h"

#include "fixture.h"

static void turn_off(struct fixture *f) {
    struct selkie_config config = f->config;
    memset(&config.periodic_announce, 0, sizeof config.periodic_announce);
    memset(&config.periodic_announce_to_down_members, 0, sizeof config.periodic_announce_to_down_members);
    memset(&config.periodic_gossip, 0, sizeof config.periodic_gossip);
    assert_int_equal(selkie_set_config(f->engine, &config), SELKIE_OK);
}

static void setup_tasks(struct fixture *f) {
    f->with_broadcasts = true;
    f->config.periodic_announce = (struct selkie_periodic){SELKIE_MS(100), 2};
    f->config.periodic_announce_to_down_members = (struct selkie_periodic){SELKIE_MS(200), 2};
    f->config.periodic_gossip = (struct selkie_periodic){SELKIE_MS(300), 2};
    restart(f);
}

/* Rules: P15.1, P15.2, P24.8, P3.2 */
ENGINE_TEST(announcing_asks_active_members) {
    struct fixture *f = *state;
    setup_tasks(f);
    know(f, "B1@0 alive, C1@0 down");
    fire(f, TIMER_PERIODIC_ANNOUNCE);
    expect(f, "timer announce in 100 ms", "> announce from A1@0 to B1");
    know(f, "D1@0 suspect, E1@0 alive, F1@0 alive");
    fire(f, TIMER_PERIODIC_ANNOUNCE);
    assert_int_equal(count_lines(f, "timer"), 1);
    assert_int_equal(count_lines(f, "> announce"), 2);
    assert_int_equal(count_lines_with(f, "to C1"), 0);
}

/* Rules: P15.1, P15.3, P24.8, P3.2 */
ENGINE_TEST(a_down_member_gets_periodic_announces) {
    struct fixture *f = *state;
    setup_tasks(f);
    know(f, "B1@0 alive, C1@0 down");
    fire(f, TIMER_PERIODIC_ANNOUNCE_DOWN);
    expect(f, "timer announce-down in 200 ms", "> announce from A1@0 to C1");
    know(f, "D1@0 down, E1@0 down, F1@0 down");
    fire(f, TIMER_PERIODIC_ANNOUNCE_DOWN);
    assert_int_equal(count_lines(f, "> announce"), 2);
    assert_int_equal(count_lines_with(f, "to B1"), 0);
}

/* Rules: P15.1, P15.4, P24.8 */
ENGINE_TEST(gossip_goes_out_if_there_is_anything_to_tell) {
    struct fixture *f = *state;
    setup_tasks(f);
    know(f, "B1@0 alive");
    fire(f, TIMER_PERIODIC_GOSSIP);
    expect(f, "timer gossip in 300 ms");
    learn_and_tell(f, "C1@0 down");
    forget(f);
    fire(f, TIMER_PERIODIC_GOSSIP);
    expect(f, "timer gossip in 300 ms", "> gossip from A1@0 to B1 (C1@0 down)");
}

/* Rules: P15.4 */
ENGINE_TEST(a_broadcast_is_something_to_tell) {
    struct fixture *f = *state;
    setup_tasks(f);
    know(f, "B1@0 alive");
    assert_int_equal(broadcast(f, "x"), 1);
    forget(f);
    fire(f, TIMER_PERIODIC_GOSSIP);
    expect(f, "timer gossip in 300 ms", "> gossip from A1@0 to B1 () \"x\"");
}

/* Rules: P15.4 */
ENGINE_TEST(gossip_looks_once_and_goes_to_all_that_were_chosen) {
    struct fixture *f = *state;
    f->config.max_transmissions = 1;
    setup_tasks(f);
    know(f, "B1@0 alive, C1@0 alive");
    learn_and_tell(f, "D1@0 down");
    forget(f);
    fire(f, TIMER_PERIODIC_GOSSIP);
    assert_int_equal(count_lines(f, "> gossip"), 2);
    assert_int_equal(count_lines_with(f, "(D1@0 down)"), 1);
    assert_int_equal(count_lines_with(f, "()"), 1);
}

/* Rules: P15.1, P22.4 */
ENGINE_TEST(a_task_that_was_turned_off_ends_with_its_timer) {
    struct fixture *f = *state;
    setup_tasks(f);
    know(f, "B1@0 alive, C1@0 down");
    learn_and_tell(f, "D1@0 down");
    forget(f);
    turn_off(f);
    assert_int_equal(fire(f, TIMER_PERIODIC_ANNOUNCE), SELKIE_OK);
    assert_int_equal(fire(f, TIMER_PERIODIC_ANNOUNCE_DOWN), SELKIE_OK);
    assert_int_equal(fire(f, TIMER_PERIODIC_GOSSIP), SELKIE_OK);
    expect_nothing(f);
}

/* Rules: P15.1, P22.4 */
ENGINE_TEST(a_task_that_was_changed_goes_by_what_it_is_now) {
    struct fixture *f = *state;
    setup_tasks(f);
    know(f, "B1@0 alive, C1@0 alive");
    f->config.periodic_announce = (struct selkie_periodic){SELKIE_MS(700), 1};
    assert_int_equal(selkie_set_config(f->engine, &f->config), SELKIE_OK);
    fire(f, TIMER_PERIODIC_ANNOUNCE);
    assert_int_equal(count_lines(f, "timer announce in 700 ms"), 1);
    assert_int_equal(count_lines(f, "> announce"), 1);
}
