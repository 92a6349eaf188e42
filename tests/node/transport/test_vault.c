/* The memory that holds the keys of sessions. */
#include "node/transport/pairs.h"

/* Rules: P40.14 */
WITH_MEMBERS(the_keys_of_a_closed_session_do_not_stay_in_memory) {
    assert_int_equal(ping(A, B), 1);
    const union vault_slot *slot = session_of(A, B)->slot; /* the node keeps this memory until it is freed */
    network_run(&network, SELKIE_S(61 * 60));              /* a session lasts an hour */
    assert_int_equal(node_of(A)->pairwise.sessions.by_id.count, 0);

    /* Only the link of the free list is left. */
    union vault_slot erased;
    memset(&erased, 0, sizeof erased);
    erased.next_free = slot->next_free;
    assert_memory_equal(slot, &erased, sizeof erased);
}
