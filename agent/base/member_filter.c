#include "agent/base/member_filter.h"

#include "cli/json.h"
#include "cli/memory.h"
#include "cli/suggestion.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

static const char *const status_names[FILTER_STATUS_COUNT + 1] = {"alive", "suspect", "left", "failed", "absent", NULL};

bool member_filter_add_status(struct member_filter *filter, const char *status, struct error *error) {
    size_t i = 0;
    while (i < FILTER_STATUS_COUNT && strcmp(status_names[i], status) != 0) {
        i++;
    }
    if (i == FILTER_STATUS_COUNT) {
        return suggestion_refuse("status", status, status_names, error);
    }
    filter->has_status[i] = filter->has_any_status = true;
    return true;
}

bool member_filter_add_tag(struct member_filter *filter, const char *tag, struct error *error) {
    if (filter->tag_count == FILTER_TAGS_MAX) {
        return error_set(error, "at most %d tags are expected", FILTER_TAGS_MAX);
    }
    filter->tags[filter->tag_count++] = tag;
    return true;
}

static bool has_tag(const json_t *member, const char *tag) {
    size_t length = strcspn(tag, "=");
    char *key = memory_copy_part(tag, length);
    const char *value = json_string_value(json_object_get(json_object_get(member, "tags"), key));
    free(key);
    return value != NULL && (tag[length] == '\0' || fnmatch(tag + length + 1, value, 0) == 0);
}

static bool has_status(const struct member_filter *filter, const json_t *member) {
    for (size_t i = 0; i < FILTER_STATUS_COUNT; i++) {
        if (filter->has_status[i] && strcmp(json_text_of(member, "status"), status_names[i]) == 0) {
            return true;
        }
    }
    return !filter->has_any_status;
}

bool member_filter_matches(const struct member_filter *filter, const json_t *member) {
    for (size_t i = 0; i < filter->tag_count; i++) {
        if (!has_tag(member, filter->tags[i])) {
            return false;
        }
    }
    return has_status(filter, member) &&
           (filter->name == NULL || fnmatch(filter->name, json_text_of(member, "name"), 0) == 0);
}
