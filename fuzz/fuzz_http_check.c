/* Fuzzes what a service responds to an HTTP health check. The check ends once, passes only with a 2xx status,
 * and its error never repeats the query of the URL. */
#include <stdbool.h>
#include <sys/socket.h>

#include "agent/checks/connection.h"
#include "agent/checks/redirect.h"
#include "agent/checks/response.h"
#include "fuzz/input.h"
#include "fuzz/loopback.h"

#define SECRET "hunter2"

enum { RESPONSE_MAX = 8192 /* so that the socket buffer holds it */ };

struct result {
    unsigned count;
    bool has_passed;
};

static void on_ended(void *context, enum health_result outcome, const char *error, const char *quote) {
    FUZZ_MUST((outcome == RESULT_PASSED) == (error == NULL));
    struct result *result = context;
    result->count++;
    result->has_passed = error == NULL;
    FUZZ_MUST(error == NULL || (error[0] != '\0' && strstr(error, SECRET) == NULL && strpbrk(error, "\r\n") == NULL));
    FUZZ_MUST(strstr(quote, SECRET) == NULL && strpbrk(quote, "\r\n") == NULL);
}

/* The path becomes part of a request, so it must not be able to end its line. */
static void try_redirect(const uint8_t *bytes, size_t size) {
    const struct target target = {.host = "a", .port = 80, .path = "/b/c?d", .path_length = strlen("/b/c?d")};
    struct check_response response = {.message = http_message_new(HTTP_IS_RESPONSE, RESPONSE_MAX)};
    (void)check_response_read(&response, (const char *)bytes, size);
    check_response_conclude(&response);
    char *path = redirect_path(&target, http_message_status(response.message), response.location);
    FUZZ_MUST(path == NULL || (path[0] == '/' && strpbrk(path, " \t\r\n#") == NULL));
    free(path);
    struct target next;
    path = redirect_to_other_origin(&target, http_message_status(response.message), response.location, &next);
    FUZZ_MUST(path == NULL || (path[0] == '/' && strpbrk(path, " \t\r\n#") == NULL));
    FUZZ_MUST(path == NULL || (next.port != 0 && next.host[0] != '\0' && strpbrk(next.host, " \t\r\n/@") == NULL));
    free(path);
    http_message_free(response.message);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    char url[100];
    struct target target;
    struct error error;
    struct result result = {0, false};
    uv_loop_t loop;
    snprintf(url, sizeof url, "http://127.0.0.1:%u/health?key=" SECRET, loopback_port());
    FUZZ_MUST(target_read(&target, url, &error) && uv_loop_init(&loop) == 0);
    (void)connection_start(&loop, &target, on_ended, &result);
    int service = loopback_accept();
    (void)send(service, bytes, size < RESPONSE_MAX ? size : RESPONSE_MAX, MSG_NOSIGNAL);
    (void)shutdown(service, SHUT_WR);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    FUZZ_MUST(result.count == 1 && uv_loop_close(&loop) == 0);
    FUZZ_MUST(!result.has_passed || memchr(bytes, '2', size) != NULL);
    loopback_close(service);
    try_redirect(bytes, size);
    return 0;
}
