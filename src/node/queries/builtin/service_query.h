/* The query through which `selkie services` learns why services of other members fail. The answer has a line for each of
 * them: "web: connection refused". */
#ifndef SELKIE_NODE_QUERIES_BUILTIN_SERVICE_QUERY_H
#define SELKIE_NODE_QUERIES_BUILTIN_SERVICE_QUERY_H

#include "selkie/node.h"

#define SERVICE_QUERY "selkie:services"

/* Writes as much of the answer as there is room for, and returns its size. */
size_t service_query_answer(const selkie_node *node, char *answer, size_t room);

#endif
