/* A failed member whose signed data could not be kept. */
#include "node/members/signers.h"

#include "common/test.h"
#include "node/call.h"

enum { OBSERVER, RETURNER, MEMBERS };

/* Rules: P41.5 */
NETWORK_TEST(a_member_that_returns_without_its_signed_data_is_not_listed) {
    signers_form(MEMBERS, "all", 0);
    const struct selkie_inet identity = *node_self(node_of(RETURNER));
    network.partition = RETURNER;
    network_run(&network, SELKIE_S(30));
    assert_int_equal(network_status(&network, OBSERVER, RETURNER), SELKIE_MEMBER_FAILED);
    struct selkie_member failed;
    assert_true(selkie_find(node_of(OBSERVER)->engine, &identity, &failed));
    history_drop_data(node_of(OBSERVER),
                      rows_at(node_of(OBSERVER), failed.slot)); /* as if there had been no memory to keep it */

    /* Gossip names the member as alive before its data arrives, so it would be listed without a name. */
    const struct selkie_member alive = {.struct_size = sizeof alive, .identity = &identity, .incarnation = 5};
    selkie_node *node = call_begin(node_of(OBSERVER));
    assert_int_equal(call_end(node, selkie_apply_many(node->engine, &alive, 1, false)), 0);
    assert_int_equal(selkie_active_count(node->engine), 1);
    assert_int_equal(network_status(&network, OBSERVER, RETURNER), -1);
}
