/* `selkie kv set`, `delete` and `import`. */
#include "agent/client/kv.h"
#include "agent/client/kv_export_file.h"
#include "agent/client/member_list.h"
#include "agent/kv/entry.h"
#include "cli/human.h"
#include "cli/printable.h"
#include "cli/text_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum {
    EXPORT_MAX_MIB = 2000,     /* jansson counts positions in an int */
    BATCH_SIZE_MAX = 60 << 10, /* the body of a request has at most 64 KiB */
    ENTRY_SYNTAX_SIZE = 80,    /* the names of an entry's fields, and its TTL */
    SKIPS_SHOWN = 20
};

static void print_warning_of(const json_t *answer) {
    const char *warning = json_string_value(json_object_get(answer, "warning"));
    if (warning != NULL) {
        fprintf(stderr, "selkie kv: warning: %s\n", warning);
    }
}

/* ---- set and delete ---- */

static int send_write(const struct kv_options *options, const char *target, json_t *body, struct error *error) {
    int code;
    json_put(body, "ephemeral", json_boolean(options->ephemeral));
    json_put(body, "wait", json_boolean(options->wait));
    json_t *answer = client_request(&options->common, "POST", target, body, &code, error);
    if (answer == NULL) {
        return code;
    }
    print_warning_of(answer);
    if (options->common.json) {
        json_print(stdout, json_incref(answer));
    }
    json_decref(answer);
    return EXIT_SUCCESS;
}

/* Reads one byte more than a value may have, so that endless input is refused at once. */
static bool read_value_word(struct kv_value *value, const char *word, struct error *error) {
    if (strcmp(word, "-") == 0) {
        value->size = fread(value->bytes, 1, sizeof value->bytes, stdin);
        return ferror(stdin) ? error_set(error, "standard input: %s", strerror(errno))
                             : kv_value_check_size(value->size, error);
    }
    value->size = strlen(word);
    snprintf(value->bytes, sizeof value->bytes, "%s", word);
    return kv_value_check_size(value->size, error);
}

/* Requests carry values in base64, because the escapes of JSON could make a value too large for a request. */
int kv_action_set(const struct kv_options *options, const char *const *words, struct error *error) {
    static struct kv_value value;
    if (!kv_key_check_writable(words[0], error) || !read_value_word(&value, words[1], error)) {
        return EXIT_USAGE;
    }
    json_t *body = json_object();
    json_put(body, "key", json_string(words[0]));
    kv_value_put_base64(body, value.bytes, value.size);
    json_put(body, "ttl_s", options->ttl_us > 0 ? json_seconds(options->ttl_us) : json_null());
    return send_write(options, "/v1/kv/set", body, error);
}

int kv_action_delete(const struct kv_options *options, const char *const *words, struct error *error) {
    if (!kv_key_check_writable(words[0], error)) {
        return EXIT_USAGE;
    }
    json_t *body = json_object();
    json_put(body, "key", json_string(words[0]));
    return send_write(options, "/v1/kv/delete", body, error);
}

/* ---- import ---- */

/* One pass over the entries of a file. */
struct import_pass {
    const json_t *entries;
    bool is_dry_run;
    size_t next;                /* the index of the first entry that has not been sent */
    uint64_t imported;          /* entries */
    json_t *skips;              /* collects the key and the reason of each skipped entry; NULL in a dry run */
    uint64_t growth, available; /* bytes */
};

/* Returns as many of the next entries as fit into a request. */
static json_t *take_batch(struct import_pass *pass) {
    static struct kv_write write;
    json_t *batch = json_array();
    size_t size = 0;
    for (; pass->next < json_array_size(pass->entries) && json_array_size(batch) < KV_IMPORT_ENTRIES_MAX;
         pass->next++) {
        struct error ignored; /* kv_export_parse has checked the entry */
        (void)kv_write_read(&write, json_array_get(pass->entries, pass->next), &ignored);
        size += ENTRY_SYNTAX_SIZE + 2 * strlen(write.key) + write.value.size * 4 / 3;
        if (size > BATCH_SIZE_MAX) {
            break;
        }
        json_t *entry = json_object();
        json_put(entry, "key", json_string(write.key));
        kv_value_put_base64(entry, write.value.bytes, write.value.size);
        if (write.ttl_us > 0) {
            json_put(entry, "ttl_s", json_seconds(write.ttl_us));
        }
        if (write.is_ephemeral) {
            json_put(entry, "ephemeral", json_true());
        }
        json_append(batch, entry);
    }
    return batch;
}

static uint64_t count_in(const json_t *answer, const char *field) {
    return (uint64_t)json_integer_value(json_object_get(answer, field));
}

/* Only the last request waits: a member's writes are stored and replicated in order. */
static bool send_batches(const struct kv_options *options, struct import_pass *pass, int *code, struct error *error) {
    bool is_last = false;
    while (!is_last) {
        json_t *body = json_object();
        json_put(body, "entries", take_batch(pass));
        is_last = pass->next == json_array_size(pass->entries);
        json_put(body, "stale", json_boolean(options->stale));
        json_put(body, "dry_run", json_boolean(pass->is_dry_run));
        json_put(body, "wait", json_boolean(options->wait && is_last && !pass->is_dry_run));
        json_t *answer = client_request(&options->common, "POST", "/v1/kv/import", body, code, error);
        if (answer == NULL) {
            return false;
        }
        pass->imported += count_in(answer, "imported");
        const json_t *skips = json_object_get(answer, "skipped_entries");
        for (size_t i = 0; pass->skips != NULL && i < json_array_size(skips); i++) {
            json_append(pass->skips, json_incref(json_array_get(skips, i)));
        }
        print_warning_of(answer);
        pass->growth += count_in(answer, "growth");
        pass->available = count_in(answer, "available");
        json_decref(answer);
    }
    return true;
}

static bool check_capacity(const struct kv_options *options, const struct import_pass *dry_run, struct error *error) {
    char growth[HUMAN_TEXT_SIZE], available[HUMAN_TEXT_SIZE], limit[HUMAN_TEXT_SIZE];
    int code;
    if (dry_run->growth <= dry_run->available) {
        return true;
    }
    json_t *agent = client_request(&options->common, "GET", "/v1/agent", NULL, &code, error);
    if (agent != NULL) {
        error_set(error,
                  "nothing was imported: the entries need %s bytes, and the store has %s left below its limit of %s "
                  "(--kv-size)",
                  human_count(growth, dry_run->growth), human_count(available, dry_run->available),
                  human_count(limit, count_in(json_object_get(agent, "kv"), "limit")));
    }
    json_decref(agent);
    return false;
}

static void print_skips(const json_t *skips) {
    char count[HUMAN_TEXT_SIZE];
    const size_t total = json_array_size(skips);
    printf("skipped %s %s\n", human_count(count, total), total == 1 ? "entry" : "entries");
    for (size_t i = 0; i < total && i < SKIPS_SHOWN; i++) {
        char *key = printable_copy(member_text(json_array_get(skips, i), "key"));
        printf("  %s: %s\n", key, member_text(json_array_get(skips, i), "reason"));
        free(key);
    }
    if (total > SKIPS_SHOWN) {
        printf("  and %s more, which --json lists\n", human_count(count, total - SKIPS_SHOWN));
    }
}

static void print_import_result(const struct kv_options *options, const struct import_pass *pass) {
    char count[HUMAN_TEXT_SIZE];
    if (options->common.json) {
        json_t *result = json_object();
        json_put(result, "imported", json_count(pass->imported));
        json_put(result, "skipped", json_count(json_array_size(pass->skips)));
        json_put(result, "skipped_entries", json_incref(pass->skips));
        json_print(stdout, result);
        return;
    }
    printf("imported %s %s\n", human_count(count, pass->imported), pass->imported == 1 ? "entry" : "entries");
    if (json_array_size(pass->skips) > 0) {
        print_skips(pass->skips);
    }
}

static int import_entries(const struct kv_options *options, const json_t *entries, struct error *error) {
    struct import_pass dry_run = {.entries = entries, .is_dry_run = true}, pass = {.entries = entries};
    int code = EXIT_FAILURE;
    if (!send_batches(options, &dry_run, &code, error) || !check_capacity(options, &dry_run, error)) {
        return code;
    }
    pass.skips = json_array();
    if (send_batches(options, &pass, &code, error)) {
        print_import_result(options, &pass);
        code = EXIT_SUCCESS;
    } else {
        error_prefix(error, "the import may be incomplete, and can be repeated: ");
    }
    json_decref(pass.skips);
    return code;
}

int kv_action_import(const struct kv_options *options, const char *const *words, struct error *error) {
    char *text = text_file_read_large(words[0], EXPORT_MAX_MIB, error);
    if (text == NULL) {
        return EXIT_USAGE;
    }
    json_t *entries = kv_export_parse(text, error);
    free(text);
    if (entries == NULL) {
        error_prefix(error, "%s: ", strcmp(words[0], "-") == 0 ? "standard input" : words[0]);
        return EXIT_USAGE;
    }
    int code = import_entries(options, entries, error);
    json_decref(entries);
    return code;
}
