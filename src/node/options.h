/* The options of a new node: validated, and with defaults applied. */
#ifndef SELKIE_NODE_OPTIONS_H
#define SELKIE_NODE_OPTIONS_H

#include "selkie/node.h"

struct options {
    struct selkie_node_options given; /* fields that an older program does not know are 0 */
    struct selkie_host host;
    struct selkie_config config;
    struct selkie_allocator allocator;
};

/* Returns 0, INVALID or INSECURE. With INVALID, *message is a static text that gives the reason. */
int options_read(struct options *options, const struct selkie_node_options *given, const char **message);

#endif
