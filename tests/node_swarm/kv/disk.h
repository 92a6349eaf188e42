/* The store's file on the disk of a machine, and what that file is known to hold.
 *
 *   kv-file  A file loads as intact unless it was cut or damaged. Its entries are refused exactly if it has another
 *            cluster's name or none of the process's keys. It holds what its process showed half a second earlier while
 *            the disk worked, or when it was drained or the status said that it was flushed. After a merge, the store
 *            has all of that. A step of the wall clock of more than 2 s causes a rewrite. */
#ifndef NODE_SWARM_KV_DISK_H
#define NODE_SWARM_KV_DISK_H

#include "check_entries.h"

/* The beginning of a file, up to one of its writes. */
struct kv_file_part {
    size_t size;
    uint64_t wall_clock;       /* of that write */
    struct kv_key_view *holds; /* at least */
};

struct kv_file_copy {
    unsigned char *bytes;
    struct kv_file_part written, synced;
    size_t rewritten_size;
    uint64_t keys; /* the set of the numbers of the encryption keys that it was written with */
    int64_t least_clock_error_us, most_clock_error_us; /* of all its writes */
    uint64_t clock_offset;                             /* of the wall clock from the monotonic clock, at its rewrite */
    bool may_be_torn, is_damaged, is_foreign;
    bool has_aside_state;    /* for certain */
    bool is_of_synced_store; /* for certain */
};

struct kv_disk {
    struct kv_file_copy current, backup, aside;
    struct kv_file_copy temporary; /* of a rewrite */

    bool is_writing;
    struct selkie_kv_write write; /* that is in progress */
    uint64_t write_wall_clock;    /* when it began */
    uint64_t fails_until_us;
    bool hangs;          /* no write ends any more */
    uint64_t failing_us; /* when the node last said that the file fails */
    uint64_t lost_us;    /* when a fault last took contents away that were synced */

    struct kv_key_view *sample; /* what the process showed at the latest sample */
    uint64_t sampled_us;
};

void kv_disk_init(struct world *world, struct kv_disk *file);
void kv_disk_free(struct kv_disk *file);

void kv_file_copy_init(const struct world *world, struct kv_file_copy *copy);
void kv_file_copy_free(struct kv_file_copy *copy);
void kv_file_copy_set(const struct world *world, struct kv_file_copy *to, const struct kv_file_copy *from);
void kv_file_copy_append(struct kv_file_copy *copy, const void *bytes, size_t size);

/* Pass a file to a new node, or to a running node, and check the outcome. They return the node's error. */
int kv_disk_load(struct process *process);
int kv_disk_merge(struct process *process, const struct kv_file_copy *file, bool any_cluster);

/* Implements host.kv_write. */
void kv_disk_write(struct process *process, const struct selkie_kv_write *write);

bool kv_disk_has_worked_since(const struct machine *machine, uint64_t since_us);

/* Update what the file is known to hold: twice a second, after a successful wait, when the process may have dropped a
 * key, and when it ends. */
void kv_disk_sample(struct process *process, const struct selkie_kv_status *status);
void kv_disk_on_confirmed(struct process *process);
void kv_disk_forget_key(struct machine *machine, unsigned key);
void kv_disk_on_end(struct process *process);

/* Writes all changes, as a program does that is about to stop. Returns false if the disk does not allow that. */
bool kv_disk_drain(struct process *process);

/* Faults, for machines without a process. A crash often loses all that was not synced, and otherwise any part of it. */
void kv_disk_crash(struct world *world, struct machine *machine);
void kv_disk_truncate(struct world *world, struct machine *machine, size_t size);
void kv_disk_damage(struct world *world, struct machine *machine, size_t offset);
void kv_disk_replace(struct world *world, struct machine *machine, const struct kv_file_copy *copy);

#endif
