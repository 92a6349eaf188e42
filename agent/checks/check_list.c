#include "agent/checks/check_list.h"

#include "agent/base/redact.h"
#include "agent/base/text_list.h"
#include "agent/checks/target.h"

#include <string.h>
#include <strings.h>

const char *check_target(const char *text) {
    return strchr(text, '=') + 1;
}

bool check_is_for(const char *text, const char *service) {
    size_t length = strlen(service);
    return strncasecmp(text, service, length) == 0 && text[length] == '=';
}

bool check_list_has(const struct check_list *list, const char *service) {
    const char *text = list->texts;
    while (*text != '\0' && !check_is_for(text, service)) {
        text += strlen(text) + 1;
    }
    return *text != '\0';
}

bool check_list_add(struct check_list *list, const char *text, struct error *error) {
    struct target target;
    const char *equals = strchr(text, '=');
    if (equals == NULL || equals == text || equals != text + redact_length(text)) {
        return error_set(error, "\"%.*s\" is not a check: SERVICE=CHECK is expected, as in web=tcp:8080",
                         redact_length(text), text);
    }
    return target_read(&target, equals + 1, error) &&
           (text_list_append(list->texts, sizeof list->texts, text) ||
            error_set(error, "the checks exceed the limit of %d characters in total", CHECKS_SIZE - 2));
}
