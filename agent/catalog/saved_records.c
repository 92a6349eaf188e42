#include "agent/catalog/saved_records.h"

#include "agent/agent_state.h"
#include "agent/base/base64.h"
#include "agent/base/path.h"
#include "agent/catalog/member_records.h"
#include "agent/registry/file.h"
#include "agent/registry/writer.h"
#include "base/fnv.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    WAIT_MS = 45000,      /* after joining. The node lists absent members after 32 s (P33.9) */
    REMEMBERED_S = 86400, /* how long the snapshot has a failed member (P33.8) */
    INTERVAL_MS = 10000,  /* between two writes, plus the time for the bytes */
    BYTES_PER_MS = 100
};

/* Returns NULL if the agent has no snapshot. The caller frees the path. */
static char *saved_records_path(const struct agent *agent) {
    const bool has_snapshot = agent->options.snapshot[0] != '\0' && agent->snapshot_conflict == NULL;
    return has_snapshot ? path_with_suffix(agent->options.snapshot, SAVED_RECORDS_SUFFIX) : NULL;
}

/* ---- Restoring ---- */

static bool is_member_awaited(const struct agent *agent, const struct selkie_inet *address, bool are_any_absent) {
    struct selkie_node_member member;
    if (!selkie_node_find(agent->member.node, address, &member)) {
        return are_any_absent;
    }
    if (member.status == SELKIE_MEMBER_LEFT) {
        return false;
    }
    if (member.status == SELKIE_MEMBER_FAILED) {
        return member.name[0] == '\0' && are_any_absent;
    }
    /* It may have just returned, or be about to fail. */
    return (are_any_absent || member.status == SELKIE_MEMBER_SUSPECT) &&
           (member.name[0] == '\0' || !member_records_are_complete(agent, &member));
}

static void restore_member(struct agent *agent, const struct selkie_inet *address, json_t *records) {
    unsigned char bytes[SELKIE_KV_VALUE_MAX];
    struct selkie_kv_entry entry = {.value = bytes, .member = *address, .is_ephemeral = true};
    struct selkie_node_member member;
    const json_t *text;
    if (!selkie_node_find(agent->member.node, address, &member) || member.status != SELKIE_MEMBER_FAILED) {
        return;
    }
    service_catalog_follow(agent, address);
    if (member_records_find(agent, address) != NULL) {
        return;
    }
    json_object_foreach(records, entry.key, text) {
        if (json_is_string(text) && base64_decode(json_string_value(text), bytes, sizeof bytes, &entry.value_size) &&
            entry.value_size <= sizeof bytes) {
            member_records_keep(agent, &entry);
        }
    }
}

static json_t *read_members(const struct agent *agent) {
    char *path = saved_records_path(agent);
    json_t *members = path != NULL ? registry_file_read_field(path, "members") : NULL;
    if (path != NULL && !json_is_object(members) && access(path, F_OK) == 0) {
        log_write(&agent->options.log, SELKIE_LOG_WARNING,
                  "%s is damaged or unreadable: the catalog lacks the instances of failed members until they return",
                  path);
    }
    free(path);
    return members;
}

bool saved_records_restore(struct agent *agent, struct saved_records *saved) {
    struct selkie_inet address;
    const char *text;
    json_t *records;
    if (saved->is_restored) {
        return true;
    }
    const bool are_any_absent = selkie_node_absent_count(agent->member.node, SELKIE_S(REMEMBERED_S)) > 0;
    if (saved->members == NULL) {
        saved->members = read_members(agent);
    }
    const bool may_wait = uv_now(&agent->loop) - agent->joined_ms < WAIT_MS;
    json_object_foreach(saved->members, text, records) {
        if (may_wait && selkie_inet_parse(&address, text) && is_member_awaited(agent, &address, are_any_absent)) {
            return false;
        }
    }
    json_object_foreach(saved->members, text, records) {
        if (selkie_inet_parse(&address, text)) {
            restore_member(agent, &address, records);
        }
    }
    json_decref(saved->members);
    *saved = (struct saved_records){.is_restored = true};
    return true;
}

/* ---- Saving ---- */

/* The key of a valid record needs no escaping. */
static void print_records(FILE *out, struct catalog_instances instances) {
    unsigned char bytes[SELKIE_KV_VALUE_MAX];
    const char *separator = "";
    for (size_t i = 0; i < instances.count; i++) {
        const struct known_record *known = instances.items[i]->source;
        if (known != NULL) {
            char *text = base64_encode(bytes, record_encode(known->record, bytes));
            fprintf(out, "%s\n  \"%s\": \"%s\"", separator, known->key, text);
            free(text);
            separator = ",";
        }
    }
}

static char *format_members(const struct catalog_view *view, size_t *size) {
    char *text = NULL, address[SELKIE_INET_TEXT_SIZE];
    const char *separator = "";
    FILE *out = open_memstream(&text, size);
    if (out == NULL) {
        memory_exhausted();
    }
    fputs("{\"version\": 1, \"members\": {", out);
    for (size_t i = 0; i < view->member_count; i++) {
        const struct catalog_member *member = view->members[i];
        if (!member->is_self && member->instances.count > 0) {
            fprintf(out, "%s\n \"%s\": {", separator, selkie_inet_format(&member->address, address));
            print_records(out, member->instances);
            fputc('}', out);
            separator = ",";
        }
    }
    fputs("}}\n", out);
    if (ferror(out) || fclose(out) != 0 || text == NULL) {
        memory_exhausted();
    }
    return text;
}

void saved_records_update(struct agent *agent, struct saved_records *saved, const struct catalog_view *view) {
    const bool is_due = view->version != saved->version && uv_now(&agent->loop) >= saved->allowed_ms;
    char *path = saved->is_restored && is_due ? saved_records_path(agent) : NULL;
    size_t size;
    if (path == NULL) {
        return;
    }
    saved->writer = saved->writer != NULL ? saved->writer : writer_new(&agent->loop, path, &agent->options.log);
    free(path);
    char *text = format_members(view, &size);
    const uint64_t hash = fnv64_add(FNV64_INIT, text, size);
    if (hash != saved->hash) {
        writer_set(saved->writer, text);
    } else {
        free(text);
    }
    saved->hash = hash;
    saved->version = view->version;
    saved->allowed_ms = uv_now(&agent->loop) + INTERVAL_MS + size / BYTES_PER_MS;
}

void saved_records_stop(struct agent *agent, struct saved_records *saved, const struct catalog_view *view) {
    saved->allowed_ms = 0;
    saved_records_update(agent, saved, view);
    if (saved->writer != NULL) {
        writer_close(saved->writer);
    }
    json_decref(saved->members);
}
