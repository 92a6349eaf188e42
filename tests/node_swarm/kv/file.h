/* The store's file on the disk of a machine, and what that file is known to hold. check_store.h has the invariant. */
#ifndef NODE_SWARM_KV_FILE_H
#define NODE_SWARM_KV_FILE_H

#include "check_entries.h"

struct kv_file_copy {
    unsigned char *bytes;
    size_t size, synced_size, rewritten_size;
    bool may_be_torn, is_damaged;
    bool has_wrong_dates; /* it was last rewritten with a wrong wall clock, and without a neighbour to correct that */

    /* The least that the file holds, and the least that its synced part holds. */
    struct kv_key_view *written, *synced;
};

struct kv_file {
    struct kv_file_copy current, backup;
    unsigned char *temporary; /* of a rewrite */
    size_t temporary_size;

    bool is_writing;
    struct selkie_kv_write write; /* that is in progress */
    uint64_t fails_until_us;

    struct kv_key_view *sample; /* what the process showed at the latest sample */
    uint64_t sampled_us;
};

void kv_file_init(struct world *world, struct kv_file *file);
void kv_file_free(struct kv_file *file);

void kv_file_copy_init(const struct world *world, struct kv_file_copy *copy);
void kv_file_copy_free(struct kv_file_copy *copy);
void kv_file_copy_set(const struct world *world, struct kv_file_copy *to, const struct kv_file_copy *from);

/* Passes the file to a new node, and checks what that shows. Returns the node's error. */
int kv_file_load(struct process *process);

/* Implements host.kv_write. */
void kv_file_write(struct process *process, const struct selkie_kv_write *write);

/* Update what the file is known to hold: twice a second, after a successful wait, and when the process ends. */
void kv_file_sample(struct process *process, bool is_flushed, uint64_t undisturbed_since_us);
void kv_file_on_confirmed(struct process *process);
void kv_file_on_end(struct process *process);

/* Writes all changes, as a program does that is about to stop. Returns false if the disk does not allow that. */
bool kv_file_drain(struct process *process);

/* Faults, for machines without a process. A crash loses any part of what was not synced. */
void kv_file_crash(struct world *world, struct machine *machine);
void kv_file_truncate(struct world *world, struct machine *machine, size_t size);
void kv_file_damage(struct world *world, struct machine *machine, size_t offset);

#endif
