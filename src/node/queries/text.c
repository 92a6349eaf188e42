#include "node/queries/text.h"

#include <string.h>

#include "node/members/tags.h"

static const char *next_string(const char *text) {
    return text + strlen(text) + 1;
}

static size_t size_of_list(const char *texts) {
    const char *end = texts;
    while (*end != '\0') {
        end = next_string(end);
    }
    return (size_t)(end - texts) + 1;
}

bool query_text_selects(const struct query_text *query, const struct selkie_node_member *member) {
    const char *names = query->names, *tags = query->tags;
    bool is_selected = *names == '\0';
    for (; *names != '\0' && !is_selected; names = next_string(names)) {
        is_selected = strcmp(names, member->name) == 0;
    }
    for (; *tags != '\0' && is_selected; tags = next_string(tags)) {
        is_selected = tags_match(member, tags);
    }
    return is_selected;
}

void query_text_put(struct selkie_writer *writer, const struct query_text *query) {
    selkie_put(writer, query->name, strlen(query->name) + 1);
    selkie_put_u64(writer, query->id);
    selkie_put_u32(writer, query->lifetime_ms);
    selkie_put(writer, query->names, size_of_list(query->names));
    selkie_put(writer, query->tags, size_of_list(query->tags));
    selkie_put(writer, query->payload, query->payload_size);
}

bool query_text_read(struct query_text *query, const void *text, size_t size) {
    struct query_header head;
    if (!event_head_read_query(text, size, &head)) {
        return false;
    }
    *query = (struct query_text){.name = text,
                                 .names = head.names,
                                 .tags = head.tags,
                                 .id = head.id,
                                 .lifetime_ms = head.lifetime_ms,
                                 .payload = (const char *)text + head.size,
                                 .payload_size = size - head.size};
    return true;
}
