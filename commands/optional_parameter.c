#include "commands/optional_parameter.h"

#include "agent/http/target.h"
#include "cli/memory.h"

#include <stdlib.h>

json_t *get_with_optional_parameter(const struct client_options *options, const char *target, const char *name,
                                    const char *value, int *code, struct error *error) {
    struct client_options noting = *options;
    bool is_refused = false;
    noting.was_too_large = &is_refused; /* any status 400 sets it */
    char *longer_target = http_target_add(memory_copy(target), name, value);
    json_t *answer = client_request(&noting, "GET", longer_target, NULL, code, error);
    free(longer_target);
    if (!is_refused) {
        return answer;
    }
    error->text[0] = '\0';
    return client_request(options, "GET", target, NULL, code, error);
}

json_t *get_without_services(const struct client_options *options, const char *target, int *code, struct error *error) {
    return get_with_optional_parameter(options, target, "services", "false", code, error);
}
