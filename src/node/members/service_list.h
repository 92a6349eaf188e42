/* Services as they stand in the data of a member. Each is a name, a zero, a byte of flags and a port; an empty name is
 * the last. They are sorted by name, without case, so no name comes twice.
 *
 * A service with port 0 only has the flags of the service that the tags `service` and `port` describe. */
#ifndef SELKIE_NODE_MEMBERS_SERVICE_LIST_H
#define SELKIE_NODE_MEMBERS_SERVICE_LIST_H

#include "selkie/bytes.h"
#include "selkie/node.h"

enum {
    SERVICE_FAILING = 1,
    SERVICE_DRAINING = 2,
    SERVICE_NAME_MAX = 63, /* of a label in DNS */
    SERVICE_REST = 4       /* the zero, the flags and the port */
};

struct service {
    const char *name; /* in the list */
    unsigned flags;
    uint16_t port;
};

/* Returns the list with which these bytes begin, or an empty one if they are none. More may follow it. */
const char *service_list_check(const void *bytes, size_t size);

/* Reads the service at *at, and moves on to the next one. Returns false at the end. */
bool service_list_next(const char **at, struct service *service);

/* Returns false if there is none with this name. */
bool service_list_find(const char *list, const char *name, struct service *service);

/* Returns the size of a list with its end. */
size_t service_list_size(const char *list);

/* Writes a service of a list, which ends with a zero. */
void service_list_put(struct selkie_writer *writer, const struct service *service);

/* Writes the whole list with this service in the place of the one with its name, or without it if `keeps` is false. */
void service_list_change(const char *list, const struct service *changed, bool keeps, struct selkie_writer *writer);

/* Returns true if this can be the name of a service. */
bool service_is_name(const char *name);

/* Returns less than 0, 0 or more than 0, like strcmp, but without regard to case. */
int service_compare(const char *one, const char *other);

#endif
