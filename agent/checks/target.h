/* The target of a health check, as written after `web=`: a program, `tcp:8080` or `http://localhost:8080/health`. */
#ifndef SELKIE_AGENT_CHECKS_TARGET_H
#define SELKIE_AGENT_CHECKS_TARGET_H

#include "cli/error.h"

#include <stddef.h>
#include <stdint.h>

enum target_kind { TARGET_PROGRAM, TARGET_TCP, TARGET_HTTP };

enum { TARGET_HOST_SIZE = 254 };

struct target {
    enum target_kind kind;
    const char *program; /* with its arguments */
    /* For TCP and HTTP: */
    char host[TARGET_HOST_SIZE]; /* a name, or an address without brackets */
    uint16_t port;
    const char *path; /* with the query of the URL, `path_length` bytes long; "": / */
    size_t path_length;
};

/* Parses a target. Its program and path point into `text`. */
bool target_read(struct target *target, const char *text, struct error *error);

#endif
