/* The longest time for which API requests hold the loop of an agent that has reached its limits.
 *
 *     bench_api [MEMBERS [CLIENTS]]
 *
 * The agent runs in this process, and serves its control socket. Its node is the hub of a crowd (tests/common/crowd.h) of
 * 16,000 members, with two tags and a service each, and 64 named elections. They answer pings but no queries, so all are
 * reported as silent at the same time. The store is nearly full, and has 1,000 jobs with names of 1,000 bytes.
 *
 * All clients, by default one, send their request in the same iteration of the loop. The hold is the CPU time of the
 * longest iteration, with the node's timers. Each datagram of the agent also goes through a real socket, so that its
 * cost counts. */
#include "agent/base/kv_entry.h"
#include "agent/jobs/job_store.h"
#include "agent/served.h"
#include "bench/common.h"
#include "common/crowd.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { JOB_NAME_LENGTH = 1000, CLIENTS_MAX = 64, BODY_SIZE = 65536 };

static char import_body[BODY_SIZE], delete_body[BODY_SIZE];

/* In a body, each client has its own number instead of "##". */
static const struct request {
    const char *method, *path, *body;
} requests[] = {
    {"GET", "members", ""},
    {"GET", "members?name=web-00001", ""},
    {"GET", "members?tag=zone=eu-*&status=alive", ""},
    {"GET", "services", ""},
    {"GET", "services?self=true", ""},
    {"GET", "agent", ""},
    {"GET", "why?member=web-00001", ""},
    {"GET", "why?member=10.1.0.2", ""},
    {"GET", "owners?key=a", ""},
    {"GET", "owners?key=a&among=service=web&count=16", ""},
    {"GET", "leader?election=shard-000", ""},
    {"GET", "elections", ""},
    {"POST", "monitor", "{\"last\": 2000}"},
    {"GET", "reachability", ""},
    {"GET", "reachability?from=all", ""},
    {"GET", "views", ""},
    {"GET", "versions", ""},
    {"GET", "reasons", ""},
    {"POST", "query", "{\"name\": \"load\", \"tags\": [\"role=cache\"], \"timeout_s\": 1}"},
    {"POST", "event", "{\"name\": \"deploy\"}"},
    {"PATCH", "tags", "{\"role\": \"db\"}"},
    {"GET", "stats", ""},
    {"GET", "events?last=1000", ""},
    {"GET", "owners?key=a&job=true&quorum=8001", ""},
    {"POST", "jobs/announce", "{\"name\": \"new ##\"}"},
    {"POST", "jobs/start", "{\"name\": \"started ##\", \"id\": \"00000000000000##\"}"},
    {"POST", "jobs/finish", "{\"name\": \"finished ##\", \"id\": \"10000000000000##\"}"},
    {"GET", "kv?prefix=data/00&stale=true", ""},
    {"GET", "kv/watch?prefix=data/00&stale=true", ""},
    {"GET", "kv/get?key=data/00000&stale=true", ""},
    {"POST", "kv/set", "{\"key\": \"flag/##\", \"value\": \"on\"}"},
    {"POST", "kv/import", import_body},
    {"POST", "kv/delete", delete_body},
    {"POST", "register", "{\"service\": \"web:80##\"}"},
    {"POST", "drain", "{\"service\": \"web\"}"},
    {"POST", "undrain", "{\"service\": \"web\"}"},
    {"POST", "deregister", "{\"service\": \"web:80##\"}"},
    {"POST", "maintenance", "{\"enabled\": true, \"reason\": \"##\"}"},
    {"POST", "join", "{\"seeds\": [\"10.9.0.1##\"]}"},
    {"GET", "jobs", ""},
    {"GET", "metrics", ""},
};

enum { ELECTIONS = 64, AFTERMATH_MS = 200, CACHED_MS = 6000, QUIET_TURNS = 200 };

static struct served served;
static struct crowd crowd = {.now = SELKIE_S(1000), .seed = 1, .elections = ELECTIONS, .runs_jobs = true};
static unsigned long client_count = 1;
static uint64_t clock_offset_us; /* of the crowd's clock from the real one */
static int sink;                 /* a UDP socket that is connected to itself, and never read */

/* ---- The cluster ---- */

static void open_sink(void) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    sink = socket(AF_INET, SOCK_DGRAM, 0);
    require(bind(sink, (struct sockaddr *)&address, size) == 0 &&
                getsockname(sink, (struct sockaddr *)&address, &size) == 0 &&
                connect(sink, (struct sockaddr *)&address, size) == 0,
            "cannot open a socket");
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
    require(selkie_apply_many(engine, &update, 1, false) == 0, "cannot suspect a member");
}

/* ---- The store ---- */

static void add_jobs(void) {
    char name[JOB_NAME_LENGTH + 1];
    struct error error;
    require(crowd.members != NULL, "the cluster does not form");
    for (unsigned i = 0; i < JOBS_MAX; i++) {
        snprintf(name, sizeof name, "%0*u", JOB_NAME_LENGTH, i);
        const struct job_definition definition = {.name = name, .interval_s = i % 2 == 0 ? 60 : JOB_INTERVAL_ABSENT};
        struct job_run run = {.id = "0000000000000001", .state = JOB_SUCCEEDED, .address = crowd.members[0].address};
        require(job_store_record(&served.agent.jobs, &definition, &run, &error), "cannot add a job");
        run.id[0] = '1';
        run.state = JOB_FAILED;
        require(job_store_record(&served.agent.jobs, &definition, &run, &error), "cannot record a run");
    }
}

/* It leaves space for the requests that write. */
static void fill_store(void) {
    static char value[SELKIE_KV_VALUE_MAX];
    char key[32];
    memset(value, 'x', sizeof value);
    for (unsigned i = 0; kv_status_of(&served.agent.kv).size < SELKIE_KV_SIZE_DEFAULT / 8 * 7; i++) {
        snprintf(key, sizeof key, "data/%05u", i);
        const struct selkie_kv_entry entry = {
            .struct_size = sizeof entry, .key = key, .value = value, .value_size = i < 20 ? sizeof value : 100};
        require(selkie_node_kv_set(crowd.hub, &entry) == 0, "cannot fill the store");
    }
}

static void write_batches(void) {
    FILE *import = fmemopen(import_body, BODY_SIZE, "w"), *removal = fmemopen(delete_body, BODY_SIZE, "w");
    require(import != NULL && removal != NULL, "cannot write the batches");
    fputs("{\"stale\": true, \"entries\": [", import);
    fputs("{\"keys\": [", removal);
    for (unsigned i = 0; i < KV_BATCH_ENTRIES_MAX; i++) {
        const char *end = i + 1 < KV_BATCH_ENTRIES_MAX ? "," : "]}";
        fprintf(import, "{\"key\": \"batch/%u\", \"value\": \"##%0200u\"}%s", i, i, end);
        fprintf(removal, "\"data/1##%02u\"%s", i, end);
    }
    require(fclose(import) == 0 && fclose(removal) == 0, "cannot write the batches");
}

/* ---- Requests ---- */

struct cost {
    double hold_ms, total_ms;
    size_t size;
    unsigned successes; /* other requests may exceed a limit of the route */
};

struct client {
    int file; /* -1: the response has ended */
    bool has_begun;
};

static void add_hold(struct cost *cost, double started_ns) {
    double ms = (cpu_ns() - started_ns) / 1e6;
    cost->hold_ms = ms > cost->hold_ms ? ms : cost->hold_ms;
    cost->total_ms += ms;
}

/* The agent's own timers run in real time, so the crowd keeps pace with that. */
static void run_one_turn(struct cost *cost) {
    double started_ns = cpu_ns();
    (void)uv_run(&served.agent.loop, UV_RUN_NOWAIT);
    if (selkie_node_wait_ms(crowd.hub) == 0) {
        selkie_node_wake(crowd.hub);
    }
    add_hold(cost, started_ns);
    usleep(1000);
    for (uint64_t due = selkie_clock_us() + clock_offset_us; crowd.now < due;) {
        crowd_step(&crowd);
    }
}

static void read_response(struct client *client, struct cost *cost) {
    static const char success[] = "HTTP/1.1 200";
    static char bytes[1 << 16];
    ssize_t size;
    while ((size = read(client->file, bytes, sizeof bytes)) > 0) {
        cost->successes += !client->has_begun && memcmp(bytes, success, strlen(success)) == 0;
        cost->size += (size_t)size;
        client->has_begun = true;
    }
    if (size == 0 || errno != EAGAIN) {
        close(client->file);
        client->file = -1;
    }
}

static void send_request(const struct request *request, int file, unsigned number) {
    static char body[BODY_SIZE];
    snprintf(body, sizeof body, "%s", request->body);
    for (char *at = body; (at = strstr(at, "##")) != NULL;) {
        at[0] = (char)('0' + number / 10);
        at[1] = (char)('0' + number % 10);
    }
    require(dprintf(file, "%s /v1/%s HTTP/1.1\r\nContent-Length: %zu\r\n\r\n%s", request->method, request->path,
                    strlen(body), body) > 0,
            "cannot send a request");
}

/* A stream without an end is read until it has been quiet for a while. */
static void read_responses(const struct request *request, struct client *clients, struct cost *cost) {
    const bool is_endless = strncmp(request->path, "events", strlen("events")) == 0 ||
                            strstr(request->path, "watch") != NULL || strcmp(request->path, "jobs/start") == 0;
    for (unsigned open = 1, quiet = 0; open > 0 && !(is_endless && quiet == QUIET_TURNS);) {
        const size_t size = cost->size;
        run_one_turn(cost);
        bool have_all_begun = true;
        open = 0;
        for (unsigned i = 0; i < client_count; i++) {
            if (clients[i].file >= 0) {
                read_response(&clients[i], cost);
                have_all_begun = have_all_begun && clients[i].has_begun;
                open++;
            }
        }
        quiet = have_all_begun && cost->size == size ? quiet + 1 : 0;
    }
}

static void measure(const struct request *request) {
    struct cost cost = {0};
    struct client clients[CLIENTS_MAX] = {0};
    clock_offset_us = crowd.now - selkie_clock_us();
    for (unsigned i = 0; i < client_count; i++) {
        clients[i] = (struct client){.file = served_connect(&served)};
        require(clients[i].file >= 0, "cannot connect");
        (void)uv_run(&served.agent.loop, UV_RUN_NOWAIT);
    }
    for (unsigned i = 0; i < client_count; i++) {
        send_request(request, clients[i].file, i);
    }
    read_responses(request, clients, &cost);
    for (unsigned i = 0; i < client_count; i++) {
        if (clients[i].file >= 0) {
            close(clients[i].file);
        }
    }
    bool is_cached = strcmp(request->path, "views") == 0; /* until the answers are freed */
    for (uint64_t end_us = selkie_clock_us() + SELKIE_MS(is_cached ? CACHED_MS : AFTERMATH_MS);
         selkie_clock_us() < end_us;) {
        run_one_turn(&cost);
    }
    printf("%-5s %-40s  %7.1f  %8.0f  %9zu  %3u\n", request->method, request->path, cost.hold_ms, cost.total_ms,
           cost.size, cost.successes);
    require(cost.successes > 0, "no request has succeeded");
}

int main(int argc, char **argv) {
    unsigned long count = argc > 1 ? strtoul(argv[1], NULL, 10) : 16000;
    client_count = argc > 2 ? strtoul(argv[2], NULL, 10) : 1;
    if (argc > 3 || count < 10 || count > 16000 || client_count < 1 || client_count > CLIENTS_MAX) {
        fputs("usage: bench_api [MEMBERS [CLIENTS]], with 10 to 16000 members and 1 to 64 clients\n", stderr);
        return 2;
    }
    open_sink();
    served_init_with_store(&served, SELKIE_KV_SIZE_DEFAULT);
    served.clock = &crowd.now;
    served.send = send_datagram;
    crowd.hub = served.agent.member.node;
    crowd_form(&crowd, (unsigned)count - 1);
    add_jobs();
    fill_store();
    write_batches();
    crowd_run(&crowd, SELKIE_S(3));
    crowd.caller_wakes_hub = true;
    printf("request                                         hold ms  total ms      bytes   OK\n");
    for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) {
        measure(&requests[i]);
    }
    suspect_first_member();
    measure(&(struct request){"POST", "force-leave", "{\"address\": \"10.1.0.1:7946\"}"});
    (void)unlink(served.path);
    return 0;
}
