#include "agent/events/accusers.h"

#include "agent/events/describe.h"
#include "base/fnv.h"
#include "cli/memory.h"

#include <stdlib.h>

enum { ACCUSED_MAX = 1000 }; /* if more members fail at once, the oldest entries are dropped */

struct accused_member {
    struct list_link link;
    struct hash_link address_link;
    struct selkie_inet address;
    struct accusers accusers;
};

static uint64_t hash_accused(const struct selkie_inet *address) {
    return fnv64_add(FNV64_INIT, address, SELKIE_INET_ADDR_SIZE);
}

static struct accused_member *find(const struct accused_list *list, const struct selkie_inet *address) {
    HASH_TABLE_EACH_MATCH (member, &list->by_address, hash_accused(address), struct accused_member, address_link) {
        if (selkie_inet_same_address(&member->address, address)) {
            return member;
        }
    }
    return NULL;
}

void accusers_clear(struct accused_list *list) {
    for (struct accused_member *member; (member = LIST_POP(&list->members, struct accused_member, link)) != NULL;) {
        free(member);
    }
    hash_table_free(&list->by_address, NULL);
}

static void drop(struct accused_list *list, struct accused_member *member) {
    if (member != NULL) {
        list_remove(&list->members, &member->link);
        hash_table_remove(&list->by_address, &member->address_link, NULL);
        free(member);
    }
}

static void add(struct accused_list *list, const struct selkie_node_member *member) {
    struct accused_member *accused = find(list, &member->address);
    if (accused == NULL) {
        if (list->by_address.count == ACCUSED_MAX) {
            drop(list, LIST_FRONT(&list->members, struct accused_member, link));
        }
        accused = memory_zeroed(1, sizeof *accused);
        accused->address = member->address;
        list_append(&list->members, &accused->link);
        hash_table_add(&list->by_address, &accused->address_link, hash_accused(&member->address), NULL);
    }
    if (accused->accusers.count < ACCUSERS_MAX) {
        accused->accusers.members[accused->accusers.count++] = member->accuser;
    }
}

/* Returns true if the accusers that were collected so far no longer apply. */
static bool outdates_accusers(enum selkie_node_change change, const struct selkie_node_member *member) {
    if (change == SELKIE_NODE_FORGOTTEN) {
        return true;
    }
    if (member->status == SELKIE_MEMBER_FAILED) {
        return false; /* a failed member is shown with its accusers */
    }
    const bool is_only_data =
        change == SELKIE_NODE_UPDATED || change == SELKIE_NODE_SERVICES || change == SELKIE_NODE_IMPAIRMENT;
    return !is_only_data;
}

void accusers_follow(struct accused_list *list, enum selkie_node_change change,
                     const struct selkie_node_member *member) {
    if (change == SELKIE_NODE_ACCUSED) {
        add(list, member);
        return;
    }
    if (outdates_accusers(change, member)) {
        drop(list, find(list, &member->address));
    }
    if (change == SELKIE_NODE_MOVED) {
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
