#include "agent/kv/lines.h"

#include "agent/base/own_member.h"
#include "agent/instances/record.h"
#include "agent/kv/store.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

/* Small, because libuv completes up to nine writes in a row before it polls. The last line can exceed it. */
enum { CHUNK_SIZE = 8 << 10 };

enum { OWNER_NAMES_MAX = 16384 };

/* ---- Walking ---- */

static bool find_next_entry(const struct kv_walk *walk, const selkie_node *node, struct selkie_kv_entry *entry) {
    const struct selkie_kv_entry after = {
        .struct_size = sizeof after, .key = walk->key, .is_ephemeral = walk->is_ephemeral, .member = walk->member};
    static const struct selkie_kv_entry after_records = {.key = RECORD_PREFIX "\xff"};
    if (!selkie_node_kv_next(node, walk->prefix, walk->position == KV_WALK_AT_START ? NULL : &after, entry)) {
        return false;
    }
    if (record_is_entry(entry)) {
        /* Instance records are binary, and change with every health check. `selkie services` shows them. */
        return selkie_node_kv_next(node, walk->prefix, &after_records, entry);
    }
    return true;
}

bool kv_walk_next(struct kv_walk *walk, const selkie_node *node, struct selkie_kv_entry *entry) {
    if (walk->position == KV_WALK_AT_END || !find_next_entry(walk, node, entry)) {
        walk->position = KV_WALK_AT_END;
        return false;
    }
    walk->position = KV_WALK_AFTER_ENTRY;
    memcpy(walk->key, entry->key, strlen(entry->key) + 1);
    walk->is_ephemeral = entry->is_ephemeral;
    walk->member = entry->member;
    return true;
}

void kv_walk_skip(struct kv_walk *walk, size_t length) {
    /* No key has the byte 0xff, which is not UTF-8. And no other key begins with a key of the maximum size. */
    if (length < SELKIE_KV_KEY_MAX) {
        memcpy(walk->key + length, "\xff", sizeof "\xff");
    }
}

/* ---- JSON ---- */

static json_t *describe_key(const char *kind, const char *key) {
    json_t *object = json_object();
    if (kind != NULL) {
        json_put(object, "kind", json_string(kind));
    }
    json_put(object, "key", json_text(key));
    return object;
}

/* The node forgets a name when its member restarts or moves, but the delete of an entry must have the name that the
 * entry had. The object keeps its keys in the order of insertion, so the first is the least recently used. */
static void remember_owner_name(struct kv_store *store, const char *address, const char *name) {
    if (store->owner_names == NULL) {
        store->owner_names = json_object();
    }
    json_t *names = store->owner_names;
    (void)json_object_del(names, address);
    json_put(names, address, json_text(name));
    if (json_object_size(names) > OWNER_NAMES_MAX) {
        (void)json_object_del(names, json_object_iter_key(json_object_iter(names)));
    }
}

static json_t *describe_owner(struct kv_store *store, const struct selkie_inet *identity, bool is_delete) {
    char address[SELKIE_INET_TEXT_SIZE];
    struct selkie_node_member member;
    selkie_inet_format(identity, address);
    const char *name = selkie_node_find(store->context->member->node, identity, &member) ? member.name : "";
    const char *remembered = json_string_value(json_object_get(store->owner_names, address));
    if (is_delete && remembered != NULL) {
        name = remembered;
    } else if (name[0] != '\0') {
        remember_owner_name(store, address, name);
    }
    json_t *owner = json_object();
    json_put(owner, "name", json_text(name));
    json_put(owner, "address", json_string(address));
    return owner;
}

/* Clusters with a shared key get none of these fields. */
static void put_author(json_t *object, const struct kv_store *store, const char *author, const char *endorser) {
    if (author != NULL || own_member(store->context->member->node).certified_name != NULL) {
        json_put(object, "author", author != NULL ? json_text(author) : json_null());
    }
    if (endorser != NULL) {
        json_put(object, "endorser", json_text(endorser));
    }
}

json_t *kv_describe_entry(struct kv_store *store, const char *kind, const struct selkie_kv_entry *entry) {
    json_t *object = describe_key(kind, entry->key);
    kv_value_put(object, entry->value, entry->value_size);
    json_put(object, "ttl_s", entry->ttl_us > 0 ? json_seconds(entry->ttl_us) : json_null());
    json_put(object, "ephemeral", json_boolean(entry->is_ephemeral));
    json_put(object, "member", entry->is_ephemeral ? describe_owner(store, &entry->member, false) : json_null());
    put_author(object, store, entry->author, entry->endorser);
    if (entry->is_orphan) {
        json_put(object, "orphan", json_true());
    }
    return object;
}

/* Finds the entry of whichever generation has the address now. So the delete for a member's earlier run cannot hide
 * what the member has written since its restart. */
static bool find_ephemeral(const selkie_node *node, const struct kv_change *change, struct selkie_kv_entry *entry) {
    struct selkie_kv_entry after = {
        .struct_size = sizeof after, .key = change->key, .is_ephemeral = true, .member = change->member};
    selkie_inet_set_generation(&after.member, 0);
    return selkie_node_kv_next(node, change->key, &after, entry) && strcmp(entry->key, change->key) == 0 &&
           selkie_inet_same_address(&entry->member, &change->member);
}

json_t *kv_describe_change(struct kv_store *store, const struct kv_change *change) {
    const selkie_node *node = store->context->member->node;
    struct selkie_kv_entry entry;
    if (change->is_ephemeral ? find_ephemeral(node, change, &entry) : selkie_node_kv_get(node, change->key, &entry)) {
        return kv_describe_entry(store, "set", &entry);
    }
    json_t *object = describe_key("delete", change->key);
    json_put(object, "ephemeral", json_boolean(change->is_ephemeral));
    json_put(object, "member", change->is_ephemeral ? describe_owner(store, &change->member, true) : json_null());
    put_author(object, store, change->author, change->endorser);
    return object;
}

/* ---- Chunks ---- */

void kv_chunk_append(struct kv_chunk *chunk, const char *text) {
    size_t length = strlen(text);
    if (chunk->size + length >= chunk->capacity) {
        chunk->capacity = 2 * chunk->size + length + 1;
        chunk->text = memory_resize(chunk->text, chunk->capacity, 1);
    }
    memcpy(chunk->text + chunk->size, text, length + 1);
    chunk->size += length;
}

void kv_chunk_add_line(struct kv_chunk *chunk, json_t *object) {
    char *line = json_line(object);
    kv_chunk_append(chunk, line);
    kv_chunk_append(chunk, "\n");
    free(line);
}

bool kv_chunk_is_full(const struct kv_chunk *chunk) {
    return chunk->size >= CHUNK_SIZE;
}

void kv_chunk_add_walk(struct kv_chunk *chunk, struct kv_walk *walk, struct kv_store *store) {
    struct selkie_kv_entry entry;
    while (!kv_chunk_is_full(chunk) && kv_walk_next(walk, store->context->member->node, &entry)) {
        kv_chunk_add_line(chunk, kv_describe_entry(store, "set", &entry));
    }
}
