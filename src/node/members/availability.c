#include "node/members/availability.h"

#include "base/panic.h"
#include "node/core/state.h"

/* P35.11: a member that returns has its former data until the new data arrives, but it is no longer leaving. */
enum availability availability_of(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_member member;
    if (selkie_inet_same_address(address, node_self(node))) {
        return node->tags.availability;
    }
    size_t size = 0;
    const void *data = selkie_find(node->engine, address, &member) ? history_data(node, &member, &size) : NULL;
    const enum availability value = tags_read_availability(data, size);
    const bool has_returned = value == AVAILABILITY_LEAVING && selkie_member_data(node->engine, address, &size) == NULL;
    return has_returned ? AVAILABLE : value;
}

bool availability_is_suspended(const selkie_node *node) {
    return node->tags.availability == AVAILABILITY_STALLED || node->tags.availability == AVAILABILITY_LEAVING;
}

int availability_publish(selkie_node *node, enum availability availability) {
    SELKIE_ASSERT(availability != AVAILABILITY_IMPAIRED);
    const uint8_t value = (uint8_t)availability;
    const enum availability current = availability_is_suspended(node) ? node->tags.availability : AVAILABLE;
    if (availability == current) {
        return 0;
    }
    int error = tags_set_section(node, SECTION_AVAILABILITY, &value, availability != AVAILABLE ? sizeof value : 0);
    if (error == 0) {
        node_check(node, selkie_gossip(node->engine));
    }
    return error;
}
