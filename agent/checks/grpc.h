/* The call grpc.health.v1.Health/Check, which gRPC servers offer for health checks. This module does no I/O. */
#ifndef SELKIE_AGENT_CHECKS_GRPC_H
#define SELKIE_AGENT_CHECKS_GRPC_H

#include "agent/checks/http2.h"
#include "agent/checks/target.h"

#define GRPC_METHOD_PATH "/grpc.health.v1.Health/Check"
#define GRPC_CONTENT_TYPE "application/grpc"

enum { GRPC_REQUEST_MAX = 7 + GRPC_SERVICE_MAX, GRPC_FAILURE_SIZE = 100 };

/* Writes the body of the request, and returns its size. */
size_t grpc_write_request(const struct target *target, char body[GRPC_REQUEST_MAX]);

enum grpc_verdict { GRPC_SERVING, GRPC_FAILING, GRPC_INCOMPLETE /* the call has not ended */ };

/* With GRPC_FAILING, `failure` is the reason, which quotes no text of the server. */
enum grpc_verdict grpc_judge_response(const struct http2_response *response, char failure[GRPC_FAILURE_SIZE]);

#endif
