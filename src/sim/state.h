/* What the files of the simulator share: the simulation, its hosts, and the current call of an engine.
 *
 * A simulation is a queue of events (events.c), which time.c takes one after the other. A host (host.c) is the place of
 * a member: it has an address, a clock and an inbox, and runs a program (program.h), which is an engine (engine.c).
 * Packets go through the network (network.c). Observers (observer.h) are told about all events: they keep the record
 * (record.c) and make the checks (checks/). */
#ifndef SELKIE_SIM_STATE_H
#define SELKIE_SIM_STATE_H

#include "selkie/sim.h"
#include "sim/events.h"
#include "sim/identity.h"
#include "sim/inbox.h"
#include "sim/journal.h"
#include "sim/link.h"
#include "sim/pairs.h"
#include "sim/refusals.h"
#include "sim/uplink.h"

/* The place of a member: an address that stays, where at most one program runs at a time. */
struct host {
    selkie_sim *sim;
    uint32_t number;
    uint32_t life;  /* how often it was started; events of an earlier start are ignored */
    bool runs;      /* a program runs here */
    selkie *engine; /* the program, or the engine in it; NULL: nothing runs here, or a program without an engine */
    void *foreign;  /* the caller's program, if that is what runs */
    uint32_t side;  /* its side of a partition */
    uint32_t region;
    struct uplink uplink;
    struct refusals refusals;
    struct inbox inbox; /* what became due while it was paused or busy */
    bool blocked;
    uint64_t blocked_us; /* since when it is blocked */
    struct inbox held;   /* packets from and to it that wait until it is unblocked */
    bool paused;
    uint64_t paused_us; /* since when it is paused */
    bool working;       /* on the first event of the inbox; an EVENT_WORK is on its way */
    uint64_t slow_us;   /* how long each event takes */
    int32_t clock_ppm;  /* how fast its clock is, in parts per million */
    uint64_t clock_us;  /* what its clock showed when that was set, at clock_set_us */
    uint64_t clock_set_us;
    uint64_t wake_us; /* when the caller's program wants to be woken */

    /* What its program was made with */
    struct sim_identity identity;                /* the latest one, after the first start */
    unsigned char prefix[SELKIE_CLUSTER_PREFIX]; /* the prefix of its cluster */
    size_t prefix_size;
    void *data; /* for selkie_set_data; NULL: none */
    size_t data_size;
    bool wants_failed_probes;             /* its program wants to be notified of them */
    uint32_t max_members, max_suspicions; /* 0: no limit */

    /* What its program does */
    uint32_t via;            /* the member through which it joins, or SELKIE_SIM_NOBODY */
    bool joining;            /* an EVENT_JOIN is on its way */
    uint64_t timers_late_us; /* timers that its engine sets now are late by this much */

    /* What the scenario did */
    bool handed_out; /* the scenario has the engine, and may call it at any time */
    bool called;     /* the scenario may have called the engine since the last call of the simulator */
    bool excused;    /* selkie_sim_excuse */
};

/* A decoded packet (parse.h). All zero is an empty one. It points into itself, so it must not be copied. */
struct parsed_packet {
    const void *bytes;
    size_t size;
    struct selkie_header header; /* the message is SELKIE_MESSAGE_COUNT if it cannot be decoded */
    struct sim_identity source, destination, peer;
    struct selkie_member *updates;
    uint32_t update_count;
    uint32_t broadcast_count;
    size_t broadcast_bytes;
    bool complete; /* the whole packet can be decoded, to the last byte */

    /* The memory of the updates */
    uint32_t room;
    unsigned char *identities;
};

/* The current call of an engine. There is at most one, because engines do not call each other. */
enum call_kind {
    CALL_NONE,     /* the scenario may be calling an engine */
    CALL_PACKET,   /* selkie_handle_data */
    CALL_TIMER,    /* selkie_handle_timer */
    CALL_REFUSAL,  /* selkie_unreachable */
    CALL_INJECTED, /* selkie_handle_data with bytes of the scenario */
    CALL_PROGRAM   /* the program acts by itself: it joins, leaves and so on */
};

struct call {
    enum call_kind kind;
    const char *name;            /* the name of the function */
    const struct packet *packet; /* CALL_PACKET, CALL_REFUSAL */
    struct parsed_packet parsed; /* CALL_PACKET, CALL_REFUSAL: its header; CALL_INJECTED: the whole packet */
    uint64_t due_us;             /* CALL_TIMER: when it was due, which may be earlier than now */
};

struct observing {
    const struct observer *observer;
    void *own; /* the memory of the observer */
};

struct selkie_sim {
    struct selkie_sim_options options;
    struct selkie_config config;
    struct selkie_identity_type type;
    struct selkie_codec codec;
    const struct program *program;     /* what runs at each host */
    struct selkie_sim_program foreign; /* the functions of the caller's program, if that is it */
    size_t prefix_most;                /* the longest prefix of a cluster; 0 if no cluster has a name */

    struct host *hosts;
    uint32_t *by_address; /* hash table of host numbers, SELKIE_SIM_NOBODY where there is none */
    uint32_t by_address_mask;
    unsigned char *addresses; /* of all members, one after the other */

    struct events events;
    uint64_t now_us;
    bool in_event;    /* an event is being handled */
    uint32_t touched; /* the member of the last event, or SELKIE_SIM_NOBODY if there may be several */
    uint64_t random;

    struct links links;
    struct pairs cuts; /* the cuts; its bits are NULL if there are none */
    bool rejoin;

    struct call call;
    struct parsed_packet sent; /* the packet that an engine sends */

    struct observing *observers; /* ends with an entry without an observer */
    uint64_t
        disturbed_us; /* until when the scenario disturbs the cluster; crashes and leave updates do not disturb it */
    uint64_t disturbances; /* how often it disturbed the cluster */
    bool excused;          /* all members are excused (selkie_sim_excuse), and identities of no member */

    uint64_t changes; /* grows with each event that may change which members see each other as active */
    struct selkie_sim_counters counters;
    uint64_t hash;
    FILE *trace;
    struct journal journal;
    struct selkie_sim_violation first; /* the first violation, if counters.violations > 0 */
    char first_what[300];
};

/* Returns the end of a duration, or the largest time if that would overflow. */
static inline uint64_t sim_later(uint64_t time_us, uint64_t duration_us) {
    return duration_us < UINT64_MAX - time_us ? time_us + duration_us : UINT64_MAX;
}

/* The scenario disturbs the cluster until this time. */
static inline void sim_disturb(selkie_sim *sim, uint64_t until_us) {
    sim->disturbed_us = until_us > sim->disturbed_us ? until_us : sim->disturbed_us;
    sim->disturbances++;
}

#endif
