#include "node/leader/entry.h"

#include <string.h>

#include "node/members/service_list.h"
#include "node/members/tags.h"

enum { ENTRY_IS_CANDIDATE = 1 };

bool entry_is_name(const char *name) {
    for (const char *at = name; *at != '\0'; at++) {
        if (*at >= 'A' && *at <= 'Z') {
            return false;
        }
    }
    return name[0] == '\0' || service_is_name(name);
}

static bool read_entry_string(struct selkie_reader *section, const char **string) {
    const unsigned char *end = section->left > 0 ? memchr(section->next, '\0', section->left) : NULL;
    if (end == NULL) {
        return false;
    }
    *string = (const char *)section->next;
    section->left -= (size_t)(end + 1 - section->next);
    section->next = end + 1;
    return true;
}

bool entry_next(struct selkie_reader *section, struct voter_entry *entry) {
    uint8_t flags;
    *entry = (struct voter_entry){.is_voter = true};
    if (!read_entry_string(section, &entry->name) || !read_entry_string(section, &entry->service) ||
        !selkie_get_u8(section, &flags) || !selkie_get_u8(section, &entry->priority) ||
        !selkie_get_u32(section, &entry->quorum) || !selkie_get_u64(section, &entry->term)) {
        return false;
    }
    entry->is_candidate = (flags & ENTRY_IS_CANDIDATE) != 0;
    return entry_is_name(entry->name) && (entry->service[0] == '\0' || service_is_name(entry->service)) &&
           entry->term <= SELKIE_NODE_TERM_MAX;
}

static struct voter_entry search_section(const void *data, size_t size, struct voter_entry otherwise) {
    struct selkie_reader section = tags_read_section(data, size, SECTION_ELECTIONS);
    struct voter_entry entry;
    while (entry_next(&section, &entry)) {
        if (strcmp(entry.name, otherwise.name) == 0) {
            return entry;
        }
    }
    return otherwise;
}

struct voter_entry entry_find(const void *data, size_t size, const char *name) {
    struct voter_entry entry = {.name = name, .service = ""};
    if (data == NULL) {
        return entry;
    }
    if (name[0] != '\0') {
        return search_section(data, size, entry);
    }
    const struct candidacy unnamed = tags_read_candidacy(data, size);
    if (unnamed.can_lead) {
        entry.is_voter = entry.is_candidate = true;
        entry = search_section(data, size, entry);
        entry.term = unnamed.term;
    }
    return entry;
}

void entry_put(struct selkie_writer *section, const struct voter_entry *entry) {
    selkie_put(section, entry->name, strlen(entry->name) + 1);
    selkie_put(section, entry->service, strlen(entry->service) + 1);
    selkie_put_u8(section, entry->is_candidate ? ENTRY_IS_CANDIDATE : 0);
    selkie_put_u8(section, entry->priority);
    selkie_put_u32(section, entry->quorum);
    selkie_put_u64(section, entry->name[0] != '\0' ? entry->term : 0);
}
