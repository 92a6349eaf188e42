/* HTTPS health checks. The agent links no TLS library, so the system's curl sends the request. */
#ifndef SELKIE_AGENT_CHECKS_CURL_H
#define SELKIE_AGENT_CHECKS_CURL_H

#include "agent/checks/target.h"
#include "agent/programs/program.h"

struct curl_end {
    unsigned status;      /* of the response; 0: there is none */
    const char *location; /* of a redirect, or "" */
    int error;            /* the libuv error if curl did not start */
    bool is_unreachable;  /* curl could not connect, so another address of the host is worth trying */
    const char *failure;  /* why there is no response */
};

typedef void curl_ended(void *context, const struct curl_end *end);

/* Returns why HTTPS checks cannot run on this machine, as a static string, or NULL. */
const char *curl_check(void);

/* Requests a resolved target, which has a timeout, from `address`. curl resolves no name, so it connects only to an
 * address that the caller has approved. The certificate must be valid for `name`, which may have a port. `ended` is
 * called once, later. */
struct program_run *curl_start(uv_loop_t *loop, const struct target *target, const char *name,
                               const struct sockaddr_storage *address, curl_ended *ended, void *context);

#endif
