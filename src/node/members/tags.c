#include "node/members/tags.h"

#include <string.h>

#include "base/utf8.h"
#include "node/core/state.h"
#include "node/members/service_list.h"

enum {
    VERSION = 1,
    NAME_SIZE_MAX = 255,
    KNOWS_EVENTS = 1, /* always set, and never read */
    KNOWS_RECEIVERS = 2,
    KNOWS_MESSAGES = 4, /* its program takes them */
    KNOWS_ANSWERS = 8,  /* over a message channel */
    CAN_LEAD = 16,
    CASTS_VOTES = 32, /* only with CAN_LEAD */
    RUNS_NO_JOBS = 64 /* negative, because agents of version 0.2 have no flag that says that they do */
};

/* ---- Text: UTF-8 without control characters, so that it is safe to log and display ---- */

bool tags_is_text(const char *text) {
    const unsigned char *at = (const unsigned char *)text, *end = at + strlen(text);
    while (at < end) {
        uint32_t character;
        size_t size = utf8_take(at, (size_t)(end - at), &character);
        if (size == 0 || character < ' ' || (character >= 0x7f && character < 0xa0)) {
            return false;
        }
        at += size;
    }
    return true;
}

bool tags_is_name(const char *name) {
    return strlen(name) <= NAME_SIZE_MAX && tags_is_text(name);
}

static bool is_tag(const char *tag) {
    return tags_is_text(tag) && tag[0] != '=' && strchr(tag, '=') != NULL;
}

/* ---- Reading ---- */

static const char *next_string(const char *text) {
    return text + strlen(text) + 1;
}

struct labels tags_read(const void *data, size_t size) {
    static const struct labels none = {"", "", 0, ""};
    if (size < 3) { /* there may be no data at all */
        return none;
    }
    const char *name = (const char *)data + 1, *end = (const char *)data + size;
    if (*(const char *)data != VERSION || memchr(name, '\0', size - 1) == NULL || !tags_is_name(name)) {
        return none;
    }
    const char *tags = next_string(name), *tag = tags;
    while (tag < end && *tag != '\0' && memchr(tag, '\0', (size_t)(end - tag)) != NULL && is_tag(tag)) {
        tag = next_string(tag);
    }
    if (tag == end || *tag != '\0') {
        return none;
    }
    const char *flags = tag + 1;
    if (flags >= end) {
        return (struct labels){name, tags, 0, ""};
    }
    const char *services = service_list_check(flags + 1, (size_t)(end - flags - 1));
    return (struct labels){name, tags, (unsigned char)*flags, services};
}

struct candidacy tags_read_candidacy(const void *data, size_t size) {
    const struct labels labels = tags_read(data, size);
    struct candidacy found = {.can_lead = (labels.flags & CAN_LEAD) != 0};
    if (!found.can_lead) {
        return found;
    }
    found.is_legacy = (labels.flags & CASTS_VOTES) == 0;
    const char *list = labels.tags;
    while (*list != '\0') {
        list = next_string(list);
    }
    list += 2;                     /* the end of the tags, and the flags */
    if (labels.services != list) { /* the list is missing or not valid, so its end is not known */
        return found;
    }
    const char *term = list + service_list_size(list);
    struct selkie_reader reader = {(const unsigned char *)term, (size_t)((const char *)data + size - term), false};
    if (!selkie_get_u64(&reader, &found.term) || found.term > SELKIE_NODE_TERM_MAX) {
        found.term = 0;
    }
    return found;
}

bool tags_know_receivers(const void *data, size_t size) {
    return (tags_read(data, size).flags & KNOWS_RECEIVERS) != 0;
}

bool tags_accept_messages(const void *data, size_t size) {
    return (tags_read(data, size).flags & KNOWS_MESSAGES) != 0;
}

bool tags_accept_answers(const void *data, size_t size) {
    return (tags_read(data, size).flags & KNOWS_ANSWERS) != 0;
}

/* A member whose flags we do not have lacks KNOWS_RECEIVERS, and so owns no jobs. */
bool tags_run_jobs(const void *data, size_t size) {
    return (tags_read(data, size).flags & (KNOWS_RECEIVERS | KNOWS_MESSAGES | RUNS_NO_JOBS)) == KNOWS_RECEIVERS;
}

bool tags_match(const struct selkie_node_member *member, const char *wanted) {
    size_t size = strlen(wanted);
    for (const char *tag = member->tags; *tag != '\0'; tag = next_string(tag)) {
        if (strcmp(tag, wanted) == 0 ||
            (strchr(wanted, '=') == NULL && strncmp(tag, wanted, size) == 0 && tag[size] == '=')) {
            return true;
        }
    }
    return false;
}

const char *selkie_node_tag(const struct selkie_node_member *member, const char *key) {
    size_t size = strlen(key);
    for (const char *tag = member->tags; *tag != '\0'; tag = next_string(tag)) {
        if (strncmp(tag, key, size) == 0 && tag[size] == '=') {
            return tag + size + 1;
        }
    }
    return NULL;
}

/* ---- Our own ---- */

/* Appends bytes. Returns false if they do not fit. */
static bool append(struct tags *tags, const char *bytes, size_t size) {
    if (size > sizeof tags->data - tags->size) {
        return false;
    }
    memcpy(tags->data + tags->size, bytes, size);
    tags->size += size;
    return true;
}

/* Appends the flags, the services and the term. Unneeded parts are omitted, so that the name and tags alone can fill
 * all bytes, as programs written for version 0.1 expect. */
static bool append_rest(struct tags *tags, const char *services) {
    bool can_lead = tags->candidacy.can_lead, has_list = can_lead || *services != '\0';
    struct selkie_writer writer = {(unsigned char *)tags->data + tags->size, sizeof tags->data - tags->size, false};
    if (writer.left == 0 && !has_list && (tags->flags & KNOWS_MESSAGES) == 0) {
        return true;
    }
    selkie_put_u8(&writer, (uint8_t)(tags->flags | (can_lead ? CAN_LEAD | CASTS_VOTES : 0)));
    if (has_list) {
        selkie_put(&writer, services, service_list_size(services));
    }
    if (can_lead) {
        selkie_put_u64(&writer, tags->candidacy.term);
    }
    tags->size = sizeof tags->data - writer.left;
    return !writer.failed;
}

/* Completes the data, and passes it to the engine. */
static int publish(selkie_node *node, struct tags *tags, const char *services) {
    if (!append_rest(tags, services)) {
        return SELKIE_NODE_E_TOO_LARGE;
    }
    int error = selkie_set_data(node->engine, tags->data, tags->size);
    if (error != 0) {
        return error == SELKIE_E_NO_MEMORY ? SELKIE_NODE_E_NO_MEMORY : SELKIE_NODE_E_TOO_LARGE;
    }
    node->tags = *tags;
    return 0;
}

int tags_init(selkie_node *node, const char *name, bool runs_jobs) {
    struct tags tags = {.data = {VERSION}, .size = 1 + strlen(name) + 1 + 1};
    tags.flags = KNOWS_EVENTS | KNOWS_RECEIVERS | KNOWS_ANSWERS;
    tags.flags |= (node->host.message != NULL ? KNOWS_MESSAGES : 0) | (runs_jobs ? 0 : RUNS_NO_JOBS);
    memcpy(tags.data + 1, name, strlen(name));
    return publish(node, &tags, "");
}

/* Copies the name and tags, and sets one tag. A NULL value removes it. */
static bool copy_with_tag(const struct tags *before, struct tags *tags, const char *key, const char *value) {
    const char *first = tags_read(before->data, before->size).tags;
    size_t size = strlen(key);
    tags->size = 0;
    tags->flags = before->flags;
    tags->candidacy = before->candidacy;
    bool fits = append(tags, before->data, (size_t)(first - before->data));
    for (const char *tag = first; *tag != '\0'; tag = next_string(tag)) {
        if (strncmp(tag, key, size) != 0 || tag[size] != '=') {
            fits = fits && append(tags, tag, strlen(tag) + 1);
        }
    }
    if (value != NULL) {
        fits = fits && append(tags, key, size) && append(tags, "=", 1) && append(tags, value, strlen(value) + 1);
    }
    return fits && append(tags, "", 1);
}

int tags_set(selkie_node *node, const char *key, const char *value) {
    struct tags tags;
    if (key[0] == '\0' || strchr(key, '=') != NULL || !tags_is_text(key) || (value != NULL && !tags_is_text(value))) {
        return SELKIE_NODE_E_INVALID;
    }
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    const char *services = tags_read(node->tags.data, node->tags.size).services;
    int error =
        copy_with_tag(&node->tags, &tags, key, value) ? publish(node, &tags, services) : SELKIE_NODE_E_TOO_LARGE;
    if (error == 0) {
        node_check(node, selkie_gossip(node->engine));
    }
    return error;
}

int tags_set_services(selkie_node *node, const char *list) {
    struct tags tags;
    return copy_with_tag(&node->tags, &tags, "", NULL) ? publish(node, &tags, list) : SELKIE_NODE_E_TOO_LARGE;
}

int tags_set_candidacy(selkie_node *node, bool can_lead, uint64_t term) {
    struct tags tags;
    if (!copy_with_tag(&node->tags, &tags, "", NULL)) {
        return SELKIE_NODE_E_TOO_LARGE;
    }
    tags.candidacy = (struct candidacy){.can_lead = can_lead, .term = term};
    return publish(node, &tags, tags_read(node->tags.data, node->tags.size).services);
}
