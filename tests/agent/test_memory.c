/* The system has no more memory while an agent handles a request. It answers with an error or not at all, goes on, and
 * handles the same request as always when there is memory again. */
#define _POSIX_C_SOURCE 200809L
#include "heap.h"
#include "served.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

static struct served served;
static char response[1 << 20];

static const struct {
    const char *method, *path, *body;
} requests[] = {
    {"GET", "agent", ""},
    {"GET", "members", ""},
    {"GET", "stats", ""},
    {"GET", "metrics", ""},
    {"GET", "reachability", ""},
    {"GET", "reachability?from=all", ""},
    {"POST", "join", "{\"seeds\": [\"10.0.0.9\", \"seed.example:7946\"]}"},
    {"PATCH", "tags", "{\"role\": \"web\", \"zone\": \"a\"}"},
    {"POST", "event", "{\"name\": \"deploy\", \"payload\": \"v42\"}"},
    {"POST", "query", "{\"name\": \"load\", \"payload\": \"?\"}"},
    {"POST", "force-leave", "{\"address\": \"10.0.0.9:7946\"}"},
    {"POST", "monitor", "{\"events\": [\"member-join\", \"log:warning\"]}"},
    {"POST", "monitor", "{\"last\": 100}"},
    {"POST", "leave", ""},
};

enum { REQUESTS = sizeof requests / sizeof *requests };

/* Returns the status of the response; 0: there was none. */
static unsigned ask(size_t number) {
    char request[1000];
    const char *body = requests[number].body;
    int size = snprintf(request, sizeof request, "%s /v1/%s HTTP/1.1\r\nContent-Length: %u\r\n\r\n%s",
                        requests[number].method, requests[number].path, (unsigned)strlen(body), body);
    size_t answered = served_ask(&served, request, (size_t)size, response, sizeof response);
    return answered > 0 ? (unsigned)strtoul(response + strlen("HTTP/1.1 "), NULL, 10) : 0;
}

static unsigned usual_status(size_t number, uint64_t *calls) {
    served_init(&served);
    heap_fill_at(0);
    unsigned status = ask(number);
    *calls = heap_calls();
    served_free(&served);
    return status;
}

/* Returns true if the request was refused. */
static bool handle_without_memory(size_t number, uint64_t call, unsigned usual) {
    served_init(&served);
    heap_fill_at(call);
    unsigned status = ask(number);
    heap_fill_at(0);
    assert_true(status == 0 || status == usual || status == 400 || status == 503);
    bool is_refused = status != usual;
    if (!served.agent.context.is_leaving) {
        assert_int_equal(ask(0), 200);
        assert_true(!is_refused || strstr(response, "\"tags\": {}") != NULL); /* none was set */
        assert_int_equal(ask(number), usual);
    }
    served_free(&served);
    return is_refused;
}

TEST(each_request_is_handled_or_refused) {
    for (size_t number = 0; number < REQUESTS; number++) {
        uint64_t calls;
        unsigned usual = usual_status(number, &calls);
        assert_int_equal(usual, strcmp(requests[number].path, "force-leave") == 0 ? 400 : 200);
        assert_true(calls > 0);
        unsigned refused = 0;
        for (uint64_t call = 1; call <= calls; call++) {
            refused += handle_without_memory(number, call, usual);
        }
        assert_in_range(refused, 1, calls);
        print_message("%s: out of memory at each of %u calls, refused %u times\n", requests[number].path,
                      (unsigned)calls, refused);
    }
}
