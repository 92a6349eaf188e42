/* The options of a health check, such as `every=2s` or `status=200-299,404`. */
#ifndef SELKIE_AGENT_INSTANCES_CHECK_OPTIONS_H
#define SELKIE_AGENT_INSTANCES_CHECK_OPTIONS_H

#include "agent/instances/check_kind.h"
#include "cli/error.h"

#include <stddef.h>
#include <stdint.h>

enum { CHECK_HOST_SIZE = 262, CHECK_STATUSES_SIZE = 64, GRPC_SERVICE_MAX = 127 };

/* Each field has a row in instance_options.c. 0 and "" mean that the option was not given. */
struct check_options {
    uint64_t every_ms, timeout_ms;
    uint64_t grace_ms;        /* failures do not count for this long while the instance is starting */
    unsigned failures;        /* consecutive failed runs that make the check fail */
    unsigned successes;       /* consecutive successful runs that make the check pass */
    uint64_t remove_after_ms; /* see check_host.failed_too_long */
    /* For HTTP. `host` and `verify_tls` are also for gRPC: */
    char host[CHECK_HOST_SIZE];                 /* the Host header */
    char statuses[CHECK_STATUSES_SIZE];         /* the accepted statuses: "200-299,404" */
    char warning_statuses[CHECK_STATUSES_SIZE]; /* the option warning-status */
    char method[sizeof "HEAD"];
    char verify_tls[sizeof "yes"]; /* the option verify-tls: "yes" or "no" */
};

bool check_validate_host(const char *value, struct error *error);
bool check_validate_statuses(const char *value, struct error *error);
bool check_validate_method(const char *value, struct error *error);

/* Validates the name of the service that a gRPC check asks for, which may be empty. */
bool check_validate_grpc_service(const char *name, size_t length, struct error *error);

/* Returns true if an HTTP response with this status passes. */
bool check_options_accept(const struct check_options *options, unsigned status);

/* Returns true if this status is a warning, whether it is accepted or not. */
bool check_options_warn(const struct check_options *options, unsigned status);

#endif
