/* Tracks the blocks of each node, and saves and restores them with what the checks know about the process. */
#include "vm.h"

#include <stdlib.h>
#include <string.h>

#include "world.h"

struct vm_block {
    struct vm_block *previous, *next;
    size_t size;
    void *saved;      /* its contents in the snapshot; NULL: it is newer */
    bool is_released; /* by the node */
    max_align_t memory[];
};

struct vm_snapshot {
    struct process process;
    struct kv_key_view *keys;
    struct kv_file_copy file;
    uint64_t local_us;
    unsigned rotations;
};

/* ---- Blocks ---- */

/* The header would hide an underflow from AddressSanitizer, so only the runs that need it have it. */
static bool tracks_blocks(const struct process *process) {
    return process->world->plan->focus == FOCUS_STORE || process->world->plan->credentials.outlasts_sessions;
}

void *vm_allocate(struct process *process, size_t size) {
    if (!tracks_blocks(process)) {
        return must_resize(NULL, size);
    }
    struct vm_block *block = must_resize(NULL, sizeof *block + size);
    *block = (struct vm_block){.next = process->vm.blocks, .size = size};
    if (block->next != NULL) {
        block->next->previous = block;
    }
    process->vm.blocks = block;
    return block->memory;
}

static void free_block(struct vm *vm, struct vm_block *block) {
    *(block->previous != NULL ? &block->previous->next : &vm->blocks) = block->next;
    if (block->next != NULL) {
        block->next->previous = block->previous;
    }
    free(block);
}

void vm_release(struct process *process, void *memory) {
    if (!tracks_blocks(process) || memory == NULL) {
        free(memory);
        return;
    }
    struct vm_block *block = (void *)((char *)memory - offsetof(struct vm_block, memory));
    block->is_released = true;
    if (block->saved == NULL) {
        free_block(&process->vm, block);
    }
}

bool vm_contains(const struct process *process, const void *bytes, size_t size) {
    for (const struct vm_block *block = process->vm.blocks; block != NULL; block = block->next) {
        if (contains_bytes(block->memory, block->size, bytes, size)) {
            return true;
        }
    }
    return false;
}

/* ---- Snapshots ---- */

void vm_drop_snapshot(struct process *process) {
    struct vm *vm = &process->vm;
    if (vm->snapshot == NULL) {
        return;
    }
    for (struct vm_block *block = vm->blocks, *next; block != NULL; block = next) {
        next = block->next;
        free(block->saved);
        block->saved = NULL;
        if (block->is_released) {
            free_block(vm, block);
        }
    }
    free(vm->snapshot->keys);
    kv_file_copy_free(&vm->snapshot->file);
    free(vm->snapshot);
    vm->snapshot = NULL;
}

/* A write in progress has a scheduled action, and the encryption keys have their own memory. A snapshot has neither. */
static bool is_quiet(const struct process *process) {
    return process_is_responsive(process) && process->kv.keys != NULL && !process->is_leaving && !process->is_storing &&
           !process->machine->kv_disk.is_writing && process->machine->kv_disk.temporary.written.size == 0 &&
           !process->world->is_rotating;
}

bool vm_take_snapshot(struct process *process) {
    if (!is_quiet(process)) {
        return false;
    }
    struct world *world = process->world;
    vm_drop_snapshot(process);
    kv_observe_all(process);
    for (struct vm_block *block = process->vm.blocks; block != NULL; block = block->next) {
        block->saved = memcpy(must_resize(NULL, block->size), block->memory, block->size);
    }
    struct vm_snapshot *snapshot = process->vm.snapshot = must_resize(NULL, sizeof *snapshot);
    snapshot->process = *process;
    snapshot->keys = kv_key_views_new(world);
    kv_key_views_copy(world, snapshot->keys, process->kv.keys);
    kv_file_copy_init(world, &snapshot->file);
    kv_file_copy_set(world, &snapshot->file, &process->machine->kv_disk.current);
    snapshot->rotations = world->rotations;
    snapshot->local_us = clock_local_time(&process->machine->clock, world->now_us);
    return true;
}

static void restore_blocks(struct vm *vm) {
    for (struct vm_block *block = vm->blocks, *next; block != NULL; block = next) {
        next = block->next;
        if (block->saved != NULL) {
            memcpy(block->memory, block->saved, block->size);
            block->is_released = false;
        } else {
            free_block(vm, block);
        }
    }
}

static void restore_checks(struct process *process, const struct vm_snapshot *snapshot) {
    struct world *world = process->world;
    const struct vm vm = process->vm;
    const struct kv_ephemeral_view ephemeral = process->kv.ephemeral;
    const struct row_mirror mirror = process->mirror;
    *process = snapshot->process;
    process->mirror = mirror;
    process->peers.lacks_name_since_us = 0;
    process->vm = vm;
    process->paused_until_us = world->now_us; /* what was due in the meantime is late */
    kv_key_views_copy(world, process->kv.keys, snapshot->keys);
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        process->kv.keys[key].since_us = world->now_us;
    }
    for (unsigned address = 0; address < ADDRESSES_MAX; address++) {
        process->members.reported[address].differs_since_us = 0;
    }
    kv_ephemeral_on_restore(process, &ephemeral);
    process->kv.restored_us = world->now_us;
    process->kv.unreported_since_us = 0;
}

bool vm_restore(struct process *process, bool clock_continues) {
    const struct vm_snapshot *snapshot = process->vm.snapshot;
    if (snapshot == NULL || !is_quiet(process) || snapshot->process.addresses != process->addresses ||
        snapshot->rotations != process->world->rotations) {
        return false;
    }
    struct world *world = process->world;
    struct machine *machine = process->machine;
    restore_blocks(&process->vm);
    restore_checks(process, snapshot);
    mirror_start(process, process->mirror.next, process->mirror.next_context); /* the table has gone back in time */
    kv_disk_replace(world, machine, &snapshot->file);
    if (clock_continues) {
        machine->clock = (struct clock){snapshot->local_us, world->now_us, machine->clock.rate};
    }
    return true;
}
