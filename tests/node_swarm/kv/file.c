/* Writes the store's file as selkie/kv.h asks, with the delays and failures of a disk. */
#include "file.h"

#include <stdlib.h>
#include <string.h>

#include "node_swarm/world.h"

#define RETRY_MAX_US SELKIE_S(17) /* until a rewrite after a failure: the 16 s of P39.22, on a slow clock and disk */

enum { WRITE_SIZE_MAX = 300 << 10 };

/* ---- Copies ---- */

void kv_file_copy_init(const struct world *world, struct kv_file_copy *copy) {
    *copy = (struct kv_file_copy){.written = kv_key_views_new(world), .synced = kv_key_views_new(world)};
}

void kv_file_copy_free(struct kv_file_copy *copy) {
    free(copy->bytes);
    free(copy->written);
    free(copy->synced);
}

static void append_bytes(unsigned char **to, size_t *to_size, const void *bytes, size_t size) {
    if (size > 0) {
        *to = must_resize(*to, *to_size + size);
        memcpy(*to + *to_size, bytes, size);
        *to_size += size;
    }
}

void kv_file_copy_set(const struct world *world, struct kv_file_copy *to, const struct kv_file_copy *from) {
    to->size = 0;
    append_bytes(&to->bytes, &to->size, from->bytes, from->size);
    to->synced_size = from->synced_size;
    to->rewritten_size = from->rewritten_size;
    to->may_be_torn = from->may_be_torn;
    to->is_damaged = from->is_damaged;
    to->has_wrong_dates = from->has_wrong_dates;
    kv_key_views_copy(world, to->written, from->written);
    kv_key_views_copy(world, to->synced, from->synced);
}

void kv_file_init(struct world *world, struct kv_file *file) {
    kv_file_copy_init(world, &file->current);
    kv_file_copy_init(world, &file->backup);
    file->sample = kv_key_views_new(world);
    file->sampled_us = NEVER;
}

void kv_file_free(struct kv_file *file) {
    kv_file_copy_free(&file->current);
    kv_file_copy_free(&file->backup);
    free(file->temporary);
    free(file->sample);
}

/* ---- Loading ---- */

int kv_file_load(struct process *process) {
    struct world *world = process->world;
    const struct kv_file_copy *file = &process->machine->kv_file.current;
    enum selkie_kv_file state = SELKIE_KV_FILE_INTACT;
    int error = selkie_node_kv_load(process->node, file->bytes, file->size, &state);
    if (error != 0) {
        return error;
    }
    trace(world, TOPIC_KV, process, "loads %zu bytes, state %d", file->size, state);
    count_check(world, KV_FILE);
    bool is_expected = state == SELKIE_KV_FILE_INTACT || (state == SELKIE_KV_FILE_TORN && file->may_be_torn);
    if (file->size > 0 && file->size < file->rewritten_size) {
        is_expected = state == SELKIE_KV_FILE_DAMAGED;
    }
    if (!is_expected && !file->is_damaged) {
        violate(world, KV_FILE, NO_SUBJECTS, "%s finds its file in state %d", process->name, state);
    }
    world->kv.interrupted_us = state != SELKIE_KV_FILE_INTACT ? world->now_us : world->kv.interrupted_us;
    world->kv.has_loaded_wrong_dates |= file->has_wrong_dates;
    kv_entries_inherit(process, file->written);
    return 0;
}

/* ---- Writing ---- */

static void mark_synced(const struct world *world, struct kv_file_copy *file) {
    file->synced_size = file->size;
    kv_key_views_copy(world, file->synced, file->written);
}

/* Writes the first `size` bytes of the write in progress. Only a complete write is synced or ends a rewrite. */
static void write_to_disk(struct world *world, struct kv_file *file, size_t size, bool is_complete) {
    const struct selkie_kv_write *write = &file->write;
    struct kv_file_copy *current = &file->current;
    if (!write->is_rewrite) {
        append_bytes(&current->bytes, &current->size, write->bytes, size);
        current->may_be_torn |= !is_complete;
    } else {
        file->temporary_size = write->is_first ? 0 : file->temporary_size;
        append_bytes(&file->temporary, &file->temporary_size, write->bytes, size);
    }
    if (is_complete && write->is_rewrite && write->is_last) {
        current->size = 0;
        append_bytes(&current->bytes, &current->size, file->temporary, file->temporary_size);
        current->rewritten_size = current->size;
        current->may_be_torn = current->is_damaged = false;
    }
    if (is_complete && write->must_sync && (!write->is_rewrite || write->is_last)) {
        mark_synced(world, current);
    }
}

static void write_in_part(struct world *world, struct kv_file *file) {
    write_to_disk(world, file, draw_between(&world->kv.draw, 0, file->write.size), false);
}

static bool has_uncorrected_clock(const struct process *process) {
    struct selkie_kv_status status;
    selkie_node_kv_get_status(process->node, &status);
    return (process->world->kv.wrong_clocks & bit(process->machine->index)) != 0 && status.links == 0;
}

static void finish_write(struct process *process) {
    struct world *world = process->world;
    struct kv_file *file = &process->machine->kv_file;
    bool fails = world->now_us < file->fails_until_us;
    if (fails) {
        count_situation(world, KV_WRITE_FAILED);
        write_in_part(world, file);
    } else {
        write_to_disk(world, file, file->write.size, true);
        file->current.has_wrong_dates =
            file->write.is_last ? has_uncorrected_clock(process) : file->current.has_wrong_dates;
    }
    trace(world, TOPIC_LOG, process, "%s %zu bytes%s%s", file->write.is_rewrite ? "rewrites" : "appends",
          file->write.size, file->write.must_sync ? " and syncs" : "", fails ? ": fails" : "");
    file->is_writing = false;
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

void kv_file_write(struct process *process, const struct selkie_kv_write *write) {
    struct world *world = process->world;
    struct kv_file *file = &process->machine->kv_file;
    uint64_t within_us = process->machine->plan->write_within_us;
    if (file->is_writing || write->size > WRITE_SIZE_MAX || (write->is_last && !write->must_sync)) {
        violate(world, KV_FILE, NO_SUBJECTS, "%s starts a write that selkie/kv.h rules out", process->name);
        return;
    }
    file->is_writing = true;
    file->write = *write;
    if (within_us == 0) {
        finish_write(process);
    } else {
        world_schedule(world, world->now_us + draw_between(&world->kv.draw, 1, within_us),
                       (struct action){.run = finish_write_later, .process = process});
    }
}

/* ---- What the file holds ---- */

/* A node that has not written yet cannot know whether the file that it loaded was ever synced. */
static void note_flushed(struct process *process) {
    struct kv_file_copy *current = &process->machine->kv_file.current;
    struct selkie_kv_status status;
    selkie_node_kv_get_status(process->node, &status);
    kv_key_views_copy(process->world, current->written, process->kv.keys);
    if (status.file_size > 0) {
        kv_key_views_copy(process->world, current->synced, process->kv.keys);
    }
}

void kv_file_sample(struct process *process, bool is_flushed, uint64_t undisturbed_since_us) {
    struct world *world = process->world;
    struct kv_file *file = &process->machine->kv_file;
    if (!process->machine->plan->has_store_file) {
        return;
    }
    uint64_t failed_us = file->fails_until_us > process->machine->allocations_fail_until_us
                             ? file->fails_until_us
                             : process->machine->allocations_fail_until_us;
    if (is_flushed) {
        note_flushed(process);
    } else if (file->sampled_us != NEVER && file->sampled_us >= undisturbed_since_us &&
               (failed_us == 0 || file->sampled_us >= failed_us + RETRY_MAX_US)) {
        kv_key_views_copy(world, file->current.written, file->sample);
    }
    kv_key_views_copy(world, file->sample, process->kv.keys);
    file->sampled_us = world->now_us;
    if (world->phase == PHASE_FAULTS && draw_chance(&world->kv.draw, 4)) {
        kv_file_copy_set(world, &file->backup, &file->current);
    }
}

void kv_file_on_confirmed(struct process *process) {
    struct kv_file_copy *current = &process->machine->kv_file.current;
    for (unsigned key = 0; process->machine->plan->has_store_file && key < process->world->plan->kv.key_count; key++) {
        unsigned write = process->kv.keys[key].awaited;
        if (write != KV_NO_WRITE) {
            kv_entries_assume(process->world, &current->written[key], key, write);
            kv_entries_assume(process->world, &current->synced[key], key, write);
        }
    }
}

static void write_at_once(void *ctx, const struct selkie_kv_write *write) {
    const struct process *process = ctx;
    process->machine->kv_file.write = *write;
    write_to_disk(process->world, &process->machine->kv_file, write->size, true);
}

bool kv_file_drain(struct process *process) {
    struct kv_file *file = &process->machine->kv_file;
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

void kv_file_on_end(struct process *process) {
    struct kv_file *file = &process->machine->kv_file;
    struct selkie_kv_status status;
    selkie_node_kv_get_status(process->node, &status);
    if (process->machine->plan->has_store_file && status.is_flushed) {
        note_flushed(process);
    }
    if (file->is_writing) {
        write_in_part(process->world, file);
    }
    file->is_writing = false;
    file->sampled_us = NEVER;
}

/* ---- Faults ---- */

static void forget_contents(const struct world *world, struct kv_file_copy *file) {
    memset(file->written, 0, world->plan->kv.key_count * sizeof *file->written);
    mark_synced(world, file);
}

void kv_file_crash(struct world *world, struct machine *machine) {
    struct kv_file_copy *file = &machine->kv_file.current;
    if (file->size > file->synced_size) {
        file->size = draw_between(&world->kv.draw, file->synced_size, file->size);
        file->may_be_torn = true;
        kv_key_views_copy(world, file->written, file->synced);
    }
}

void kv_file_truncate(struct world *world, struct machine *machine, size_t size) {
    machine->kv_file.current.size = size;
    machine->kv_file.current.may_be_torn = true;
    forget_contents(world, &machine->kv_file.current);
}

void kv_file_damage(struct world *world, struct machine *machine, size_t offset) {
    struct kv_file_copy *file = &machine->kv_file.current;
    file->bytes[offset] ^= (unsigned char)(1 + draw_below(&world->kv.draw, 255));
    file->is_damaged = true;
    forget_contents(world, file);
}
