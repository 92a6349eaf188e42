/* What a running agent consists of. */
#ifndef SELKIE_AGENT_AGENT_STATE_H
#define SELKIE_AGENT_AGENT_STATE_H

#include "agent/api/history.h"
#include "agent/checks/checks.h"
#include "agent/events/accusers.h"
#include "agent/handlers/handlers.h"
#include "agent/http/server.h"
#include "agent/leader.h"
#include "agent/services.h"
#include "agent/settings/key_file.h"
#include "agent/settings/options.h"
#include "agent/settings/token.h"
#include "selkie/uv.h"

enum { SIGNAL_COUNT = 3, LEAVE_REQUESTS_MOST = 64 };

struct reachability;
struct reachability_of_all;
struct query_request;
struct views;
struct monitor;
struct dns;
struct seed_search;
struct service_reason;
struct watchdog;

struct agent {
    int argc; /* of the command line, which is read again to reload it */
    char **argv;
    struct agent_options options;
    struct cluster_keys keys; /* those of the node */
    char seeds[SEEDS_SIZE];   /* those of the options, and what was added since */
    uint64_t start_ms;        /* in the time of the loop */
    uint64_t started_at;      /* in seconds since 1970 */
    uv_loop_t loop;
    selkie_uv member;
    const struct selkie_host *host;   /* of the node; agent_host, except in tests */
    struct http_server server;        /* of the control socket */
    struct http_server visitors;      /* of --http */
    struct selkie_inet visitors_at;   /* where that listens */
    char http_token[HTTP_TOKEN_SIZE]; /* that these have to know to use the API; "": there is none */
    struct dns *dns;                  /* NULL: off */
    struct seed_search *searches;     /* for hosts to join */
    struct service_reason *service_reasons;
    struct watchdog *watchdog; /* NULL: systemd does not watch the agent */
    uv_signal_t signals[SIGNAL_COUNT];
    bool is_leaving;
    struct http_request *leave_requests[LEAVE_REQUESTS_MOST]; /* answered when the agent has left */
    size_t leave_request_count;
    struct reachability *reachability;               /* the check that runs; NULL: none */
    struct query_request *queries;                   /* those that run */
    struct reachability_of_all *reachability_of_all; /* NULL: nobody waits for it */
    struct views *views;                             /* what members know; NULL: nobody asked lately */
    struct accused_list accused;
    struct handlers handlers;
    struct lead lead;
    struct checks checks;
    struct monitor *monitors; /* clients that listen */
    uv_timer_t *heartbeat;    /* for those that get server-sent events; NULL: there are none */
    struct history history;   /* for those that come later */
};

/* What the agent does when the node tells it something. Its context is the agent's `member`. */
extern const struct selkie_host agent_host;

#endif
