/* The private state of a selkie_uv handle. Each component has its own header. */
#ifndef SELKIE_UV_INNER_H
#define SELKIE_UV_INNER_H

#include "selkie/uv.h"

#include "uv/advertise.h"
#include "uv/datagrams.h"
#include "uv/kv_storage.h"
#include "uv/lan.h"
#include "uv/local_users.h"
#include "uv/lookup.h"
#include "uv/revocation_file.h"
#include "uv/snapshot_file.h"

#define NEVER UINT64_MAX

struct read_total {
    size_t count, size; /* datagrams, and their bytes */
};

struct selkie_uv_inner {
    selkie_uv *handle;
    uv_timer_t timer;
    uv_idle_t soon;           /* replaces the timer when the node is due at once */
    uv_timer_t address_timer; /* checks whether the advertised address has changed */
    uv_timer_t retry;         /* retries a failed snapshot write */
    uv_async_t found;         /* signals that a resolver thread has finished */
    uv_poll_t *poll; /* watches the socket. Allocated, because a start that fails closes it while the next one runs */
    int socket;      /* -1: none */
    int family;      /* the socket's address family */
    struct selkie_inet bound;
    uint64_t free_port_check_ms; /* NEVER: the port is fixed, or the warning for voters has been logged */
    struct advertised advertised;
    struct lan_listener lan;
    struct local_users users;
    uint64_t wake_at; /* when selkie_node_wake is due, or NEVER */
    struct lookups *lookups;
    void (*find)(void *ctx, uint32_t lookup, const char *name); /* the application's host.resolve, or NULL */
    void (*ping_reply)(void *ctx, const struct selkie_inet *address, uint64_t round_trip_us); /* likewise */
    struct snapshot_file snapshot;
    struct kv_storage kv;
    struct list merges; /* of selkie_uv_kv_start_merge; the first is in progress */
    struct revocation_file revocations;
    bool (*revoked)(void *ctx, const struct selkie_revocation *revocation); /* the application's, or NULL */
    char *key_file;                                                         /* NULL: none */
    void (*log)(void *ctx, enum selkie_log_level level, const char *line);  /* may be NULL */
    bool has_started; /* false: writes to files wait, because selkie_uv_start may still fail */
    bool closing;
    unsigned open_handles; /* libuv handles that are not closed yet */
    selkie_uv_close_cb closed;
    char errmsg[512];
    enum selkie_uv_cause start_cause;
    struct send_batch outgoing;
    struct receive_batch incoming;
    size_t buffer_size;            /* of the socket, for receiving */
    struct read_total before_wake; /* what has been read so far for a selkie_node_wake that is due */
    bool awaits_poll;              /* `soon` lets one iteration pass, because the last poll has used up a slice */
};

/* Formats a line as printf does, and passes it to the application's log callback. */
void inner_log(const struct selkie_uv_inner *inner, enum selkie_log_level level, const char *format, ...);

/* Warns if all users can read this file with a secret. `path` may be NULL. */
void inner_warn_if_public(const struct selkie_uv_inner *inner, const char *path);

/* Frees the state and calls the close callback, once all handles are closed and no write is pending. */
void inner_finish_close(struct selkie_uv_inner *inner);

#endif
