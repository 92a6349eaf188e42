/* The host of a node under test. The target sets time; random numbers follow from it. Memory is counted. */
#ifndef SELKIE_FUZZ_HOST_H
#define SELKIE_FUZZ_HOST_H

#include "selkie/node.h"

enum { HOST_DATAGRAM_MOST = 1232, HOST_MEMORY_MOST = 8 << 20 };

struct host {
    selkie_node *node;
    uint64_t now;
    uint64_t random;
    uint32_t lookup;                    /* the last one that was asked for */
    size_t memory;                      /* in use */
    unsigned allocations_until_failure; /* 1: the next one fails; 0: none does */
    void *target;

    /* What the target wants to know of. NULL: it does not. */
    void (*sent)(struct host *host, const struct selkie_inet *to, const void *bytes, size_t size);
    void (*changed)(struct host *host, enum selkie_node_change change, const struct selkie_node_member *member);
    void (*heard)(struct host *host, const struct selkie_node_event *event);
    void (*replied)(struct host *host, const struct selkie_node_reply *reply);
    void (*stored)(struct host *host, const void *snapshot, size_t size);
    void (*received)(struct host *host, const struct selkie_node_message *message); /* NULL: it takes no messages */
    void (*requested)(void *host, const struct selkie_node_message *request);
    void (*responded)(void *host, const struct selkie_node_response *response);
    void (*kv_write)(struct host *host, const struct selkie_kv_write *write); /* NULL: the store has no file */
};

/* Give options this host and its memory, and make the node, which must be possible. */
void host_start(struct host *host, struct selkie_node_options *options);

/* Look at all that a program can see of the node. */
void host_look(const struct host *host);

/* Free the node. It must leave no memory in use. */
void host_end(struct host *host);

struct selkie_inet host_address(unsigned last_byte);

#endif
