/* Validates and applies the values of a health check's options. A status is an HTTP status code. */
#include "agent/instances/check_options.h"

#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

enum { STATUS_MIN = 200, STATUS_MAX = 599 };

/* ---- Statuses ---- */

struct status_range {
    unsigned first, last;
};

static bool read_status(const char **rest, unsigned *status) {
    size_t length = strspn(*rest, DIGITS);
    if (length != 3) {
        return false;
    }
    *status = (unsigned)strtoul(*rest, NULL, 10);
    *rest += length;
    return *status >= STATUS_MIN && *status <= STATUS_MAX;
}

/* Reads "200" or "200-299", and a comma if more follows. Returns false at the end, and for invalid text. */
static bool read_range(const char **rest, struct status_range *range) {
    const char *text = *rest;
    if (!read_status(&text, &range->first)) {
        return false;
    }
    range->last = range->first;
    if (*text == '-') {
        text++;
        if (!read_status(&text, &range->last) || range->last < range->first) {
            return false;
        }
    }
    if (text[0] == ',' && text[1] != '\0') { /* a trailing comma stays, so that validation refuses it */
        text++;
    }
    *rest = text;
    return true;
}

static bool lists_status(const char *rest, unsigned status) {
    for (struct status_range range; read_range(&rest, &range);) {
        if (status >= range.first && status <= range.last) {
            return true;
        }
    }
    return false;
}

bool check_options_accept(const struct check_options *options, unsigned status) {
    return lists_status(options->statuses[0] != '\0' ? options->statuses : "200-299", status);
}

bool check_options_warn(const struct check_options *options, unsigned status) {
    return lists_status(options->warning_statuses, status);
}

/* ---- Validating ---- */

/* The value becomes part of a request, so it must not be able to end its line. */
bool check_validate_host(const char *value, struct error *error) {
    if (value[0] == '\0' || value[strspn(value, DIGITS LETTERS "-._:[]")] != '\0') {
        return error_set(error, "a host name is expected, such as example.com or example.com:8080");
    }
    return true;
}

bool check_validate_statuses(const char *value, struct error *error) {
    const char *rest = value;
    struct status_range ignored;
    while (read_range(&rest, &ignored)) {
        /* `rest` moves to the first invalid character, or to the end. */
    }
    if (rest == value || *rest != '\0') {
        return error_set(error, "\"%s\" is not a list of statuses from %d to %d, such as 200-299,404", value,
                         STATUS_MIN, STATUS_MAX);
    }
    return true;
}

bool check_validate_method(const char *value, struct error *error) {
    if (strcmp(value, "GET") != 0 && strcmp(value, "HEAD") != 0) {
        return error_set(error, "GET or HEAD is expected");
    }
    return true;
}

/* A client chooses the port to which the agent sends the name, so the name must not be a command of another
 * protocol. */
bool check_validate_grpc_service(const char *name, size_t length, struct error *error) {
    if (length <= GRPC_SERVICE_MAX && strspn(name, DIGITS LETTERS "._-/") >= length) {
        return true;
    }
    return error_set(error, "a gRPC service name of at most %d letters, digits and the characters ._-/ is expected",
                     GRPC_SERVICE_MAX);
}
