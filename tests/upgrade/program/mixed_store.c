/* The key-value store through a rolling upgrade and its rollback (versions.h), while members of both versions write,
 * restart, lose their files, pause, stall and are partitioned.
 *
 * - Each version loads the file of the other whole.
 * - After each fault, all members are synced, and have exactly the latest write of each key.
 * - No member removes an entry that nobody deleted, not even for a moment.
 * - After a restart of all, each member is synced soon, but not before it has all entries. */
#include "versions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MEMBERS = 5, KEYS = 120, STABLE_KEYS = 40, FAULTS = 2, BULK_KEYS = 30, BULK_VALUE = 8000, TEXT = 24 };

#define SMALL_LIMIT 40000u /* all keys fit, and the bulk is far more than twice as much */
#define TTL_US SELKIE_S(86400)
#define FAULT_MAX_MS 120000u
#define SYNC_US SELKIE_S(30)
#define RECOVERY_US SELKIE_S(60)

/* The state of a key. Each write has a number of its own, which is its value. */
struct state {
    unsigned number; /* 0: there is no entry */
    bool has_ttl;
};

/* What all members must have. The stable keys are written only once, at the start. */
static struct state expected[KEYS];
static unsigned writes;

static struct disk {
    struct file {
        char *bytes;
        size_t size;
    } file, temporary;
} disks[MEMBERS];

static selkie_node *node_of(unsigned member) {
    return network.members[member].node;
}

static unsigned number_of(const void *ctx) {
    return (unsigned)((const struct member *)ctx - network.members);
}

static const char *key_name(unsigned key, char text[TEXT]) {
    snprintf(text, TEXT, "%s/%u", key < STABLE_KEYS ? "stable" : "busy", key);
    return text;
}

/* ---- The host ---- */

static void on_write(void *ctx, const struct selkie_kv_write *write) {
    struct disk *disk = &disks[number_of(ctx)];
    struct file *file = write->is_rewrite ? &disk->temporary : &disk->file;
    file->size = write->is_first ? 0 : file->size;
    file->bytes = realloc(file->bytes, file->size + write->size + 1);
    must(file->bytes != NULL, "no memory");
    memcpy(file->bytes + file->size, write->bytes, write->size);
    file->size += write->size;
    if (write->is_last) {
        free(disk->file.bytes);
        *disk = (struct disk){.file = disk->temporary};
    }
    selkie_node_kv_written(node_of(number_of(ctx)), NULL);
}

static void on_changed(void *ctx, const struct selkie_kv_entry *entry) {
    const bool is_stable = strncmp(entry->key, "stable/", strlen("stable/")) == 0;
    (void)ctx;
    must(!is_stable || entry->value != NULL, "a member has removed an entry that nobody deleted");
}

static void add_callbacks(struct member *member, struct selkie_host *host) {
    (void)member;
    host->kv_write = on_write;
    host->kv_changed = on_changed;
}

static void start(unsigned member, enum version version, uint64_t limit) {
    const struct file *file = &disks[member].file;
    enum selkie_kv_file state;
    network.options.kv_size = limit;
    versions_start(member, version);
    must(selkie_node_kv_load(node_of(member), file->bytes, file->size, &state) == 0, "a file was refused");
    must(state == SELKIE_KV_FILE_INTACT, "a file is not intact");
    selkie_node_wake(node_of(member));
}

/* ---- What must hold ---- */

static struct selkie_kv_status status_of(unsigned member) {
    struct selkie_kv_status status;
    selkie_node_kv_get_status(node_of(member), &status);
    return status;
}

static struct state read_key(unsigned member, unsigned key) {
    char name[TEXT];
    struct selkie_kv_entry entry;
    if (!selkie_node_kv_get(node_of(member), key_name(key, name), &entry)) {
        return (struct state){0};
    }
    return (struct state){(unsigned)strtoul(entry.value, NULL, 10), entry.ttl_us != 0};
}

static void must_have(unsigned member, const struct state states[KEYS], const char *when) {
    char name[TEXT], complaint[200];
    uint64_t entries = 0;
    for (unsigned key = 0; key < KEYS; key++) {
        const struct state found = read_key(member, key);
        snprintf(complaint, sizeof complaint, "%s, member %u has %s = %u (TTL %d) instead of %u (TTL %d)", when, member,
                 key_name(key, name), found.number, found.has_ttl, states[key].number, states[key].has_ttl);
        must(found.number == states[key].number && found.has_ttl == states[key].has_ttl, complaint);
        entries += found.number != 0;
    }
    snprintf(complaint, sizeof complaint, "%s, member %u has entries of the bulk", when, member);
    must(status_of(member).entries == entries, complaint);
}

static void must_recover(const char *when) {
    network_run(&network, RECOVERY_US);
    for (unsigned member = 0; member < MEMBERS; member++) {
        must(status_of(member).is_synced && !status_of(member).is_stalled, "a member is not synced, or still stalled");
        must_have(member, expected, when);
    }
}

/* ---- Writes ---- */

static void write_key(unsigned member, unsigned key, bool is_delete) {
    char name[TEXT], value[TEXT];
    const struct state state = {is_delete ? 0 : ++writes, !is_delete && versions_draw(3) == 0};
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = key_name(key, name),
                                          .value = value,
                                          .value_size = (size_t)snprintf(value, sizeof value, "%u", state.number),
                                          .ttl_us = state.has_ttl ? TTL_US : 0};
    selkie_node *node = node_of(member);
    must((is_delete ? selkie_node_kv_delete(node, name, false) : selkie_node_kv_set(node, &entry)) == 0,
         "a write was refused");
    expected[key] = state;
}

/* Lets time pass while the members other than `spared` write. */
static void run_with_writes(uint64_t duration_us, unsigned spared) {
    for (uint64_t end = network.now + duration_us; network.now < end; network_run(&network, SELKIE_MS(500))) {
        const unsigned member = (spared + 1 + versions_draw(MEMBERS - 1)) % MEMBERS;
        write_key(member, STABLE_KEYS + versions_draw(KEYS - STABLE_KEYS), versions_draw(3) == 0);
    }
}

static void write_bulk(unsigned member, bool is_delete) {
    static const char value[BULK_VALUE];
    char name[TEXT];
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = name, .value = value, .value_size = sizeof value};
    selkie_node *node = node_of(member);
    for (unsigned i = 0; i < BULK_KEYS; i++) {
        snprintf(name, sizeof name, "bulk/%u", i);
        must((is_delete ? selkie_node_kv_delete(node, name, false) : selkie_node_kv_set(node, &entry)) == 0,
             "a write of the bulk was refused");
    }
}

/* ---- Faults ---- */

static void restart(unsigned member, uint64_t down_us) {
    if (versions_draw(2) == 0) {
        versions_stop(member);
    } else {
        network_crash(&network, member);
    }
    run_with_writes(down_us, member);
    start(member, versions_of(member), SELKIE_KV_SIZE_DEFAULT);
}

static void pause_member(unsigned member, uint64_t duration_us) {
    network.members[member].paused_until = network.now + duration_us;
    run_with_writes(duration_us, member);
}

static void restart_with_limit(unsigned member, uint64_t limit) {
    versions_stop(member);
    start(member, versions_of(member), limit);
    network_run(&network, SELKIE_S(5));
}

/* At least one member keeps its file. */
static void restart_all(unsigned oldest) {
    const unsigned keeper = versions_draw(MEMBERS), loss_percent = 50 * versions_draw(3);
    for (unsigned member = 0; member < MEMBERS; member++) {
        network_crash(&network, member);
        if (member != keeper && versions_draw(100) < loss_percent) {
            disks[member].file.size = 0;
        }
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        const unsigned member = (oldest + i) % MEMBERS;
        network_run(&network, SELKIE_MS(1 + versions_draw(100)));
        start(member, versions_of(member), SELKIE_KV_SIZE_DEFAULT);
    }
    const uint64_t deadline = network.now + SYNC_US;
    for (unsigned synced = 0; synced < MEMBERS; network_run(&network, SELKIE_MS(50))) {
        must(network.now < deadline, "a member is not synced after a restart of all");
        synced = 0;
        for (unsigned member = 0; member < MEMBERS; member++) {
            if (status_of(member).is_synced) {
                must_have(member, expected, "when it is synced after a restart of all");
                synced++;
            }
        }
    }
}

/* The other members restart, so that the member with the small limit is the oldest, and so the root. */
static void stall(unsigned member, uint64_t duration_us) {
    const unsigned writer = (member + 1 + versions_draw(MEMBERS - 1)) % MEMBERS;
    for (unsigned i = 0; i < MEMBERS; i++) {
        restart_with_limit((member + i) % MEMBERS, i == 0 ? SMALL_LIMIT : SELKIE_KV_SIZE_DEFAULT);
    }
    write_bulk(writer, false);
    network_run(&network, SELKIE_S(2));
    must(status_of(member).is_stalled, "the member with the small limit does not stall");
    run_with_writes(duration_us, member);
    write_bulk(writer, true);
    must_recover("after a stall");
    restart_with_limit(member, SELKIE_KV_SIZE_DEFAULT);
}

static void inject_fault(void) {
    enum { RESTART, RESTART_ALL, PAUSE, PARTITION, STALL, KINDS };
    static const char *const texts[] = {"after a restart", "after a restart of all", "after a pause",
                                        "after a partition", "after a new limit"};
    const unsigned member = versions_draw(MEMBERS), kind = versions_draw(KINDS);
    const uint64_t duration_us = SELKIE_MS(versions_draw(FAULT_MAX_MS));
    if (kind == RESTART) {
        restart(member, duration_us);
    } else if (kind == RESTART_ALL) {
        restart_all(member);
    } else if (kind == PAUSE) {
        pause_member(member, duration_us);
    } else if (kind == PARTITION) {
        network.partition = 1 + versions_draw(MEMBERS - 1);
        run_with_writes(duration_us, member);
        network.partition = 0;
    } else {
        stall(member, duration_us);
    }
    run_with_writes(SELKIE_S(2), member);
    must_recover(texts[kind]);
}

/* ---- The upgrade ---- */

static void change_version(unsigned member, enum version version) {
    versions_stop(member);
    struct state before[KEYS];
    memcpy(before, expected, sizeof before);
    run_with_writes(SELKIE_MS(versions_draw(5000)), member);
    start(member, version, SELKIE_KV_SIZE_DEFAULT);
    must_have(member, before, "after loading the file of the other version");
    run_with_writes(SELKIE_S(2), member);
    must_recover("after a change of version");
}

static unsigned draw_member_without(enum version version) {
    unsigned member = versions_draw(MEMBERS);
    while (versions_of(member) == version) {
        member = (member + 1) % MEMBERS;
    }
    return member;
}

int main(int argc, char **argv) {
    versions_init(argc, argv);
    network_init(&network, MEMBERS, seed);
    network.on_host = add_callbacks;
    for (unsigned member = 0; member < MEMBERS; member++) {
        start(member, PREVIOUS, SELKIE_KV_SIZE_DEFAULT);
    }
    for (unsigned key = 0; key < KEYS; key++) {
        write_key(key % MEMBERS, key, false);
    }
    must_recover("at the start");
    for (unsigned step = 0; step < 2 * MEMBERS; step++) {
        const enum version version = step < MEMBERS ? CURRENT : PREVIOUS;
        change_version(draw_member_without(version), version);
        for (unsigned i = 0; i < FAULTS; i++) {
            inject_fault();
        }
    }
    network_free(&network);
    return 0;
}
