/* GET /v1/targets: the instances in the format of Prometheus's http_sd_configs. */
#define _GNU_SOURCE /* FNM_CASEFOLD */
#include "agent/api/requests.h"
#include "agent/events/views.h"
#include "agent/http/target.h"
#include "cli/memory.h"
#include "cli/suggestion.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

enum { WANTED_TAGS_MAX = 16 };

struct target_listing {
    const struct catalog *catalog;
    const char *name; /* NULL: all */
    const char *tags[WANTED_TAGS_MAX];
    size_t tag_count;
    struct catalog_bookmark last;
    char query[];
};

static bool has_wanted_tags(const struct target_listing *listing, const struct instance_record *record) {
    size_t found = 0;
    for (size_t wanted = 0; wanted < listing->tag_count; wanted++) {
        size_t i = 0;
        while (i < record->tag_count && strcasecmp(record->tags[i], listing->tags[wanted]) != 0) {
            i++;
        }
        found += i < record->tag_count;
    }
    return found == listing->tag_count;
}

static bool list_next_target(void *context, json_t *groups) {
    struct target_listing *listing = context;
    const struct catalog_instances rest = catalog_next_instances(listing->catalog, &listing->last);
    if (rest.count == 0) {
        return false;
    }
    const struct instance_record *record = &rest.items[0]->record;
    const bool is_wanted = has_wanted_tags(listing, record) &&
                           (listing->name == NULL || fnmatch(listing->name, record->service, FNM_CASEFOLD) == 0);
    json_t *group = is_wanted ? view_target(listing->catalog, rest.items[0]) : NULL;
    if (group != NULL) {
        json_append(groups, group);
    }
    catalog_mark_instance(&listing->last, rest.items[0]);
    return true;
}

static bool read_target_filter(struct target_listing *listing, struct error *error) {
    static const char *const names[] = {"name", "tag", NULL};
    const char *name, *value;
    for (char *query = listing->query; http_target_next(&query, &name, &value);) {
        if (strcmp(name, "name") == 0) {
            listing->name = value;
        } else if (strcmp(name, "tag") != 0) {
            return suggestion_refuse("parameter", name, names, error);
        } else if (listing->tag_count == WANTED_TAGS_MAX) {
            return error_set(error, "too many tags: at most %d are expected", WANTED_TAGS_MAX);
        } else {
            listing->tags[listing->tag_count++] = value;
        }
    }
    return true;
}

/* Returns NULL if the filter can match several services. */
static const char *single_service(const struct target_listing *listing) {
    return listing->name != NULL && strpbrk(listing->name, "*?[\\") == NULL ? listing->name : NULL;
}

/* The only seed serves its own services before it is ready. But tags can turn that answer into a denial. */
static const char *find_obstacle(const struct catalog *catalog, const struct target_listing *listing) {
    const char *name = single_service(listing), *obstacle = catalog_unavailable(catalog, name);
    if (obstacle != NULL || name == NULL) {
        return obstacle;
    }
    const struct catalog_service *service = catalog_find_service(catalog, name);
    for (size_t i = 0; service != NULL && i < service->instances.count; i++) {
        if (has_wanted_tags(listing, &service->instances.items[i]->record)) {
            return NULL;
        }
    }
    return catalog_view(catalog)->obstacle;
}

/* Prometheus keeps its targets after an error, and drops those that a successful response lacks. */
void get_targets(struct agent *agent, struct http_request *request) {
    struct error error;
    const size_t query_size = strlen(request->query) + 1;
    struct target_listing *listing = memory_zeroed(1, sizeof *listing + query_size);
    memcpy(listing->query, request->query, query_size);
    const bool is_valid = read_target_filter(listing, &error);
    (void)catalog_update(agent->catalog);
    const char *refusal = is_valid ? find_obstacle(agent->catalog, listing) : error.text;
    if (refusal != NULL) {
        respond_error(request, is_valid ? 503 : 400, refusal);
        free(listing);
        return;
    }
    listing->catalog = agent->catalog;
    respond_list(request, NULL, NULL, (struct list_source){list_next_target, free, listing});
}
