/* Watches of the key-value store. A watch queues the names of changed entries, each at most once, and reads the value
 * when the program asks. It also remembers which entries the program knows, so an entry that comes and goes unread
 * leaves nothing behind. So its memory depends on the size of the store, and not on how slowly the program reads. */
#define _XOPEN_SOURCE 700 /* for tsearch */

#include "thread/kv.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "base/fnv.h"
#include "thread/call.h"
#include "thread/inner.h"

/* What tells an entry from all others. */
struct entry_name {
    const char *key;
    bool is_ephemeral;
    struct selkie_inet member; /* zero for a shared entry */
};

struct watched {
    struct entry_name name; /* must be first: compare_names gets both */
    struct list_link link;  /* in the queue */
    bool is_known;          /* the program has read a value, and has not read its deletion */
    uint64_t time;          /* of that value */
    uint64_t hash;          /* of that value, because two writes can have the same time (P39.4) */
    char *deleter;          /* the author of the queued deletion, or NULL */
    char key[];
};

struct selkie_kv_watch {
    struct list_link link;
    void *entries;     /* a tree of search.h, with each struct watched that is queued or known */
    struct list queue; /* of struct watched, oldest change first */
    bool is_announced; /* a notification was sent, and the program has not read to the end since */
    bool has_failed;   /* a change was lost for lack of memory */
    char prefix[];
};

/* ---- The entries of a watch ---- */

static struct entry_name name_of(const struct selkie_kv_entry *entry) {
    struct entry_name name = {.key = entry->key, .is_ephemeral = entry->is_ephemeral};
    if (entry->is_ephemeral) {
        name.member = entry->member;
    }
    return name;
}

static int compare_names(const void *left, const void *right) {
    const struct entry_name *a = left, *b = right;
    int order = strcmp(a->key, b->key);
    if (order != 0) {
        return order;
    }
    if (a->is_ephemeral != b->is_ephemeral) {
        return a->is_ephemeral - b->is_ephemeral;
    }
    return memcmp(&a->member, &b->member, sizeof a->member);
}

static void enqueue(selkie_kv_watch *watch, struct watched *item) {
    if (!list_contains(&watch->queue, &item->link)) {
        list_append(&watch->queue, &item->link);
    }
}

static void dequeue(selkie_kv_watch *watch, struct watched *item) {
    if (list_contains(&watch->queue, &item->link)) {
        list_remove(&watch->queue, &item->link);
    }
}

static struct watched *add_watched(selkie_kv_watch *watch, struct entry_name name) {
    size_t key_size = strlen(name.key) + 1;
    struct watched *item = calloc(1, sizeof *item + key_size);
    if (item == NULL) {
        return NULL;
    }
    item->name = name;
    item->name.key = memcpy(item->key, name.key, key_size);
    if (tsearch(item, &watch->entries, compare_names) == NULL) {
        free(item);
        return NULL;
    }
    return item;
}

static void remove_watched(selkie_kv_watch *watch, struct watched *item) {
    dequeue(watch, item);
    (void)tdelete(item, &watch->entries, compare_names);
    free(item->deleter);
    free(item);
}

static void free_watch(selkie_kv_watch *watch) {
    while (watch->entries != NULL) {
        remove_watched(watch, *(struct watched **)watch->entries);
    }
    free(watch);
}

/* ---- Changes ---- */

static void record_change(selkie_kv_watch *watch, const struct selkie_kv_entry *entry) {
    struct entry_name name = name_of(entry);
    struct watched **found = tfind(&name, &watch->entries, compare_names);
    struct watched *item = found != NULL ? *found : NULL;
    if (item == NULL && entry->value != NULL) {
        item = add_watched(watch, name);
        watch->has_failed |= item == NULL;
    }
    if (item != NULL && entry->value == NULL && !item->is_known) {
        remove_watched(watch, item);
    } else if (item != NULL) {
        const bool has_deleter = entry->value == NULL && entry->author != NULL;
        free(item->deleter);
        item->deleter = has_deleter ? strdup(entry->author) : NULL;
        watch->has_failed |= has_deleter && item->deleter == NULL;
        enqueue(watch, item);
    }
}

static void announce(selkie_thread *thread, selkie_kv_watch *watch) {
    if (!watch->is_announced && (!list_is_empty(&watch->queue) || watch->has_failed)) {
        watch->is_announced = true;
        notifications_add(&thread->queue, notification_new(SELKIE_THREAD_NOTIFY_KV_CHANGED, SELKIE_LOG_INFO,
                                                           "a watch of the key-value store has changes", 0));
    }
}

void kv_on_changed(void *ctx, const struct selkie_kv_entry *entry) {
    selkie_thread *thread = ((selkie_uv *)ctx)->data;
    LIST_EACH (watch, &thread->kv.watches, selkie_kv_watch, link) {
        if (!watch->has_failed && strncmp(entry->key, watch->prefix, strlen(watch->prefix)) == 0) {
            record_change(watch, entry);
            announce(thread, watch);
        }
    }
}

/* Returns the entry as it is now, without a value if it is gone. */
static struct selkie_kv_entry read_entry(const selkie_node *node, const struct entry_name *name) {
    struct selkie_kv_entry entry;
    for (bool has = selkie_node_kv_next(node, name->key, NULL, &entry); has && strcmp(entry.key, name->key) == 0;
         has = selkie_node_kv_next(node, name->key, &entry, &entry)) {
        struct entry_name found = name_of(&entry);
        if (compare_names(&found, name) == 0) {
            return entry;
        }
    }
    return (struct selkie_kv_entry){
        .struct_size = sizeof entry, .key = name->key, .is_ephemeral = name->is_ephemeral, .member = name->member};
}

/* Takes the first entry from the queue. Sets *change unless the program already knows the entry as it is now. */
static int dequeue_change(const selkie_node *node, selkie_kv_watch *watch, struct selkie_kv_entry **change) {
    struct watched *item = LIST_FRONT(&watch->queue, struct watched, link);
    struct selkie_kv_entry entry = read_entry(node, &item->name);
    bool exists = entry.value != NULL;
    entry.author = exists ? entry.author : item->deleter;
    const uint64_t hash = exists ? fnv64_add(FNV64_INIT, entry.value, entry.value_size) : 0;
    const bool is_known_write = item->is_known && item->time == entry.time && item->hash == hash;
    const bool is_same = exists ? is_known_write : !item->is_known;
    if (!is_same && (*change = kv_entry_copy(&entry)) == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    if (exists) {
        dequeue(watch, item);
        item->is_known = true;
        item->time = entry.time;
        item->hash = hash;
    } else {
        remove_watched(watch, item);
    }
    return 0;
}

/* ---- Calls ---- */

/* Returns a watch that has all current entries in its queue, or NULL. */
static selkie_kv_watch *make_watch(const selkie_node *node, const char *prefix) {
    size_t prefix_size = strlen(prefix) + 1;
    selkie_kv_watch *watch = calloc(1, sizeof *watch + prefix_size);
    if (watch == NULL) {
        return NULL;
    }
    memcpy(watch->prefix, prefix, prefix_size);
    struct selkie_kv_entry entry;
    for (bool has = selkie_node_kv_next(node, prefix, NULL, &entry); has && !watch->has_failed;
         has = selkie_node_kv_next(node, prefix, &entry, &entry)) {
        record_change(watch, &entry);
    }
    if (watch->has_failed) {
        free_watch(watch);
        return NULL;
    }
    return watch;
}

int selkie_thread_kv_watch(selkie_thread *thread, const char *prefix, selkie_kv_watch **watch) {
    selkie_node *node;
    *watch = NULL;
    int error = kv_call_begin(thread, &node);
    if (error != 0) {
        return error;
    }
    *watch = make_watch(node, prefix != NULL ? prefix : "");
    if (*watch == NULL) {
        return thread_call_end(thread, SELKIE_NODE_E_NO_MEMORY);
    }
    list_append(&thread->kv.watches, &(*watch)->link);
    announce(thread, *watch);
    return thread_call_end(thread, 0);
}

int selkie_thread_kv_next_change(selkie_thread *thread, selkie_kv_watch *watch, struct selkie_kv_entry **change) {
    selkie_node *node;
    *change = NULL;
    int error = kv_call_begin(thread, &node);
    if (error != 0) {
        return error;
    }
    error = watch->has_failed ? SELKIE_NODE_E_NO_MEMORY : 0;
    while (error == 0 && *change == NULL && !list_is_empty(&watch->queue)) {
        error = dequeue_change(node, watch, change);
    }
    if (*change == NULL) {
        watch->is_announced = false;
    }
    ticket_lock_release(&thread->lock);
    return error;
}

void selkie_thread_kv_unwatch(selkie_thread *thread, selkie_kv_watch *watch) {
    if (watch == NULL || thread_call_begin(thread) == NULL) {
        return;
    }
    list_remove(&thread->kv.watches, &watch->link);
    ticket_lock_release(&thread->lock);
    free_watch(watch);
}

void kv_free_watches(struct thread_kv *kv) {
    LIST_EACH_SAFE (watch, &kv->watches, selkie_kv_watch, link) {
        free_watch(watch);
    }
}
