/* Filters members by status, tags and name, for `selkie members` and /v1/members. */
#ifndef SELKIE_AGENT_BASE_MEMBER_FILTER_H
#define SELKIE_AGENT_BASE_MEMBER_FILTER_H

#include "cli/error.h"

#include <jansson.h>
#include <stddef.h>

enum { FILTER_STATUS_COUNT = 5, FILTER_TAGS_MAX = 64 };

struct member_filter {
    const char *name; /* can contain * and ?; NULL: any */
    bool has_status[FILTER_STATUS_COUNT], has_any_status;
    const char *tags[FILTER_TAGS_MAX]; /* "role=web", or "role" for any value; values can contain * and ? */
    size_t tag_count;
};

/* Add a status or a tag. The text of a tag must outlive the filter. */
bool member_filter_add_status(struct member_filter *filter, const char *status, struct error *error);
bool member_filter_add_tag(struct member_filter *filter, const char *tag, struct error *error);

/* `member` is in the JSON format of docs/openapi.yaml. */
bool member_filter_matches(const struct member_filter *filter, const json_t *member);

#endif
