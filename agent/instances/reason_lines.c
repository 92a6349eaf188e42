#include "agent/instances/reason_lines.h"

#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SEPARATOR ": "

static void replace_bytes(char *text, size_t size, char from, char to) {
    for (size_t i = 0; i < size; i++) {
        if (text[i] == from) {
            text[i] = to;
        }
    }
}

const char *reason_label_of_id(const char *id, char label[REASON_LABEL_SIZE]) {
    snprintf(label, REASON_LABEL_SIZE, "id=%s", id);
    return label;
}

void reason_lines_add(struct reason_lines *lines, const char *label, const char *reason) {
    char *line = lines->text + lines->size;
    const size_t available = lines->capacity - lines->size;
    const size_t length = (size_t)snprintf(line, available, "%s" SEPARATOR "%s", label, reason);
    if (length >= available) {
        lines->capacity = lines->size;
        return;
    }
    replace_bytes(line, strlen(label), ' ', '\t'); /* an ID can contain the separator, but no tab */
    replace_bytes(line, length, '\n', ' ');
    line[length] = '\n';
    lines->size += length + 1;
}

json_t *reason_lines_read(const char *answer, size_t size) {
    json_t *reasons = json_object();
    char *text = memory_copy_part(size > 0 ? answer : "", size), *rest;
    for (char *line = strtok_r(text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        char *separator = strstr(line, SEPARATOR);
        if (separator != NULL) {
            *separator = '\0';
            replace_bytes(line, strlen(line), '\t', ' ');
            /* This refuses a label that is not UTF-8. */
            (void)json_object_set_new(reasons, line, json_text(separator + strlen(SEPARATOR)));
        }
    }
    free(text);
    return reasons;
}

json_t *reason_lines_find(const json_t *reasons, const json_t *instance) {
    char label[REASON_LABEL_SIZE];
    json_t *reason = json_object_get(reasons, reason_label_of_id(json_text_of(instance, "id"), label));
    if (reason != NULL) {
        return reason;
    }
    const bool has_record = json_object_get(instance, "endpoint") != NULL;
    const char *endpoint = json_text_of(instance, has_record ? "endpoint" : "id");
    reason = json_object_get(reasons, endpoint);
    if (reason != NULL) {
        return reason;
    }
    struct instance_id id;
    struct error ignored;
    if (instance_id_read(&id, endpoint, &ignored) && !instance_id_suits_member_data(&id)) {
        return NULL; /* from version 0.15, a line with the name of the service would be about another instance */
    }
    return json_object_get(reasons, json_text_of(instance, "name"));
}
