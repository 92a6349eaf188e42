/* The outcome of a change to this member's instances. */
#ifndef SELKIE_AGENT_INSTANCES_RESULT_H
#define SELKIE_AGENT_INSTANCES_RESULT_H

/* Each value is the HTTP status that reports it. */
enum service_result {
    SERVICE_OK = 200,
    SERVICE_INVALID = 400,
    SERVICE_NOT_ALLOWED = 403, /* by this member's credential */
    SERVICE_UNKNOWN = 404,
    SERVICE_CONFLICT = 409, /* a running command holds the registration */
    SERVICE_TOO_LARGE = 413,
    SERVICE_UNAVAILABLE = 503, /* the agent is leaving */
    SERVICE_STORE_FULL = 507
};

/* Translates 0, or an error of the node. */
enum service_result service_result_of(int failed);

#endif
