/* The invariants of the member list.
 *
 *   members-sequence  Each change that host.changed reports is possible after those before it.
 *   members-add-up    The reported changes add up to the list of selkie_node_next: the live members with their
 *                     generation, status, name, tags, services and impairment. Reports may wait ten seconds for a
 *                     member's data, and for as long as allocations fail. A suspect without data may be known by its
 *                     previous run, and after a crash loop is reported as failed, each run gets the ten seconds.
 *   members-converge  After the faults, all processes list exactly the running ones as alive, with the same data.
 *                     They have also detected the failure of the members that they do not list.
 *   members-mass-change  If all members of a settled cluster fill their data at the same moment, all have each
 *                     other's within 1.2 s and five round trips.
 *   impaired-only-sick  No member of a settled cluster becomes impaired, and beside a fault that stays, only the
 *                     broken machine does.
 *   members-own-timeouts  Whatever the settings of others, a process considers a member failed only after it was
 *                     suspect there for the process's own failed_after_us, or for half a second if the member's machine
 *                     then refuses a datagram of the process. A member that left or was revoked is down at once.
 *                     The host hears FAILED for a member that is still active only if it does not want moves, and ten
 *                     seconds after a restart.
 *   members-calm      In a settled cluster with credentials, no member goes down: not by the operator's procedures,
 *                     the renewal of sessions, an intruder that is alone, or anything that an outsider replays or
 *                     forges. With three members and up to 40 ms of latency, none is even suspected. */
#ifndef NODE_SWARM_CHECK_MEMBERS_H
#define NODE_SWARM_CHECK_MEMBERS_H

#include "basics.h"

/* The documented ten seconds, and a second for a slow clock and for the retry after a failed allocation. */
#define CHANGE_DELAY_MAX_US SELKIE_S(11)

struct reported_member {
    bool is_listed, is_impaired;
    enum selkie_member_status status;
    uint64_t generation, data_hash;
    bool is_in_crash_loop;     /* its latest change is FAILED, although a run was active then */
    uint64_t differs_since_us; /* from the list; 0: it does not */
};

/* A member in the engine after the latest call. Times are those of the process's clock. */
struct held_member {
    bool is_active, is_suspect;
    uint16_t incarnation;
    uint64_t generation, since_us;
    uint64_t refused_us; /* when its machine last refused a datagram */
    bool was_active;     /* at any time in this run */
};

struct member_view {
    struct reported_member reported[ADDRESSES_MAX]; /* built from host.changed alone */
    struct held_member held[ADDRESSES_MAX];
    uint64_t
        restarted_us[ADDRESSES_MAX]; /* since when the engine has a later run than the host knows; 0: it has none */
    uint64_t failures;               /* of members, in the engine */
    bool is_self_impaired;
    uint64_t impairments; /* the node's counter at the latest sample */
};

bool members_is_live(enum selkie_member_status status);

/* Returns a hash of the name, tags and services. */
uint64_t members_hash_data(const struct selkie_node_member *member);

/* Returns a hash of the live members of a process's list, with their data. Suspicions and the order do not count. */
uint64_t members_hash_list(const struct process *process);

/* The same for which members are impaired, which members_hash_list ignores. */
uint64_t members_hash_impaired(const struct process *process);

void members_on_change(struct process *process, enum selkie_node_change change,
                       const struct selkie_node_member *member);
void members_on_refusal(struct process *process, unsigned address);
void members_check_failures(struct process *process);
void members_check_process(struct process *process);
void members_check_settled(struct world *world);

/* Call it when all have changed their data. It runs the world. */
void members_check_mass_change(struct world *world);

#endif
