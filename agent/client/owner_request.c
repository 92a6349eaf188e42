#include "agent/client/owner_request.h"

#include "agent/http/target.h"
#include "cli/memory.h"

#include <stdlib.h>

static char *make_target(const struct owner_question *question, const char *key) {
    char count[VALUE_TEXT_SIZE], service[sizeof "service=" + AMONG_SIZE];
    char *target = http_target_add(memory_copy("/v1/owners"), "key", key);
    snprintf(count, sizeof count, "%u", (unsigned)question->count);
    target = http_target_add(target, "count", count);
    if (question->is_job) {
        target = http_target_add(target, "job", "true");
    }
    if (question->service[0] != '\0') {
        snprintf(service, sizeof service, "service=%s", question->service);
        return http_target_add(target, "among", service);
    }
    return question->tag[0] != '\0' ? http_target_add(target, "among", question->tag) : target;
}

json_t *owner_question_ask(const struct owner_question *question, const char *key, const struct client_options *options,
                           int *code, struct error *error) {
    if (question->service[0] != '\0' && question->tag[0] != '\0') {
        error_set(error, "--service and --tag cannot be used together");
        *code = EXIT_USAGE;
        return NULL;
    }
    char *target = make_target(question, key);
    json_t *answer = client_request(options, "GET", target, NULL, code, error);
    free(target);
    return answer;
}
