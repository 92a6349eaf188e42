/* The longest time for which an API request holds the loop of an agent in a large cluster.
 *
 *     bench_api [MEMBERS]
 *
 * The agent runs in this process, and serves its control socket. Its node is the hub of a crowd (tests/common/crowd.h) of
 * 16,000 members, with two tags and a service each, and 64 named elections. They answer pings but no queries, so all are reported as silent at the
 * same time. The hold is the CPU time of the longest iteration of the loop, or of the node's timers. Each datagram of the
 * agent also goes through a real socket, so that its cost counts. */
#include "agent/served.h"
#include "common/crowd.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static const struct request {
    const char *method, *path, *body;
} requests[] = {
    {"GET", "members", ""},
    {"GET", "members?name=web-00001", ""},
    {"GET", "members?tag=zone=eu-*&status=alive", ""},
    {"GET", "services", ""},
    {"GET", "services?self=true", ""},
    {"GET", "metrics", ""},
    {"GET", "agent", ""},
    {"GET", "why?member=web-00001", ""},
    {"GET", "why?member=10.1.0.2", ""},
    {"GET", "owners?key=a", ""},
    {"GET", "owners?key=a&among=service=web&count=16", ""},
    {"GET", "leader", ""},
    {"GET", "elections", ""},
    {"POST", "monitor", "{\"last\": 2000}"},
    {"GET", "reachability", ""},
    {"GET", "reachability?from=all", ""},
    {"GET", "views", ""},
    {"GET", "reasons", ""},
    {"POST", "query", "{\"name\": \"load\", \"tags\": [\"role=cache\"], \"timeout_s\": 1}"},
    {"POST", "event", "{\"name\": \"deploy\"}"},
    {"PATCH", "tags", "{\"role\": \"db\"}"},
};

enum { ELECTIONS = 64, AFTERMATH_MS = 200, CACHED_MS = 6000 };

static struct served served;
static struct crowd crowd = {.now = SELKIE_S(1000), .seed = 1, .elections = ELECTIONS};
static uint64_t clock_offset_us; /* of the crowd's clock from the real one */
static int sink;                 /* a UDP socket that is connected to itself, and never read */

static void require(bool holds, const char *what) {
    if (!holds) {
        fprintf(stderr, "bench_api: %s failed\n", what);
        exit(1);
    }
}

static double cpu_ms(void) {
    struct timespec time;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return (double)time.tv_sec * 1e3 + (double)time.tv_nsec / 1e6;
}

/* ---- The cluster ---- */

static void open_sink(void) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    sink = socket(AF_INET, SOCK_DGRAM, 0);
    require(bind(sink, (struct sockaddr *)&address, size) == 0 &&
                getsockname(sink, (struct sockaddr *)&address, &size) == 0 &&
                connect(sink, (struct sockaddr *)&address, size) == 0,
            "opening a socket");
}

static void send_datagram(const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)send(sink, bytes, size, 0);
    crowd_send(&crowd, to, bytes, size);
}

/* A live member cannot be marked as left. */
static void suspect_first_member(void) {
    selkie *engine = (selkie *)(uintptr_t)selkie_node_engine(crowd.hub); /* NOLINT(performance-no-int-to-ptr) */
    const struct selkie_member update = {
        .struct_size = sizeof update, .identity = &crowd.members[0].address, .state = SELKIE_SUSPECT};
    require(selkie_apply_many(engine, &update, 1, false) == 0, "suspecting a member");
}

/* ---- Requests ---- */

struct cost {
    double hold_ms, total_ms;
    size_t size;
    char status[sizeof "HTTP/1.1 200"];
};

static void add_hold(struct cost *cost, double started_ms) {
    double ms = cpu_ms() - started_ms;
    cost->hold_ms = ms > cost->hold_ms ? ms : cost->hold_ms;
    cost->total_ms += ms;
}

/* The agent's own timers run in real time, so the crowd keeps pace with that. */
static void run_one_turn(struct cost *cost) {
    double started_ms = cpu_ms();
    (void)uv_run(&served.agent.loop, UV_RUN_NOWAIT);
    if (selkie_node_wait_ms(crowd.hub) == 0) {
        selkie_node_wake(crowd.hub);
    }
    add_hold(cost, started_ms);
    usleep(1000);
    for (uint64_t due = selkie_clock_us() + clock_offset_us; crowd.now < due;) {
        crowd_step(&crowd);
    }
}

/* Returns false at the end of the response. */
static bool read_response(int client, struct cost *cost) {
    static char bytes[1 << 16];
    ssize_t size;
    while ((size = read(client, bytes, sizeof bytes)) > 0) {
        if (cost->size == 0) {
            memcpy(cost->status, bytes, sizeof cost->status - 1);
        }
        cost->size += (size_t)size;
    }
    return size < 0 && errno == EAGAIN;
}

static void measure(const struct request *request) {
    struct cost cost = {0};
    clock_offset_us = crowd.now - selkie_clock_us();
    int client = served_connect(&served);
    require(client >= 0 && dprintf(client, "%s /v1/%s HTTP/1.1\r\nContent-Length: %zu\r\n\r\n%s", request->method,
                                   request->path, strlen(request->body), request->body) > 0,
            "sending a request");
    do {
        run_one_turn(&cost);
    } while (read_response(client, &cost));
    close(client);
    bool is_cached = strcmp(request->path, "views") == 0; /* until the answers are freed */
    for (uint64_t end_us = selkie_clock_us() + SELKIE_MS(is_cached ? CACHED_MS : AFTERMATH_MS);
         selkie_clock_us() < end_us;) {
        run_one_turn(&cost);
    }
    require(strcmp(cost.status, "HTTP/1.1 200") == 0, request->path);
    printf("%-5s %-40s  %7.1f  %8.0f  %8zu\n", request->method, request->path, cost.hold_ms, cost.total_ms, cost.size);
    fflush(stdout);
}

int main(int argc, char **argv) {
    unsigned long count = argc > 1 ? strtoul(argv[1], NULL, 10) : 16000;
    if (argc > 2 || count < 10 || count > 16000) {
        fputs("usage: bench_api [MEMBERS], with 10 to 16000 members\n", stderr);
        return 2;
    }
    open_sink();
    served_init(&served);
    served.clock = &crowd.now;
    served.send = send_datagram;
    crowd.hub = served.agent.member.node;
    crowd_form(&crowd, (unsigned)count - 1);
    crowd_run(&crowd, SELKIE_S(3));
    crowd.caller_wakes_hub = true;
    printf("request                                         hold ms  total ms     bytes\n");
    for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) {
        measure(&requests[i]);
    }
    suspect_first_member();
    measure(&(struct request){"POST", "force-leave", "{\"address\": \"10.1.0.1:7946\"}"});
    (void)unlink(served.path);
    return 0;
}
