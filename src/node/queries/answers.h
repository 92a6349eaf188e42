/* Questions of others, and our answers to them.
 *
 * An answer is kept until the asker has it, or the time is over. It travels in the channel for answers. Members of
 * earlier versions, and newcomers whose version is not known yet, get it in a datagram, again and again until they
 * confirm it. Sections 31 and 34 of docs/protocol.md have the formats. */
#ifndef SELKIE_NODE_QUERIES_ANSWERS_H
#define SELKIE_NODE_QUERIES_ANSWERS_H

#include "selkie/node.h"

enum {
    QUESTIONS_MAX = 64,
    ANSWER_DATAGRAM_MAX = 1024,      /* bytes in a datagram, if those of this node can be as large */
    ANSWER_HEAD_MAX = 1 + 1 + 8 + 24 /* what stands before them in its payload */
};

/* Flags of an answer. Earlier versions cut answers without a word, so one that fills its datagram is whole only if it
 * says so. */
enum { ANSWER_V6 = 1, ANSWER_NONE = 2, ANSWER_WHOLE = 4, ANSWER_CUT = 8 };

struct question {
    struct question *next;
    uint64_t id, ends_at;
    struct selkie_inet asker;
    struct message *answer;       /* NULL: there is none yet */
    bool waits_for_reach;         /* the answer comes when queries/builtin/reach_query.h has it */
    uint64_t repeat_at, pause_us; /* with an answer: when we look whether it arrived */
};

/* Keeps a question. Returns NULL if there are too many, or no memory. */
struct question *answers_add_question(selkie_node *node, uint64_t id, const struct selkie_inet *asker,
                                      uint64_t ends_at);

/* Returns NULL if the question is over, or answered. */
struct question *answers_find_open(const selkie_node *node, uint64_t id);

void answers_remove_question(selkie_node *node, struct question *question);

/* Returns how many bytes an answer to this member can have. `is_sure`: even if it is a newcomer of an earlier
 * version. */
size_t answers_capacity(const selkie_node *node, const struct selkie_inet *asker, bool is_sure);

/* Sends an answer, with these flags, to another member. Returns 0 or NO_MEMORY. */
int answers_send(selkie_node *node, struct question *question, const void *bytes, size_t size, unsigned flags);

/* Sends answers again that did not arrive, and forgets questions whose time is over. */
void answers_retransmit(selkie_node *node);

/* The asker has the answer that it got in a datagram. */
void answers_receive_receipt(selkie_node *node, uint64_t id);

#endif
