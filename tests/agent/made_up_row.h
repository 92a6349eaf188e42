/* Reports an invented member to a catalog, as the node would report an agent. */
#ifndef TESTS_AGENT_MADE_UP_ROW_H
#define TESTS_AGENT_MADE_UP_ROW_H

#include "agent/catalog/catalog.h"

static inline void made_up_report(struct catalog *catalog, enum selkie_node_change kind,
                                  const struct selkie_node_member *member) {
    static const enum selkie_standing standings[] = {[SELKIE_MEMBER_ALIVE] = SELKIE_STANDING_ALIVE,
                                                     [SELKIE_MEMBER_SUSPECT] = SELKIE_STANDING_SUSPECT,
                                                     [SELKIE_MEMBER_LEFT] = SELKIE_STANDING_LEFT,
                                                     [SELKIE_MEMBER_FAILED] = SELKIE_STANDING_FAILED};
    struct selkie_row_change change = {
        .row = {.identity = kind == SELKIE_NODE_MOVED ? member->former : member->address},
        .reported = member,
        .kind = kind};
    if (kind != SELKIE_NODE_MOVED && kind != SELKIE_NODE_FORGOTTEN) {
        change.row.standing = standings[member->status];
        change.row.source = SELKIE_SOURCE_THIS_RUN;
        change.row.kind = SELKIE_KIND_AGENT;
        change.row.is_listed = true;
        change.member = member;
    }
    catalog_follow(catalog, &change);
}

#endif
