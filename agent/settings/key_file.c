#include "agent/settings/key_file.h"

#include "agent/settings/reloadable_file.h"
#include "cli/memory.h"
#include "selkie/key_file.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

enum { DIGITS = 2 * SELKIE_KEY_SIZE };

bool cluster_keys_have(const struct cluster_keys *keys, const unsigned char *key) {
    for (size_t i = 0; i < keys->count; i++) {
        if (sodium_memcmp(keys->bytes + i * SELKIE_KEY_SIZE, key, SELKIE_KEY_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

size_t cluster_keys_count_shared(const struct cluster_keys *a, const struct cluster_keys *b) {
    size_t count = 0;
    for (size_t i = 0; i < a->count; i++) {
        if (cluster_keys_have(b, a->bytes + i * SELKIE_KEY_SIZE)) {
            count++;
        }
    }
    return count;
}

bool key_file_parse(const char *text, const char *path, struct cluster_keys *keys, struct error *error) {
    struct selkie_keys found;
    int failed = selkie_keys_read(&found, text, strlen(text));
    *keys = (struct cluster_keys){.count = 0};
    if (failed != 0) {
        /* The package's empty file has the right owner and mode, so the advice writes into it. */
        return found.line > 0
                   ? error_set(error, "%s:%u: %s", path, found.line, found.error)
                   : error_set(error, "%s: there is no key in it: create one with `selkie keygen >%s`", path, path);
    }
    memcpy(keys->bytes, found.bytes, sizeof keys->bytes);
    keys->count = found.count;
    sodium_memzero(&found, sizeof found);
    return true;
}

/* Serf's keys are base64 texts of 16 bytes or more, which can also begin with a slash. */
static bool is_surely_path(const char *text) {
    static const char base64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=";
    if (strchr(text, '.') != NULL) {
        return true;
    }
    const bool may_be_key = strlen(text) >= 22 && text[strspn(text, base64)] == '\0';
    return text[0] == '/' && !may_be_key;
}

bool key_file_may_be_key(const char *path) {
    return !is_surely_path(path) && access(path, F_OK) != 0;
}

static char *read_text(const char *path, struct error *error) {
    if (key_file_may_be_key(path)) {
        error_set(error, "%s. A file with the key is expected, not the key itself", strerror(errno));
        return NULL;
    }
    return reloadable_file_read(path, error);
}

static void free_text(char *text, size_t size) {
    sodium_memzero(text, size);
    free(text);
}

bool key_file_read(const char *path, struct cluster_keys *keys, struct error *error) {
    char *text = read_text(path, error);
    if (text == NULL) {
        return false;
    }
    bool good = key_file_parse(text, path, keys, error);
    free_text(text, strlen(text));
    return good;
}

char *key_file_changed_text(const char *path, const struct selkie_node_key_change *change, struct error *error) {
    struct cluster_keys keys;
    char *text = read_text(path, error);
    if (text == NULL) {
        return NULL;
    }
    size_t old_size = strlen(text), capacity = old_size + SELKIE_KEYS_TEXT_MORE;
    char *changed = memory_resize(NULL, capacity, 1);
    size_t size = selkie_keys_write(changed, capacity, text, old_size, change);
    bool good = key_file_parse(changed, path, &keys, error);
    free_text(text, old_size);
    sodium_memzero(&keys, sizeof keys);
    if (!good) {
        free_text(changed, size);
        return NULL;
    }
    return changed;
}

bool key_file_print_new(FILE *out) {
    unsigned char key[SELKIE_KEY_SIZE];
    char digits[DIGITS + 1];
    if (uv_random(NULL, NULL, key, sizeof key, 0, NULL) != 0) {
        return false;
    }
    sodium_bin2hex(digits, sizeof digits, key, sizeof key);
    fprintf(out, "%s\n", digits);
    sodium_memzero(key, sizeof key);
    sodium_memzero(digits, sizeof digits);
    return true;
}
