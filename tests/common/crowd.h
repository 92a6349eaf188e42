/* Thousands of members around one node, the hub, in simulated time and with little memory.
 *
 * Each member is a whole node, with a name, two tags and a service. But it knows and reaches only the hub, and hardly ever
 * probes, so the cost grows with the number of members and not with its square. The hub has a real member list.
 *
 * A datagram takes 250 us. The hub's socket may have a limited buffer, which drops what does not fit. Timers have the
 * resolution of a millisecond, as on libuv, with a different phase on each machine. */
#ifndef CROWD_H
#define CROWD_H

#include "selkie/node.h"

enum {
    CROWD_STEP_US = 50,
    CROWD_LINUX_BUFFER =
        256 /* small datagrams in Linux's default socket buffer: each is charged 832 of 212,992 bytes */
};

struct crowd_datagram;

struct crowd_queue {
    struct crowd_datagram *first, *last;
    unsigned count;
};

struct crowd_member {
    struct crowd *crowd;
    selkie_node *node;
    struct selkie_inet address;
    uint64_t wake_at;
};

struct crowd {
    /* The caller sets these, and zeroes the rest. */
    selkie_node *hub;         /* at 10.0.0.1:7946; its host uses `now`, crowd_send and crowd_random */
    const unsigned char *key; /* NULL: none */
    uint64_t now, seed;
    unsigned elections; /* so many members are each the only voter of an election, shard-000 and so on */
    bool runs_jobs;     /* the members can own jobs, as agents do */
    /* The members' callback, whose context is their struct crowd_member. May be NULL. */
    void (*asked)(void *member, const struct selkie_node_incoming_query *question);

    /* The caller may change these at any time. */
    bool caller_wakes_hub;
    unsigned buffer;  /* the datagrams that the hub's socket holds; 0: no limit */
    unsigned read_us; /* with a limit: how long the hub takes for each */

    uint64_t sent;    /* by the hub */
    uint64_t dropped; /* by the hub's socket */
    struct crowd_member *members;
    unsigned count;

    /* Private. */
    struct selkie_inet hub_address;
    struct crowd_queue in_flight, socket;
    uint64_t hub_is_free_at;
};

/* For the hub's host. */
void crowd_send(struct crowd *crowd, const struct selkie_inet *to, const void *bytes, size_t size);
void crowd_random(struct crowd *crowd, void *bytes, size_t size);

/* Starts the members web-00000, web-00001 and so on, and runs until the hub knows them all. Call it once. */
void crowd_form(struct crowd *crowd, unsigned count);

/* Advances the time by CROWD_STEP_US. */
void crowd_step(struct crowd *crowd);

void crowd_run(struct crowd *crowd, uint64_t duration_us);

/* Frees the members, and not the hub. */
void crowd_free(struct crowd *crowd);

#endif
