#include "agent/checks/curl.h"

#include "agent/programs/environment.h"
#include "agent/supervisor/executable.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Exit statuses of curl. */
enum { CURL_CANNOT_CONNECT = 7, CURL_MALFORMED_REPLY = 8, CURL_HTTP2_STREAM = 92 };

/* The caller judges the head as it does for HTTP, so curl must not judge how the body is framed. The rate limits what an
 * endless body costs until the caller gives up on it. curl follows no redirects unless asked to. */
static const char fixed_options[] =
    "silent\nshow-error\ngloboff\npath-as-is\nproto = \"=https\"\nnoproxy = \"*\"\nraw\nignore-content-length\n"
    "header = \"Connection: close\"\nlimit-rate = 4M\noutput = /dev/null\ndump-header = -";

struct curl {
    struct curl_observer observer;
    char *options;
    struct environment environment;
};

const char *curl_check(void) {
    return executable_find("curl") == 0
               ? NULL
               : "HTTPS checks need the program curl, which is not installed: install it, or use a TCP or TTL check";
}

/* Appends a line to curl's configuration. The value has no control characters. */
static void put_option(char **options, const char *name, const char *value) {
    char *quoted = memory_zeroed(2 * strlen(value) + sizeof "\"\"", 1), *end = quoted;
    for (*end++ = '"'; *value != '\0'; *end++ = *value++) {
        if (*value == '"' || *value == '\\') {
            *end++ = '\\';
        }
    }
    *end = '"';
    memory_append(options, "\n", name);
    memory_append(options, " = ", quoted);
    free(quoted);
}

static void put_header(char **options, const char *name, const char *value) {
    bool is_empty = value[strspn(value, " ")] == '\0'; /* to curl, "Name:" means no such header */
    char *line = memory_copy(name);
    memory_append(&line, is_empty ? "" : ": ", is_empty ? ";" : value);
    put_option(options, "header", line);
    free(line);
}

static void put_url(char **options, const struct target *target, const char *name) {
    size_t size = sizeof "https:///" + strlen(name) + target->path_length;
    char *url = memory_resize(NULL, size, 1);
    snprintf(url, size, "https://%s%s%.*s", name, target->path[0] == '/' ? "" : "/", (int)target->path_length,
             target->path);
    put_option(options, "url", url);
    free(url);
}

static char *make_options(const struct target *target, const char *name, const struct sockaddr_storage *address) {
    char *options = memory_copy(fixed_options);
    char ip[SELKIE_INET_TEXT_SIZE] = "", text[sizeof "::[]:65535" + sizeof ip];
    bool is_v6 = address->ss_family == AF_INET6;
    (void)(is_v6 ? uv_ip6_name((const struct sockaddr_in6 *)address, ip, sizeof ip)
                 : uv_ip4_name((const struct sockaddr_in *)address, ip, sizeof ip));
    snprintf(text, sizeof text, is_v6 ? "::[%s]:%u" : "::%s:%u", ip, target->port);
    put_option(&options, "connect-to", text);
    snprintf(text, sizeof text, "%.3f", 0.9 * (double)target->options.timeout_ms / 1000); /* before the agent's */
    put_option(&options, "max-time", text);
    memory_append(&options, "\n", strcmp(target->options.method, "HEAD") == 0 ? "head" : "");
    memory_append(&options, "\n", strcmp(target->options.verify_tls, "no") == 0 ? "insecure" : "");
    target_put_headers(target, &options, put_header);
    put_url(&options, target, name);
    return options;
}

static void on_curl_printed(void *context, const char *bytes, size_t size) {
    const struct curl *curl = context;
    curl->observer.printed(curl->observer.context, bytes, size);
}

static void on_curl_ended(void *context, const struct program_end *end) {
    struct curl *curl = context;
    const struct curl_end result = {
        .error = end->error,
        .is_unreachable = end->exit_code == CURL_CANNOT_CONNECT,
        .refused_header = end->exit_code == CURL_MALFORMED_REPLY || end->exit_code == CURL_HTTP2_STREAM,
        .failure = end->output->error[0] != '\0' ? end->output->error : "closed the connection without a response"};
    curl->observer.ended(curl->observer.context, &result);
    environment_free(&curl->environment);
    free(curl->options);
    free(curl);
}

/* The options go to standard input, because every user can read a command line. -q must come first: it keeps curl from
 * reading ~/.curlrc. The environment may name certificate authorities, as in CURL_CA_BUNDLE. */
struct program_run *curl_start(uv_loop_t *loop, const struct target *target, const char *name,
                               const struct sockaddr_storage *address, struct curl_observer observer) {
    static char words[][sizeof "--config"] = {"curl", "-q", "--config", "-"};
    static char *arguments[] = {words[0], words[1], words[2], words[3], NULL};
    struct curl *curl = memory_zeroed(1, sizeof *curl);
    *curl = (struct curl){.observer = observer, .environment = environment_make("")};
    environment_replace(&curl->environment, "LC_ALL", "C"); /* or curl may expect a decimal comma in max-time */
    curl->options = make_options(target, name, address);
    const struct program program = {.arguments = arguments,
                                    .environment = curl->environment.variables,
                                    .input = curl->options,
                                    .input_size = strlen(curl->options),
                                    .printed = on_curl_printed,
                                    .ends_children = true,
                                    .ended = on_curl_ended,
                                    .context = curl};
    return program_start(loop, &program);
}
