/* `selkie kv set`, `delete`, `init` and `merge`. */
#include "agent/base/kv_entry.h"
#include "cli/human.h"
#include "commands/kv_request.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ---- set and delete ---- */

static int send_write(const struct kv_options *options, const char *target, json_t *body, struct error *error) {
    int code;
    json_put(body, "ephemeral", json_boolean(options->ephemeral));
    json_put(body, "stale", json_boolean(options->stale));
    kv_put_wait(body, options);
    json_t *answer = kv_post(options, target, body, &code, error);
    if (answer == NULL) {
        return code;
    }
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
    if (words[1][0] == '@' && access(words[1] + 1, F_OK) == 0) { /* Consul and curl would read the file */
        kv_warn("the value is the text with its @, and not the contents of that file: use `selkie kv set KEY - <FILE`");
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

static bool delete_listed(const struct kv_options *options, json_t *sizes, int *code, struct error *error) {
    if (!kv_prefix_check_rights(options, sizes, code, error)) {
        return false;
    }
    /* An earlier attempt may have deleted the entries only in the agent's memory. Then even an empty delete fails. */
    if (json_object_size(sizes) == 0 && !options->dry_run && !kv_delete_keys(options, json_array(), code, error)) {
        return false;
    }
    if (!kv_prefix_delete(options, sizes, code, error)) {
        error_prefix(error, "the delete is incomplete, and can be repeated: ");
        return false;
    }
    if (options->common.json) {
        json_t *result = json_object();
        kv_prefix_put_deleted(result, options, sizes);
        json_print(stdout, result);
    } else {
        kv_prefix_print_deleted(options, sizes);
    }
    return kv_confirm(options, code, error);
}

int kv_action_delete_prefix(const struct kv_options *options, const char *const *words, struct error *error) {
    const char *prefix = words[0];
    int code = EXIT_USAGE;
    if (!kv_prefix_check_deletable(options, prefix, error)) {
        return code;
    }
    json_t *sizes = kv_prefix_list(options, prefix, &code, error);
    if (sizes == NULL) {
        return code;
    }
    if (json_object_size(sizes) == 0) {
        (void)kv_warn_of_wildcard(prefix);
    }
    const bool is_deleted = delete_listed(options, sizes, &code, error);
    json_decref(sizes);
    return is_deleted ? EXIT_SUCCESS : code;
}

/* ---- init ---- */

int kv_action_init(const struct kv_options *options, const char *const *words, struct error *error) {
    (void)words;
    return client_post(&options->common, "/v1/kv/init", json_object(), error);
}

/* ---- merge ---- */

/* The agent reads the file, and has another working directory. Returns NULL after an error. */
static json_t *describe_absolute_path(const char *path, struct error *error) {
    char directory[PATH_MAX];
    if (strcmp(path, "-") == 0 || *path == '\0') {
        error_set(error,
                  "the path of a store's file is expected: the agent reads it, so standard input is not possible");
        return NULL;
    }
    if (*path != '/' && getcwd(directory, sizeof directory) == NULL) {
        error_set(error, "the working directory: %s", strerror(errno));
        return NULL;
    }
    json_t *absolute = *path == '/' ? json_string(path) : json_pack("s++", directory, "/", path);
    if (absolute == NULL) {
        error_set(error, "%s: a path in UTF-8 is expected", path);
    }
    return absolute;
}

enum { MERGE_TIMEOUT_S = 600 }; /* a small machine verifies only a few thousand signatures per second */

int kv_action_merge(const struct kv_options *options, const char *const *words, struct error *error) {
    char count[HUMAN_TEXT_SIZE];
    int code = EXIT_USAGE;
    json_t *path = describe_absolute_path(words[0], error);
    if (path == NULL) {
        return code;
    }
    json_t *body = json_object();
    json_put(body, "path", path);
    struct kv_options slow = *options;
    slow.common.wait_s = MERGE_TIMEOUT_S;
    json_t *answer = kv_post(&slow, "/v1/kv/merge", body, &code, error);
    if (answer == NULL) {
        return code;
    }
    const uint64_t entries = json_count_of(answer, "entries");
    if (options->common.json) {
        json_print(stdout, json_incref(answer));
    } else {
        printf("merged the file: the store now has %s %s\n", human_count(count, entries), kv_noun(entries));
    }
    json_decref(answer);
    return EXIT_SUCCESS;
}
