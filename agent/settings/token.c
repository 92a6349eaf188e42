#include "agent/settings/token.h"

#include "agent/base/secret_access.h"
#include "agent/settings/options.h"
#include "agent/settings/reloadable_file.h"
#include "cli/plain_text.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TOKEN_MIN = 16 };

static bool is_key(const char *text, const struct cluster_keys *keys) {
    struct cluster_keys found;
    struct error ignored;
    const bool is_one = key_file_parse(text, "", &found, &ignored) && cluster_keys_count_shared(&found, keys) > 0;
    sodium_memzero(&found, sizeof found);
    return is_one;
}

static bool check(const char *token, const struct cluster_keys *keys, struct error *error) {
    size_t length = strlen(token);
    for (const char *c = token; *c != '\0'; c++) {
        if (*c <= ' ' || *c > '~') {
            return error_set(error, "one line of printable ASCII characters without spaces is expected");
        }
    }
    if (length < TOKEN_MIN || length >= HTTP_TOKEN_SIZE) {
        return error_set(error, "a token of %d to %d characters is expected: generate one with `selkie keygen`",
                         TOKEN_MIN, HTTP_TOKEN_SIZE - 1);
    }
    return !is_key(token, keys) || error_set(error, "this is an encryption key of the cluster, which must stay secret: "
                                                    "generate a separate token with `selkie keygen`");
}

static bool read_token(const char *setting, const char *path, const struct cluster_keys *keys,
                       char token[HTTP_TOKEN_SIZE], struct error *error) {
    if (path[0] == '\0') {
        token[0] = '\0';
        return true;
    }
    if (access(path, F_OK) != 0) { /* it may be the token itself, and read-only clients see the log */
        return error_set(error, "--%s: %s. A file with the token is expected, not the token itself", setting,
                         strerror(errno));
    }
    char *text = reloadable_file_read(path, error);
    if (text == NULL) {
        error_prefix(error, "--%s: ", setting);
        return false;
    }
    char *trimmed = plain_trimmed(text, strlen(text));
    bool good = check(trimmed, keys, error);
    if (good) {
        memcpy(token, trimmed, strlen(trimmed) + 1);
    } else {
        error_prefix(error, "--%s: %s: ", setting, path);
    }
    sodium_memzero(trimmed, strlen(trimmed));
    free(trimmed);
    sodium_memzero(text, strlen(text));
    free(text);
    return good;
}

static bool read_tokens(const struct agent_options *options, const struct cluster_keys *keys, struct http_tokens *found,
                        struct error *error) {
    if (!read_token("http-token", options->http_token, keys, found->full, error) ||
        !read_token("http-view-token", options->http_view_token, keys, found->view, error) ||
        !read_token("consul-token", options->consul_token, keys, found->consul, error)) {
        return false;
    }
    if (found->view[0] != '\0' && strcmp(found->view, found->full) == 0) {
        return error_set(error,
                         "--http-view-token: %s: this is the token of --http-token, which can read the store: generate "
                         "a separate token with `selkie keygen`",
                         options->http_view_token);
    }
    if (http_token_equals(found->consul, found->full) || http_token_equals(found->consul, found->view)) {
        return error_set(error,
                         "--consul-token: %s: this is a token of --http, which promises read-only access: generate a "
                         "separate token with `selkie keygen`",
                         options->consul_token);
    }
    secret_access_warn(&options->log, options->http_token);
    secret_access_warn(&options->log, options->http_view_token);
    secret_access_warn(&options->log, options->consul_token);
    return true;
}

bool http_tokens_read(const struct agent_options *options, const struct cluster_keys *keys, struct http_tokens *tokens,
                      struct error *error) {
    struct http_tokens found = {"", "", ""};
    const bool good = read_tokens(options, keys, &found, error);
    if (good) {
        *tokens = found;
    }
    sodium_memzero(&found, sizeof found);
    return good;
}
