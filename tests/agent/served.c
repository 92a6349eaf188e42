#define _POSIX_C_SOURCE 200809L
#include "served.h"

#include "agent/api/api.h"
#include "agent/base/reserve.h"
#include "agent/http/control_socket.h"
#include "agent/init.h"
#include "agent/runtime/leave.h"
#include "agent/start.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { IDLE_ROUNDS = 4 }; /* of the loop, after which nothing more happens without a client or the clock */

static void demand(bool holds, const char *what) {
    if (!holds) {
        fprintf(stderr, "served: %s\n", what);
        abort();
    }
}

/* ---- The network that is not there ---- */

static uint64_t now(void *ctx) {
    return *((struct served *)((selkie_uv *)ctx)->data)->clock;
}

static int send_datagram(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    const struct served *served = ((selkie_uv *)ctx)->data;
    if (served->send != NULL) {
        served->send(to, bytes, size);
    }
    return 0;
}

static void find_nothing(void *ctx, uint32_t lookup, const char *name) {
    (void)name;
    selkie_node_resolved(((selkie_uv *)ctx)->node, lookup, NULL, 0);
}

static void replace_answer(void *ctx, const struct selkie_node_reply *reply) {
    const struct served *served = ((selkie_uv *)ctx)->data;
    struct selkie_node_reply replaced = *reply;
    if (served->answer != NULL && reply->kind == SELKIE_REPLY_ANSWER) {
        replaced.answer = served->answer;
        replaced.answer_size = strlen(served->answer);
    }
    agent_host.replied(ctx, &replaced);
}

/* ---- The agent ---- */

static void start_node(struct served *served) {
    struct selkie_host host = agent_host;
    struct selkie_node_options options = {.struct_size = sizeof options,
                                          .host = &host,
                                          .name = "node",
                                          .trusted_network = true,
                                          .kv_size = served->agent.options.kv.size};
    served->agent.host = &agent_host;
    host.ctx = &served->agent.member;
    host.now = now;
    host.send = send_datagram;
    host.resolve = find_nothing;
    host.replied = replace_answer;
    demand(selkie_inet_parse(&options.address, "10.0.0.1:7946"), "the address");
    selkie_inet_set_generation(&options.address, 1); /* so that a test can address packets to it */
    demand(selkie_node_new(&served->agent.member.node, &options) == 0, "the node");
    served->agent.catalog = discovery_open(&served->agent.discovery, &served->agent.context);
}

static void serve(struct served *served) {
    struct agent *agent = &served->agent;
    struct error error;
    snprintf(served->path, sizeof served->path, "/tmp/selkie-served-%ld.sock", (long)getpid());
    int file = control_socket_open(served->path, &error);
    demand(file >= 0, error.text);
    agent->server = (struct http_server){.handler = api_handle, .context = agent};
    demand(http_server_start(&agent->server, &agent->loop, file) == 0, "the server");
}

void served_init(struct served *served) {
    served_init_with_store(served, SELKIE_KV_SIZE_MIN);
}

void served_init_with_store(struct served *served, uint64_t kv_size) {
    struct agent *agent = &served->agent;
    memset(served, 0, sizeof *served);
    (void)signal(SIGPIPE, SIG_IGN); /* as in the agent, which may write to a client that has gone */
    reserve_init();
    served->now = SELKIE_S(1000);
    served->clock = &served->now;
    agent->options.log.level = SELKIE_LOG_ERROR;
    agent->options.check_every_us = SELKIE_S(10);
    agent->options.kv = (struct kv_settings){.is_on = true, .size = kv_size};
    demand(uv_loop_init(&agent->loop) == 0 && selkie_uv_init(&agent->loop, &agent->member) == 0, "the loop");
    agent_init(agent);
    agent->member.data = agent; /* the first field of *served */
    history_init(&agent->history);
    start_node(served);
    start_services(agent);
    demand(uv_loop_init(&served->check_loop) == 0, "the loop of the checks");
    agent->services.check_host.loop = &served->check_loop;
    discovery_start(&agent->discovery);
    serve(served);
    notify_start(agent);
}

static void run_loop(struct served *served) {
    for (unsigned i = 0; i < IDLE_ROUNDS; i++) {
        (void)uv_run(&served->agent.loop, UV_RUN_NOWAIT);
        i = !list_is_empty(&served->agent.server.productions) || !list_is_empty(&served->agent.server.turns.queue) ? 0
                                                                                                                   : i;
    }
}

static void pass_time(struct served *served, uint64_t time_us) {
    served->now += time_us;
    if (served->agent.member.node != NULL) {
        selkie_node_wake(served->agent.member.node);
    }
    run_loop(served);
}

void served_free(struct served *served) {
    struct agent *agent = &served->agent;
    for (size_t i = 0; i < served->client_count; i++) {
        close(served->clients[i]);
    }
    run_loop(served);
    pass_time(served, SELKIE_S(3600)); /* the end of all queries */
    agent_leave(agent);
    do { /* the agent may delay its leave in real time, but the leave then times out in simulated time */
        (void)agent_skip_leave_delay(agent);
        pass_time(served, SELKIE_S(10));
    } while (!agent->context.has_left);
    (void)uv_run(&agent->loop, UV_RUN_DEFAULT);
    demand(uv_loop_close(&agent->loop) == 0, "a handle is still open");
    (void)uv_run(&served->check_loop, UV_RUN_NOWAIT); /* all checks are closing by now */
    demand(uv_loop_close(&served->check_loop) == 0, "a check is still open");
    demand(list_is_empty(&agent->queries) && list_is_empty(&agent->monitors) && list_is_empty(&agent->leave_requests),
           "a request is left");
    json_decref(agent->kv.owner_names); /* as the agent does when its loop has ended */
    (void)unlink(served->path);
}

/* ---- Clients ---- */

int served_connect(const struct served *served) {
    struct error error;
    bool no_agent;
    int file = control_socket_connect(served->path, &no_agent, &error);
    return file >= 0 && fcntl(file, F_SETFL, O_NONBLOCK) == 0 ? file : -1;
}

/* Returns false at the end of the connection. */
static bool read_some(int file, char *response, size_t room, size_t *size) {
    char bytes[4096];
    ssize_t got;
    while ((got = read(file, bytes, sizeof bytes)) > 0) {
        size_t fits = (size_t)got < room - 1 - *size ? (size_t)got : room - 1 - *size;
        memcpy(response + *size, bytes, fits);
        *size += fits;
    }
    return got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK);
}

size_t served_ask(struct served *served, const void *bytes, size_t size, char *response, size_t room) {
    const char *from = bytes;
    size_t answered = 0;
    int file = served_connect(served);
    bool goes_on = file >= 0;
    for (unsigned idle = 0; goes_on && idle < 3; idle++) {
        ssize_t sent = size > 0 ? send(file, from, size, MSG_NOSIGNAL) : 0;
        if (sent > 0) {
            from += sent;
            size -= (size_t)sent;
            idle = 0;
        }
        run_loop(served);
        goes_on = read_some(file, response, room, &answered);
        if (goes_on && idle == 1) {
            pass_time(served, SELKIE_S(1)); /* for the node's own answers, before queries time out */
            pass_time(served, SELKIE_S(5));
        }
    }
    response[answered] = '\0';
    if (goes_on && served->client_count < SERVED_CLIENTS) {
        served->clients[served->client_count++] = file;
    } else if (file >= 0) {
        close(file);
    }
    run_loop(served);
    return answered;
}
