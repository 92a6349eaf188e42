/* Links: the pairs of channels over which neighbours exchange records. This file opens and closes them, link_sender.h
 * and link_receiver.h run them.
 *
 *     OPENING --ACCEPT--> OPEN --a frame was lost, or could not be applied--> BROKEN --after a delay--> OPENING
 *
 * Each opening starts a session, in which both ends send, in this order: OPEN or ACCEPT, their version vector, the
 * deltas that the other lacks, and the records of anti-entropy. Then deltas follow as writes are made. Frames carry the
 * session and are numbered, so an end that has missed a frame never takes itself for complete. */
#ifndef SELKIE_NODE_KV_LINK_H
#define SELKIE_NODE_KV_LINK_H

#include "node/kv/backlog.h"
#include "node/kv/own_writers.h"

enum {
    KV_LINKS_MAX = 40,
    KV_ACCEPTED_LINKS_MAX = 36, /* the rest is for the links that we open */
    KV_FRAME_FULL = 16384       /* bytes of records after which a frame ends */
};

enum kv_link_state { KV_LINK_OPENING, KV_LINK_OPEN, KV_LINK_BROKEN };

/* Our part of anti-entropy, after a digest that differs. */
enum kv_check_state { KV_CHECK_IDLE, KV_CHECK_SUMMING, KV_CHECK_AWAITING_LISTS };

/* Starts zeroed at each opening. */
struct kv_session {
    uint32_t id;
    enum kv_link_state state;
    uint32_t sent, got;      /* the types of records, as bits */
    uint64_t sent_count;     /* of frames */
    uint64_t received_count; /* of frames */
    uint64_t pending_count;  /* frames that the neighbour had not handled when we last looked */
    uint64_t vector_cursor;  /* the last writer whose time we have sent */
    enum kv_check_state check_state;
    struct kv_range sum_cursor; /* while SUMMING */
    bool must_sum;              /* the neighbour's digest differed */
    bool must_end_lists;        /* the neighbour waits for LISTS_END */
    bool must_unsettle;         /* see settling.h */
    bool is_checked;            /* we have dropped all that the neighbour knew to be dead */
    bool is_stalled;            /* we have refused a delta, because the store is full */
    bool is_urgent;             /* send without the usual pause */
    uint64_t sent_at, digest_sent_at;
    uint64_t heard_at;    /* when the last frame arrived */
    uint64_t progress_at; /* when a frame last arrived or was handled, or when we began to wait for that */
    uint64_t reopen_at;

    /* When the neighbour has handled `checkpoint` frames, it has our writes up to these times. 0: none is set. */
    uint64_t checkpoint;
    struct kv_range own_writes[KV_FORMER + 1];
};

struct kv_link {
    struct selkie_inet peer;
    bool is_child;     /* we are the neighbour's parent */
    bool was_active;   /* a link can open before we learn of the neighbour */
    bool is_unsettled; /* we have applied an unsettled delta from it: settling.h */
    struct kv_session session;
    struct kv_backlog backlog;
};

struct kv_links {
    struct kv_link *all[KV_LINKS_MAX];
    unsigned count, unsettled_count;
    struct kv_link *parent;      /* or NULL */
    struct selkie_inet identity; /* under which we opened them */
    uint32_t last_session;
    uint64_t stalled_until;

    /* Links that we closed because we considered the neighbour failed. If it returns, it must learn of that. */
    struct kv_orphan {
        struct selkie_inet peer; /* port 0: none */
        uint32_t session;
    } orphans[KV_LINKS_MAX];
    unsigned next_orphan;

    unsigned char buffer[KV_FRAME_FULL + KV_RECORD_MAX]; /* for one frame */
};

static inline uint32_t kv_bit(enum kv_record_type type) {
    return UINT32_C(1) << type;
}

static inline bool kv_link_got(const struct kv_link *link, enum kv_record_type type) {
    return (link->session.got & kv_bit(type)) != 0;
}

static inline bool kv_link_sent(const struct kv_link *link, enum kv_record_type type) {
    return (link->session.sent & kv_bit(type)) != 0;
}

/* Returns true if a link is not part of the tree, and so closes after anti-entropy. */
bool kv_link_is_temporary(const selkie_node *node, const struct kv_link *link);

/* Returns the link to this identity, or NULL. */
struct kv_link *kv_link_find(const selkie_node *node, const struct selkie_inet *peer);

/* Starts a session, on the existing link if there is one. Returns NULL if there is no room or memory. */
struct kv_link *kv_link_open(selkie_node *node, const struct selkie_inet *peer);
struct kv_link *kv_link_accept(selkie_node *node, const struct selkie_inet *peer, uint32_t session);

/* Ignores the rest of the session, and opens another after this delay. */
void kv_link_break(selkie_node *node, struct kv_link *link, uint64_t delay_us);

/* Frees a link. kv_link_close also tells the neighbour, now or when it is active again. */
void kv_link_free(selkie_node *node, struct kv_link *link);
void kv_link_close(selkie_node *node, struct kv_link *link);

/* Tells a member that we have no link with this session. */
void kv_link_refuse(selkie_node *node, const struct selkie_inet *peer, uint32_t session);

/* Tells the orphans that are active again. */
void kv_links_tell_orphans(selkie_node *node);

#endif
