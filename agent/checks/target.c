#include "agent/checks/target.h"

#include "agent/base/address_text.h"
#include "agent/base/redact.h"
#include "agent/supervisor/executable.h"
#include "base/host_port.h"
#include "base/minmax.h"
#include "cli/memory.h"
#include "cli/plain_text.h"
#include "cli/value.h"
#include "cli/words.h"
#include "selkie/selkie.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <uv.h>

#define BLANKS " \t"
#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

enum { HTTP_PORT_OF_URLS = 80, HTTPS_PORT_OF_URLS = 443 };

/* ---- Hosts ---- */

static bool is_text(const char *text, const char *known) {
    return text[0] != '\0' && text[strspn(text, known)] == '\0';
}

/* `parts` are those of `text`. */
static bool read_host(const char *text, struct host_port parts, char host[TARGET_HOST_SIZE], struct error *error) {
    const int length = (int)parts.host_length;
    if (length >= TARGET_HOST_SIZE) {
        return error_set(error, "a host name has at most %d bytes", TARGET_HOST_SIZE - 1);
    }
    snprintf(host, TARGET_HOST_SIZE, "%.*s", length, parts.host);
    const bool has_brackets = parts.host != text;
    if (!is_text(host, has_brackets ? DIGITS LETTERS ":.%" : DIGITS LETTERS "-._")) {
        return error_set(error, "\"%s\" is not a host: a name or an address is expected, as in localhost or [::1]",
                         host);
    }
    return true;
}

/* Parses `localhost:8080`. A `default_port` of 0 means that the port is required. `:8080` and the empty text
 * leave what they lack to the instance. */
static bool read_host_port(struct target *target, const char *text, size_t length, uint16_t default_port,
                           struct error *error) {
    if (strcspn(text, " \t?#=") < length) { /* not quoted, because the rest may be a secret */
        return error_set(error, "unexpected text after \"%.*s\": HOST:PORT is expected", redact_length(text), text);
    }
    if (length == 0) {
        return true;
    }
    char *authority = memory_copy_part(text, length);
    const struct host_port parts = host_port_split(authority);
    bool good = true;
    target->port = default_port;
    if (parts.port != NULL) {
        good = address_text_read_port(parts.port, &target->port, error);
    } else if (default_port == 0) {
        good = error_set(error, "\"%s\" has no port: tcp:HOST:PORT is expected", authority);
    }
    good = good && (parts.host_length == 0 || read_host(authority, parts, target->host, error));
    free(authority);
    return good;
}

/* ---- Options ---- */

/* Returns the length of NAME if the text begins with NAME=, and otherwise 0. */
static size_t option_name_length(const char *text) {
    size_t length = strspn(text, LETTERS "-");
    return text[length] == '=' ? length : 0;
}

static bool begins_with_known_option(const char *text) {
    size_t length = option_name_length(text);
    INSTANCE_OPTIONS_EACH (option, ON_CHECK_LINE) {
        const char *word = check_option_word(option);
        if (strlen(word) == length && strncmp(text, word, length) == 0) {
            return true;
        }
    }
    return false;
}

/* Parses NAME=VALUE, and advances *rest to the next word. */
static bool read_option(struct check_options *options, const char **rest, struct error *error) {
    const size_t name_length = option_name_length(*rest);
    if (name_length == 0) {
        return error_set(error, "unexpected text after an option: NAME=VALUE is expected, as in timeout=2s");
    }
    struct word word;
    (void)word_next(rest, &word);
    *rest += plain_blanks(*rest);
    char *name = word_unquote(word, 1, error);
    if (name == NULL) {
        return false;
    }
    name[name_length] = '\0';
    bool good = check_options_set(options, name, name + name_length + 1, error);
    if (!good && begins_with_known_option(word.text)) {
        error_prefix(error, "%s: ", name);
    }
    free(name);
    return good;
}

/* Parses the options after a TCP or HTTP target, and sets *length to that of the target. Text that is no option stays
 * part of the target, whose parser explains the mistake. */
static bool read_last_options(struct check_options *options, const char *text, size_t *length, struct error *error) {
    *length = strcspn(text, BLANKS);
    const char *rest = text + *length + strspn(text + *length, BLANKS);
    if (*rest != '\0' && option_name_length(rest) == 0) {
        *length = strlen(text);
        return true;
    }
    while (*rest != '\0') {
        if (!read_option(options, &rest, error)) {
            return false;
        }
    }
    return true;
}

/* ---- Kinds ---- */

static bool read_tcp(struct target *target, const char *authority, struct error *error) {
    size_t length;
    target->kind = CHECK_TCP;
    if (!read_last_options(&target->options, authority, &length, error)) {
        return false;
    }
    if (memchr(authority, '@', length) != NULL) {
        return error_set(error, "a TCP check takes no user name: tcp:HOST:PORT is expected");
    }
    target->is_port_only = length > 0 && strspn(authority, DIGITS) == length;
    if (!target->is_port_only) {
        return read_host_port(target, authority, length, 0, error);
    }
    char *port = memory_copy_part(authority, length);
    bool good = address_text_read_port(port, &target->port, error);
    free(port);
    return good;
}

static uint16_t default_http_port(const struct target *target) {
    return target->uses_tls ? HTTPS_PORT_OF_URLS : HTTP_PORT_OF_URLS;
}

static bool read_http(struct target *target, const char *authority, struct error *error) {
    size_t url_length;
    target->kind = CHECK_HTTP;
    if (!read_last_options(&target->options, authority, &url_length, error)) {
        return false;
    }
    size_t path_at = strcspn(authority, "/?#"), fragment_at = strcspn(authority, "#");
    size_t length = min_size(path_at, url_length);
    target->path = authority + length;
    target->path_length = min_size(fragment_at, url_length) - length;
    for (size_t i = 0; i < target->path_length; i++) {
        unsigned char c = (unsigned char)target->path[i];
        if (c <= ' ' || c > '~') {
            return error_set(error, "the URL has a character that must be percent-encoded, such as %%20 for a space");
        }
    }
    const uint16_t default_port = default_http_port(target);
    if (memchr(authority, '@', length) == NULL && read_host_port(target, authority, length, default_port, error)) {
        return true;
    }
    if (strchr(authority, '@') !=
        NULL) { /* a password with a slash looks like a wrong port, which the error would quote */
        return error_set(error, "credentials in the URL are not supported: use a program, such as curl -fsS URL");
    }
    return false;
}

/* The path is the name of the service, after a slash. gRPC has no default port. */
static bool read_grpc(struct target *target, const char *authority, struct error *error) {
    size_t url_length;
    target->kind = CHECK_GRPC;
    if (!read_last_options(&target->options, authority, &url_length, error)) {
        return false;
    }
    const size_t length = min_size(strcspn(authority, "/"), url_length);
    if (length + 1 < url_length) {
        target->path = authority + length;
        target->path_length = url_length - length;
        if (!check_validate_grpc_service(target->path + 1, target->path_length - 1, error)) {
            return false;
        }
    }
    char *host = memory_copy_part(authority, length);
    const bool is_complete = length == 0 || (host_port_split(host).port != NULL && strchr(host, '@') == NULL);
    free(host);
    if (!is_complete) {
        return error_set(error, "a gRPC check needs HOST:PORT, or HOST:PORT/SERVICE");
    }
    return read_host_port(target, authority, length, 0, error);
}

static bool read_ttl(struct target *target, const char *text, struct error *error) {
    uint64_t us = 0;
    target->kind = CHECK_TTL;
    bool good = parse_duration(text, &us, error);
    target->ttl_ms = us / 1000;
    return good && (target->ttl_ms >= TARGET_TTL_MIN_MS || error_set(error, "a TTL of at least 1s is expected"));
}

static bool read_program(struct target *target, const char *text, struct error *error) {
    target->kind = CHECK_PROGRAM;
    target->program = text;
    if (is_text(text, DIGITS)) {
        return error_set(error, "\"%s\" is not a program: did you mean tcp:%s?", text, text);
    }
    if (strchr("\"'", text[0]) != NULL && strncmp(text + 1 + strspn(text + 1, LETTERS), "://", strlen("://")) == 0) {
        return error_set(error, "a program is expected in quotes: write the URL without quotes");
    }
    return invocation_validate(text, error);
}

/* Returns what follows the prefix, or NULL if the text does not start with it. */
static const char *skip_prefix(const char *text, const char *beginning) {
    size_t length = strlen(beginning);
    return strncasecmp(text, beginning, length) == 0 ? text + length : NULL;
}

static bool read_kind(struct target *target, const char *text, struct error *error) {
    const char *rest;
    if (text[strspn(text, " ")] == '\0') {
        return error_set(error, "a program, tcp:HOST:PORT or http://HOST:PORT/PATH is expected");
    }
    if ((rest = skip_prefix(text, "ttl:")) != NULL) {
        return read_ttl(target, rest, error);
    }
    if ((rest = skip_prefix(text, "grpcs://")) != NULL) {
        target->uses_tls = true;
        return read_grpc(target, rest, error);
    }
    if ((rest = skip_prefix(text, "grpc://")) != NULL) {
        return read_grpc(target, rest, error);
    }
    if ((rest = skip_prefix(text, "https://")) != NULL) {
        target->uses_tls = true;
        return read_http(target, rest, error);
    }
    if ((rest = skip_prefix(text, "http://")) != NULL) {
        return read_http(target, rest, error);
    }
    if (skip_prefix(text, "http:/") != NULL) {
        return read_http(target, text + strlen("http:"), error);
    }
    if ((rest = skip_prefix(text, "tcp://")) != NULL || (rest = skip_prefix(text, "tcp:")) != NULL) {
        /* `tcp:$PORT` with an empty variable must not check another port. */
        return strcspn(rest, BLANKS) > 0 ? read_tcp(target, rest, error)
                                         : error_set(error, "\"\" has no port: tcp:HOST:PORT is expected");
    }
    if ((rest = skip_prefix(text, "tcp")) != NULL && strcspn(rest, BLANKS) == 0) {
        return read_tcp(target, rest, error);
    }
    return read_program(target, text, error);
}

bool target_read(struct target *target, const char *text, struct error *error) {
    *target = (struct target){.path = "", .initial_state = STATUS_STARTING};
    while (begins_with_known_option(text)) {
        if (!read_option(&target->options, &text, error)) {
            return false;
        }
    }
    if (!read_kind(target, text, error)) {
        return false;
    }
    const struct instance_option *unsuited = check_options_find_unsuited(&target->options, target->kind);
    if (unsuited != NULL) {
        return error_set(error, "the option %s only applies to HTTP%s checks", check_option_word(unsuited),
                         unsuited->suits(CHECK_GRPC) ? " and gRPC" : "");
    }
    return true;
}

/* ---- Using ---- */

/* A check connects to what clients connect to. Another port of the machine, such as that of a management interface,
 * often listens only on loopback. */
void target_resolve(struct target *target, const struct target_instance *instance) {
    uint16_t port = selkie_inet_port(&instance->address);
    bool is_other_port = target->is_port_only && target->port != port;
    target->instance_port = port;
    target->port = target->port != 0 ? target->port : port;
    if (target->host[0] != '\0') {
        return;
    }
    if (instance->host != NULL && instance->host[0] != '\0') {
        snprintf(target->host, sizeof target->host, "%s", instance->host);
    } else if (instance->has_own_address || !(instance->is_behind_nat || is_other_port)) {
        (void)address_text_format_ip(&instance->address, target->host);
    } else {
        memcpy(target->host, "localhost", sizeof "localhost");
    }
}

const char *target_authority(const struct target *target, char text[TARGET_AUTHORITY_SIZE]) {
    return address_text_join(text, TARGET_AUTHORITY_SIZE, target->host, target->port);
}

bool target_validate_host(const struct target *target, struct error *error) {
    if (host_port_is_mistyped_ip(target->host, strlen(target->host))) {
        return error_set(error,
                         "\"%s\" is not an IP address: four numbers from 0 to 255 without leading zeros are expected",
                         target->host);
    }
    return true;
}

bool target_refuses_address(const struct sockaddr_storage *address) {
    const struct in6_addr *v6 = &((const struct sockaddr_in6 *)address)->sin6_addr;
    const uint8_t *v4 = (const uint8_t *)&((const struct sockaddr_in *)address)->sin_addr;
    if (address->ss_family == AF_INET6) {
        if (!IN6_IS_ADDR_V4MAPPED(v6)) {
            return IN6_IS_ADDR_LINKLOCAL(v6) || IN6_IS_ADDR_MULTICAST(v6);
        }
        v4 = v6->s6_addr + 12;
    }
    const bool is_link_local = v4[0] == 169 && v4[1] == 254;
    const bool is_multicast = v4[0] >= 224 && v4[0] <= 239;
    return is_link_local || is_multicast;
}

bool target_has_refused_host(const struct target *target) {
    struct sockaddr_storage address;
    return (uv_ip4_addr(target->host, 0, (struct sockaddr_in *)&address) == 0 ||
            uv_ip6_addr(target->host, 0, (struct sockaddr_in6 *)&address) == 0) &&
           target_refuses_address(&address);
}

const char *target_method(const struct target *target) {
    return target->options.method[0] != '\0' ? target->options.method : "GET";
}

char *target_request_path(const struct target *target) {
    const size_t size = sizeof "/" + target->path_length;
    char *path = memory_resize(NULL, size, 1);
    snprintf(path, size, "%s%.*s", target->path[0] == '/' ? "" : "/", (int)target->path_length, target->path);
    return path;
}

/* Like browsers and curl, this omits the default port of the scheme: proxies select a site by the exact header. */
static const char *host_header(const struct target *target, char text[TARGET_AUTHORITY_SIZE]) {
    if (target->options.host[0] != '\0') {
        return target->options.host;
    }
    (void)target_authority(target, text);
    if (target->port == default_http_port(target)) {
        *strrchr(text, ':') = '\0';
    }
    return text;
}

void target_put_headers(const struct target *target, void *out,
                        void (*put)(void *out, const char *name, const char *value)) {
    char text[TARGET_AUTHORITY_SIZE];
    bool has_agent = false, has_accept = false;
    const char *name;
    json_t *values;
    put(out, "Host", host_header(target, text));
    json_object_foreach(target->headers, name, values) {
        has_agent = has_agent || strcasecmp(name, "User-Agent") == 0;
        has_accept = has_accept || strcasecmp(name, "Accept") == 0;
        for (size_t i = 0; strcasecmp(name, "Host") != 0 && i < json_array_size(values); i++) {
            put(out, name, json_string_value(json_array_get(values, i)));
        }
    }
    if (!has_agent) {
        snprintf(text, sizeof text, "selkie/%s", selkie_version());
        put(out, "User-Agent", text);
    }
    if (!has_accept) {
        put(out, "Accept", "*/*");
    }
}

size_t target_query_offset(const struct target *target) {
    const char *query = memchr(target->path, '?', target->path_length);
    return query != NULL ? (size_t)(query - target->path) : target->path_length;
}

struct invocation target_invocation(const struct target *target) {
    return target->words != NULL ? invocation_from_list(target->words) : invocation_make(target->program, false);
}

static char *name_program(const struct target *target) {
    struct invocation invocation = target_invocation(target);
    char *name = memory_copy(invocation.name);
    invocation_free(&invocation);
    return name;
}

static char *name_server(const struct target *target, const char *scheme) {
    char authority[TARGET_AUTHORITY_SIZE];
    size_t length = target_query_offset(target);
    size_t size = strlen(scheme) + sizeof authority + length;
    char *name = memory_resize(NULL, size, 1);
    snprintf(name, size, "%s%s%.*s", scheme, target_authority(target, authority), (int)length, target->path);
    return name;
}

char *target_public_name(const struct target *target) {
    switch (target->kind) {
    case CHECK_PROGRAM:
        return name_program(target);
    case CHECK_TCP:
        return name_server(target, "tcp:");
    case CHECK_HTTP:
        return name_server(target, target->uses_tls ? "https://" : "http://");
    case CHECK_GRPC:
        return name_server(target, target->uses_tls ? "grpcs://" : "grpc://");
    case CHECK_TTL:
        break;
    }
    return memory_copy("TTL check");
}

/* Returns true for `localhost:8080` and `10.0.0.5:8080/health`. */
static bool looks_like_address(const char *word) {
    char *authority = memory_copy_part(word, strcspn(word, "/"));
    const char *port = host_port_split(authority).port;
    bool does = port != NULL && is_text(port, DIGITS);
    free(authority);
    return does;
}

static const char *find_program_mistake(const struct target *target) {
    struct invocation invocation = target_invocation(target);
    const char *mistake = NULL;
    if (invocation.has_shell_syntax) {
        mistake = SHELL_SYNTAX_ADVICE;
    } else if (looks_like_address(invocation.words[0]) && executable_find(invocation.words[0]) != 0) {
        mistake = "there is no such program: to check an address, put tcp: or http:// before it";
    }
    invocation_free(&invocation);
    return mistake;
}

const char *target_mistake(const struct target *target) {
    return target->program != NULL ? find_program_mistake(target) : NULL;
}

const char *target_problem(const struct target *target) {
    const char *mistake = target_mistake(target);
    if (mistake != NULL || target->program == NULL) {
        return mistake;
    }
    struct invocation invocation = target_invocation(target);
    const char *problem = invocation_check(&invocation);
    invocation_free(&invocation);
    return problem;
}
