/* A process: one node from its start to its end, and the host that connects it to the world and to the checks. */
#ifndef NODE_SWARM_PROCESS_H
#define NODE_SWARM_PROCESS_H

#include "check_events.h"
#include "check_leader.h"
#include "check_members.h"
#include "check_memory.h"
#include "check_messages.h"
#include "check_peers.h"
#include "check_replay.h"
#include "check_rows.h"
#include "check_tenure.h"
#include "node_swarm/credentials/check_revocations.h"
#include "node_swarm/credentials/check_rights.h"
#include "node_swarm/kv/check_store.h"
#include "vm.h"

struct process {
    struct world *world;
    struct machine *machine;
    unsigned index;
    char name[8];               /* "b2": the second process of machine b */
    selkie_node *node;          /* NULL: it has ended */
    uint64_t addresses;         /* the set of all that it has had */
    uint64_t started_us;        /* at its present address */
    uint64_t wall_clock_offset; /* from the monotonic clock, as a node without host.wall_clock counts */
    bool is_leaving;
    bool has_warned_of_writes; /* that no member which stays has confirmed them */
    bool was_unavailable;      /* at any time */
    uint64_t paused_until_us;
    unsigned buffered_datagrams;
    uint64_t wake_at_local_us;
    bool is_storing;
    uint64_t distrusted_us; /* its latest reload or revocation; 0: never */
    struct trust_settings trust;
    bool had_key;         /* at any time */
    uint64_t reloaded_us; /* when those last changed; 0: never */

    /* What the node did to its host, for the check of replays. */
    uint64_t notifications, datagrams_sent, bytes_sent;
    uint64_t gated_to_intruders; /* of datagrams_sent: the messages of handshakes, and Resets */

    struct leader_view leader;
    struct member_view members;
    struct peer_view peers;
    struct row_mirror mirror;
    struct message_view messages;
    struct tenure_view tenure;
    struct kv_view kv;
    struct revocation_view revocations;
    struct rights_view rights;
    struct memory_use memory;
    struct vm vm;
    struct guest_process *guest;
};

/* Starts a process on a machine at this time. If the node has no memory to start, it is tried again. */
void process_start_at(struct world *world, struct machine *machine, uint64_t at_us);

/* Frees the node without a farewell. May be called from the node's callbacks. */
void process_end(struct process *process);

/* Leaves the cluster, ends, and starts again after a while. */
void process_leave(struct process *process, uint64_t timeout_us);

/* Goes on at a new address. */
void process_move(struct process *process);

/* Returns true if the process runs and is not paused. `process` may be NULL. */
bool process_is_responsive(const struct process *process);

/* Returns true if its program can make calls: it is responsive, and is not leaving. */
bool process_can_call(const struct process *process);

uint64_t process_monotonic_clock(const struct process *process);

/* Returns the wall-clock time as its node knows it, in microseconds since 1970. */
uint64_t process_wall_clock(const struct process *process);

uint64_t process_wake_time(const struct process *process);
void process_wake(struct process *process);

/* Has to follow every call that may change the node. */
void process_after_call(struct process *process);

/* Has to precede a reload, and the notification of a revocation. */
void process_before_distrust(struct process *process);

/* Writes the encryption key with this number. */
void process_make_key(uint32_t number, unsigned char key[SELKIE_KEY_SIZE]);

#endif
