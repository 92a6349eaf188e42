#include "node/members/availability.h"

#include "base/panic.h"
#include "node/core/state.h"

/* A member that has returned after being down may have no new data yet, so this falls back on the data that we kept
 * when it went down. If that old data says "leaving", that leave is over, because the member is back. So the member
 * counts as available. Any other value may still be true, and is returned (P35.11). */
enum availability availability_of(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_member member;
    if (selkie_inet_same_address(address, node_self(node))) {
        return node->tags.availability;
    }
    size_t size = 0;
    const void *data = selkie_find(node->engine, address, &member) ? history_data(node, &member, &size) : NULL;
    const enum availability value = tags_read_availability(data, size);
    const bool is_from_previous_process =
        value == AVAILABILITY_LEAVING && selkie_member_data(node->engine, address, &size) == NULL;
    return is_from_previous_process ? AVAILABLE : value;
}

bool availability_is_suspended(const selkie_node *node) {
    return node->tags.availability == AVAILABILITY_STALLED || node->tags.availability == AVAILABILITY_LEAVING;
}

int availability_publish(selkie_node *node, enum availability availability) {
    SELKIE_ASSERT(availability != AVAILABILITY_IMPAIRED);
    const uint8_t value = (uint8_t)availability;
    /* This function neither sets nor clears AVAILABILITY_IMPAIRED, so for the comparison it counts as AVAILABLE. */
    const enum availability current = availability_is_suspended(node) ? node->tags.availability : AVAILABLE;
    if (availability == current) {
        return 0;
    }
    /* AVAILABLE is published by removing the section, which size 0 does. */
    int error = tags_set_section(node, SECTION_AVAILABILITY, &value, availability != AVAILABLE ? sizeof value : 0);
    if (error == 0) {
        node_check(node, selkie_gossip(node->engine));
    }
    return error;
}
