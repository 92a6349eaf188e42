#include "commands/agreement.h"

#include "base/minmax.h"
#include "commands/member_list.h"
#include "selkie/schedule.h"

#include <stdlib.h>
#include <string.h>

enum { SAMPLE_MAX = 16, RETRY_MS = 200, BUSY_RETRY_US = 2000000 };

struct sample {
    json_t *names;
    size_t max;
    size_t size_bytes;
};

/* A query cannot select a member without a name. */
static void add_to_sample(struct sample *sample, const json_t *member) {
    const char *name = json_text_of(member, "name");
    const size_t count = json_array_size(sample->names), size_bytes = sample->size_bytes + strlen(name) + 1;
    if (*name == '\0' || count == sample->max || size_bytes > QUERY_NAMES_MAX) {
        return;
    }
    if (json_find_text(sample->names, name) >= 0) {
        return;
    }
    json_append(sample->names, json_text(name));
    sample->size_bytes = size_bytes;
}

/* Begins with another member each time. */
static void fill_sample(struct sample *sample, const json_t *members) {
    const size_t count = json_array_size(members), begin = (size_t)selkie_clock_us();
    for (size_t i = 0; i < count; i++) {
        add_to_sample(sample, json_array_get(members, (begin + i) % count));
    }
}

/* Returns the names of up to `max` members to query; an empty list means all. In a large cluster this is a sample,
 * which always includes the local member. */
static json_t *choose_names(const json_t *alive, const json_t *preferred, size_t max) {
    struct sample sample = {.names = json_array(), .max = max};
    if (json_array_size(alive) <= SAMPLE_MAX) {
        return sample.names;
    }
    add_to_sample(&sample, json_array_get(alive, 0));
    fill_sample(&sample, preferred);
    fill_sample(&sample, alive);
    if (json_array_size(sample.names) == 1) {
        /* The agent alone would agree with itself, also just after a join, when no other name has arrived. */
        (void)json_array_clear(sample.names);
    }
    return sample.names;
}

json_t *agreement_get_views(const struct client_options *options, const json_t *alive, const json_t *preferred,
                            struct error *error) {
    const uint64_t deadline_us = selkie_clock_us() + BUSY_RETRY_US;
    size_t max = SAMPLE_MAX;
    for (;;) {
        bool was_too_large = false;
        struct client_options retrying = *options;
        retrying.will_retry = true;
        retrying.was_too_large = &was_too_large;
        const struct member_query query = {.name = "selkie:view", .names = choose_names(alive, preferred, max)};
        const size_t sample_size = json_array_size(query.names);
        struct error of_query; /* a query that is repeated with success must leave no error behind */
        int code;
        json_t *views = member_query_send(&retrying, &query, &code, &of_query);
        if (views != NULL) {
            return views;
        }
        if (was_too_large && sample_size > 0) {
            max = sample_size / 2;
            continue;
        }
        /* A client socket limits the rate of queries, which says nothing about the members. */
        if (code != EXIT_NO_AGENT || !client_pause_before(deadline_us, RETRY_MS)) {
            error_set(error, "%s", of_query.text);
            return NULL;
        }
    }
}

bool agreement_check_views(const json_t *alive, json_t *views, uint64_t required, struct error *error) {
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
    json_t *views = agreement_get_views(options, alive, NULL, error);
    const bool good = views != NULL && agreement_check_views(alive, views, required, error);
    json_decref(views);
    return good;
}
