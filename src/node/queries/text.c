#include "node/queries/text.h"

#include <string.h>

/* As the first tag, it is skipped. Members of 86b5a87 look for it, and no member has it. */
static const char sparing_tag[] = "=";

static const char *after(const char *text) {
    return text + strlen(text) + 1;
}

static size_t size_of_list(const char *texts) {
    const char *end = texts;
    while (*end != '\0') {
        end = after(end);
    }
    return (size_t)(end - texts) + 1;
}

bool query_text_has_tag(const struct selkie_node_member *member, const char *wanted) {
    size_t size = strlen(wanted);
    for (const char *tag = member->tags; *tag != '\0'; tag = after(tag)) {
        if (strcmp(tag, wanted) == 0 ||
            (strchr(wanted, '=') == NULL && strncmp(tag, wanted, size) == 0 && tag[size] == '=')) {
            return true;
        }
    }
    return false;
}

bool query_text_asks(const struct query_text *query, const struct selkie_node_member *member) {
    const char *names = query->names, *tags = query->tags;
    bool is_named = *names == '\0';
    for (; *names != '\0' && !is_named; names = after(names)) {
        is_named = strcmp(names, member->name) == 0;
    }
    for (; *tags != '\0' && is_named; tags = after(tags)) {
        is_named = query_text_has_tag(member, tags);
    }
    return is_named;
}

void query_text_put(struct selkie_writer *writer, const struct query_text *query) {
    selkie_put(writer, query->name, strlen(query->name) + 1);
    selkie_put_u64(writer, query->id);
    selkie_put_u32(writer, query->lifetime_ms);
    selkie_put(writer, query->names, size_of_list(query->names));
    if (query->spares_earlier) {
        selkie_put(writer, sparing_tag, sizeof sparing_tag);
    }
    selkie_put(writer, query->tags, size_of_list(query->tags));
    selkie_put(writer, query->payload, query->payload_size);
}

static bool get_list(struct selkie_reader *reader, const char **texts) {
    *texts = (const char *)reader->next;
    for (const char *text = *texts; !reader->failed;) {
        const char *end = memchr(text, '\0', reader->left);
        if (end == NULL) {
            return false;
        }
        reader->left -= (size_t)(end + 1 - text);
        reader->next = (const unsigned char *)end + 1;
        if (end == text) {
            return true;
        }
        text = end + 1;
    }
    return false;
}

bool query_text_read(struct query_text *query, const void *text, size_t size) {
    query->name = text;
    size_t name_size = strlen(query->name) + 1;
    struct selkie_reader reader = {(const unsigned char *)text + name_size, size - name_size, false};
    bool good = selkie_get_u64(&reader, &query->id) && selkie_get_u32(&reader, &query->lifetime_ms) &&
                get_list(&reader, &query->names) && get_list(&reader, &query->tags);
    query->spares_earlier = good && strcmp(query->tags, sparing_tag) == 0;
    if (query->spares_earlier) {
        query->tags = after(query->tags);
    }
    query->payload = reader.next;
    query->payload_size = reader.left;
    return good && query->lifetime_ms <= QUERY_LIFETIME_MAX / 1000;
}
