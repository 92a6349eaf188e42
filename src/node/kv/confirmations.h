/* Finds out which members and which files have our mark, for all open waits together. We ask each member directly, with
 * a backoff, and ask some to flush their files (P39.25). waits.h has the terms. */
#ifndef SELKIE_NODE_KV_CONFIRMATIONS_H
#define SELKIE_NODE_KV_CONFIRMATIONS_H

#include "selkie/node.h"

#include "selkie/private/kv.h"

/* What a member has answered. */
struct kv_confirmation {
    struct selkie_inet member;
    uint64_t number, stored; /* of our mark: in its memory, and in its file */
    bool has_answered, has_no_store;
    bool has_file; /* that works */
    bool is_leaving;
    bool has_taken_over; /* it has answered since we have asked the members to take over our writes (handover.h) */
};

/* The members with the store that do not leave. They are counted only while we leave. */
struct kv_stayers {
    uint32_t count;
    bool has_takeover;                  /* one of them has answered a request to take over our writes */
    struct selkie_inet takeover_member; /* the one with the highest number of our mark, */
    uint64_t takeover_number;           /* and that number */
};

/* The confirmations of the other members that are alive or suspect. */
struct kv_tally {
    uint64_t reached;                     /* the highest mark that all of them have; UINT64_MAX: there are no members */
    uint64_t stored[SELKIE_KV_DISKS_MAX]; /* the highest number in a file of each of the `files` machines */
    uint32_t stores;                      /* how many of them may have a store */
    uint32_t files; /* machines with a working file, up to the size of `stored`. Ours counts only if we have no file */
    bool may_be_cut_off; /* none of them has the store on another machine, and such machines are expected */
    struct kv_stayers stayers;
};

struct kv_confirmations {
    uint64_t origin, number; /* our mark */
    uint64_t echoed;         /* the highest number whose echo has returned */
    bool is_raise_deferred;  /* until the echo has returned */
    uint64_t raise_at;
    uint64_t raised_at, raised_wall_clock; /* when it was last raised, on both clocks */
    struct kv_confirmation *by_slot;       /* of the member */
    uint32_t capacity;
    struct kv_tally tally;
    uint64_t tally_at;           /* when the tally is renewed */
    struct selkie_cursor cursor; /* the next member to ask in this round */
    uint64_t rounds;             /* that have ended */
    uint64_t ask_at, backoff_us;
    bool asks_for_takeover; /* our requests ask the members to take over our writes */

    /* A lone writer (marks.h) that has asked us to flush gets a second answer when that is done. */
    struct kv_owed_answer {
        struct selkie_inet writer;
        uint64_t origin;
        uint64_t revision; /* that our file has to flush; 0: we owe no answer */
    } owed;
};

/* What the open waits need together. */
struct kv_needs {
    uint64_t number;         /* of our mark */
    uint64_t overdue_number; /* the highest that an overdue wait needs; 0: none is overdue */
    uint32_t disks;          /* other files that should flush the writes of that mark */
    uint64_t disk_wait_us;   /* the age of the oldest wait that lacks such files */
    bool takeover;           /* the wait of our leave is overdue, so a member has to take over our writes */
};

/* Draws a new origin for our mark: at the start, and whenever the others may have marks that we do not remember. */
void kv_confirmations_restart(selkie_node *node);

/* A handler of payloads: see transport/payloads.h. */
void kv_confirmations_receive(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                              size_t size);

/* Raises our mark, and starts to ask the members whether they have it. While an earlier wait needs the echo, the raise
 * is deferred until that has returned. Returns the number to wait for, which no earlier mark has reached. */
uint64_t kv_confirmations_request(selkie_node *node);

/* Timer, while a wait is open. */
void kv_confirmations_run(selkie_node *node, const struct kv_needs *needs);

/* Timer. If this answer is lost, the writer's next round asks again. */
void kv_confirmations_send_owed_answer(selkie_node *node);

/* Call this when the last wait has ended. */
void kv_confirmations_free(selkie_node *node);

/* Has the tally renewed in a moment. */
void kv_confirmations_count_soon(selkie_node *node);

#endif
