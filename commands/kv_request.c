#include "commands/kv_request.h"

#include "agent/base/kv_entry.h"
#include "agent/http/target.h"
#include "cli/human.h"
#include "cli/memory.h"
#include "cli/printable.h"
#include "cli/standard_streams.h"
#include "commands/line_reader.h"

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

void kv_put_wait(json_t *body, const struct kv_options *options) {
    json_put(body, "wait", json_boolean(options->wait));
    if (options->disks > 0) {
        json_put(body, "disks", json_count(options->disks));
    }
    if (options->timeout_us > 0) {
        json_put(body, "timeout_s", json_seconds(options->timeout_us));
    }
}

/* Returns the answer, which may be NULL. */
static json_t *print_warning_of(json_t *answer) {
    const char *warning = json_string_value(json_object_get(answer, "warning"));
    if (warning != NULL) {
        kv_warn("%s", warning);
    }
    return answer;
}

json_t *kv_post(const struct kv_options *options, const char *target, json_t *body, int *code, struct error *error) {
    return print_warning_of(client_request(&options->common, "POST", target, body, code, error));
}

json_t *kv_post_text(const struct kv_options *options, const char *target, const char *body, int *code,
                     struct error *error) {
    return print_warning_of(client_request_with_text(&options->common, "POST", target, body, code, error));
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
    json_t *status = json_incref(json_object_get(agent, "kv"));
    json_decref(agent);
    return status;
}

const char *kv_why_behind(const json_t *status) {
    if (json_is_false(json_object_get(status, "synced"))) {
        return "the agent is not synced";
    }
    if (json_count_of(status, "catch_ups_cut_short") > 0) {
        return "the agent's catch-up was cut short";
    }
    if (json_flag_of(status, "stalled")) {
        return "the agent's store is too full for the writes of other members";
    }
    return NULL;
}

void kv_warn_of_orphan_holders(const json_t *status) {
    const json_t *holders = json_object_get(status, "orphan_holders");
    const char *first = json_string_value(json_array_get(holders, 0));
    char others[48] = "";
    if (json_array_size(holders) > 1) {
        snprintf(others, sizeof others, " (and %zu more)", json_array_size(holders) - 1);
    }
    if (first != NULL) {
        kv_warn(
            "%s%s has orphans, which this agent may lack. If `selkie kv endorse` fails there: " KV_ORPHAN_RECOVERY_TEXT,
            first, others);
    }
}

void kv_warn_if_alone(const struct kv_options *options) {
    json_t *agent = client_try_agent_info(&options->common);
    if (json_flag_of(json_object_get(agent, "kv"), "seeds_silent")) {
        kv_warn(
            "none of the agent's seeds has answered, so its store may differ from the cluster's: see `selkie info`");
    } else {
        client_warn_if_searching(agent);
    }
    json_decref(agent);
}

char *kv_make_target(const struct kv_options *options, const char *path, const char *name, const char *text) {
    char *target = http_target_add(memory_copy(path), name, text);
    return options->stale ? http_target_add(target, "stale", "true") : target;
}

/* ---- Listings ---- */

/* The agent puts each entry on a line of its own, so a large store need not be parsed at once. Returns false if the
 * response is incomplete. */
static bool read_entries(struct line_reader *reader, kv_on_entry *on_entry, void *context) {
    if (line_reader_next(reader) == NULL) { /* {"entries":[ */
        return false;
    }
    for (const char *line; (line = line_reader_next(reader)) != NULL;) {
        if (strcmp(line, "]}") == 0) {
            return true;
        }
        json_auto_t *entry = json_loads(line, JSON_DISABLE_EOF_CHECK, NULL); /* a comma may follow */
        if (entry == NULL || standard_output_has_failed()) {
            return false;
        }
        on_entry(context, entry);
    }
    return false;
}

bool kv_request_entries(const struct kv_options *options, const char *prefix, kv_on_entry *on_entry, void *context,
                        int *code, struct error *error) {
    if (!kv_prefix_check(prefix, error)) {
        *code = EXIT_USAGE;
        return false;
    }
    char *target = kv_make_target(options, "/v1/kv", "prefix", prefix);
    struct line_reader reader = {.file = client_stream_open(&options->common, "GET", target, NULL, code, error)};
    free(target);
    if (reader.file < 0) {
        return false;
    }
    const bool is_complete = read_entries(&reader, on_entry, context);
    line_reader_free(&reader);
    *code = EXIT_FAILURE;
    if (!is_complete && !standard_output_has_failed()) {
        error_set(error, "the agent stopped responding");
    }
    return is_complete;
}

/* ---- Deleting a prefix ---- */

bool kv_prefix_check_deletable(const struct kv_options *options, const char *prefix, struct error *error) {
    if (*prefix == '\0') { /* often an unset shell variable */
        return options->force ||
               error_set(error, "the prefix is empty, so it matches all keys: add --force only if that is intended");
    }
    return kv_prefix_check(prefix, error) && kv_key_check_writable(prefix, error);
}

/* ---- Listing ---- */

struct selection {
    json_t *sizes;
    uint64_t ephemeral_count, reserved_count;
};

static void select_entry(void *context, json_t *entry) {
    static struct kv_value value;
    struct selection *selection = context;
    struct error ignored;
    const char *key = json_text_of(entry, "key");
    if (kv_key_is_reserved(key)) {
        selection->reserved_count++;
    } else if (json_flag_of(entry, "ephemeral")) {
        selection->ephemeral_count++;
    } else {
        json_put(selection->sizes, key, json_count(kv_value_read(&value, entry, &ignored) ? value.size : 0));
    }
}

static void warn_of_kept_entries(uint64_t count, const char *kind, const char *reason) {
    char text[HUMAN_TEXT_SIZE];
    if (count > 0) {
        kv_warn("not deleting %s %s %s: %s", human_count(text, count), kind, kv_noun(count), reason);
    }
}

static void warn_if_behind(const struct kv_options *options) {
    struct error ignored;
    int code;
    json_t *status = kv_request_status(options, &code, &ignored);
    const char *reason = kv_why_behind(status);
    if (reason != NULL) {
        kv_warn("%s: entries that it has not seen are not deleted", reason);
    }
    json_decref(status);
}

json_t *kv_prefix_list(const struct kv_options *options, const char *prefix, int *code, struct error *error) {
    struct selection selection = {.sizes = json_object()};
    if (!kv_request_entries(options, prefix, select_entry, &selection, code, error)) {
        json_decref(selection.sizes);
        return NULL;
    }
    warn_if_behind(options);
    warn_of_kept_entries(selection.reserved_count, "reserved", "keys with " SELKIE_KV_RESERVED_PREFIX " always stay");
    warn_of_kept_entries(selection.ephemeral_count, "ephemeral", "each member can delete its own with --ephemeral");
    return selection.sizes;
}

/* ---- Deleting ---- */

/* Returns as many of the next keys as fit into a request, also as empty entries, and advances the iterator. */
static json_t *take_keys(json_t *sizes, void **iterator) {
    json_t *keys = json_array();
    size_t size = 0;
    while (*iterator != NULL && json_array_size(keys) < KV_BATCH_ENTRIES_MAX) {
        const char *key = json_object_iter_key(*iterator);
        size += 2 * strlen(key) + sizeof "{\"key\":\"\",\"value\":\"\"},"; /* a character may need an escape */
        if (size > KV_BATCH_SIZE_MAX) {
            break;
        }
        json_append(keys, json_string(key));
        *iterator = json_object_iter_next(sizes, *iterator);
    }
    return keys;
}

/* The route for deletes has no dry run, but an import needs the same right for each key. */
bool kv_prefix_check_rights(const struct kv_options *options, json_t *sizes, int *code, struct error *error) {
    void *iterator = json_object_iter(sizes);
    while (iterator != NULL) {
        json_t *body = json_object(), *entries = json_array(), *keys = take_keys(sizes, &iterator);
        for (size_t i = 0; i < json_array_size(keys); i++) {
            json_t *entry = json_object();
            json_put(entry, "key", json_incref(json_array_get(keys, i)));
            json_put(entry, "value", json_string(""));
            json_append(entries, entry);
        }
        json_decref(keys);
        json_put(body, "entries", entries);
        json_put(body, "stale", json_true()); /* the rights do not depend on the store */
        json_put(body, "dry_run", json_true());
        json_t *answer = kv_post(options, "/v1/kv/import", body, code, error);
        if (answer == NULL) {
            return false;
        }
        json_decref(answer);
    }
    return true;
}

bool kv_delete_keys(const struct kv_options *options, json_t *keys, int *code, struct error *error) {
    json_t *body = json_object();
    json_put(body, "keys", keys);
    json_put(body, "stale", json_boolean(options->stale));
    json_auto_t *answer = kv_post(options, "/v1/kv/delete", body, code, error);
    return answer != NULL;
}

bool kv_prefix_delete(const struct kv_options *options, json_t *sizes, int *code, struct error *error) {
    void *iterator = options->dry_run ? NULL : json_object_iter(sizes);
    while (iterator != NULL) {
        if (!kv_delete_keys(options, take_keys(sizes, &iterator), code, error)) {
            return false;
        }
    }
    return true;
}

/* ---- Reports ---- */

void kv_prefix_print_deleted(const struct kv_options *options, json_t *sizes) {
    char count[HUMAN_TEXT_SIZE];
    const size_t total = json_object_size(sizes);
    printf("%s %s %s\n", options->dry_run ? "would delete" : "deleted", human_count(count, total), kv_noun(total));
    void *iterator = options->dry_run ? json_object_iter(sizes) : NULL;
    for (size_t i = 0; iterator != NULL && i < KV_KEYS_SHOWN; i++) {
        char *key = printable_copy(json_object_iter_key(iterator));
        printf("  %s\n", key);
        free(key);
        iterator = json_object_iter_next(sizes, iterator);
    }
    if (iterator != NULL) {
        printf("  and %s more, which --json lists\n", human_count(count, total - KV_KEYS_SHOWN));
    }
}

void kv_prefix_put_deleted(json_t *result, const struct kv_options *options, json_t *sizes) {
    json_put(result, "deleted", json_count(json_object_size(sizes)));
    if (options->dry_run) {
        json_t *keys = json_array();
        for (void *each = json_object_iter(sizes); each != NULL; each = json_object_iter_next(sizes, each)) {
            json_append(keys, json_string(json_object_iter_key(each)));
        }
        json_put(result, "deleted_keys", keys);
    }
}
