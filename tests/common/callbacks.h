/* The table of the callbacks that may call any function, and how a test makes each of them happen. It needs two members
 * with a store: the subject, which gets the callback, and a peer that responds to requests and rejects messages. */
#ifndef CALLBACKS_H
#define CALLBACKS_H

#include "selkie/node.h"

enum callback {
    CALLBACK_CHANGED,
    CALLBACK_STATE_CHANGED,
    CALLBACK_OWNERS_CHANGED,
    CALLBACK_RESOLVE,
    CALLBACK_WRITE_SNAPSHOT,
    CALLBACK_LEFT,
    CALLBACK_PING_REPLY,
    CALLBACK_FULL_SIZE_REPLY,
    CALLBACK_EVENT,
    CALLBACK_QUERY,
    CALLBACK_REPLIED,
    CALLBACK_MESSAGE,
    CALLBACK_LOST,
    CALLBACK_REQUEST,
    CALLBACK_RESPONSE,
    CALLBACK_CANCELLED,
    CALLBACK_ELECTION,
    CALLBACK_KV_CHANGED,
    CALLBACK_KV_SYNCED,
    CALLBACK_KV_WRITE,
    CALLBACK_KV_WAITED,
    CALLBACK_COUNT
};

/* How long a member may take to leave, and a request, query or wait to end. */
#define CALLBACK_TIMEOUT SELKIE_MS(200)

struct callback_row {
    const char *name;

    /* Makes the call that leads to the callback. It may fail or have no effect while the members are joining, so repeat
     * it. NULL: starting and joining are enough. */
    int (*provoke)(selkie_node *node, const struct selkie_inet *other);
    bool is_by_peer; /* the peer makes that call, and not the subject */
};

extern const struct callback_row callback_rows[CALLBACK_COUNT];

/* Writes a number to the store, which the next run should find there. */
int callbacks_write_mark(selkie_node *node, unsigned mark);

/* Returns 0 if the store has none. */
unsigned callbacks_read_mark(const selkie_node *node);

/* Returns true if the node lists exactly this run of another member as alive. */
bool callbacks_knows_run(const selkie_node *node, const struct selkie_inet *identity);

#endif
