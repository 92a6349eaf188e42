/* A program that ends its member inside a callback, and then starts it again with the same address and files. It runs
 * on any host that has callbacks. */
#ifndef PROGRAM_H
#define PROGRAM_H

#include "callbacks.h"

/* The subject's seeds. A node goes on with `lan` after its host has resolved the name. */
#define PROGRAM_SEEDS "find:peer, lan"

/* What a test supplies for its host. */
struct program_host {
    void (*start)(void);           /* starts the subject, and joins. Its callbacks may come before this returns */
    void (*stop)(void);            /* frees the subject without leaving, also inside a callback */
    void (*run)(void);             /* runs both members for about 10 ms */
    bool (*is_stopped)(void);      /* the subject has released its address and files */
    selkie_node *(*subject)(void); /* NULL: it does not run */
    selkie_node *(*peer)(void);
};

enum program_ending {
    PROGRAM_STOPS, /* in the callback */
    PROGRAM_LEAVES /* it begins to leave in the callback, and stops in `left` */
};

/* Sets the subject's callbacks, except `resolve`, `write_snapshot` and `kv_write`. */
void program_fill_host(struct selkie_host *host);

/* The test calls this in those three. The subject may be stopped afterwards. */
void program_notice(enum callback callback);

/* Sets the peer's callbacks. */
void program_fill_peer(struct selkie_host *host);

/* Ends a run of the subject in the callback, and checks the next run. The peer must be running. */
void program_run_twice(const struct program_host *host, enum callback callback, enum program_ending ending);

#endif
