/* HTTPS and gRPC health checks. The agent links no library for TLS or HTTP/2, so the system's curl sends the
 * request. */
#ifndef SELKIE_AGENT_CHECKS_CURL_H
#define SELKIE_AGENT_CHECKS_CURL_H

#include "agent/checks/target.h"
#include "agent/programs/program.h"

struct curl_end {
    int error;           /* the libuv error if curl did not start */
    bool is_unreachable; /* curl could not connect, so another address of the host is worth trying */
    bool refused_header; /* curl has printed only the lines before a header that it finds malformed */
    const char *failure; /* why there is no response. For gRPC: why the check fails, or NULL */
};

struct curl_observer {
    void (*printed)(void *context, const char *bytes, size_t size); /* for HTTPS: the head, as it arrives */
    void (*ended)(void *context, const struct curl_end *end);       /* called once, later */
    void *context;
};

/* Returns why these checks cannot run on this machine, as a static string, or NULL. */
const char *curl_check(void);

/* Requests a resolved target, which has a timeout, from `address`. curl resolves no name, so it connects only to an
 * address that the caller has approved. The certificate must be valid for `name`, which may have a port. */
struct program_run *curl_start_https(uv_loop_t *loop, const struct target *target, const char *name,
                                     const struct sockaddr_storage *address, struct curl_observer observer);
struct program_run *curl_start_grpc(uv_loop_t *loop, const struct target *target, const char *name,
                                    const struct sockaddr_storage *address, struct curl_observer observer);

#endif
