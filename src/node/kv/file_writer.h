/* Keeps the host's file up to date. The file is a receiver of deltas and lists, like a neighbour, and a rewrite is a
 * receiver that starts with nothing. So a rewrite proceeds block by block while writes go on, and a slow disk costs no
 * memory. Only one write is in progress at a time. */
#ifndef SELKIE_NODE_KV_FILE_WRITER_H
#define SELKIE_NODE_KV_FILE_WRITER_H

#include "node/kv/backlog.h"

struct kv_file {
    bool exists;               /* the host has kv_write, and the node is not drained */
    struct kv_backlog backlog; /* if it is broken, the next write starts a rewrite */
    bool is_rewriting, is_failing;
    bool is_due;                                /* the timer has found that a write is due */
    uint64_t written_revision, synced_revision; /* of the store */
    uint64_t wanted_revision;                   /* somebody waits until this revision is synced */
    uint64_t append_at;                         /* NEVER: no change is waiting */
    uint64_t failed_at, retry_at, retry_delay_us;

    /* Of the file that is being written. */
    uint64_t salt, size;
    uint64_t date_lag; /* added to its dates: see kv_clock */
    uint32_t block_count;

    /* The write in progress. */
    unsigned char *buffer; /* NULL: there is none */
    size_t capacity;
    bool is_syncing;
};

/* Returns false if out of memory. */
bool kv_file_init(selkie_node *node);
void kv_file_free(selkie_node *node);

/* Writes and syncs the changes up to this revision without delay. If that fails, wanted_revision falls back. */
void kv_file_want(selkie_node *node, uint64_t revision);

/* Timer. */
void kv_file_run(selkie_node *node);

/* Starts a write if one is due. Returns false otherwise. */
bool kv_file_deliver(selkie_node *node);

/* See selkie_node_kv_written and selkie_node_kv_drain. */
void kv_file_written(selkie_node *node, const char *why);
void kv_file_drain(selkie_node *node, void (*write)(void *ctx, const struct selkie_kv_write *write), void *ctx);

#endif
