/* Waits until this node's writes are on all members and on enough disks: selkie_node_kv_wait (P39.25, P39.26).
 *
 * A wait raises our *mark*, a number that is flooded behind our writes, so a member that has the number also has the
 * writes. The *origin* is the random ID of our mark. We ask each member for a *confirmation*: the number that it has,
 * and the number whose writes it has flushed to its file (`stored`). The *tally* sums up the confirmations. The *echo*
 * is the mark coming back on all our links, which shows that we have all that the others had. An *early write*, made
 * before we were synced, needs the echo, because it may be *superseded* by a version that we had not received. */
#ifndef SELKIE_NODE_KV_WAITS_H
#define SELKIE_NODE_KV_WAITS_H

#include "selkie/node.h"

#include "base/list.h"
#include "selkie/private/kv.h"

/* What a member has answered. */
struct kv_confirmation {
    struct selkie_inet member;
    uint64_t number, stored; /* of our mark: in its memory, and in its file */
    bool has_answered, has_no_store;
    bool has_file; /* that works */
};

/* The confirmations of the other members that are alive or suspect. */
struct kv_tally {
    uint64_t reached;                     /* the highest mark that all of them have; UINT64_MAX: there are no members */
    uint64_t stored[SELKIE_KV_DISKS_MAX]; /* the highest number in a file of each of the `files` machines */
    uint32_t stores;                      /* how many of them may have a store */
    uint32_t files; /* machines with a working file, up to the size of `stored`. Ours counts only if we have no file */
    bool may_be_cut_off; /* none of them has the store on another machine, and such machines are expected */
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

    /* A lone writer (marks.h) that has asked us to flush gets a second answer when that is done. */
    struct kv_owed_answer {
        struct selkie_inet writer;
        uint64_t origin;
        uint64_t revision; /* that our file has to flush; 0: we owe no answer */
    } owed;
};

/* Draws a new origin for our mark: at the start, and whenever the others may have marks that we do not remember. */
void kv_confirmations_restart(selkie_node *node);

/* A handler of payloads: see transport/payloads.h. */
void kv_confirmations_receive(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                              size_t size);

struct kv_waits {
    struct list open, ended;
    uint32_t count; /* in both lists */
    uint64_t last_id;
};

/* See selkie_node_kv_wait_for. */
int kv_waits_add(selkie_node *node, enum selkie_kv_wait_scope scope, uint32_t disks, uint64_t timeout_us, uint64_t *id);

/* Starts a short wait if we have just written a shared entry. It needs no disks, and the host does not learn of it. */
void kv_waits_add_for_leave(selkie_node *node);

/* Timer. */
void kv_waits_run(selkie_node *node);

/* Delivers the outcome of one wait. Returns false if none has ended. */
bool kv_waits_deliver(selkie_node *node);

void kv_waits_free(selkie_node *node);

#endif
