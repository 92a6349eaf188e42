/* The query through which commands learn whether members agree. The answer is the digest of the member's view
 * (selkie_view_digest), as 16 hexadecimal digits. If the payload is the address of a member, it is a hash of the name, tags
 * and services that the answering one knows of it, or "unknown". */
#ifndef SELKIE_NODE_QUERIES_BUILTIN_VIEW_QUERY_H
#define SELKIE_NODE_QUERIES_BUILTIN_VIEW_QUERY_H

#include "selkie/node.h"

#define VIEW_QUERY "selkie:view"

/* Writes the answer, and returns its size. */
size_t view_query_answer(const selkie_node *node, const struct selkie_node_question *question, char *answer,
                         size_t room);

#endif
