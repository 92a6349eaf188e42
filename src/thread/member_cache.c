#include "thread/member_cache.h"

#include <stdatomic.h>
#include <stdlib.h>

enum { PAUSE = 9 }; /* wait this many times as long as a copy took, which limits copying to 10 % of the time */

#define REFRESH_US SELKIE_S(2)      /* keeps the RTTs fresh */
#define NO_MEMORY_US SELKIE_MS(100) /* until the next attempt */

struct list {
    struct selkie_members members; /* must be first: selkie_members_free casts it back */
    atomic_uint owners;
    struct selkie_node_member items[];
};

static const struct selkie_members nobody = {0, NULL};

/* ---- One copy ---- */

/* Allocates a list with space for all members and their strings. */
static struct list *allocate(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    size_t count = 0, room = 0;
    while (selkie_node_next(node, &cursor, &member)) {
        count++;
        room += selkie_node_copy_member(NULL, &member, NULL, 0);
    }
    struct list *list = (struct list *)malloc(sizeof *list + count * sizeof member + room);
    if (list != NULL) {
        list->members = (struct selkie_members){count, list->items};
    }
    return list;
}

static const struct selkie_members *make(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    struct list *list = allocate(node);
    if (list == NULL) {
        return NULL;
    }
    char *room = (char *)&list->items[list->members.count]; /* large enough: the node has not changed */
    for (struct selkie_node_member *item = list->items; selkie_node_next(node, &cursor, &member); item++) {
        room += selkie_node_copy_member(item, &member, room, SIZE_MAX);
    }
    atomic_init(&list->owners, 1);
    return &list->members;
}

void selkie_members_free(const struct selkie_members *members) {
    if (members != NULL && members != &nobody) {
        struct list *list = (struct list *)members;
        if (atomic_fetch_sub(&list->owners, 1) == 1) {
            free(list);
        }
    }
}

const struct selkie_members *lists_nobody(void) {
    return &nobody;
}

/* ---- The newest copy ---- */

void lists_open(struct lists *lists) {
    *lists = (struct lists){.is_old = true, .newest = &nobody};
    (void)pthread_mutex_init(&lists->lock, NULL); /* does not fail without attributes */
}

void lists_close(struct lists *lists) {
    selkie_members_free(lists->newest);
    pthread_mutex_destroy(&lists->lock);
}

void lists_expire(struct lists *lists) {
    lists->is_old = true;
}

static void replace(struct lists *lists, const struct selkie_members *members) {
    pthread_mutex_lock(&lists->lock);
    const struct selkie_members *before = lists->newest;
    lists->newest = members;
    pthread_mutex_unlock(&lists->lock);
    selkie_members_free(before);
}

uint64_t lists_update(struct lists *lists, const selkie_node *node) {
    uint64_t now = selkie_node_now(node);
    if (!lists->is_old && now - lists->made_us < REFRESH_US) {
        return 0;
    }
    if (now < lists->next_us) {
        return lists->is_old ? lists->next_us - now : 0;
    }
    const struct selkie_members *members = make(node);
    if (members == NULL) {
        lists->next_us = now + NO_MEMORY_US;
        return NO_MEMORY_US;
    }
    replace(lists, members);
    lists->is_old = false;
    lists->made_us = selkie_node_now(node);
    lists->next_us = lists->made_us + PAUSE * (lists->made_us - now);
    return 0;
}

const struct selkie_members *lists_take(struct lists *lists) {
    pthread_mutex_lock(&lists->lock);
    const struct selkie_members *members = lists->newest;
    if (members != &nobody) {
        atomic_fetch_add(&((struct list *)members)->owners, 1);
    }
    pthread_mutex_unlock(&lists->lock);
    return members;
}
