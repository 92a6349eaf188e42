/* The plain list of services in member data; instance_list.h has the full one.
 *
 * Each entry is a name, a zero, a byte of flags and a port; an empty name ends the
 * list. Entries are sorted by name, ignoring case, and names are unique.
 *
 * An entry with port 0 only holds the flags of the service that the tags `service` and `port` describe. */
#ifndef SELKIE_NODE_MEMBERS_SERVICE_LIST_H
#define SELKIE_NODE_MEMBERS_SERVICE_LIST_H

#include "selkie/bytes.h"
#include "selkie/node.h"

enum {
    SERVICE_FAILING = 1,
    SERVICE_DRAINING = 2,
    SERVICE_UNCHECKED = 4, /* with FAILING: it has not been checked yet */
    SERVICE_STRICT = 8,
    SERVICE_FLAGS = 15,
    SERVICE_NAME_MAX = 63, /* of a DNS label */
    SERVICE_REST = 4       /* the zero, the flags and the port */
};

struct service {
    const char *name; /* in the list */
    unsigned flags;
    uint16_t port;
};

/* Validates the list at the start of these bytes, which may go on after it. Returns it, or an empty list if it is
 * invalid. */
const char *service_list_check(const void *bytes, size_t size);

/* Reads the service at *at, and advances *at. Returns false at the end. */
bool service_list_next(const char **at, struct service *service);

/* Returns the size of a list, including its terminator. */
size_t service_list_size(const char *list);

/* Writes one entry. The caller ends the list with a zero. */
void service_list_put(struct selkie_writer *writer, const struct service *service);

/* Returns the size of the DNS label that this text starts with, or 0 if it starts with none. */
size_t service_label_size(const char *text);

/* Returns true if this is a valid service name. */
bool service_is_name(const char *name);

/* Compares like strcmp, but ignores case. */
int service_compare(const char *one, const char *other);

#endif
