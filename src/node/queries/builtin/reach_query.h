/* The query through which members learn who reaches whom.
 *
 * Who hears it asks all others for an answer, several times, and tells which gave none: "silent: 10.0.0.5:7946
 * <10.0.0.6:7946". Packets of the second one arrived meanwhile, so only those to it are lost. All members do this at the
 * same time, so both ends of a broken path know what arrives. */
#ifndef SELKIE_NODE_QUERIES_BUILTIN_REACH_QUERY_H
#define SELKIE_NODE_QUERIES_BUILTIN_REACH_QUERY_H

#include "selkie/node.h"

#define REACH_QUERY "selkie:reach"

struct reach;

/* Begins to ask, unless that goes on already. Returns false if there is no memory for it. */
bool reach_start(selkie_node *node);

/* Asks some more members. Returns true when all answered, or had enough time: read the answer, and free it. */
bool reach_run(selkie_node *node);

/* Writes the answer, and returns its size, or 0 if there is not enough room. */
size_t reach_query_answer(const selkie_node *node, char *answer, size_t room);

void reach_free(selkie_node *node);

/* A datagram came from this address. */
void reach_note_datagram(selkie_node *node, const struct selkie_inet *from);

/* A member answered with this token. Returns false if that is for somebody else. */
bool reach_receive_answer(selkie_node *node, uint64_t token, const struct selkie_inet *member);

#endif
