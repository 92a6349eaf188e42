/* Sends a built-in query to members, and collects their answers. */
#ifndef SELKIE_AGENT_CLIENT_MEMBER_QUERY_H
#define SELKIE_AGENT_CLIENT_MEMBER_QUERY_H

#include "agent/client/client.h"

enum { QUERY_NAMES_MAX = 800 /* bytes of member names that fit into a query */ };

struct member_query {
    const char *name;
    const char *payload; /* NULL: none */
    json_t *names;       /* the members to query: a list, which is freed; NULL or empty: all */
};

/* Returns an object that maps each member's address to its answer, or to "" if the member was silent. Members that have
 * no answer for this query are omitted. The caller frees the object. Returns NULL on error. */
json_t *member_query_send(const struct client_options *options, const struct member_query *query, int *code,
                          struct error *error);

#endif
