#include "agent/kv/feed.h"

#include "agent/base/handle.h"
#include "agent/instances/record.h"
#include "agent/kv/store.h"
#include "agent/settings/options.h"
#include "base/fnv.h"
#include "base/panic.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

/* ---- Sets of changes ----
 *
 * A hash table whose items also form a queue. Its hash needs no key: only members can choose the store's keys. */

static size_t change_size(const char *key) {
    return sizeof(struct kv_change) + strlen(key) + 1;
}

/* A member that restarts at the same address is the same member to a reader. */
static struct kv_change *find_change(const struct kv_change_set *set, uint32_t hash, const char *key,
                                     const struct selkie_inet *member) {
    HASH_TABLE_EACH_MATCH (change, &set->table, hash, struct kv_change, hash_link) {
        if (change->is_ephemeral != (member != NULL) || strcmp(change->key, key) != 0) {
            continue;
        }
        if (member == NULL || selkie_inet_same_address(&change->member, member)) {
            return change;
        }
    }
    return NULL;
}

static void free_change(struct kv_change *change) {
    free(change->author);
    free(change->endorser);
    free(change);
}

static void replace_name(char **name, const char *text) {
    free(*name);
    *name = text != NULL ? memory_copy(text) : NULL;
}

/* Returns false if there is no memory. */
static bool kv_change_set_add(struct kv_change_set *set, const struct selkie_kv_entry *entry, uint64_t number) {
    const char *key = entry->key;
    const struct selkie_inet *member = entry->is_ephemeral ? &entry->member : NULL;
    uint32_t hash = fnv_add(fnv_add_string(FNV_INIT, key), member, member != NULL ? SELKIE_INET_ADDR_SIZE : 0);
    struct kv_change *change = find_change(set, hash, key, member);
    if (change == NULL) {
        change = malloc(change_size(key));
        if (change == NULL) {
            return false;
        }
        *change = (struct kv_change){.is_ephemeral = member != NULL};
        memcpy(change->key, key, strlen(key) + 1);
        hash_table_add(&set->table, &change->hash_link, hash, NULL);
        list_append(&set->queue, &change->link);
        set->size += change_size(key);
    }
    if (member != NULL) {
        change->member = *member;
    }
    replace_name(&change->author, entry->value == NULL ? entry->author : NULL);
    replace_name(&change->endorser, entry->value == NULL ? entry->endorser : NULL);
    change->number = set->number = number;
    return true;
}

struct kv_change *kv_change_set_first(const struct kv_change_set *set) {
    return LIST_FRONT(&set->queue, struct kv_change, link);
}

void kv_change_set_remove_first(struct kv_change_set *set) {
    struct kv_change *change = LIST_POP(&set->queue, struct kv_change, link);
    SELKIE_ASSERT(change != NULL);
    hash_table_remove(&set->table, &change->hash_link, NULL);
    set->size -= change_size(change->key);
    free_change(change);
}

void kv_change_set_rotate(struct kv_change_set *set) {
    SELKIE_ASSERT(!list_is_empty(&set->queue));
    list_append(&set->queue, list_pop_first(&set->queue));
}

/* ---- Clearing ---- */

/* Changes that belong to no set any more. It frees itself when they are freed. */
struct discarded_changes {
    uv_idle_t idle;
    struct list queue;
};

static void free_some_changes(struct list *queue) {
    for (unsigned i = 0; i < KV_CHANGES_PER_STEP && !list_is_empty(queue); i++) {
        free_change(LIST_POP(queue, struct kv_change, link));
    }
}

static void on_time_to_free(uv_idle_t *idle) {
    struct discarded_changes *discarded = idle->data;
    free_some_changes(&discarded->queue);
    if (list_is_empty(&discarded->queue)) {
        uv_close((uv_handle_t *)idle, free_handle_data);
    }
}

/* Empties the set at once. A large set is freed over several iterations of the loop. */
static void kv_change_set_clear(struct kv_change_set *set, uv_loop_t *loop) {
    struct list rest = set->queue;
    hash_table_free(&set->table, NULL);
    *set = (struct kv_change_set){.number = set->number};
    free_some_changes(&rest);
    if (!list_is_empty(&rest)) {
        struct discarded_changes *discarded = memory_zeroed(1, sizeof *discarded);
        discarded->queue = rest;
        (void)uv_idle_init(loop, &discarded->idle);
        discarded->idle.data = discarded;
        (void)uv_idle_start(&discarded->idle, on_time_to_free);
    }
}

/* ---- Feeds ---- */

#define BUDGET_MIN (UINT64_C(1) << 20)

void kv_feed_open(struct kv_store *store, struct kv_feed *feed) {
    feed->state = KV_FEED_WAITING;
    feed->changes = (struct kv_change_set){.size = 0};
    feed->needs_notification = false;
    list_prepend(&store->feeds, &feed->link);
}

void kv_feed_close(struct kv_store *store, struct kv_feed *feed) {
    list_remove(&store->feeds, &feed->link);
    kv_change_set_clear(&feed->changes, store->context->loop);
    if (list_is_empty(&store->feeds)) {
        free(store->line_cache.text.bytes);
        store->line_cache = (struct kv_line_cache){};
    }
}

void kv_feed_restart(struct kv_store *store, struct kv_feed *feed) {
    kv_change_set_clear(&feed->changes, store->context->loop);
    feed->state = KV_FEED_RECORDING;
}

static void lose_changes(struct kv_store *store, struct kv_feed *feed) {
    kv_change_set_clear(&feed->changes, store->context->loop);
    feed->state = KV_FEED_LOST;
    feed->needs_notification = true;
}

/* A change takes less than its entry counts, so one reader can fall behind by a whole store that is replaced. */
static void enforce_budget(struct kv_store *store) {
    uint64_t size = 0, budget = 2 * store->context->options->kv.size;
    struct kv_feed *largest = LIST_FRONT(&store->feeds, struct kv_feed, link);
    LIST_EACH (feed, &store->feeds, struct kv_feed, link) {
        size += feed->changes.size;
        largest = feed->changes.size > largest->changes.size ? feed : largest;
    }
    if (largest != NULL && size > budget && size > BUDGET_MIN) {
        lose_changes(store, largest);
    }
}

static void notify_feeds(const struct kv_store *store) {
    LIST_EACH_SAFE (feed, &store->feeds, struct kv_feed, link) {
        if (feed->needs_notification) {
            feed->needs_notification = false;
            feed->notify(feed->context);
        }
    }
}

void kv_feeds_record(struct kv_store *store, const struct selkie_kv_entry *entry) {
    if (record_is_entry(entry)) { /* as in kv_walk_next */
        return;
    }
    store->change_count++;
    LIST_EACH (feed, &store->feeds, struct kv_feed, link) {
        if (feed->state == KV_FEED_RECORDING && strncmp(entry->key, feed->prefix, strlen(feed->prefix)) == 0) {
            feed->needs_notification = true;
            if (!kv_change_set_add(&feed->changes, entry, store->change_count)) {
                lose_changes(store, feed);
            }
        }
    }
    enforce_budget(store);
    notify_feeds(store);
}

void kv_feeds_notify_all(struct kv_store *store) {
    LIST_EACH (feed, &store->feeds, struct kv_feed, link) {
        feed->needs_notification = true;
    }
    notify_feeds(store);
}
