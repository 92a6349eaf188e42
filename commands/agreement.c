#include "commands/agreement.h"

#include "base/minmax.h"
#include "commands/member_list.h"
#include "selkie/schedule.h"

#include <stdlib.h>
#include <string.h>

enum { SAMPLE_MAX = 16, RETRY_MS = 200, BUSY_RETRY_US = 2000000 };

/* Returns the names of up to `max` members to query; an empty list means all. In a large cluster this is a different
 * sample each time, which always includes the local member. A query cannot select a member without a name. */
static json_t *choose_names(const json_t *alive, size_t max) {
    json_t *names = json_array();
    const size_t count = json_array_size(alive), begin = (size_t)selkie_clock_us();
    if (count <= SAMPLE_MAX) {
        return names;
    }
    size_t size = 0;
    for (size_t i = 0; i < count && json_array_size(names) < max; i++) {
        const size_t index = i == 0 ? 0 : 1 + (begin + i) % (count - 1);
        const char *name = json_text_of(json_array_get(alive, index), "name");
        if (*name != '\0' && size + strlen(name) + 1 <= QUERY_NAMES_MAX) {
            size += strlen(name) + 1;
            json_append(names, json_text(name));
        }
    }
    if (json_array_size(names) == 1) {
        /* The agent alone would agree with itself, also just after a join, when no other name has arrived. */
        (void)json_array_clear(names);
    }
    return names;
}

/* Returns the answers as member_query_send does. */
static json_t *get_views(const struct client_options *options, const json_t *alive, struct error *error) {
    const uint64_t deadline_us = selkie_clock_us() + BUSY_RETRY_US;
    size_t max = SAMPLE_MAX;
    for (;;) {
        bool was_too_large = false;
        struct client_options retrying = *options;
        retrying.will_retry = true;
        retrying.was_too_large = &was_too_large;
        const struct member_query query = {.name = "selkie:view", .names = choose_names(alive, max)};
        const size_t sample_size = json_array_size(query.names);
        int code;
        json_t *views = member_query_send(&retrying, &query, &code, error);
        if (views != NULL) {
            return views;
        }
        if (was_too_large && sample_size > 0) {
            max = sample_size / 2;
            continue;
        }
        /* A client socket limits the rate of queries, which says nothing about the members. */
        if (code != EXIT_NO_AGENT || !client_pause_before(deadline_us, RETRY_MS)) {
            return NULL;
        }
    }
}

static bool check_views(const json_t *alive, json_t *views, uint64_t required, struct error *error) {
    const char *own = json_text_of(views, json_text_of(json_array_get(alive, 0), "address")), *address, *other = NULL;
    uint64_t agreed = 0, needed = min_u64(json_object_size(views), required);
    json_t *view;
    json_object_foreach(views, address, view) {
        if (*own != '\0' && strcmp(json_string_value(view), own) == 0) {
            agreed++;
        } else {
            other = address;
        }
    }
    if (agreed >= needed && agreed > 0) {
        return true;
    }
    const char *name = other != NULL ? member_name_at(alive, other) : "this one";
    const bool is_silent = other != NULL && *json_text_of(views, other) == '\0';
    const char *reason = is_silent ? "does not answer" : "knows other members or tags";
    return error_set(error, "%zu members are alive, but do not agree yet: %s %s", json_array_size(alive), name, reason);
}

bool agreement_check(const struct client_options *options, const json_t *alive, uint64_t required,
                     struct error *error) {
    struct error of_query; /* a query that is repeated with success must leave no error behind */
    json_t *views = get_views(options, alive, &of_query);
    if (views == NULL) {
        return error_set(error, "%s", of_query.text);
    }
    const bool good = check_views(alive, views, required, error);
    json_decref(views);
    return good;
}
