#include "agent/events/accusers.h"

#include "agent/events/describe.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

enum { ACCUSED_MAX = 1000 }; /* if more members fail at once, the oldest entries are dropped */

static struct accused_member *find(const struct accused_list *list, const struct selkie_inet *address) {
    for (size_t i = list->count; i > 0; i--) { /* the latest are asked for most often */
        if (selkie_inet_same_address(&list->members[i - 1].address, address)) {
            return &list->members[i - 1];
        }
    }
    return NULL;
}

void accusers_clear(struct accused_list *list) {
    free(list->members);
    *list = (struct accused_list){.members = NULL};
}

static void drop(struct accused_list *list, struct accused_member *member) {
    if (member == NULL) {
        return;
    }
    memmove(member, member + 1, (size_t)(list->members + --list->count - member) * sizeof *member);
    if (list->count == 0) {
        accusers_clear(list);
    }
}

static void add(struct accused_list *list, const struct selkie_node_member *member) {
    struct accused_member *accused = find(list, &member->address);
    if (accused == NULL) {
        if (list->count == ACCUSED_MAX) {
            drop(list, list->members);
        }
        list->members = memory_for_one_more(list->members, list->count, &list->capacity, sizeof *list->members);
        accused = &list->members[list->count++];
        *accused = (struct accused_member){.address = member->address};
    }
    if (accused->accusers.count < ACCUSERS_MAX) {
        accused->accusers.members[accused->accusers.count++] = member->accuser;
    }
}

void accusers_follow(struct accused_list *list, enum selkie_node_change change,
                     const struct selkie_node_member *member) {
    if (change == SELKIE_NODE_ACCUSED) {
        add(list, member);
    } else if (member->status != SELKIE_MEMBER_FAILED && change != SELKIE_NODE_UPDATED &&
               change != SELKIE_NODE_SERVICES) {
        drop(list, find(list, &member->address));
    }
    if (change == SELKIE_NODE_FORGOTTEN) {
        drop(list, find(list, &member->address));
    } else if (change == SELKIE_NODE_MOVED) {
        drop(list, find(list, &member->former));
    }
}

const struct accusers *accusers_of(const struct accused_list *list, const struct selkie_inet *address) {
    const struct accused_member *member = find(list, address);
    return member != NULL ? &member->accusers : NULL;
}

void accusers_describe(const struct accusers *accusers, json_t *member) {
    if (accusers != NULL) {
        json_t *confirmed_by = json_array();
        for (size_t i = 1; i < accusers->count; i++) {
            json_append(confirmed_by, describe_address(&accusers->members[i]));
        }
        json_put(member, "suspected_by", describe_address(&accusers->members[0]));
        json_put(member, "confirmed_by", confirmed_by);
    }
}
