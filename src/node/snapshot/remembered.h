/* The snapshot's section with the status, time, name and tags of members. Section 33 of docs/protocol.md has the
 * format.
 *
 * It keeps active members, and those that failed or left in the last 24 hours. A member that was forced to leave is
 * gone for good, and is not kept. */
#ifndef SELKIE_NODE_SNAPSHOT_REMEMBERED_H
#define SELKIE_NODE_SNAPSHOT_REMEMBERED_H

#include "selkie/codec.h"
#include "selkie/node.h"

struct remembered {
    struct selkie_inet identity;
    enum selkie_member_status status; /* never SUSPECT */
    uint64_t since_ms;                /* when it left or failed, or was last known to be alive: see node_date */
    const void *data;                 /* its name and tags: see members/tags.h */
    size_t data_size;
};

/* Iterates over the members of the previous run. Start with *offset 0. The pointers in *member are valid as long as the
 * node. Returns false at the end. */
bool remembered_next_former(const selkie_node *node, size_t *offset, struct remembered *member);

/* Iterates over the members to store for the next run: those of the engine, and then those of the previous run that
 * have not been heard of since. Start with a zeroed cursor. The pointers in *member are valid until the next call to
 * the engine. */
struct remembered_cursor {
    struct selkie_cursor present;
    bool present_done;
    size_t former;
};
bool remembered_next(const selkie_node *node, struct remembered_cursor *cursor, struct remembered *member);

/* Reads the section. Returns false if there is no memory. */
bool remembered_read(selkie_node *node, struct selkie_reader reader);

/* Write the section for the next run. remembered_size is an upper bound of its size. */
size_t remembered_size(const selkie_node *node);
void remembered_put(const selkie_node *node, struct selkie_writer *writer);

void remembered_free(selkie_node *node);

#endif
