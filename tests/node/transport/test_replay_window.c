/* The replay window of a session, and the table of sessions. */
#include "node/fixture.h"

#include "node/core/state.h"

#include <string.h>

#include "common/seed.h"
#include "common/test.h"

static selkie_node *begin(void) {
    network_init(&network, 1, 1);
    network_start(&network, 0, "");
    return network.members[0].node;
}

/* Rules: P31.19 */
NETWORK_TEST(each_counter_is_accepted_once) {
    struct session *session = sessions_add(begin(), 1, 100);
    assert_true(replay_window_accept(&session->window, 102));
    assert_true(replay_window_accept(&session->window, 101));
    assert_false(replay_window_accept(&session->window, 101));
    assert_false(replay_window_accept(&session->window, 102));
    assert_true(replay_window_accept(&session->window, 102 + SESSION_WINDOW));
    assert_false(replay_window_accept(&session->window, 102));
    assert_true(replay_window_accept(&session->window, 103));
    assert_false(replay_window_accept(&session->window, 103));
    assert_true(replay_window_accept(&session->window, 10 * SESSION_WINDOW));
    assert_true(replay_window_accept(&session->window, 9 * SESSION_WINDOW + 1));
    assert_false(replay_window_accept(&session->window, 9 * SESSION_WINDOW));
    assert_true(replay_window_accept(&session->window, UINT64_MAX - 5)); /* the window then slides to the very end */
    assert_true(replay_window_accept(&session->window, UINT64_MAX));
    assert_false(replay_window_accept(&session->window, UINT64_MAX));
    assert_true(replay_window_accept(&session->window, UINT64_MAX - 1));
}

/* Compares with a model that remembers every counter. */
/* Rules: P31.19 */
NETWORK_TEST(the_window_forgets_nothing) {
    enum { COUNTERS = 200000, FIRST = 1000 };
    static bool came[COUNTERS];
    struct session *session = sessions_add(begin(), 1, FIRST);
    uint64_t highest = FIRST, random = shifted_seed(1);
    memset(came, 0, sizeof came);
    while (highest + 2 * SESSION_WINDOW < COUNTERS) {
        random = random * 6364136223846793005u + 1442695040888963407u;
        uint64_t step = random >> 33, counter = highest + 10 - step % (step % 64 == 0 ? 3 * SESSION_WINDOW : 40);
        if (step % 1000 == 0) {
            counter = highest + step / 1000 % (2 * SESSION_WINDOW);
        }
        if (counter <= FIRST || counter > highest + 2 * SESSION_WINDOW) {
            continue;
        }
        bool is_new = !came[counter] && counter + SESSION_WINDOW > highest;
        if (replay_window_accept(&session->window, counter) != is_new) {
            fail_msg("counter %u after %u: expected %d", (unsigned)counter, (unsigned)highest, is_new);
        }
        came[counter] = true;
        highest = counter > highest ? counter : highest;
    }
}

/* Ids that collide in the table. */
static uint64_t id(unsigned number) {
    return number % 7 + (uint64_t)(number + 1) * 65536;
}

NETWORK_TEST(sessions_are_found_until_they_are_evicted) {
    selkie_node *node = begin();
    for (unsigned i = 0; i < 500; i++) {
        assert_non_null(sessions_add(node, id(i), 1));
    }
    for (unsigned i = 0; i < 500; i++) {
        assert_int_equal(sessions_find(&node->sessions, id(i))->id, id(i));
    }
    for (unsigned most = 500; most-- > 100;) {
        assert_true(sessions_evict(node, most));
        assert_false(sessions_evict(node, most));
        unsigned found = 0;
        for (unsigned i = 0; i < 500; i++) {
            found += sessions_find(&node->sessions, id(i)) != NULL ? 1 : 0;
        }
        assert_int_equal(found, most);
    }
    sessions_touch(&node->sessions, sessions_find(&node->sessions, id(400)));
    while (sessions_evict(node, 1)) {
    }
    assert_non_null(sessions_find(&node->sessions, id(400)));
}

/* Rules: P31.21 */
NETWORK_TEST(an_address_has_one_session) {
    enum { SESSIONS = 300 }; /* the table grows meanwhile */
    selkie_node *node = begin();
    struct selkie_inet address = network_address("10.0.0.2:7946");
    struct session *placed[SESSIONS];
    for (unsigned i = 0; i < SESSIONS; i++) {
        placed[i] = sessions_add(node, id(i), 1);
        selkie_inet_set_port(&address, (uint16_t)(1 + i % (SESSIONS / 2)));
        sessions_set_address(node, placed[i], &address);
    }
    for (unsigned i = 0; i < SESSIONS; i++) {
        assert_int_equal(selkie_inet_port(&placed[i]->address), i < SESSIONS / 2 ? 0 : 1 + i % (SESSIONS / 2));
    }
    for (unsigned i = 1; i <= 2; i++) { /* it comes back, and moves */
        address = placed[SESSIONS - i]->address;
        sessions_set_address(node, placed[0], &address);
    }
    assert_int_equal(selkie_inet_port(&placed[0]->address), SESSIONS / 2 - 1);
    assert_int_equal(selkie_inet_port(&placed[SESSIONS - 1]->address), 0);
    assert_int_equal(selkie_inet_port(&placed[SESSIONS - 2]->address), 0);
    while (sessions_evict(node, 0)) {
    }
}
