#include "agent/kv/lines.h"

#include "agent/events/describe.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

/* Small, because libuv completes up to nine writes in a row before it polls. The last line can exceed it. */
enum { CHUNK_SIZE = 8 << 10 };

/* ---- Walking ---- */

bool kv_walk_next(struct kv_walk *walk, const selkie_node *node, struct selkie_kv_entry *entry) {
    const struct selkie_kv_entry after = {
        .struct_size = sizeof after, .key = walk->key, .is_ephemeral = walk->is_ephemeral, .member = walk->member};
    if (walk->position == KV_WALK_AT_END ||
        !selkie_node_kv_next(node, walk->prefix, walk->position == KV_WALK_AT_START ? NULL : &after, entry)) {
        walk->position = KV_WALK_AT_END;
        return false;
    }
    walk->position = KV_WALK_AFTER_ENTRY;
    memcpy(walk->key, entry->key, strlen(entry->key) + 1);
    walk->is_ephemeral = entry->is_ephemeral;
    walk->member = entry->member;
    return true;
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

/* `address` is NULL for a shared entry. */
static void put_owner(json_t *object, const selkie_node *node, const struct selkie_inet *address) {
    json_t *owner = address != NULL ? json_object() : json_null();
    if (address != NULL) {
        struct selkie_node_member member;
        json_put(owner, "name", json_text(selkie_node_find(node, address, &member) ? member.name : ""));
        json_put(owner, "address", describe_address(address));
    }
    json_put(object, "ephemeral", json_boolean(address != NULL));
    json_put(object, "member", owner);
}

json_t *kv_describe_entry(const selkie_node *node, const char *kind, const struct selkie_kv_entry *entry) {
    json_t *object = describe_key(kind, entry->key);
    kv_value_put(object, entry->value, entry->value_size);
    json_put(object, "ttl_s", entry->ttl_us > 0 ? json_seconds(entry->ttl_us) : json_null());
    put_owner(object, node, entry->is_ephemeral ? &entry->member : NULL);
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

json_t *kv_describe_change(const selkie_node *node, const struct kv_change *change) {
    struct selkie_kv_entry entry;
    if (change->is_ephemeral ? find_ephemeral(node, change, &entry) : selkie_node_kv_get(node, change->key, &entry)) {
        return kv_describe_entry(node, "set", &entry);
    }
    json_t *object = describe_key("delete", change->key);
    put_owner(object, node, change->is_ephemeral ? &change->member : NULL);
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

void kv_chunk_add_walk(struct kv_chunk *chunk, struct kv_walk *walk, const selkie_node *node) {
    struct selkie_kv_entry entry;
    while (!kv_chunk_is_full(chunk) && kv_walk_next(walk, node, &entry)) {
        kv_chunk_add_line(chunk, kv_describe_entry(node, "set", &entry));
    }
}
