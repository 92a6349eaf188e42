/* The Consul-compatible API (--consul-api, docs/consul-api.md), as the rest of the agent sees it. */
#ifndef SELKIE_AGENT_CONSUL_CONSUL_H
#define SELKIE_AGENT_CONSUL_CONSUL_H

#include "agent/base/context.h"
#include "agent/catalog/catalog.h"
#include "agent/http/server.h"
#include "cli/error.h"
#include "cli/json.h"
#include "selkie/kv.h"

struct consul {
    /* Set these before consul_start, and the others to zero: */
    const struct agent_context *context;
    struct catalog *catalog;
    struct kv_store *store;
    struct services *services;
    struct registry *registry;
    const struct http_listener *listeners;
    size_t listener_count;
    const char *token;                                                            /* a reload changes it in place */
    bool (*set_maintenance)(void *host, const char *reason, struct error *error); /* a reason of NULL ends it */
    bool (*reload_files)(void *host, struct error *error);                        /* those of --consul-files */
    void *host;
    /* For metrics: */
    uint64_t requests, consistent_reads, unavailable_reads, denied_requests, refused_requests;
    unsigned waiting_count;
    /* The remaining fields are private. */
    const struct consul_settings *settings;
    json_t *logged_refusals; /* an object with their kinds as keys */
    json_t *logged_denials;  /* likewise, by route */
    bool is_on;
    unsigned waiting_max;
    struct list unconfirmed_writes;
    uint64_t short_confirmations_end_ms;
    struct list queries;
    struct list held_reads; /* pending requests that wait for their data while the agent starts */
    json_t *unread_keys;    /* an object with the keys whose reads have failed, oldest first */
    struct catalog_observer observer;
    uv_timer_t store_check;           /* runs while the store has readers */
    struct list due;                  /* the queries that are being evaluated, in turns */
    uv_idle_t next_slice;             /* runs while there are any */
    struct consul_query *large_query; /* only one large answer is produced at a time */
    struct list parked;               /* the queries that wait for it */
    unsigned unsent_count;            /* responses that their clients have not read yet */
    size_t unsent_size;               /* of their bodies */
};

/* Both do nothing without --consul-api. */
void consul_start(struct consul *consul);
void consul_stop(struct consul *consul);

void consul_handle(struct consul *consul, struct http_request *request);

/* These wake blocking reads: after a change of the settings, and after a change of the store. */
void consul_notify_settings(struct consul *consul);
void consul_notify_entry(struct consul *consul, const struct selkie_kv_entry *entry);

/* For the node's callback kv_waited. */
void consul_notify_confirmed(struct consul *consul, const struct selkie_kv_wait_result *result);

#endif
