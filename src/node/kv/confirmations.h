/* Finds out which members and which files have our mark (marks.h), for all open waits together. We ask each member
 * directly, with a backoff, and ask some to sync their files (P39.25). */
#ifndef SELKIE_NODE_KV_CONFIRMATIONS_H
#define SELKIE_NODE_KV_CONFIRMATIONS_H

#include "selkie/node.h"

/* What a member has answered. */
struct kv_confirmation {
    struct selkie_inet member;
    uint64_t number, stored; /* of our mark: in its memory, and in its file */
    bool has_answered;
    bool has_file; /* that works */
};

/* The confirmations of the other members that are alive or suspect. */
struct kv_tally {
    uint64_t reached;                     /* the number that all of them have; UINT64_MAX: there is none */
    uint64_t stored[SELKIE_KV_DISKS_MAX]; /* the highest numbers in their files, in descending order */
    uint32_t files;                       /* that work */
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
    uint64_t count_at;           /* when the tally is renewed */
    struct selkie_cursor cursor; /* the next member to ask in this round */
    uint64_t ask_at, backoff_us;
};

/* Draws a new origin for our mark: at the start, and whenever the others may have marks that we do not remember. */
void kv_confirmations_restart(selkie_node *node);

/* Raises our mark, now or soon, and starts to ask for it. Returns a number that only such a new mark reaches. */
uint64_t kv_confirmations_request(selkie_node *node);

/* Timer, while a wait is open. `disks`: the number of other files that should sync our mark `number`. */
void kv_confirmations_run(selkie_node *node, uint64_t number, uint32_t disks);

/* Renews the tally now. */
void kv_confirmations_count(selkie_node *node);

/* Returns how many files of the tally have this number. */
uint32_t kv_confirmations_disks(const selkie_node *node, uint64_t number);

struct kv_confirmation kv_confirmation_of(const selkie_node *node, const struct selkie_member *member);

/* A handler of payloads: see transport/payloads.h. */
void kv_confirmations_receive(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                              size_t size);

/* Call this when the last wait has ended. */
void kv_confirmations_free(selkie_node *node);

#endif
