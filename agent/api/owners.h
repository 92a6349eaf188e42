/* The route that finds the owners of a key, and checks the quorum of a job. A call of a job has the same query. */
#ifndef SELKIE_AGENT_API_OWNERS_H
#define SELKIE_AGENT_API_OWNERS_H

#include "cli/error.h"

#include <stdint.h>

struct owner_query {
    const char *key, *among; /* in the query. `among` may be NULL */
    uint64_t count;
    uint64_t quorum; /* 0: none */
    bool is_job;     /* only agents are eligible */
    bool with_services;
};

/* Reads "key=user:42&among=service=web&count=2" in place. It leaves the fields that the query lacks. */
bool owner_query_read(struct owner_query *asked, char *query, struct error *error);

#endif
