/* The answer to the query `selkie:services` (P32.44), in which a member says why its instances do not pass. Each line
 * has the label of an instance and its reason: "web:8080: connection refused". */
#ifndef SELKIE_AGENT_INSTANCES_REASON_LINES_H
#define SELKIE_AGENT_INSTANCES_REASON_LINES_H

#include "agent/instances/instance.h"

enum { REASON_LABEL_SIZE = sizeof "id=" + INSTANCE_ID_SIZE };

/* Writes the label of an instance that shares its endpoint. Returns `label`. */
const char *reason_label_of_id(const char *id, char label[REASON_LABEL_SIZE]);

/* Start with `size` 0. The text has no final NUL. */
struct reason_lines {
    char *text;
    size_t size, capacity;
};

/* Appends a line. Once a line has not fit, all further lines are dropped too. */
void reason_lines_add(struct reason_lines *lines, const char *label, const char *reason);

/* Returns an object with the reasons by label. The answer comes from another member, so it can be anything. */
json_t *reason_lines_read(const char *answer, size_t size);

/* Returns the reason that this object has for an instance as /v1/services describes it, or NULL. */
json_t *reason_lines_find(const json_t *reasons, const json_t *instance);

#endif
