/* The members that a node remembers from one run to the next, with status, time, name and tags: a section of the
 * snapshot, whose format section 33 of docs/protocol.md has.
 *
 * Active ones are kept, and those that failed or left in the last day. A member that was forced to leave is gone for
 * good, and not kept. */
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

/* Iterates over the members of the run before. Start with *place 0. What *member points to is valid as long as the
 * node. Returns false at the end. */
bool remembered_next_former(const selkie_node *node, size_t *place, struct remembered *member);

/* Iterates over all members that the next run should know: those of the engine, and then those of the run before of
 * which nothing was heard since. Start with a cursor of zeros. What *member points to is valid until the engine is
 * called. */
struct remembered_cursor {
    struct selkie_cursor present;
    bool present_done;
    size_t former;
};
bool remembered_next(const selkie_node *node, struct remembered_cursor *cursor, struct remembered *member);

/* Reads the section. Returns false if there is no memory. */
bool remembered_read(selkie_node *node, struct selkie_reader reader);

/* Writes the section for the next run, which takes up to this size. */
size_t remembered_size(const selkie_node *node);
void remembered_put(const selkie_node *node, struct selkie_writer *writer);

void remembered_free(selkie_node *node);

#endif
