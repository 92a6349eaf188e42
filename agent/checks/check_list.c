#include "agent/checks/check_list.h"

#include "agent/base/redact.h"
#include "agent/base/text_list.h"
#include "agent/checks/target.h"

#include <stdio.h>
#include <string.h>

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

bool check_is_for(const char *text, const struct instance_id *instance) {
    struct instance_id selector;
    return read_selector(&selector, text) && instance_id_selects(&selector, instance);
}

const char *check_list_next(const struct check_list *list, const struct instance_id *instance, const char *last) {
    const char *text = last != NULL ? last + strlen(last) + 1 : list->texts;
    while (*text != '\0' && !check_is_for(text, instance)) {
        text += strlen(text) + 1;
    }
    return *text != '\0' ? text : NULL;
}

bool check_list_add(struct check_list *list, const char *text, struct error *error) {
    struct instance_id selector;
    struct target target;
    if (!read_selector(&selector, text)) {
        return error_set(error, "\"%.*s\" is not a check: SERVICE=CHECK is expected, as in web=./check-web",
                         redact_length(text), text);
    }
    return target_read(&target, check_target(text), error) &&
           (text_list_append(list->texts, sizeof list->texts, text) ||
            error_set(error, "the checks exceed the limit of %d characters in total", CHECKS_SIZE - 2));
}
