/* Writes and reads the heartbeats; heartbeats.h states the invariant. */
#include "heartbeats.h"

#include <stdio.h>
#include <string.h>

#include "node_swarm/world.h"
#include "selkie/private/kv.h"

#define ROUND_US SELKIE_S(2)

enum { QUIET_HEARTBEATS = 2 };
enum { KEY_SIZE = 16, KEY_COST = SELKIE_KV_ENTRY_COST + KEY_SIZE, VALUE_SIZE_MAX = DATAGRAM_SIZE_MAX };

/* Every honest credential allows these keys. */
static const char *const prefixes[SPACE_COUNT] = {"k/~", SELKIE_KV_RESERVED_PREFIX "jobs/~"};

bool heartbeats_own_key(const char *key) {
    return strchr(key, '~') != NULL;
}

/* A healthy machine restarts at most once, so its processes have different keys. */
static const char *key_of(const struct process *process, enum key_space space, char key[KEY_SIZE]) {
    const char suffix[] = {process->machine->name[0], (char)('0' + process->machine->start_count % 2), '\0'};
    memcpy(stpcpy(key, prefixes[space]), suffix, sizeof suffix);
    return key;
}

uint64_t heartbeats_missing_since(const struct process *reader, const struct process *writer, enum key_space space) {
    const struct heartbeat_log *log = &writer->kv.heartbeats[space];
    struct selkie_kv_entry entry;
    char key[KEY_SIZE];
    bool has_entry = selkie_node_kv_next(reader->node, key_of(writer, space, key), NULL, &entry);
    unsigned received = has_entry ? *(const unsigned char *)entry.value : 0;
    return received < log->count ? log->written_us[received] : NEVER;
}

/* ---- Writing ---- */

static int set_entry(struct process *process, const struct selkie_kv_entry *entry) {
    process->world->kv.bytes += KEY_COST + entry->value_size;
    int error = selkie_node_kv_set_reserved(process->node, entry);
    trace(process->world, TOPIC_HEARTBEATS, process, "%s: SETS %u, %zu bytes: %s", entry->key,
          *(const unsigned char *)entry->value, entry->value_size, selkie_node_error_name(error));
    process_after_call(process);
    return error;
}

static void check_outcome(struct process *process, enum key_space space, const struct selkie_kv_status *before,
                          int error) {
    struct world *world = process->world;
    const struct heartbeats *heartbeats = &world->heartbeats;
    bool is_reserved = space == SPACE_RESERVED;
    uint64_t size = (is_reserved ? before->reserved_size : before->size) + KEY_COST + heartbeats->value_sizes[space];
    bool is_expected = error == 0 || (error == SELKIE_NODE_E_KV_FULL && size > process->machine->plan->kv_size);
    count_check(world, is_reserved ? KV_RESERVED : KV_LIMIT);
    if (!is_expected) {
        violate(world, is_reserved ? KV_RESERVED : KV_LIMIT, NO_SUBJECTS, "%s cannot write under %s: %s", process->name,
                prefixes[space], selkie_node_error_name(error));
    }
    if (is_reserved && kv_status(process).size > before->size) {
        violate(world, KV_RESERVED, NO_SUBJECTS, "a reserved key enlarges the store of %s", process->name);
    }
    if (is_reserved && before->size > before->limit) {
        count_situation(world, before->is_stalled ? KV_RESERVED_WHILE_STALLED : KV_RESERVED_WHILE_FULL);
    }
}

static void write_heartbeat(struct process *process, enum key_space space) {
    struct world *world = process->world;
    struct heartbeats *heartbeats = &world->heartbeats;
    struct heartbeat_log *log = &process->kv.heartbeats[space];
    if (heartbeats->value_sizes[space] == 0 || log->count == HEARTBEATS_MAX) {
        return;
    }

    /* In a crash loop, the hidden ephemeral entries of the victim would exceed the space that is planned. */
    char key[KEY_SIZE];
    const unsigned char value[VALUE_SIZE_MAX] = {(unsigned char)(log->count + 1)};
    const bool is_large = draw_chance(&world->breakage.draw, 30);
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = key_of(process, space, key),
                                          .value = value,
                                          .value_size = is_large ? heartbeats->value_sizes[space] : 1,
                                          .is_ephemeral = heartbeats->are_ephemeral[space] &&
                                                          breakage_is_healthy(world, process->machine)};
    const struct selkie_kv_status before = kv_status(process);
    uint64_t growth = log->count == 0 ? KEY_COST + heartbeats->value_sizes[space] : 0;
    heartbeats->sizes[space] += growth;
    int error = set_entry(process, &entry);
    if (breakage_is_healthy(world, process->machine)) {
        check_outcome(process, space, &before, error);
    }
    if (error == 0) {
        log->written_us[log->count++] = world->now_us;
    } else {
        heartbeats->sizes[space] -= growth;
    }
}

static void write_ballast(struct process *process) {
    struct heartbeats *heartbeats = &process->world->heartbeats;
    static const unsigned char value[SELKIE_KV_VALUE_MAX];
    char key[KEY_SIZE];
    for (unsigned char i = 0; heartbeats->ballast_due > 0; i++) {
        snprintf(key, sizeof key, "%s%u", prefixes[SPACE_ORDINARY], i);
        size_t size = smaller(heartbeats->ballast_due, smaller(heartbeats->ballast_due / 4 + KEY_COST, sizeof value));
        const struct selkie_kv_entry entry = {
            .struct_size = sizeof entry, .key = key, .value = value, .value_size = size};
        heartbeats->ballast_due -= size;
        heartbeats->sizes[SPACE_ORDINARY] += KEY_COST + size;
        (void)set_entry(process, &entry);
    }
}

/* The machines take turns: action.number counts them. */
static void continue_heartbeats(struct world *world, const struct action *action) {
    unsigned count = world->plan->machine_count;
    struct process *process = world->machines[action->number % count].process;
    if (process_can_call(process) && process->kv.keys != NULL) {
        if (process->machine == world->breakage.victim) {
            write_ballast(process);
        }
        if (world->heartbeats.is_continuous || process->kv.heartbeats[SPACE_RESERVED].count < QUIET_HEARTBEATS) {
            write_heartbeat(process, SPACE_ORDINARY);
            write_heartbeat(process, SPACE_RESERVED);
        }
    }
    world_schedule(world, world->now_us + ROUND_US / count,
                   (struct action){.run = continue_heartbeats, .number = action->number % count + 1});
}

/* Returns the size of a value with which all keys fit into `space` bytes, or 0. A restart doubles the keys. */
static uint32_t value_size_for(uint64_t space, unsigned store_count) {
    uint64_t per_key = space / (2 * store_count + 1);
    return per_key > KEY_COST ? (uint32_t)smaller(per_key - KEY_COST, VALUE_SIZE_MAX) : 0;
}

void heartbeats_start(struct world *world, unsigned store_count) {
    struct heartbeats *heartbeats = &world->heartbeats;
    struct draw *draw = &world->breakage.draw;
    uint64_t capacity = kv_workload_capacity(world);
    FOR_EACH_PROCESS(world, process) {
        heartbeats->size_before = larger(heartbeats->size_before, kv_status(process).size);
    }
    uint64_t free_size = capacity - smaller(capacity, heartbeats->size_before);
    heartbeats->value_sizes[SPACE_ORDINARY] = value_size_for(free_size, store_count);
    heartbeats->value_sizes[SPACE_RESERVED] = value_size_for(capacity, store_count);
    heartbeats->are_ephemeral[SPACE_ORDINARY] = draw_chance(draw, 25);
    heartbeats->are_ephemeral[SPACE_RESERVED] = draw_chance(draw, 50);
    for (enum key_space space = 0; space < SPACE_COUNT; space++) { /* the victim then has a shared entry too */
        heartbeats->sizes[space] = heartbeats->are_ephemeral[space] ? KEY_COST + heartbeats->value_sizes[space] : 0;
    }
    heartbeats->is_continuous = draw_chance(draw, 70);
    world_schedule(world, world->now_us, (struct action){.run = continue_heartbeats});
}
