/* Asks the agent who owns a key, for `selkie owner` and `selkie run`. */
#ifndef SELKIE_COMMANDS_OWNER_REQUEST_H
#define SELKIE_COMMANDS_OWNER_REQUEST_H

#include "commands/client.h"

enum { AMONG_SIZE = 1024 };

struct owner_request {
    char service[AMONG_SIZE], tag[AMONG_SIZE]; /* restrict the eligible members; "": any */
    uint32_t count;                            /* how many members to return */
    uint64_t quorum;                           /* of a job: how many members the agent must reach; 0: none */
    bool is_job;                               /* only agents are eligible */
};

/* Returns false for flags that exclude each other. */
bool owner_request_check(const struct owner_request *request, struct error *error);

/* Returns the path with the request as its query. The caller frees it. */
char *owner_request_target(const struct owner_request *request, const char *path, const char *key);

/* Returns the response of /v1/owners, which the caller frees. On error, it returns NULL and sets *code to the exit
 * status. */
json_t *owner_request_send(const struct owner_request *request, const char *key, const struct client_options *options,
                           int *code, struct error *error);

/* Sets the error to the reason why an answer has no owner. */
void owner_request_explain_none(const struct owner_request *request, const char *key, const json_t *answer,
                                struct error *error);

#endif
