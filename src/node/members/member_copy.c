/* Deep copies of members, for programs that keep members, and for the changes and the peers. */
#include <string.h>

#include "node/members/instance_list.h"
#include "node/members/tag_strings.h"
#include "selkie/node.h"

/* Copies to *buffer, and advances it. */
static const char *append_bytes(char **buffer, const char *bytes, size_t size) {
    const char *copy = (const char *)memcpy(*buffer, bytes, size);
    *buffer += size;
    return copy;
}

/* Copies a member, and puts all its strings into the buffer. Returns the size that they need. If the buffer is smaller,
 * nothing is copied. */
size_t selkie_node_copy_member(struct selkie_node_member *copy, const struct selkie_node_member *member, void *buffer,
                               size_t size) {
    size_t name_size = strlen(member->name) + 1, tags_size = tags_list_size(member->tags);
    size_t former_tags_size = member->former_tags != NULL ? tags_list_size(member->former_tags) : 0;
    size_t services_size = member->services != NULL ? instance_list_size(member->services) : 0;
    size_t certified_size = member->certified_name != NULL ? strlen(member->certified_name) + 1 : 0;
    size_t reporter_size = member->reported_by != NULL ? strlen(member->reported_by) + 1 : 0;
    size_t needed = name_size + tags_size + former_tags_size + services_size + certified_size + reporter_size;
    char *at = (char *)buffer;
    if (needed > size) {
        return needed;
    }
    *copy = *member;
    copy->name = append_bytes(&at, member->name, name_size);
    copy->tags = append_bytes(&at, member->tags, tags_size);
    copy->former_tags = member->former_tags != NULL ? append_bytes(&at, member->former_tags, former_tags_size) : NULL;
    copy->services = member->services != NULL ? append_bytes(&at, member->services, services_size) : NULL;
    copy->certified_name = certified_size > 0 ? append_bytes(&at, member->certified_name, certified_size) : NULL;
    copy->reported_by = reporter_size > 0 ? append_bytes(&at, member->reported_by, reporter_size) : NULL;
    return needed;
}
