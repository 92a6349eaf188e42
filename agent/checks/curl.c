#include "agent/checks/curl.h"

#include "agent/checks/response.h"
#include "agent/programs/environment.h"
#include "agent/supervisor/executable.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { EXIT_CANNOT_CONNECT = 7 };

/* The status decides, so curl gives up on a long body, and still prints the status. It follows no redirects unless
 * asked to. */
static const char fixed_options[] =
    "silent\nshow-error\ngloboff\npath-as-is\nproto = \"=https\"\nnoproxy = \"*\"\n"
    "output = /dev/null\nmax-filesize = 1048576\nwrite-out = \"%{http_code} %{redirect_url}\"";

struct curl {
    curl_ended *ended;
    void *context;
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

static void on_curl_ended(void *context, const struct program_end *end) {
    struct curl *curl = context;
    char *printed = memory_copy_part(end->output->first, end->output->first_size);
    const char *space = strchr(printed, ' ');
    struct curl_end result = {.status = (unsigned)strtoul(printed, NULL, 10),
                              .location = space != NULL && end->output->size <= RESPONSE_LINE_SIZE ? space + 1 : "",
                              .error = end->error,
                              .is_unreachable = end->exit_code == EXIT_CANNOT_CONNECT,
                              .failure = end->output->error[0] != '\0' ? end->output->error : "curl got no response"};
    curl->ended(curl->context, &result);
    free(printed);
    environment_free(&curl->environment);
    free(curl->options);
    free(curl);
}

/* The options go to standard input, because every user can read a command line. -q must come first: it keeps curl from
 * reading ~/.curlrc. The environment may name certificate authorities, as in CURL_CA_BUNDLE. */
struct program_run *curl_start(uv_loop_t *loop, const struct target *target, const char *name,
                               const struct sockaddr_storage *address, curl_ended *ended, void *context) {
    static char words[][sizeof "--config"] = {"curl", "-q", "--config", "-"};
    static char *arguments[] = {words[0], words[1], words[2], words[3], NULL};
    struct curl *curl = memory_zeroed(1, sizeof *curl);
    *curl = (struct curl){.ended = ended, .context = context, .environment = environment_make("")};
    environment_replace(&curl->environment, "LC_ALL", "C"); /* or curl may expect a decimal comma in max-time */
    curl->options = make_options(target, name, address);
    const struct program program = {.arguments = arguments,
                                    .environment = curl->environment.variables,
                                    .input = curl->options,
                                    .input_size = strlen(curl->options),
                                    .answer_max = RESPONSE_LINE_SIZE,
                                    .ends_children = true,
                                    .ended = on_curl_ended,
                                    .context = curl};
    return program_start(loop, &program);
}
