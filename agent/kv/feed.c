#include "agent/kv/feed.h"

#include "agent/agent_state.h"
#include "base/fnv.h"
#include "base/panic.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

/* ---- Sets of changes ----
 *
 * A hash table whose items also form a queue. Its hash needs no key: only members can choose the store's keys. */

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

static void reset_set(struct kv_change_set *set) {
    free(set->buckets);
    *set = (struct kv_change_set){.number = set->number};
}

void kv_change_set_remove_first(struct kv_change_set *set) {
    struct kv_change *change = set->first;
    SELKIE_ASSERT(change != NULL);
    struct kv_change **at = bucket_of(set, change->hash);
    while (*at != change) {
        at = &(*at)->next_in_bucket;
    }
    *at = change->next_in_bucket;
    set->first = change->next;
    set->count--;
    set->size -= change_size(change->key);
    free(change);
    if (set->first == NULL) {
        reset_set(set);
    }
}

void kv_change_set_rotate(struct kv_change_set *set) {
    struct kv_change *change = set->first;
    SELKIE_ASSERT(change != NULL);
    set->last->next = change;
    set->last = change;
    set->first = change->next;
    change->next = NULL;
}

/* ---- Clearing ---- */

/* Changes that belong to no set any more. It frees itself when they are freed. */
struct discarded_changes {
    uv_idle_t idle;
    struct kv_change *first;
};

/* Returns the rest of the queue. */
static struct kv_change *free_some_changes(struct kv_change *change) {
    for (unsigned i = 0; i < KV_CHANGES_PER_STEP && change != NULL; i++) {
        struct kv_change *next = change->next;
        free(change);
        change = next;
    }
    return change;
}

static void free_discarded(uv_handle_t *idle) {
    free(idle->data);
}

static void on_time_to_free(uv_idle_t *idle) {
    struct discarded_changes *discarded = idle->data;
    discarded->first = free_some_changes(discarded->first);
    if (discarded->first == NULL) {
        uv_close((uv_handle_t *)idle, free_discarded);
    }
}

void kv_change_set_clear(struct kv_change_set *set, uv_loop_t *loop) {
    struct kv_change *rest = free_some_changes(set->first);
    reset_set(set);
    if (rest != NULL) {
        struct discarded_changes *discarded = memory_zeroed(1, sizeof *discarded);
        discarded->first = rest;
        (void)uv_idle_init(loop, &discarded->idle);
        discarded->idle.data = discarded;
        (void)uv_idle_start(&discarded->idle, on_time_to_free);
    }
}

/* ---- Feeds ---- */

#define BUDGET_MIN (UINT64_C(1) << 20)

void kv_feed_open(struct agent *agent, struct kv_feed *feed) {
    feed->state = KV_FEED_WAITING;
    feed->changes = (struct kv_change_set){.count = 0};
    feed->needs_notification = false;
    feed->next = agent->kv.feeds;
    agent->kv.feeds = feed;
}

void kv_feed_close(struct agent *agent, struct kv_feed *feed) {
    struct kv_feed **at = &agent->kv.feeds;
    while (*at != feed) {
        at = &(*at)->next;
    }
    *at = feed->next;
    kv_change_set_clear(&feed->changes, &agent->loop);
}

void kv_feed_restart(struct agent *agent, struct kv_feed *feed) {
    kv_change_set_clear(&feed->changes, &agent->loop);
    feed->state = KV_FEED_RECORDING;
}

static void lose_changes(struct agent *agent, struct kv_feed *feed) {
    kv_change_set_clear(&feed->changes, &agent->loop);
    feed->state = KV_FEED_LOST;
    feed->needs_notification = true;
}

/* A change takes less than its entry counts, so one reader can fall behind by a whole store that is replaced. */
static void enforce_budget(struct agent *agent) {
    uint64_t size = 0, budget = 2 * agent->options.kv.size;
    struct kv_feed *largest = agent->kv.feeds;
    for (struct kv_feed *feed = agent->kv.feeds; feed != NULL; feed = feed->next) {
        size += feed->changes.size;
        largest = feed->changes.size > largest->changes.size ? feed : largest;
    }
    if (largest != NULL && size > budget && size > BUDGET_MIN) {
        lose_changes(agent, largest);
    }
}

static void notify_feeds(const struct agent *agent) {
    for (struct kv_feed *feed = agent->kv.feeds, *next; feed != NULL; feed = next) {
        next = feed->next;
        if (feed->needs_notification) {
            feed->needs_notification = false;
            feed->notify(feed->context);
        }
    }
}

void kv_feeds_record(struct agent *agent, const struct selkie_kv_entry *entry) {
    for (struct kv_feed *feed = agent->kv.feeds; feed != NULL; feed = feed->next) {
        if (feed->state == KV_FEED_RECORDING && strncmp(entry->key, feed->prefix, strlen(feed->prefix)) == 0) {
            feed->needs_notification = true;
            if (!kv_change_set_add(&feed->changes, entry->key, entry->is_ephemeral ? &entry->member : NULL)) {
                lose_changes(agent, feed);
            }
        }
    }
    enforce_budget(agent);
    notify_feeds(agent);
}

void kv_feeds_notify_synced(struct agent *agent) {
    for (struct kv_feed *feed = agent->kv.feeds; feed != NULL; feed = feed->next) {
        feed->needs_notification = true;
    }
    notify_feeds(agent);
}
