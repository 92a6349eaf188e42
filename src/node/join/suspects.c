#include "node/join/suspects.h"

#include <string.h>

#include "node/core/state.h"
#include "node/transport/notice.h"

#define TOLD_FOR SELKIE_S(30) /* a switch can take that long until it passes packets on */

void suspects_begin(selkie_node *node) {
    node->seeds.suspects_until = node->now + TOLD_FOR;
}

bool suspects_tell(selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    bool any = false;
    while (node->now < node->seeds.suspects_until && selkie_next(node->engine, &cursor, &member)) {
        if (member.state != SELKIE_SUSPECT) {
            continue;
        }
        struct selkie_inet suspect = node_identity_of(&member);
        member.accuser = NULL;
        notice_send(node, &suspect, &member);
        any = true;
    }
    return any;
}
