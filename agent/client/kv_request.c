#include "agent/client/kv_request.h"

#include "agent/http/target.h"
#include "agent/kv/entry.h"
#include "cli/memory.h"
#include "cli/printable.h"
#include "cli/standard_streams.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

/* ---- Text ---- */

void kv_warn(const char *format, ...) {
    static char *previous;
    char text[4 * sizeof(struct error)];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    char *shown = printable_copy(text);
    if (previous == NULL || strcmp(shown, previous) != 0) {
        fprintf(stderr, "selkie kv: warning: %s\n", shown);
    }
    free(previous);
    previous = shown;
}

bool kv_warn_of_wildcard(const char *prefix) {
    const bool has_wildcard = strchr(prefix, '*') != NULL;
    if (has_wildcard) {
        kv_warn("no key begins with \"%s\": a prefix has no wildcards, so leave out the *", prefix);
    }
    return has_wildcard;
}

const char *kv_noun(uint64_t count) {
    return count == 1 ? "entry" : "entries";
}

/* ---- Requests ---- */

uint64_t kv_count_in(const json_t *object, const char *field) {
    return (uint64_t)json_integer_value(json_object_get(object, field));
}

void kv_put_wait(json_t *body, const struct kv_options *options) {
    json_put(body, "wait", json_boolean(options->wait));
    if (options->disks > 0) { /* version 0.3 refuses the field */
        json_put(body, "disks", json_count(options->disks));
    }
}

json_t *kv_post(const struct kv_options *options, const char *target, json_t *body, int *code, struct error *error) {
    json_t *answer = client_request(&options->common, "POST", target, body, code, error);
    const char *warning = json_string_value(json_object_get(answer, "warning"));
    if (warning != NULL) {
        kv_warn("%s", warning);
    }
    return answer;
}

/* A wait covers all earlier writes, so it needs no write of its own. */
bool kv_confirm(const struct kv_options *options, int *code, struct error *error) {
    if (!options->wait || options->dry_run) {
        return true;
    }
    json_t *body = json_object();
    json_put(body, "entries", json_array());
    json_put(body, "stale", json_boolean(options->stale));
    kv_put_wait(body, options);
    json_t *answer = kv_post(options, "/v1/kv/import", body, code, error);
    const bool is_confirmed = answer != NULL;
    json_decref(answer);
    return is_confirmed;
}

json_t *kv_request_status(const struct kv_options *options, int *code, struct error *error) {
    json_t *agent = client_request(&options->common, "GET", "/v1/agent", NULL, code, error);
    if (agent == NULL) {
        return NULL;
    }
    json_t *status = json_object_get(agent, "kv");
    status = status != NULL ? json_incref(status) : json_null();
    json_decref(agent);
    return status;
}

/* An older agent lacks some of the fields. */
const char *kv_why_behind(const json_t *status) {
    if (json_is_false(json_object_get(status, "synced"))) {
        return "the agent is not synced";
    }
    if (json_is_true(json_object_get(status, "incomplete"))) {
        return "the agent's catch-up was cut short, or came from a partial store";
    }
    if (json_is_true(json_object_get(status, "stalled"))) {
        return "the agent's store is too full for the writes of other members";
    }
    return NULL;
}

char *kv_make_target(const struct kv_options *options, const char *path, const char *name, const char *text) {
    char *target = http_target_add(memory_copy(path), name, text);
    return options->stale ? http_target_add(target, "stale", "true") : target;
}

/* ---- Listings ---- */

/* The agent puts each entry on a line of its own, so a large store need not be parsed at once. Returns false if the
 * response is incomplete. */
static bool read_entries(FILE *response, kv_on_entry *on_entry, void *context) {
    char *line = NULL;
    size_t capacity = 0;
    bool is_complete = false, goes_on = getline(&line, &capacity, response) > 0; /* {"entries":[ */
    while (goes_on && getline(&line, &capacity, response) > 0) {
        json_error_t invalid;
        json_t *entry = json_loads(line, JSON_DISABLE_EOF_CHECK, &invalid); /* a comma may follow */
        is_complete = strcmp(line, "]}\n") == 0;
        goes_on = entry != NULL && !standard_output_has_failed();
        if (goes_on) {
            on_entry(context, entry);
        }
        json_decref(entry);
    }
    free(line);
    return is_complete;
}

bool kv_request_entries(const struct kv_options *options, const char *prefix, kv_on_entry *on_entry, void *context,
                        int *code, struct error *error) {
    if (!kv_prefix_check(prefix, error)) {
        *code = EXIT_USAGE;
        return false;
    }
    char *target = kv_make_target(options, "/v1/kv", "prefix", prefix);
    int file = client_stream_open(&options->common, "GET", target, NULL, code, error);
    free(target);
    if (file < 0) {
        return false;
    }
    FILE *response = fdopen(file, "r");
    if (response == NULL) {
        memory_exhausted();
    }
    const bool is_complete = read_entries(response, on_entry, context);
    (void)fclose(response);
    *code = EXIT_FAILURE;
    if (!is_complete && !standard_output_has_failed()) {
        error_set(error, "the agent stopped responding");
    }
    return is_complete;
}
