/* Keeps the records of the other members across a restart, in a file next to the snapshot. The store has no records of
 * a failed member, so a restarted agent would otherwise lack instances that all other agents still list.
 *
 *     {"version": 1, "members": {"10.0.0.2:7946": {"selkie/services/web/af63dc4c8601ec8c": "BASE64"}},
 *      "doubted": {"10.0.0.2:7946": true}, "checksum": "16 HEX DIGITS"}
 *
 * The checksum is the 64-bit FNV-1a of the addresses, keys and values in the order of the file, each with a zero byte.
 * It covers only `members`, because version 0.4 does not know `doubted`.
 *
 * It has each member with instances, also one without records. The node restores the member itself from its snapshot,
 * and only if the node lists it as failed are its records used. Without a usable file, the agent waits for every
 * absent member of the snapshot. */
#include "agent/base/base64.h"
#include "agent/catalog/state.h"
#include "base/fnv.h"
#include "cli/json_density.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    RETURN_MS = 5000,        /* after joining */
    LISTED_MS = 33000,       /* after joining. The node lists absent members after 32 s (P33.9) */
    WAIT_FOR_ONE_MS = 20000, /* after joining */
    WAIT_MS = 45000,         /* after joining */
    REMEMBERED_S = 86400     /* how long the snapshot has a failed member (P33.8) */
};

static uint64_t add_to_checksum(uint64_t checksum, const char *text) {
    return fnv64_add(checksum, text, strlen(text) + 1);
}

/* ---- Reading ---- */

static bool matches_checksum(json_t *members, const char *expected) {
    uint64_t checksum = FNV64_INIT;
    const char *address, *key;
    json_t *records, *value;
    char text[17];
    json_object_foreach(members, address, records) {
        checksum = add_to_checksum(checksum, address);
        json_object_foreach(records, key, value) {
            checksum = add_to_checksum(checksum, key);
            checksum = add_to_checksum(checksum, json_is_string(value) ? json_string_value(value) : "");
        }
    }
    snprintf(text, sizeof text, "%016" PRIx64, checksum);
    return json_is_object(members) && expected != NULL && strcmp(text, expected) == 0;
}

const char *catalog_load(struct catalog *catalog, const char *text, size_t size) {
    SELKIE_ASSERT(!catalog->readiness.is_started && catalog->saved.members == NULL);
    if (json_is_too_dense(text, size)) {
        return "it is damaged (" JSON_TOO_DENSE_TEXT ")";
    }
    json_t *contents = json_loadb(text, size, JSON_REJECT_DUPLICATES, NULL),
           *members = json_object_get(contents, "members");
    const char *problem = NULL;
    if (contents == NULL) {
        problem = "it is damaged (not valid JSON)";
    } else if (json_integer_value(json_object_get(contents, "version")) != 1) {
        problem = "its version is unknown";
    } else if (!matches_checksum(members, json_string_value(json_object_get(contents, "checksum")))) {
        problem = "it is damaged (wrong checksum)";
    } else {
        catalog->saved.members = json_incref(members);
        catalog->saved.doubted = json_incref(json_object_get(contents, "doubted"));
    }
    json_decref(contents);
    return problem;
}

/* ---- Restoring ---- */

static bool is_member_awaited(const struct catalog *catalog, const struct selkie_inet *address, bool are_any_absent) {
    struct selkie_node_member member;
    if (!selkie_node_find(catalog->options.node, address, &member)) {
        return are_any_absent ||
               (catalog->saved.were_any_absent && records_is_owner_hidden(catalog->options.node, address));
    }
    if (member.status == SELKIE_MEMBER_LEFT) {
        return false;
    }
    if (member.status == SELKIE_MEMBER_FAILED) {
        return member.name[0] == '\0' && are_any_absent;
    }
    /* It may have just returned, or be about to fail. */
    return (catalog->saved.were_any_absent || member.status == SELKIE_MEMBER_SUSPECT) &&
           (member.name[0] == '\0' || (catalog->has_store && !records_are_complete(catalog, &member)));
}

/* Without a file, any member may have had instances. The node only counts its absent members, and still does once it
 * lists them. Members that failed in this run look the same, so the count alone does not end the wait. */
static bool is_any_member_awaited(const struct catalog *catalog, size_t absent_count) {
    const selkie_node *node = catalog->options.node;
    struct selkie_node_member member;
    struct selkie_member listed;
    size_t failed_count = 0;
    for (struct selkie_cursor cursor = {0}; selkie_next(selkie_node_engine(node), &cursor, &listed);) {
        if (listed.state == SELKIE_DOWN) {
            failed_count += selkie_node_find(node, listed.identity, &member) && member.status == SELKIE_MEMBER_FAILED &&
                            member.name[0] != '\0';
        } else if (catalog->saved.were_any_absent && !selkie_node_kv_is_off_at(node, listed.identity) &&
                   is_member_awaited(catalog, listed.identity, absent_count > 0)) {
            return true;
        }
    }
    return absent_count > failed_count ||
           (absent_count > 0 && catalog->now_ms - catalog->readiness.joined_ms < LISTED_MS);
}

/* The file also has the members that left together with this agent. They probably restart too. */
static bool may_any_return(const struct catalog *catalog) {
    struct selkie_node_member member;
    struct selkie_inet address;
    const char *text;
    json_t *records;
    if (catalog->now_ms - catalog->readiness.joined_ms >= RETURN_MS) {
        return false;
    }
    json_object_foreach(catalog->saved.members, text, records) {
        if (selkie_inet_parse(&address, text) &&
            (!selkie_node_find(catalog->options.node, &address, &member) || member.status == SELKIE_MEMBER_LEFT)) {
            return true;
        }
    }
    return false;
}

static void restore_member(struct catalog *catalog, const struct selkie_inet *address, json_t *records) {
    unsigned char bytes[SELKIE_KV_VALUE_MAX];
    struct selkie_kv_entry entry = {.value = bytes, .member = *address, .is_ephemeral = true};
    struct selkie_node_member member;
    const json_t *text;
    if (!selkie_node_find(catalog->options.node, address, &member) || member.status != SELKIE_MEMBER_FAILED ||
        records_find(catalog, address) != NULL) {
        return;
    }
    json_object_foreach(records, entry.key, text) {
        if (record_is_entry(&entry) && json_is_string(text) &&
            base64_decode(json_string_value(text), bytes, sizeof bytes, &entry.value_size) &&
            entry.value_size <= sizeof bytes) {
            records_keep(catalog, &entry);
        }
    }
}

void saved_restore_failed(struct catalog *catalog) {
    struct selkie_inet address;
    const char *text;
    json_t *records;
    json_object_foreach(catalog->saved.members, text, records) {
        if (selkie_inet_parse(&address, text)) {
            restore_member(catalog, &address, records);
        }
    }
    members_follow_restored(catalog);
}

bool saved_restore(struct catalog *catalog) {
    struct selkie_inet address;
    const char *text;
    json_t *records;
    if (catalog->saved.is_restored) {
        return true;
    }
    if (may_any_return(catalog)) {
        catalog->saved.were_any_absent = true;
        return false;
    }
    const size_t absent_count = selkie_node_absent_count(catalog->options.node, SELKIE_S(REMEMBERED_S));
    const bool may_wait = catalog->now_ms - catalog->readiness.joined_ms < WAIT_MS;
    catalog->saved.were_any_absent = catalog->saved.were_any_absent || absent_count > 0;
    const bool may_go_on = absent_count <= 1 && catalog->now_ms - catalog->readiness.joined_ms >= WAIT_FOR_ONE_MS;
    if (may_wait && catalog->saved.members == NULL && is_any_member_awaited(catalog, absent_count)) {
        return may_go_on;
    }
    json_object_foreach(catalog->saved.members, text, records) {
        if (may_wait && selkie_inet_parse(&address, text) && is_member_awaited(catalog, &address, absent_count > 0)) {
            return may_go_on;
        }
    }
    saved_restore_failed(catalog);
    members_follow_records(catalog);
    json_decref(catalog->saved.members);
    json_decref(catalog->saved.doubted);
    catalog->saved = (struct saved){.is_restored = true};
    members_review(catalog);
    (void)next_version(catalog);
    return true;
}

/* ---- Saving ---- */

/* The key of a valid record needs no escaping. */
static void print_records(FILE *out, struct catalog_instances instances, uint64_t *checksum) {
    unsigned char bytes[SELKIE_KV_VALUE_MAX];
    const char *separator = "";
    for (size_t i = 0; i < instances.count; i++) {
        const struct known_record *known = instances.items[i]->source;
        if (known != NULL) {
            char *text = base64_encode(bytes, record_encode(known->record, bytes));
            fprintf(out, "%s\n  \"%s\": \"%s\"", separator, known->key, text);
            *checksum = add_to_checksum(add_to_checksum(*checksum, known->key), text);
            free(text);
            separator = ",";
        }
    }
}

static void print_doubted(FILE *out, const struct catalog *catalog) {
    char address[SELKIE_INET_TEXT_SIZE];
    const char *separator = "";
    LIST_EACH (entry, &catalog->watched, const struct member_entry, watched_link) {
        if (entry->member.is_doubted) {
            fprintf(out, "%s\"%s\": true", separator, selkie_inet_format(&entry->member.address, address));
            separator = ", ";
        }
    }
}

char *catalog_save(const struct catalog *catalog) {
    if (!catalog->saved.is_restored) {
        return NULL;
    }
    size_t size;
    char *text = NULL, address[SELKIE_INET_TEXT_SIZE];
    const char *separator = "";
    uint64_t checksum = FNV64_INIT;
    FILE *out = open_memstream(&text, &size);
    if (out == NULL) {
        memory_exhausted();
    }
    fputs("{\"version\": 1, \"members\": {", out);
    for (size_t i = 0; i < catalog->view.members.count; i++) {
        const struct catalog_member *member = catalog->view.members.items[i];
        if (!member->is_self && member->instances.count > 0) {
            fprintf(out, "%s\n \"%s\": {", separator, selkie_inet_format(&member->address, address));
            checksum = add_to_checksum(checksum, address);
            print_records(out, member->instances, &checksum);
            fputc('}', out);
            separator = ",";
        }
    }
    fputs("},\n \"doubted\": {", out);
    print_doubted(out, catalog);
    fprintf(out, "},\n \"checksum\": \"%016" PRIx64 "\"}\n", checksum);
    if (ferror(out) || fclose(out) != 0 || text == NULL) {
        memory_exhausted();
    }
    return text;
}
