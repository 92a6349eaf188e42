#include "agent/consul/parameters.h"

#include "agent/http/target.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct consul_parameters consul_parameters_parse(const char *query) {
    char *rest = memory_copy(query);
    struct consul_parameters all = {.text = rest};
    struct consul_parameter next;
    for (size_t capacity = 0; http_target_next(&rest, &next.name, &next.value);) {
        all.items = memory_for_one_more(all.items, all.count, &capacity, sizeof next);
        all.items[all.count++] = next;
    }
    return all;
}

void consul_parameters_free(struct consul_parameters *parameters) {
    free(parameters->items);
    free(parameters->text);
}

const char *consul_next_parameter(const struct consul_parameters *parameters, const char *name, size_t *position) {
    while (*position < parameters->count) {
        const struct consul_parameter *parameter = &parameters->items[(*position)++];
        if (strcmp(parameter->name, name) == 0) {
            return parameter->value;
        }
    }
    return NULL;
}

bool consul_parameters_have_flag(const struct consul_parameters *parameters, const char *name) {
    size_t position = 0;
    const char *value = consul_next_parameter(parameters, name, &position);
    return value != NULL && strcmp(value, "0") != 0 && strcasecmp(value, "false") != 0;
}

/* Skips the token and the spaces before it. Returns false if the text has something else. */
static bool skip_token(const char **text, const char *token) {
    *text += strspn(*text, " ");
    if (strncmp(*text, token, strlen(token)) != 0) {
        return false;
    }
    *text += strlen(token);
    return true;
}

bool consul_parse_service_filter(const char *expression, char *name, size_t name_size) {
    if (!skip_token(&expression, "Service") || !skip_token(&expression, "==") || !skip_token(&expression, "\"")) {
        return false;
    }
    const size_t length = strcspn(expression, "\"\\"); /* no name needs an escape */
    const char *rest = expression + length;
    if (!skip_token(&rest, "\"") || rest[strspn(rest, " ")] != '\0') {
        return false;
    }
    snprintf(name, name_size, "%.*s", (int)length, expression);
    return true;
}
