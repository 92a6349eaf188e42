#include "thread/member_cache.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"

enum { IDLE_FACTOR = 9 }; /* wait this many times as long as a copy took, which limits copying to 10 % of the time */

#define REFRESH_US SELKIE_S(2)      /* keeps the RTTs fresh */
#define IDLE_MAX_US SELKIE_MS(250)  /* a copy only seems to take long if the process was paused during it */
#define NO_MEMORY_US SELKIE_MS(100) /* until the next attempt */

struct members_copy {
    struct selkie_members members; /* must be first: selkie_members_free casts it back */
    atomic_uint references;
    struct selkie_node_member items[];
};

static const struct selkie_members empty_list = {0, NULL};

/* ---- One copy ---- */

/* Allocates a list with space for all members and their strings. */
static struct members_copy *allocate_copy(const selkie_node *node, member_iterator *next) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    size_t count = 0, strings = 0;
    while (next(node, &cursor, &member, sizeof member)) {
        count++;
        strings += selkie_node_copy_member(NULL, &member, NULL, 0);
    }
    struct members_copy *copy = (struct members_copy *)malloc(sizeof *copy + count * sizeof member + strings);
    if (copy != NULL) {
        copy->members = (struct selkie_members){count, copy->items};
    }
    return copy;
}

const struct selkie_members *member_cache_copy(const selkie_node *node, member_iterator *next) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    struct members_copy *copy = allocate_copy(node, next);
    if (copy == NULL) {
        return NULL;
    }
    char *strings = (char *)&copy->items[copy->members.count]; /* large enough: the node has not changed */
    for (struct selkie_node_member *item = copy->items; next(node, &cursor, &member, sizeof member); item++) {
        strings += selkie_node_copy_member(item, &member, strings, SIZE_MAX);
    }
    atomic_init(&copy->references, 1);
    return &copy->members;
}

void selkie_members_free(const struct selkie_members *members) {
    if (members != NULL && members != &empty_list) {
        struct members_copy *copy = (struct members_copy *)members;
        if (atomic_fetch_sub(&copy->references, 1) == 1) {
            free(copy);
        }
    }
}

const struct selkie_members *member_cache_empty_list(void) {
    return &empty_list;
}

const struct selkie_node_member *selkie_members_find(const struct selkie_members *members,
                                                     const struct selkie_inet *address) {
    for (size_t i = 0; i < members->count; i++) {
        if (selkie_inet_same_address(&members->list[i].address, address)) {
            return &members->list[i];
        }
    }
    return NULL;
}

static bool is_live(const struct selkie_node_member *member) {
    return member->status == SELKIE_MEMBER_ALIVE || member->status == SELKIE_MEMBER_SUSPECT;
}

static bool supersedes(const struct selkie_node_member *member, const struct selkie_node_member *other) {
    if (is_live(member) != is_live(other)) {
        return is_live(member);
    }
    return selkie_inet_generation(&member->address) > selkie_inet_generation(&other->address);
}

const struct selkie_node_member *selkie_members_find_name(const struct selkie_members *members, const char *name) {
    const struct selkie_node_member *found = NULL;
    for (size_t i = 0; name[0] != '\0' && i < members->count; i++) {
        const struct selkie_node_member *member = &members->list[i];
        if (strcmp(member->name, name) == 0 && (found == NULL || supersedes(member, found))) {
            found = member;
        }
    }
    return found;
}

/* ---- The newest copy ---- */

void member_cache_init(struct member_cache *cache) {
    *cache = (struct member_cache){.is_stale = true, .newest = &empty_list};
    (void)pthread_mutex_init(&cache->lock, NULL); /* does not fail without attributes */
}

void member_cache_free(struct member_cache *cache) {
    selkie_members_free(cache->newest);
    pthread_mutex_destroy(&cache->lock);
}

void member_cache_invalidate(struct member_cache *cache) {
    cache->is_stale = true;
}

static void replace_newest(struct member_cache *cache, const struct selkie_members *members) {
    pthread_mutex_lock(&cache->lock);
    const struct selkie_members *before = cache->newest;
    cache->newest = members;
    pthread_mutex_unlock(&cache->lock);
    selkie_members_free(before);
}

uint64_t member_cache_update(struct member_cache *cache, const selkie_node *node) {
    uint64_t now = selkie_node_now(node);
    if (!cache->is_stale && now - cache->made_us < REFRESH_US) {
        return 0;
    }
    if (now < cache->next_us) {
        return cache->is_stale ? cache->next_us - now : 0;
    }
    const struct selkie_members *members = member_cache_copy(node, selkie_node_next_);
    if (members == NULL) {
        cache->next_us = now + NO_MEMORY_US;
        return NO_MEMORY_US;
    }
    replace_newest(cache, members);
    cache->is_stale = false;
    cache->made_us = selkie_node_now(node);
    cache->next_us = cache->made_us + min_u64(IDLE_FACTOR * (cache->made_us - now), IDLE_MAX_US);
    return 0;
}

const struct selkie_members *member_cache_get(struct member_cache *cache) {
    pthread_mutex_lock(&cache->lock);
    const struct selkie_members *members = cache->newest;
    if (members != &empty_list) {
        atomic_fetch_add(&((struct members_copy *)members)->references, 1);
    }
    pthread_mutex_unlock(&cache->lock);
    return members;
}
