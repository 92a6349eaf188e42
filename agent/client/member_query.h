/* What members answer to a query of their nodes. */
#ifndef SELKIE_AGENT_CLIENT_MEMBER_QUERY_H
#define SELKIE_AGENT_CLIENT_MEMBER_QUERY_H

#include "agent/client/client.h"

enum { QUESTION_NAMES_MOST = 800 /* bytes of names that a query has room for */ };

struct member_question {
    const char *name;
    const char *payload; /* NULL: none */
    json_t *names;       /* of the members to ask: a list, which is freed; NULL or an empty one: all */
};

/* Returns an object with the answer of each member by its address: "" if it is silent. Members whose version does not
 * know the query are missing. The caller frees it. NULL after an error. */
json_t *member_answers_get(const struct client_options *options, const struct member_question *question, int *code,
                           struct error *error);

#endif
