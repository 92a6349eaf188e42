#include "agent/checks/target.h"

#include "agent/base/redact.h"
#include "agent/programs/invocation.h"
#include "agent/settings/address_text.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

enum { HTTP_PORT_OF_URLS = 80 };

/* ---- Hosts ---- */

static bool is_text(const char *text, const char *known) {
    return text[0] != '\0' && text[strspn(text, known)] == '\0';
}

/* `[::1]` without the brackets. */
static bool read_host(const char *text, char host[TARGET_HOST_SIZE], struct error *error) {
    size_t length = strlen(text);
    bool has_brackets = length > 2 && text[0] == '[' && text[length - 1] == ']';
    if (has_brackets ? !is_text(text + 1, DIGITS LETTERS ":.%]") : !is_text(text, DIGITS LETTERS "-._")) {
        return error_set(error, "\"%s\" is not a host: a name or an address is expected, as in localhost or [::1]",
                         text);
    }
    if (length >= TARGET_HOST_SIZE) {
        return error_set(error, "a host name has at most %d bytes", TARGET_HOST_SIZE - 1);
    }
    memcpy(host, text + has_brackets, length + 1 - has_brackets);
    host[has_brackets ? length - 2 : length] = '\0';
    return true;
}

/* Parses `localhost:8080`. A `default_port` of 0 means that the port is required. */
static bool read_host_port(struct target *target, const char *text, size_t length, uint16_t default_port,
                           struct error *error) {
    if (strcspn(text, " \t?#=") < length) { /* not quoted, because the rest may be a secret */
        return error_set(error, "unexpected text after \"%.*s\": HOST:PORT is expected", redact_length(text), text);
    }
    char *host = memory_copy_part(text, length);
    const char *port = address_text_port(host);
    bool good = true;
    target->port = default_port;
    if (port != NULL) {
        good = address_text_read_port(port, &target->port, error);
        host[port - host - 1] = '\0';
    } else if (default_port == 0) {
        good = error_set(error, "\"%s\" has no port: tcp:PORT or tcp:HOST:PORT is expected", host);
    }
    good = good && read_host(host, target->host, error);
    free(host);
    return good;
}

/* ---- Kinds ---- */

static bool read_tcp(struct target *target, const char *authority, struct error *error) {
    target->kind = TARGET_TCP;
    if (is_text(authority, DIGITS)) {
        memcpy(target->host, "localhost", sizeof "localhost");
        return address_text_read_port(authority, &target->port, error);
    }
    if (strchr(authority, '@') != NULL) {
        return error_set(error, "a TCP check takes no user name: tcp:PORT or tcp:HOST:PORT is expected");
    }
    return read_host_port(target, authority, strlen(authority), 0, error);
}

static bool read_http(struct target *target, const char *authority, struct error *error) {
    size_t length = strcspn(authority, "/?#");
    target->kind = TARGET_HTTP;
    target->path = authority + length;
    target->path_length = strcspn(target->path, "#");
    for (size_t i = 0; i < target->path_length; i++) {
        unsigned char c = (unsigned char)target->path[i];
        if (c <= ' ' || c > '~') {
            return error_set(error, "the URL has a character that must be percent-encoded, such as %%20 for a space");
        }
    }
    if (memchr(authority, '@', length) == NULL && read_host_port(target, authority, length, HTTP_PORT_OF_URLS, error)) {
        return true;
    }
    if (strchr(authority, '@') !=
        NULL) { /* a password with a slash looks like a wrong port, which the error would quote */
        return error_set(error, "credentials in the URL are not supported: use a program, such as curl -fsS URL");
    }
    return false;
}

static bool read_program(struct target *target, const char *text, struct error *error) {
    target->kind = TARGET_PROGRAM;
    target->program = text;
    if (is_text(text, DIGITS)) {
        return error_set(error, "\"%s\" is not a program: did you mean tcp:%s?", text, text);
    }
    size_t count = invocation_argument_count(text);
    return count <= ARGUMENTS_MAX ||
           error_set(error, "the program has %zu arguments, and the limit is %d", count, ARGUMENTS_MAX);
}

/* Returns what follows the prefix, or NULL if the text does not start with it. */
static const char *skip_prefix(const char *text, const char *beginning) {
    size_t length = strlen(beginning);
    return strncasecmp(text, beginning, length) == 0 ? text + length : NULL;
}

bool target_read(struct target *target, const char *text, struct error *error) {
    const char *authority;
    *target = (struct target){.path = ""};
    if (text[strspn(text, " ")] == '\0') {
        return error_set(error, "a program, tcp:PORT or http://HOST:PORT/PATH is expected");
    }
    if (skip_prefix(text, "https://") != NULL) {
        return error_set(error, "HTTP checks do not support TLS: use a program, such as curl -fsS %.*s",
                         redact_length(text), text);
    }
    if ((authority = skip_prefix(text, "http://")) != NULL) {
        return read_http(target, authority, error);
    }
    if ((authority = skip_prefix(text, "tcp://")) != NULL || (authority = skip_prefix(text, "tcp:")) != NULL) {
        return read_tcp(target, authority, error);
    }
    return read_program(target, text, error);
}
