#include "agent/kv/lines.h"

#include "agent/base/rights.h"
#include "agent/instances/record.h"
#include "agent/kv/store.h"

#include <string.h>

/* Small, because libuv completes up to nine writes in a row before it polls. The last line can exceed it. */
enum { CHUNK_SIZE = 8 << 10 };

enum { OWNER_NAMES_MAX = 16384 };
enum { CACHE_SIZE = 256 << 10, CACHE_MS = 50 };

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

static void begin_object(struct json_writer *writer, const char *kind, const char *key) {
    json_write_begin(writer, '{');
    if (kind != NULL) {
        json_write_name(writer, "kind");
        json_write_string(writer, "", kind);
    }
    json_write_name(writer, "key");
    json_write_text(writer, key);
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

static void write_owner(struct json_writer *writer, struct kv_store *store, const struct selkie_inet *identity,
                        bool is_delete) {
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
    json_write_begin(writer, '{');
    json_write_name(writer, "name");
    json_write_text(writer, name);
    json_write_name(writer, "address");
    json_write_string(writer, "", address);
    json_write_end(writer, '}');
}

/* `owner` is NULL for a shared entry. */
static void write_ownership(struct json_writer *writer, struct kv_store *store, const struct selkie_inet *owner,
                            bool is_delete) {
    json_write_name(writer, "ephemeral");
    json_write_raw(writer, owner != NULL ? "true" : "false");
    json_write_name(writer, "member");
    if (owner != NULL) {
        write_owner(writer, store, owner, is_delete);
    } else {
        json_write_raw(writer, "null");
    }
}

/* Clusters with a shared key get none of these fields. */
static void write_author(struct json_writer *writer, const struct kv_store *store, const char *author,
                         const char *endorser) {
    struct selkie_credential_info own;
    if (author != NULL) {
        json_write_name(writer, "author");
        json_write_text(writer, author);
    } else if (own_find_credential(store->context->member->node, &own) && own.name[0] != '\0') {
        json_write_name(writer, "author");
        json_write_raw(writer, "null");
    }
    if (endorser != NULL) {
        json_write_name(writer, "endorser");
        json_write_text(writer, endorser);
    }
}

void kv_describe_entry(struct json_writer *writer, struct kv_store *store, const char *kind,
                       const struct selkie_kv_entry *entry) {
    begin_object(writer, kind, entry->key);
    kv_value_write(writer, entry->value, entry->value_size);
    json_write_name(writer, "ttl_s");
    if (entry->ttl_us > 0) {
        json_write_seconds(writer, entry->ttl_us);
    } else {
        json_write_raw(writer, "null");
    }
    write_ownership(writer, store, entry->is_ephemeral ? &entry->member : NULL, false);
    write_author(writer, store, entry->author, entry->endorser);
    if (entry->is_orphan) {
        json_write_name(writer, "orphan");
        json_write_raw(writer, "true");
    }
    json_write_end(writer, '}');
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

static void describe_change(struct json_writer *writer, struct kv_store *store, const struct kv_change *change) {
    const selkie_node *node = store->context->member->node;
    struct selkie_kv_entry entry;
    if (change->is_ephemeral ? find_ephemeral(node, change, &entry) : selkie_node_kv_get(node, change->key, &entry)) {
        kv_describe_entry(writer, store, "set", &entry);
        return;
    }
    begin_object(writer, "delete", change->key);
    write_ownership(writer, store, change->is_ephemeral ? &change->member : NULL, true);
    write_author(writer, store, change->author, change->endorser);
    json_write_end(writer, '}');
}

/* ---- Chunks ---- */

bool kv_chunk_is_full(const struct json_writer *chunk) {
    return chunk->size >= CHUNK_SIZE;
}

void kv_chunk_add_walk(struct json_writer *chunk, struct kv_walk *walk, struct kv_store *store) {
    struct selkie_kv_entry entry;
    while (!kv_chunk_is_full(chunk) && kv_walk_next(walk, store->context->member->node, &entry)) {
        kv_describe_entry(chunk, store, "set", &entry);
        json_write_raw(chunk, "\n");
    }
}

/* Another change of the entry has another number, so only its remaining TTL can outdate a line. */
static void expire_cached_lines(struct kv_line_cache *cache, uint64_t now_ms) {
    if (now_ms >= cache->expires_ms || cache->text.size > CACHE_SIZE) {
        memset(cache->lines, 0, sizeof cache->lines);
        cache->text.size = 0;
        cache->expires_ms = now_ms + CACHE_MS;
    }
}

void kv_chunk_add_change(struct json_writer *chunk, const struct kv_change *change, struct kv_store *store) {
    struct kv_line_cache *cache = &store->line_cache;
    struct kv_cached_line *line = &cache->lines[change->number % KV_CACHED_LINES];
    expire_cached_lines(cache, uv_now(store->context->loop));
    if (line->number != change->number) {
        const size_t start = cache->text.size;
        describe_change(&cache->text, store, change);
        json_write_raw(&cache->text, "\n");
        *line = (struct kv_cached_line){.number = change->number, .start = start, .size = cache->text.size - start};
    }
    json_write_bytes(chunk, cache->text.bytes + line->start, line->size);
}
