#include "agent/catalog/saved_records.h"

#include "agent/agent_state.h"
#include "agent/base/base64.h"
#include "agent/base/path.h"
#include "agent/base/writer.h"
#include "agent/catalog/member_records.h"
#include "base/fnv.h"
#include "cli/memory.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    LISTED_MS = 33000,    /* after joining. The node lists absent members after 32 s (P33.9) */
    WAIT_MS = 45000,      /* after joining */
    REMEMBERED_S = 86400, /* how long the snapshot has a failed member (P33.8) */
    INTERVAL_MS = 10000,  /* between two writes, plus the time for the bytes */
    BYTES_PER_MS = 100
};

/* Returns NULL if the agent has no snapshot. The caller frees the path. */
static char *saved_records_path(const struct agent *agent) {
    const bool has_snapshot = agent->options.snapshot[0] != '\0' && agent->context.snapshot_conflict == NULL;
    return has_snapshot ? path_with_suffix(agent->options.snapshot, SAVED_RECORDS_SUFFIX) : NULL;
}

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

/* Sets saved->members, or returns why not. A missing file is no problem. */
static const char *read_members(struct saved_records *saved, const char *path) {
    struct stat about;
    if (stat(path, &about) == 0 && !S_ISREG(about.st_mode)) {
        return "it is not a regular file";
    }
    FILE *in = fopen(path, "re");
    if (in == NULL) {
        saved->is_denied = errno == EACCES;
        return errno == ENOENT ? NULL : strerror(errno);
    }
    json_t *contents = json_loadf(in, JSON_REJECT_DUPLICATES, NULL), *members = json_object_get(contents, "members");
    const char *problem = NULL;
    if (contents == NULL) {
        problem = ferror(in) ? strerror(errno) : "it is damaged (not valid JSON)";
    } else if (json_integer_value(json_object_get(contents, "version")) != 1) {
        problem = "its version is unknown";
    } else if (!matches_checksum(members, json_string_value(json_object_get(contents, "checksum")))) {
        problem = "it is damaged (wrong checksum)";
    } else {
        saved->members = json_incref(members);
    }
    (void)fclose(in);
    json_decref(contents);
    return problem;
}

static void read_file(const struct agent *agent, struct saved_records *saved) {
    char *path = saved_records_path(agent);
    (void)(path != NULL ? read_members(saved, path) : NULL);
    free(path);
    saved->is_read = true;
}

/* ---- Restoring ---- */

static bool is_member_awaited(const struct agent *agent, const struct saved_records *saved,
                              const struct selkie_inet *address, bool are_any_absent) {
    struct selkie_node_member member;
    if (!selkie_node_find(agent->member.node, address, &member)) {
        return are_any_absent || (saved->were_any_absent && member_is_hidden(agent->member.node, address));
    }
    if (member.status == SELKIE_MEMBER_LEFT) {
        return false;
    }
    if (member.status == SELKIE_MEMBER_FAILED) {
        return member.name[0] == '\0' && are_any_absent;
    }
    /* It may have just returned, or be about to fail. */
    return (saved->were_any_absent || member.status == SELKIE_MEMBER_SUSPECT) &&
           (member.name[0] == '\0' || (kv_is_on(&agent->kv) && !member_records_are_complete(agent, &member)));
}

/* Without a file, any member may have had instances. The node only counts its absent members, and still does once it
 * lists them. Members that failed in this run look the same, so the count alone does not end the wait. */
static bool is_any_member_awaited(const struct agent *agent, const struct saved_records *saved, size_t absent_count) {
    const selkie_node *node = agent->member.node;
    struct selkie_node_member member;
    struct selkie_member listed;
    size_t failed_count = 0;
    for (struct selkie_cursor cursor = {0}; selkie_next(selkie_node_engine(node), &cursor, &listed);) {
        if (listed.state == SELKIE_DOWN) {
            failed_count += selkie_node_find(node, listed.identity, &member) && member.status == SELKIE_MEMBER_FAILED &&
                            member.name[0] != '\0';
        } else if (saved->were_any_absent && !selkie_node_kv_is_off_at(node, listed.identity) &&
                   is_member_awaited(agent, saved, listed.identity, absent_count > 0)) {
            return true;
        }
    }
    return absent_count > failed_count ||
           (absent_count > 0 && uv_now(&agent->loop) - agent->context.joined_ms < LISTED_MS);
}

/* The member data of a failed member has its plain instances. */
static void restore_without_file(struct agent *agent) {
    struct selkie_node_member member;
    for (struct selkie_cursor cursor = {0}; selkie_node_next(agent->member.node, &cursor, &member);) {
        if (member.status == SELKIE_MEMBER_FAILED) {
            service_catalog_follow(agent, &member.address);
        }
    }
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

bool saved_records_restore(struct agent *agent, struct saved_records *saved) {
    struct selkie_inet address;
    const char *text;
    json_t *records;
    if (saved->is_restored) {
        return true;
    }
    if (!saved->is_read) {
        read_file(agent, saved);
    }
    const size_t absent_count = selkie_node_absent_count(agent->member.node, SELKIE_S(REMEMBERED_S));
    const bool may_wait = uv_now(&agent->loop) - agent->context.joined_ms < WAIT_MS;
    saved->were_any_absent = saved->were_any_absent || absent_count > 0;
    if (may_wait && saved->members == NULL && is_any_member_awaited(agent, saved, absent_count)) {
        return false;
    }
    json_object_foreach(saved->members, text, records) {
        if (may_wait && selkie_inet_parse(&address, text) &&
            is_member_awaited(agent, saved, &address, absent_count > 0)) {
            return false;
        }
    }
    json_object_foreach(saved->members, text, records) {
        if (selkie_inet_parse(&address, text)) {
            restore_member(agent, &address, records);
        }
    }
    if (saved->members == NULL && saved->were_any_absent) {
        restore_without_file(agent);
    }
    json_decref(saved->members);
    *saved = (struct saved_records){.is_restored = true};
    return true;
}
