#include "agent/instances/check_kind.h"

const char *check_kind_name(enum check_kind kind) {
    switch (kind) {
    case CHECK_PROGRAM:
        return "script";
    case CHECK_TCP:
        return "tcp";
    case CHECK_HTTP:
        return "http";
    case CHECK_GRPC:
        return "grpc";
    case CHECK_TTL:
        return "ttl";
    }
    return "";
}

/* Returns true if the application reports the status of such a check, so the agent does not run it. */
bool check_kind_is_reported(enum check_kind kind) {
    switch (kind) {
    case CHECK_TTL:
        return true;
    case CHECK_PROGRAM:
    case CHECK_TCP:
    case CHECK_HTTP:
    case CHECK_GRPC:
        break;
    }
    return false;
}

bool check_kind_sends_request(enum check_kind kind) {
    switch (kind) {
    case CHECK_HTTP:
    case CHECK_GRPC:
        return true;
    case CHECK_PROGRAM:
    case CHECK_TCP:
    case CHECK_TTL:
        break;
    }
    return false;
}

/* Returns true if the HTTP status of a response decides the result of such a check. */
bool check_kind_judges_status(enum check_kind kind) {
    switch (kind) {
    case CHECK_HTTP:
        return true;
    case CHECK_PROGRAM:
    case CHECK_TCP:
    case CHECK_GRPC:
    case CHECK_TTL:
        break;
    }
    return false;
}
