/* A hash table whose items also form a queue. Its hash needs no key: only members can choose the store's keys. */
#include "agent/kv/change_set.h"

#include "base/fnv.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { BUCKETS_MIN = 16, BUCKET_LOAD_MAX = 2 };

static size_t change_size(const char *key) {
    return sizeof(struct kv_change) + strlen(key) + 1;
}

static struct kv_change **bucket_of(const struct kv_change_set *set, uint32_t hash) {
    return &set->buckets[hash & (set->bucket_count - 1)];
}

static void link_to_bucket(struct kv_change_set *set, struct kv_change *change) {
    struct kv_change **bucket = bucket_of(set, change->hash);
    change->next_in_bucket = *bucket;
    *bucket = change;
}

static bool grow_buckets(struct kv_change_set *set) {
    size_t count = set->bucket_count > 0 ? 4 * set->bucket_count : BUCKETS_MIN;
    struct kv_change **buckets = calloc(count, sizeof(struct kv_change *));
    if (buckets == NULL) {
        return false;
    }
    free(set->buckets);
    set->buckets = buckets;
    set->bucket_count = count;
    for (struct kv_change *change = set->first; change != NULL; change = change->next) {
        link_to_bucket(set, change);
    }
    return true;
}

/* A member that restarts at the same address is the same member to a reader. */
static bool is_change_of(const struct kv_change *change, const char *key, const struct selkie_inet *member) {
    return change->is_ephemeral == (member != NULL) && strcmp(change->key, key) == 0 &&
           (member == NULL || selkie_inet_same_address(&change->member, member));
}

bool kv_change_set_add(struct kv_change_set *set, const char *key, const struct selkie_inet *member) {
    uint32_t hash = fnv_add(fnv_add_string(FNV_INIT, key), member, member != NULL ? SELKIE_INET_ADDR_SIZE : 0);
    if (set->count >= BUCKET_LOAD_MAX * set->bucket_count && !grow_buckets(set)) {
        return false;
    }
    struct kv_change *change = *bucket_of(set, hash);
    while (change != NULL && (change->hash != hash || !is_change_of(change, key, member))) {
        change = change->next_in_bucket;
    }
    if (change == NULL) {
        change = malloc(change_size(key));
        if (change == NULL) {
            return false;
        }
        *change = (struct kv_change){.hash = hash, .is_ephemeral = member != NULL};
        memcpy(change->key, key, strlen(key) + 1);
        link_to_bucket(set, change);
        *(set->last != NULL ? &set->last->next : &set->first) = change;
        set->last = change;
        set->count++;
        set->size += change_size(key);
    }
    if (member != NULL) {
        change->member = *member;
    }
    change->number = ++set->number;
    return true;
}

/* The caller has removed it from the queue. */
static void free_change(struct kv_change_set *set, struct kv_change *change) {
    struct kv_change **at = bucket_of(set, change->hash);
    while (*at != change) {
        at = &(*at)->next_in_bucket;
    }
    *at = change->next_in_bucket;
    set->count--;
    set->size -= change_size(change->key);
    free(change);
}

void kv_change_set_remove_first(struct kv_change_set *set) {
    struct kv_change *change = set->first;
    assert(change != NULL);
    set->first = change->next;
    free_change(set, change);
    if (set->first == NULL) {
        kv_change_set_clear(set);
    }
}

void kv_change_set_remove_up_to(struct kv_change_set *set, uint64_t number) {
    set->last = NULL;
    for (struct kv_change **at = &set->first; *at != NULL;) {
        struct kv_change *change = *at;
        if (change->number <= number) {
            *at = change->next;
            free_change(set, change);
        } else {
            set->last = change;
            at = &change->next;
        }
    }
    if (set->first == NULL) {
        kv_change_set_clear(set);
    }
}

void kv_change_set_clear(struct kv_change_set *set) {
    for (struct kv_change *change = set->first, *next; change != NULL; change = next) {
        next = change->next;
        free(change);
    }
    free(set->buckets);
    *set = (struct kv_change_set){.number = set->number};
}
