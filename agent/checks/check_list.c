#include "agent/checks/check_list.h"

#include "agent/base/redact.h"
#include "agent/checks/target.h"
#include "base/minmax.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct check_entry {
    struct hash_link link;
    size_t offset; /* of its text in `lines` */
};

/* Parses what stands before the =. */
static bool read_selector(struct instance_id *selector, const char *text) {
    char id[INSTANCE_ID_SIZE];
    struct error ignored; /* it may quote a secret of a check that lacks its SERVICE= */
    size_t length = strcspn(text, "=");
    snprintf(id, sizeof id, "%.*s", (int)length, text);
    return text[length] == '=' && length < sizeof id && instance_id_read(selector, id, &ignored);
}

const char *check_target(const char *text) {
    return strchr(text, '=') + 1;
}

/* Returns true if the check applies to this instance: the instance has the name, and any port and address, that stand
 * before the =. */
static bool check_is_for(const char *text, const struct instance_id *instance) {
    struct instance_id selector;
    return read_selector(&selector, text) && instance_id_selects(&selector, instance);
}

/* Returns the offset of the first check from `start` on whose selector has the same hash, or SIZE_MAX. */
static size_t find_check(const struct check_list *list, const struct instance_id *selector, size_t start) {
    size_t first = SIZE_MAX;
    HASH_TABLE_EACH_MATCH (entry, &list->by_selector, instance_id_hash(selector), const struct check_entry, link) {
        if (entry->offset >= start) {
            first = min_size(first, entry->offset);
        }
    }
    return first;
}

/* Returns the offset of the first check from `start` on that has the instance's endpoint, its name and port, or its
 * name. Returns SIZE_MAX if there is none. */
static size_t find_candidate(const struct check_list *list, const struct instance_id *instance, size_t start) {
    struct instance_id selector = instance_id_endpoint(instance);
    const size_t by_endpoint = find_check(list, &selector, start);

    selector.host[0] = '\0';
    selector.address = (struct selkie_inet){0};
    selector.has_no_port = false;
    const size_t by_name = find_check(list, &selector, start);

    selkie_inet_set_port(&selector.address, selkie_inet_port(&instance->address));
    selector.has_no_port = selkie_inet_port(&instance->address) == 0;
    const size_t by_port = find_check(list, &selector, start);
    return min_size(by_endpoint, min_size(by_name, by_port));
}

const char *check_list_next(const struct check_list *list, const struct instance_id *instance, const char *last) {
    const char *lines = text_list_first(&list->lines);
    if (*lines == '\0') {
        return NULL;
    }
    size_t offset = find_candidate(list, instance, last != NULL ? (size_t)(last - lines) + 1 : 0);
    while (offset != SIZE_MAX && !check_is_for(lines + offset, instance)) { /* only the hashes were equal */
        offset = find_candidate(list, instance, offset + 1);
    }
    return offset != SIZE_MAX ? lines + offset : NULL;
}

bool check_list_add(struct check_list *list, const char *text, struct error *error) {
    struct instance_id selector;
    struct target target;
    if (!read_selector(&selector, text)) {
        return error_set(error, "\"%.*s\" is not a check: SERVICE=CHECK is expected, as in web=./check-web",
                         redact_length(text), text);
    }
    if (!target_read(&target, check_target(text), error) || !target_validate_host(&target, error)) {
        return false;
    }
    struct check_entry *entry = memory_zeroed(1, sizeof *entry);
    entry->offset = list->lines.size;
    hash_table_add(&list->by_selector, &entry->link, instance_id_hash(&selector), NULL);
    text_list_add(&list->lines, text);
    return true;
}

void check_list_free(struct check_list *list) {
    for (struct hash_link *link = hash_table_next(&list->by_selector, NULL), *next; link != NULL; link = next) {
        next = hash_table_next(&list->by_selector, link);
        free(CONTAINER_OF(link, struct check_entry, link));
    }
    hash_table_free(&list->by_selector, NULL);
    text_list_free(&list->lines);
}
