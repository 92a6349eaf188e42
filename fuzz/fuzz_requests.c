/* Fuzzes the requests of the agent's API. Every response is valid HTTP, and JSON if it says so. Clients over TCP cannot
 * stop the agent, and read the API only with the token.
 *
 * A line "---" separates the parts of the input. The first byte of a part says what it is (enum part); with any other
 * byte, the part is a request on the control socket. */
#include <jansson.h>
#include <string.h>
#include <unistd.h>

#include "agent/api/api.h"
#include "agent/discovery/lost.h"
#include "agent/http/parser.h"
#include "agent/runtime/leave.h"
#include "agent/serve.h"
#include "agent/status/earlier_failures.h"
#include "fuzz/input.h"
#include "selkie/codec.h"
#include "selkie/private/kv.h"
#include "tests/agent/served.h"

#define TOKEN "0123456789abcdef"

enum { RESPONSE_ROOM = 1 << 20, PARTS_MAX = 8 };

enum part {
    LOST_FILE = '0',      /* the saved losses of the previous run; only as the first part */
    TCP_WITH_TOKEN = '1', /* a request to an agent that has a token */
    TCP_LOOPBACK = '2',   /* to one without a token, at a loopback address */
    TCP_PUBLIC = '3',     /* to one without a token, at a public address */
    ANSWER = '4',         /* what members answer to the agent's queries from now on */
    PAYLOAD = '5',        /* what a member sends to the node, so that there are other members to ask about */
    STOP = '6',           /* the agent gets SIGTERM, and serves requests until it has left */
    ENTRY = '7',          /* a key, a newline and a value: any member can write the agent's own keys in the store */
    CLIENT = '8',         /* a request on a client socket */
    CONSUL = '9'          /* a request to the Consul-compatible API */
};

/* Each line is an object. Only /v1/targets responds with an array, whose format is that of Prometheus. */
static void must_be_json(const char *body, size_t size) {
    json_error_t error;
    for (const char *line = body, *end = body + size; line < end;) {
        json_t *value = json_loadb(line, (size_t)(end - line), JSON_DISABLE_EOF_CHECK, &error);
        FUZZ_MUST(json_is_object(value) || json_is_array(value));
        for (size_t i = 0; i < json_array_size(value); i++) {
            const json_t *group = json_array_get(value, i);
            FUZZ_MUST(json_array_size(json_object_get(group, "targets")) == 1);
            FUZZ_MUST(json_is_object(json_object_get(group, "labels")));
        }
        json_decref(value);
        line += error.position;
        line += strspn(line, "\n");
    }
}

/* Lines end when the client has gone, so their message may be incomplete. */
static void must_be_valid(const char *response, size_t size, bool is_consul) {
    static const char proceed[] = "HTTP/1.1 100 Continue\r\n\r\n";
    size_t skipped = strncmp(response, proceed, sizeof proceed - 1) == 0 ? sizeof proceed - 1 : 0;
    response += skipped;
    size -= skipped;
    if (size == 0) { /* the rest of the request did not come */
        return;
    }
    struct http_message *message = http_message_new(HTTP_IS_RESPONSE, RESPONSE_ROOM);
    FUZZ_MUST(message);
    enum http_progress progress = http_message_read(message, response, size);
    FUZZ_MUST(progress == HTTP_COMPLETE || progress == HTTP_INCOMPLETE);
    const char *body = strstr(response, "\r\n\r\n");
    FUZZ_MUST(body);
    const size_t body_size = size - (size_t)(body + 4 - response);
    if (is_consul && body_size > 0 && strstr(response, "Content-Type: application/json") != NULL) {
        json_t *value = json_loadb(body + 4, body_size, JSON_DECODE_ANY, NULL);
        FUZZ_MUST(value != NULL);
        json_decref(value);
    } else if (!is_consul && !strstr(response, "Content-Type: text/")) {
        must_be_json(body + 4, body_size);
    }
    http_message_free(message);
}

static void handle_as_client(void *context, struct http_request *request) {
    static const struct client_socket_setting setting = {.path = "/client", .rights = "service:web,service:api-*"};
    struct agent *agent = context;
    struct client_socket *socket = &agent->client_sockets[0];
    socket->agent = agent;
    socket->setting = &setting;
    agent->options.client_sockets.count = 1;
    agent->server.is_client_socket = request->is_restricted = true;
    agent->server.context = socket;
    api_handle_client(socket, request);
    agent->server.is_client_socket = false;
    agent->server.context = agent;
}

static void choose_consul(struct agent *agent) {
    agent->options.consul = (struct consul_settings){"dc1", "catalog\0kv:app/\0"};
    snprintf(agent->http_tokens.consul, sizeof agent->http_tokens.consul, TOKEN);
    agent->server.handler = serve_consul_request;
    if (agent->consul_listener_count == 0) {
        agent->consul_listener_count = 1;
        serve_start_consul(agent);
    }
}

/* The server keeps its Unix socket, and only treats its clients as those of --http or of a client socket. Returns false
 * for the control socket. */
static bool choose_listener(struct agent *agent, char part) {
    bool is_tcp = part == TCP_WITH_TOKEN || part == TCP_LOOPBACK || part == TCP_PUBLIC;
    agent->server.is_tcp = is_tcp;
    agent->server.handler = is_tcp ? api_handle_remote : api_handle;
    snprintf(agent->http_tokens.full, sizeof agent->http_tokens.full, "%s", part == TCP_WITH_TOKEN ? TOKEN : "");
    FUZZ_MUST(selkie_inet_parse(&agent->server.address, part == TCP_LOOPBACK ? "127.0.0.1:80" : "10.0.0.1:80"));
    agent->http_listeners[0].address = agent->server.address;
    agent->http_listener_count = 1;
    if (part == CLIENT) {
        agent->server.handler = handle_as_client;
    } else if (part == CONSUL) {
        choose_consul(agent);
    }
    return is_tcp || part == CLIENT || part == CONSUL;
}

static void send_request(struct served *served, const char *part, size_t size) {
    static char response[RESPONSE_ROOM];
    bool was_leaving = served->agent.context.is_leaving;
    size_t skipped = choose_listener(&served->agent, part[0]) ? 1 : 0;
    size_t answered = served_ask(served, part + skipped, size - skipped, response, sizeof response);
    if (answered > 0) {
        must_be_valid(response, answered, part[0] == CONSUL);
    }
    FUZZ_MUST(skipped == 0 || served->agent.context.is_leaving == was_leaving);
    if (part[0] == TCP_PUBLIC && strncmp(response, "HTTP/1.1 200", strlen("HTTP/1.1 200")) == 0) {
        FUZZ_MUST(strstr(response, "Content-Type: text/plain") != NULL); /* /metrics or /healthz */
    }
}

static void receive_payload(const struct served *served, const char *payload, size_t size) {
    unsigned char datagram[SELKIE_CLUSTER_PREFIX + 1000];
    struct input input = {(const uint8_t *)payload, size};
    struct selkie_inet from;
    size_t prefix = selkie_cluster_prefix("selkie", datagram);
    size = input_copy(&input, datagram + prefix, sizeof datagram - prefix);
    FUZZ_MUST(selkie_inet_parse(&from, "10.0.0.2:7946"));
    selkie_node_receive(served->agent.member.node, &from, datagram, prefix + size);
}

static void store_entry(struct agent *agent, const char *part, size_t size) {
    char key[SELKIE_KV_KEY_MAX + 1] = "";
    const char *newline = memchr(part, '\n', size < sizeof key ? size : sizeof key);
    if (newline == NULL) {
        return;
    }
    memcpy(key, part, (size_t)(newline - part));
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = key,
                                          .value = newline + 1,
                                          .value_size = (size_t)(part + size - newline) - 1};
    struct selkie_kv_entry stored; /* only a value from the store has a zero byte after it */
    if (selkie_node_kv_set_reserved(agent->member.node, &entry) == 0 &&
        selkie_node_kv_get(agent->member.node, key, &stored)) {
        lost_follow_entry(&agent->lost, &stored);
    }
}

/* The agent writes the file again until it has stopped, so the caller deletes it. */
static void load_lost_file(struct served *served, const char *path, const char *text, size_t size) {
    struct agent *agent = &served->agent;
    FILE *file = fopen(path, "we");
    FUZZ_MUST(file != NULL && fwrite(text, 1, size, file) == size && fclose(file) == 0);
    snprintf(agent->options.snapshot, sizeof agent->options.snapshot, "%s", served->path);
    lost_file_open(&agent->lost_file, &agent->lost, &agent->context);
    agent->options.snapshot[0] = '\0';
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    static const char separator[] = "---\n";
    static struct served served;
    const char *at = (const char *)bytes, *end = at + size;
    char *answer = NULL;
    char lost_path[sizeof served.path + sizeof LOST_FILE_SUFFIX];
    served_init(&served);
    snprintf(lost_path, sizeof lost_path, "%s" LOST_FILE_SUFFIX, served.path);
    served.agent.history.started_at = 1; /* so that an input can name an event in Last-Event-ID */
    for (unsigned i = 0; i < PARTS_MAX && at < end && served.agent.member.node != NULL; i++) {
        const char *next = at;
        while (end - next >= 4 && memcmp(next, separator, 4) != 0) {
            next++;
        }
        next = end - next >= 4 ? next : end;
        if (*at == ANSWER) {
            free(answer);
            answer = calloc((size_t)(next - at) + 1, 1); /* not strndup: the sanitizer wants its input terminated */
            if (answer != NULL) {
                memcpy(answer, at + 1, (size_t)(next - at) - 1);
            }
            served.answer = answer;
            (void)earlier_failures_find_unknown(&served.agent, answer); /* no agent is older, so it would never ask */
        } else if (*at == LOST_FILE && i == 0) {
            load_lost_file(&served, lost_path, at + 1, (size_t)(next - at) - 1);
        } else if (*at == STOP) {
            agent_leave(&served.agent);
        } else if (*at == ENTRY) {
            store_entry(&served.agent, at + 1, (size_t)(next - at) - 1);
        } else if (*at == PAYLOAD) {
            receive_payload(&served, at + 1, (size_t)(next - at) - 1);
        } else {
            send_request(&served, at, (size_t)(next - at));
        }
        at = next < end ? next + 4 : end;
    }
    served_free(&served);
    (void)unlink(lost_path);
    free(answer);
    return 0;
}
