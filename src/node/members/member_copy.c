/* Copies of members, for programs that keep them. */
#include <string.h>

#include "node/members/service_list.h"

/* Returns the size of texts that each end with a zero, with the empty one behind them. */
static size_t texts_size(const char *texts) {
    const char *end = texts;
    while (*end != '\0') {
        end += strlen(end) + 1;
    }
    return (size_t)(end - texts) + 1;
}

/* Copies to *room, which moves behind it. */
static const char *put(char **room, const char *bytes, size_t size) {
    const char *copy = (const char *)memcpy(*room, bytes, size);
    *room += size;
    return copy;
}

size_t selkie_node_copy_member(struct selkie_node_member *copy, const struct selkie_node_member *member, void *room,
                               size_t size) {
    size_t name = strlen(member->name) + 1, tags = texts_size(member->tags);
    size_t former_tags = member->former_tags != NULL ? texts_size(member->former_tags) : 0;
    size_t services = member->services != NULL ? service_list_size(member->services) : 0;
    size_t needed = name + tags + former_tags + services;
    char *at = (char *)room;
    if (needed > size) {
        return needed;
    }
    *copy = *member;
    copy->name = put(&at, member->name, name);
    copy->tags = put(&at, member->tags, tags);
    copy->former_tags = member->former_tags != NULL ? put(&at, member->former_tags, former_tags) : NULL;
    copy->services = member->services != NULL ? put(&at, member->services, services) : NULL;
    return needed;
}
