/* What a node is made from: checked, and with the defaults filled in. */
#ifndef SELKIE_NODE_OPTIONS_H
#define SELKIE_NODE_OPTIONS_H

#include "selkie/node.h"

struct options {
    struct selkie_node_options given; /* fields that an older program does not know are 0 */
    struct selkie_host host;
    struct selkie_config config;
    struct selkie_allocator allocator;
};

/* Returns 0, INVALID or INSECURE. *complaint: static text that says why it is INVALID. */
int options_read(struct options *options, const struct selkie_node_options *given, const char **complaint);

#endif
