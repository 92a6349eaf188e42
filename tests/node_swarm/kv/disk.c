/* Reads and writes the store's file as selkie/kv.h asks, with the delays and failures of a disk. */
#include "disk.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node_swarm/world.h"

#define RETRY_MAX_US SELKIE_S(17) /* until a rewrite after a failure: 16 s, on a slow clock and disk */
#define CLOCK_STEP_US SELKIE_S(2) /* the times in a file do not follow smaller steps of the wall clock */

enum { WRITE_SIZE_MAX = 300 << 10 };

/* ---- Copies ---- */

void kv_file_copy_init(const struct world *world, struct kv_file_copy *copy) {
    *copy = (struct kv_file_copy){.written.holds = kv_key_views_new(world), .synced.holds = kv_key_views_new(world)};
}

void kv_file_copy_free(struct kv_file_copy *copy) {
    free(copy->bytes);
    free(copy->written.holds);
    free(copy->synced.holds);
}

void kv_file_copy_append(struct kv_file_copy *copy, const void *bytes, size_t size) {
    if (size > 0) {
        copy->bytes = must_resize(copy->bytes, copy->written.size + size);
        memcpy(copy->bytes + copy->written.size, bytes, size);
        copy->written.size += size;
    }
}

static void copy_part(const struct world *world, struct kv_file_part *to, const struct kv_file_part *from) {
    to->size = from->size;
    to->wall_clock = from->wall_clock;
    kv_key_views_copy(world, to->holds, from->holds);
}

/* Copies everything but what the file is known to hold. */
static void copy_bytes(struct kv_file_copy *to, const struct kv_file_copy *from) {
    const struct kv_file_copy old = *to;
    *to = *from;
    to->bytes = old.bytes;
    to->written.holds = old.written.holds;
    to->synced.holds = old.synced.holds;
    to->written.size = 0;
    kv_file_copy_append(to, from->bytes, from->written.size);
}

void kv_file_copy_set(const struct world *world, struct kv_file_copy *to, const struct kv_file_copy *from) {
    copy_bytes(to, from);
    kv_key_views_copy(world, to->written.holds, from->written.holds);
    kv_key_views_copy(world, to->synced.holds, from->synced.holds);
}

void kv_disk_init(struct world *world, struct kv_disk *file) {
    kv_file_copy_init(world, &file->current);
    kv_file_copy_init(world, &file->backup);
    kv_file_copy_init(world, &file->aside);
    file->sample = kv_key_views_new(world);
    file->sampled_us = NEVER;
}

void kv_disk_free(struct kv_disk *file) {
    kv_file_copy_free(&file->current);
    kv_file_copy_free(&file->backup);
    kv_file_copy_free(&file->aside);
    kv_file_copy_free(&file->temporary);
    free(file->sample);
}

/* ---- Reading ---- */

/* Plaintext counts as key 0, and the authorities as the highest keys. */
static uint64_t keys_of(const struct process *process) {
    const struct machine *machine = process->machine;
    uint64_t keys = bit(machine->keys[0] % 64) | (machine->key_count > 1 ? bit(machine->keys[1] % 64) : 0);
    return (process->trust.has_key ? keys : 0) | process->trust.authorities << (63 - AUTHORITIES_MAX);
}

static int64_t clock_error_us(const struct process *process) {
    return (int64_t)(process_wall_clock(process) - process->world->now_us) - (int64_t)SELKIE_MS(WALL_CLOCK_START_MS);
}

static struct kv_file_age judge_age(const struct process *process, const struct kv_file_copy *file) {
    int64_t excess_us = clock_error_us(process) - file->least_clock_error_us;
    int64_t deficit_us = file->most_clock_error_us - clock_error_us(process);
    uint64_t lifetime_us = process->world->plan->kv.lasting_tombstone_us;
    bool is_beyond_lifetime = process_wall_clock(process) + CLOCK_STEP_US > file->written.wall_clock + lifetime_us;
    if (file->written.size == 0) {
        return (struct kv_file_age){0};
    }
    return (struct kv_file_age){.excess_us = excess_us > 0 ? (uint64_t)excess_us : 0,
                                .deficit_us = deficit_us > 0 ? (uint64_t)deficit_us : 0,
                                .may_seem_old = lifetime_us != 0 && is_beyond_lifetime};
}

/* A file without entries is no loss, so a node need not refuse it. */
static bool may_be_empty(const struct world *world, const struct kv_file_copy *file) {
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        unsigned shown = file->written.holds[key].shown;
        if (shown != KV_NO_WRITE && !kv_may_be_forgotten(world, key, shown)) {
            return false;
        }
    }
    return !file->is_foreign;
}

static void check_state(struct process *process, const struct kv_file_copy *file, enum selkie_kv_file state,
                        bool any_cluster) {
    bool is_ours = any_cluster || (!file->is_foreign && (file->keys & keys_of(process)) != 0);
    bool is_expected = state == SELKIE_KV_FILE_INTACT || (state == SELKIE_KV_FILE_TORN && file->may_be_torn);
    if (file->written.size > 0 && file->written.size < file->rewritten_size) {
        is_expected = state == SELKIE_KV_FILE_DAMAGED || (state == SELKIE_KV_FILE_OTHER_CLUSTER && !is_ours);
    } else if (file->written.size > 0 && !is_ours) {
        is_expected = state == SELKIE_KV_FILE_OTHER_CLUSTER || (is_expected && may_be_empty(process->world, file));
    }
    count_check(process->world, KV_FILE);
    if (!is_expected && !file->is_damaged) {
        violate(process->world, KV_FILE, NO_SUBJECTS, "%s finds a file in state %d", process->name, state);
    }
}

static void set_aside(struct process *process) {
    struct kv_disk *file = &process->machine->kv_disk;
    trace(process->world, TOPIC_FAULTS, process, "sets its file aside");
    count_situation(process->world, KV_FILE_SET_ASIDE);
    kv_file_copy_set(process->world, &file->aside, &file->current);
    kv_disk_truncate(process->world, process->machine, 0);
    selkie_node_kv_set_aside(process->node, true);
}

int kv_disk_load(struct process *process) {
    const struct kv_file_copy *file = &process->machine->kv_disk.current;
    enum selkie_kv_file state = SELKIE_KV_FILE_INTACT;
    int error = selkie_node_kv_load(process->node, file->bytes, file->written.size, &state);
    if (error != 0) {
        return error;
    }
    trace(process->world, TOPIC_KV, process, "loads %zu bytes, state %d", file->written.size, state);
    check_state(process, file, state, false);
    if (state == SELKIE_KV_FILE_OTHER_CLUSTER) {
        set_aside(process);
    }
    process->kv.may_have_synced_file = file->written.size > 0 && state <= SELKIE_KV_FILE_TORN;
    process->kv.has_synced_file = file->is_of_synced_store;
    process->kv.has_file_aside = kv_status(process).is_file_aside;
    if (file->has_aside_state && !process->kv.has_file_aside) {
        violate(process->world, KV_FILE, NO_SUBJECTS, "%s has forgotten that it has a file aside", process->name);
    }
    const struct kv_file_age age = judge_age(process, file);
    kv_entries_on_load(process, file->written.holds, &age);
    return 0;
}

static void check_merged(struct process *process, const struct kv_file_copy *file) {
    count_situation(process->world, KV_FILE_MERGED);
    for (unsigned key = 0; key < process->world->plan->kv.key_count; key++) {
        FOR_EACH_WRITE(file->written.holds[key].known, known) {
            if (!kv_entries_has(process, key, (unsigned)known)) {
                violate(process->world, KV_FILE, kv_about(key), "%s has not merged write %u of k/%03u", process->name,
                        (unsigned)known, key);
            }
        }
    }
}

int kv_disk_merge(struct process *process, const struct kv_file_copy *file, bool any_cluster) {
    struct world *world = process->world;
    enum selkie_kv_file state = SELKIE_KV_FILE_INTACT;
    trace(world, TOPIC_FAULTS, process, "merges a file of %zu bytes", file->written.size);
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        kv_history_age(world, key, world->kv.keys[key].accepted, judge_age(process, file).excess_us);
    }
    world->kv.merged_us = world->now_us;
    bool had_file_aside = process->kv.has_file_aside;
    process->kv.has_file_aside = false; /* the node may become synced during the call */
    int error = selkie_node_kv_merge(process->node, file->bytes, file->written.size, any_cluster, &state);
    if (error == 0) {
        check_state(process, file, state, any_cluster);
    } else if (error != SELKIE_NODE_E_KV_FULL && error != SELKIE_NODE_E_NO_MEMORY && !file->is_damaged) {
        violate(world, KV_FILE, NO_SUBJECTS, "%s cannot merge: %s", process->name, selkie_node_error_name(error));
    }
    if (error == 0 && state == SELKIE_KV_FILE_OTHER_CLUSTER) {
        process->kv.has_file_aside = had_file_aside;
    } else if (error == 0) {
        check_merged(process, file);
    }
    rights_note_entries(process);
    process_after_call(process);
    return error;
}

/* ---- Writing ---- */

/* The time of a write is that of the wall clock, but it may miss a small step since the rewrite. */
static void note_clock_error(struct process *process, struct kv_file_copy *file, bool is_first) {
    int64_t error_us = clock_error_us(process);
    uint64_t offset = process_wall_clock(process) - process_monotonic_clock(process);
    if (is_first) {
        file->clock_offset = offset;
        file->least_clock_error_us = file->most_clock_error_us = error_us;
    }
    int64_t step_us = (int64_t)(offset - file->clock_offset);
    if ((uint64_t)imaxabs(step_us) > CLOCK_STEP_US + KV_TTL_ROUNDING_US) {
        violate(process->world, KV_FILE, NO_SUBJECTS, "%s continues its file after a step of its clock", process->name);
    }
    int64_t least_us = step_us > 0 ? error_us - step_us : error_us;
    int64_t most_us = step_us < 0 ? error_us - step_us : error_us;
    file->least_clock_error_us = least_us < file->least_clock_error_us ? least_us : file->least_clock_error_us;
    file->most_clock_error_us = most_us > file->most_clock_error_us ? most_us : file->most_clock_error_us;
}

static void begin_write(struct process *process, const struct selkie_kv_write *write) {
    struct kv_disk *file = &process->machine->kv_disk;
    struct kv_file_copy *target = write->is_rewrite ? &file->temporary : &file->current;
    file->write = *write;
    file->write_wall_clock = process_wall_clock(process);
    file->current.has_aside_state = false;
    file->current.is_of_synced_store &= !kv_status(process).is_stalled;
    if (write->is_first) {
        target->written.size = 0;
        target->keys = keys_of(process);
    }
    note_clock_error(process, target, write->is_first);
}

/* Writes the first `size` bytes of the write in progress. Only a complete write is synced or ends a rewrite. */
static void write_to_disk(struct world *world, struct kv_disk *file, size_t size, bool is_complete) {
    const struct selkie_kv_write *write = &file->write;
    struct kv_file_copy *current = &file->current;
    struct kv_file_copy *target = write->is_rewrite ? &file->temporary : current;
    kv_file_copy_append(target, write->bytes, size);
    if (!is_complete) {
        current->may_be_torn |= !write->is_rewrite;
        return;
    }
    target->written.wall_clock = file->write_wall_clock;
    if (write->is_last) {
        file->temporary.is_of_synced_store = current->is_of_synced_store;
        copy_bytes(current, &file->temporary);
        current->rewritten_size = current->written.size;
        file->temporary.written.size = 0;
    }
    if (write->must_sync && (!write->is_rewrite || write->is_last)) {
        copy_part(world, &current->synced, &current->written);
    }
}

static void write_in_part(struct world *world, struct kv_disk *file) {
    write_to_disk(world, file, draw_between(&world->kv.draw, 0, file->write.size), false);
}

static void finish_write(struct process *process) {
    struct world *world = process->world;
    struct kv_disk *file = &process->machine->kv_disk;
    bool fails = world->now_us < file->fails_until_us;
    if (fails) {
        count_situation(world, KV_WRITE_FAILED);
        write_in_part(world, file);
    } else {
        write_to_disk(world, file, file->write.size, true);
    }
    trace(world, TOPIC_LOG, process, "%s %zu bytes%s%s", file->write.is_rewrite ? "rewrites" : "appends",
          file->write.size, file->write.must_sync ? " and syncs" : "", fails ? ": fails" : "");
    file->is_writing = false;
    file->failing_us = fails || kv_status(process).is_file_failing ? world->now_us : file->failing_us;
    selkie_node_kv_written(process->node, fails ? "the disk is full" : NULL);
}

static void finish_write_later(struct world *world, const struct action *action) {
    if (process_is_responsive(action->process)) {
        finish_write(action->process);
        process_after_call(action->process);
    } else if (action->process->node != NULL) {
        world_schedule(world, action->process->paused_until_us, *action);
    }
}

void kv_disk_write(struct process *process, const struct selkie_kv_write *write) {
    struct world *world = process->world;
    struct kv_disk *file = &process->machine->kv_disk;
    uint64_t within_us = process->machine->plan->write_within_us;
    if (file->is_writing || write->size > WRITE_SIZE_MAX || (write->is_last && !write->must_sync)) {
        violate(world, KV_FILE, NO_SUBJECTS, "%s starts a write that selkie/kv.h rules out", process->name);
        return;
    }
    file->is_writing = true;
    world->drills.work.of[WORK_FILE_BYTES] += write->size;
    begin_write(process, write);
    if (file->hangs) {
        return;
    }
    if (within_us == 0) {
        finish_write(process);
    } else {
        world_schedule(world, world->now_us + draw_between(&world->kv.draw, 1, within_us),
                       (struct action){.run = finish_write_later, .process = process});
    }
}

bool kv_disk_has_worked_since(const struct machine *machine, uint64_t since_us) {
    return machine->plan->has_store_file && machine->kv_disk.failing_us < since_us &&
           !kv_status(machine->process).is_file_failing;
}

/* ---- What the file holds ---- */

/* A node that has not written yet cannot know whether the file that it loaded was ever synced. */
static void note_flushed(struct process *process) {
    struct kv_file_copy *current = &process->machine->kv_disk.current;
    kv_key_views_copy(process->world, current->written.holds, process->kv.keys);
    if (kv_status(process).file_size > 0) {
        kv_key_views_copy(process->world, current->synced.holds, process->kv.keys);
        current->has_aside_state = kv_status(process).is_file_aside;
        current->is_of_synced_store = process->kv.synced_us != NEVER && !kv_status(process).is_stalled;
    }
}

void kv_disk_sample(struct process *process, const struct selkie_kv_status *status) {
    struct world *world = process->world;
    struct kv_disk *file = &process->machine->kv_disk;
    if (!process->machine->plan->has_store_file) {
        return;
    }
    uint64_t failed_us = larger(file->fails_until_us, process->machine->allocations_fail_until_us);
    if (status->is_flushed) {
        note_flushed(process);
    } else if (file->sampled_us != NEVER && file->sampled_us >= kv_undisturbed_since(process) &&
               (failed_us == 0 || file->sampled_us >= failed_us + RETRY_MAX_US)) {
        kv_key_views_copy(world, file->current.written.holds, file->sample);
    }
    kv_key_views_copy(world, file->sample, process->kv.keys);
    file->sampled_us = world->now_us;
    if (world->phase == PHASE_FAULTS && draw_chance(&world->kv.draw, 4)) {
        kv_file_copy_set(world, &file->backup, &file->current);
    }
}

void kv_disk_on_confirmed(struct process *process) {
    struct kv_file_copy *current = &process->machine->kv_disk.current;
    for (unsigned key = 0; process->machine->plan->has_store_file && key < process->world->plan->kv.key_count; key++) {
        const struct kv_key_view *view = &process->kv.keys[key];
        current->written.holds[key].known |= view->known & bit(view->awaited);
        current->synced.holds[key].known |= view->known & bit(view->awaited);
    }
}

void kv_disk_forget_key(struct machine *machine, unsigned key) {
    struct kv_disk *file = &machine->kv_disk;
    file->current.written.holds[key] = file->current.synced.holds[key] = file->sample[key] = (struct kv_key_view){0};
}

static void write_at_once(void *ctx, const struct selkie_kv_write *write) {
    struct process *process = ctx;
    begin_write(process, write);
    write_to_disk(process->world, &process->machine->kv_disk, write->size, true);
}

bool kv_disk_drain(struct process *process) {
    struct kv_disk *file = &process->machine->kv_disk;
    if (!process->machine->plan->has_store_file || process->world->now_us < file->fails_until_us) {
        return false;
    }
    if (file->is_writing) {
        write_to_disk(process->world, file, file->write.size, true);
        file->is_writing = false;
    }
    kv_entries_observe_all(process);
    selkie_node_kv_drain(process->node, write_at_once, process);
    note_flushed(process);
    return true;
}

void kv_disk_on_end(struct process *process) {
    struct kv_disk *file = &process->machine->kv_disk;
    if (process->machine->plan->has_store_file && kv_status(process).is_flushed) {
        note_flushed(process);
    }
    if (file->is_writing) {
        write_in_part(process->world, file);
    }
    file->is_writing = false;
    file->sampled_us = NEVER;
}

/* ---- Faults ---- */

void kv_disk_crash(struct world *world, struct machine *machine) {
    struct kv_file_copy *file = &machine->kv_disk.current;
    size_t size = file->written.size;
    if (size > file->synced.size) {
        copy_part(world, &file->written, &file->synced);
        if (draw_chance(&world->kv.draw, 50)) {
            file->written.size = draw_between(&world->kv.draw, file->synced.size, size);
        }
        file->may_be_torn = true;
    }
}

static void forget_contents(struct world *world, struct kv_disk *file) {
    memset(file->current.written.holds, 0, world->plan->kv.key_count * sizeof(struct kv_key_view));
    file->current.written.wall_clock = 0;
    file->current.has_aside_state = file->current.is_of_synced_store = false;
    copy_part(world, &file->current.synced, &file->current.written);
    file->lost_us = world->now_us;
}

void kv_disk_truncate(struct world *world, struct machine *machine, size_t size) {
    machine->kv_disk.current.written.size = size;
    machine->kv_disk.current.may_be_torn = true;
    forget_contents(world, &machine->kv_disk);
}

void kv_disk_damage(struct world *world, struct machine *machine, size_t offset) {
    struct kv_file_copy *file = &machine->kv_disk.current;
    file->bytes[offset] ^= (unsigned char)(1 + draw_below(&world->kv.draw, 255));
    file->is_damaged = true;
    forget_contents(world, &machine->kv_disk);
}

void kv_disk_replace(struct world *world, struct machine *machine, const struct kv_file_copy *copy) {
    kv_file_copy_set(world, &machine->kv_disk.current, copy);
    machine->kv_disk.sampled_us = NEVER;
    machine->kv_disk.lost_us = world->now_us;
}
