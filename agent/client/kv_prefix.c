#include "agent/client/kv_prefix.h"

#include "agent/client/kv_request.h"
#include "agent/client/member_list.h"
#include "agent/kv/entry.h"
#include "cli/human.h"
#include "cli/printable.h"

#include <stdlib.h>
#include <string.h>

bool kv_prefix_check_deletable(const struct kv_options *options, const char *prefix, struct error *error) {
    if (*prefix == '\0') { /* often an unset shell variable */
        return options->force || error_set(error, "the prefix is empty, so it matches all keys: add --force to go on");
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
    const char *key = member_text(entry, "key");
    if (kv_key_is_reserved(key)) {
        selection->reserved_count++;
    } else if (json_is_true(json_object_get(entry, "ephemeral"))) {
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

/* Returns as many of the next keys as fit into a request, and advances the iterator. */
static json_t *take_keys(json_t *sizes, void **iterator) {
    json_t *keys = json_array();
    size_t size = 0;
    while (*iterator != NULL && json_array_size(keys) < KV_BATCH_ENTRIES_MAX) {
        const char *key = json_object_iter_key(*iterator);
        size += 2 * strlen(key) + sizeof "\"\","; /* a character may need an escape */
        if (size > KV_BATCH_SIZE_MAX) {
            break;
        }
        json_append(keys, json_string(key));
        *iterator = json_object_iter_next(sizes, *iterator);
    }
    return keys;
}

bool kv_prefix_delete(const struct kv_options *options, json_t *sizes, int *code, struct error *error) {
    void *iterator = options->dry_run ? NULL : json_object_iter(sizes);
    while (iterator != NULL) {
        json_t *body = json_object();
        json_put(body, "keys", take_keys(sizes, &iterator));
        json_t *answer = kv_post(options, "/v1/kv/delete", body, code, error);
        if (answer == NULL) {
            return false;
        }
        json_decref(answer);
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
