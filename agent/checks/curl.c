#include "agent/checks/curl.h"

#include "agent/checks/grpc.h"
#include "agent/programs/environment.h"
#include "agent/supervisor/executable.h"
#include "base/panic.h"
#include "cli/memory.h"
#include "cli/value.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Exit statuses of curl. */
enum {
    CURL_UNKNOWN_OPTION = 2,
    CURL_NOT_BUILT_IN = 4,
    CURL_CANNOT_CONNECT = 7,
    CURL_MALFORMED_REPLY = 8,
    CURL_TIMED_OUT = 28,
    CURL_TLS_HANDSHAKE = 35,
    CURL_BAD_CERTIFICATE = 60,
    CURL_BAD_AUTHORITIES = 77,
    CURL_HTTP2_STREAM = 92
};

enum { CURL_ARGUMENTS_MAX = 40, ROUTE_SIZE = sizeof "::[]:65535" + SELKIE_INET_TEXT_SIZE };

/* The caller judges the head as it does for HTTP, so curl must not judge how the body is framed. The rate limits what
 * an endless body costs until the caller gives up on it. curl follows no redirects unless asked to. */
static const char fixed_options[] =
    "silent\nshow-error\ngloboff\npath-as-is\nproto = \"=https\"\nnoproxy = \"*\"\nraw\nignore-content-length\n"
    "header = \"Connection: close\"\nlimit-rate = 4M\noutput = /dev/null\ndump-header = -";

struct curl {
    struct curl_observer observer;
    char *arguments[CURL_ARGUMENTS_MAX]; /* ends with NULL */
    size_t argument_count;
    char *input;
    char route[ROUTE_SIZE], seconds[VALUE_TEXT_SIZE]; /* the values of connect-to and max-time */
    struct environment environment;
};

const char *curl_check(void) {
    return executable_find("curl") == 0 ? NULL
                                        : "HTTPS and gRPC checks need the program curl, which is not installed: "
                                          "install it, or use a TCP or TTL check";
}

/* ---- Any request ---- */

static void add_argument(struct curl *curl, const char *argument) {
    SELKIE_ASSERT(curl->argument_count + 1 < CURL_ARGUMENTS_MAX);
    curl->arguments[curl->argument_count++] = memory_copy(argument);
}

static bool skips_verification(const struct target *target) {
    return strcmp(target->options.verify_tls, "no") == 0;
}

/* -q must come first: it keeps curl from reading ~/.curlrc. The environment may name certificate authorities, as in
 * CURL_CA_BUNDLE. */
static struct curl *new_curl(const struct target *target, const struct sockaddr_storage *address,
                             struct curl_observer observer) {
    struct curl *curl = memory_zeroed(1, sizeof *curl);
    char ip[SELKIE_INET_TEXT_SIZE] = "";
    const bool is_v6 = address->ss_family == AF_INET6;
    (void)(is_v6 ? uv_ip6_name((const struct sockaddr_in6 *)address, ip, sizeof ip)
                 : uv_ip4_name((const struct sockaddr_in *)address, ip, sizeof ip));
    snprintf(curl->route, sizeof curl->route, is_v6 ? "::[%s]:%u" : "::%s:%u", ip, target->port);
    /* curl times out before the agent does. */
    snprintf(curl->seconds, sizeof curl->seconds, "%.3f", 0.9 * (double)target->options.timeout_ms / 1000);
    curl->observer = observer;
    curl->environment = environment_make("");
    environment_replace(&curl->environment, "LC_ALL", "C"); /* or curl may expect a decimal comma in max-time */
    add_argument(curl, "curl");
    add_argument(curl, "-q");
    return curl;
}

static struct program_run *run_curl(uv_loop_t *loop, struct curl *curl, struct program program) {
    program.arguments = curl->arguments;
    program.environment = curl->environment.variables;
    program.input = curl->input;
    program.ends_children = true;
    program.context = curl;
    return program_start(loop, &program);
}

static void finish_curl(struct curl *curl, const struct program_end *end, const char *failure) {
    const struct curl_end result = {.error = end->error,
                                    .is_unreachable = end->exit_code == CURL_CANNOT_CONNECT,
                                    .refused_header =
                                        end->exit_code == CURL_MALFORMED_REPLY || end->exit_code == CURL_HTTP2_STREAM,
                                    .failure = failure};
    curl->observer.ended(curl->observer.context, &result);
    for (size_t i = 0; i < curl->argument_count; i++) {
        free(curl->arguments[i]);
    }
    environment_free(&curl->environment);
    free(curl->input);
    free(curl);
}

/* ---- HTTPS ---- */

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
    if (is_empty) {
        memory_append(&line, "", ";");
    } else {
        memory_append(&line, ": ", value);
    }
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

static char *make_options(const struct curl *curl, const struct target *target, const char *name) {
    char *options = memory_copy(fixed_options);
    put_option(&options, "connect-to", curl->route);
    put_option(&options, "max-time", curl->seconds);
    memory_append(&options, "\n", strcmp(target->options.method, "HEAD") == 0 ? "head" : "");
    memory_append(&options, "\n", skips_verification(target) ? "insecure" : "");
    target_put_headers(target, &options, put_header);
    put_url(&options, target, name);
    return options;
}

static void on_https_printed(void *context, const char *bytes, size_t size) {
    const struct curl *curl = context;
    curl->observer.printed(curl->observer.context, bytes, size);
}

static void on_https_ended(void *context, const struct program_end *end) {
    const char *complaint = end->output->error;
    finish_curl(context, end, complaint[0] != '\0' ? complaint : "closed the connection without a response");
}

/* The options go to standard input, because every user can read a command line. */
struct program_run *curl_start_https(uv_loop_t *loop, const struct target *target, const char *name,
                                     const struct sockaddr_storage *address, struct curl_observer observer) {
    struct curl *curl = new_curl(target, address, observer);
    add_argument(curl, "--config");
    add_argument(curl, "-");
    curl->input = make_options(curl, target, name);
    return run_curl(
        loop, curl,
        (struct program){.input_size = strlen(curl->input), .printed = on_https_printed, .ended = on_https_ended});
}

/* ---- gRPC ---- */

/* curl's own messages can quote the server, for example the names in its certificate. */
static const char *explain_grpc_exit(int64_t exit_code) {
    switch (exit_code) {
    case CURL_UNKNOWN_OPTION:
    case CURL_NOT_BUILT_IN:
        return "this curl lacks HTTP/2, which gRPC needs";
    case CURL_CANNOT_CONNECT:
        return "cannot connect";
    case CURL_TIMED_OUT:
        return "timed out";
    case CURL_TLS_HANDSHAKE:
        return "the TLS handshake failed: does the server use TLS?";
    case CURL_BAD_CERTIFICATE:
        return "the certificate is not trusted, or not valid for this name";
    case CURL_BAD_AUTHORITIES:
        return "curl cannot read its certificate authorities";
    default:
        return "no gRPC response: the server has closed the connection, speaks another protocol, or expects TLS";
    }
}

static void on_grpc_ended(void *context, const struct program_end *end) {
    char failure[GRPC_FAILURE_SIZE];
    switch (grpc_judge_response(end->output->first, end->output->first_size, failure)) {
    case GRPC_SERVING:
        finish_curl(context, end, NULL);
        break;
    case GRPC_FAILING:
        finish_curl(context, end, failure);
        break;
    case GRPC_INCOMPLETE:
        finish_curl(context, end, explain_grpc_exit(end->exit_code));
        break;
    }
}

static void add_grpc_option(struct curl *curl, const char *name, const char *value) {
    add_argument(curl, name);
    add_argument(curl, value);
}

/* curl's configuration cannot hold the binary body, so that takes standard input. The options have no secrets. */
struct program_run *curl_start_grpc(uv_loop_t *loop, const struct target *target, const char *name,
                                    const struct sockaddr_storage *address, struct curl_observer observer) {
    struct curl *curl = new_curl(target, address, observer);
    char text[sizeof "https://" GRPC_METHOD_PATH + CHECK_HOST_SIZE];
    add_argument(curl, "--silent");
    add_argument(curl, "--globoff");
    add_argument(curl, "--http2-prior-knowledge");
    add_argument(curl, "--ignore-content-length"); /* or curl before 8.9 does not wait for the trailers */
    if (skips_verification(target)) {
        add_argument(curl, "--insecure");
    }
    add_grpc_option(curl, "--noproxy", "*");
    add_grpc_option(curl, "--connect-to", curl->route);
    add_grpc_option(curl, "--max-time", curl->seconds);
    add_grpc_option(curl, "--limit-rate", "256K"); /* the agent reads all of an endless response */
    add_grpc_option(curl, "--dump-header", "-");
    add_grpc_option(curl, "--data-binary", "@-");
    add_grpc_option(curl, "--header", "Content-Type: application/grpc");
    add_grpc_option(curl, "--header", "TE: trailers");
    if (target->options.host[0] != '\0') {
        snprintf(text, sizeof text, "Host: %s", target->options.host);
        add_grpc_option(curl, "--header", text);
    }
    snprintf(text, sizeof text, "%s://%s" GRPC_METHOD_PATH, target->uses_tls ? "https" : "http", name);
    add_grpc_option(curl, "--url", text);
    curl->input = memory_zeroed(GRPC_REQUEST_MAX, 1);
    const size_t size = grpc_write_request(target, curl->input);
    return run_curl(loop, curl,
                    (struct program){.input_size = size, .answer_max = GRPC_RESPONSE_MAX, .ended = on_grpc_ended});
}
