/* Asks the agent who owns a key, for `selkie owner` and `selkie run`. */
#ifndef SELKIE_AGENT_CLIENT_OWNER_REQUEST_H
#define SELKIE_AGENT_CLIENT_OWNER_REQUEST_H

#include "agent/client/client.h"

enum { AMONG_SIZE = 1024 };

struct owner_question {
    char service[AMONG_SIZE], tag[AMONG_SIZE]; /* of those that can own it; "": any */
    uint32_t count;                            /* of members to name */
    bool is_job;                               /* only agents can own it */
};

/* Returns the answer of /v1/owners, which the caller frees. NULL after an error: *code becomes the exit code. */
json_t *owner_question_ask(const struct owner_question *question, const char *key, const struct client_options *options,
                           int *code, struct error *error);

#endif
