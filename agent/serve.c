#include "agent/serve.h"

#include "agent/api/api.h"
#include "agent/base/systemd.h"
#include "agent/dns/dns.h"
#include "agent/http/tcp_socket.h"

#include <time.h>

static void on_accept_error(void *agent, int why) {
    log_write(&((struct agent *)agent)->options.log, SELKIE_LOG_ERROR,
              "cannot accept a connection on the control socket for now: %s", uv_strerror(why));
}

static void on_remote_accept_error(void *agent, int why) {
    log_write(&((struct agent *)agent)->options.log, SELKIE_LOG_ERROR, "cannot accept a --http connection for now: %s",
              uv_strerror(why));
}

static bool serve_commands(struct agent *agent, struct error *error) {
    int file = control_socket_open(agent->options.socket, error);
    if (file < 0) {
        return false;
    }
    systemd_link_socket(agent->options.socket);
    agent->server = (struct http_server){.handler = api_handle, .on_error = on_accept_error, .context = agent};
    int failed = http_server_start(&agent->server, &agent->loop, file);
    return failed == 0 || error_set(error, "%s: %s", agent->options.socket, uv_strerror(failed));
}

/* Off by default. */
static bool serve_http(struct agent *agent, struct error *error) {
    char address[SELKIE_INET_TEXT_SIZE];
    if (!http_token_read(agent->options.http_token, &agent->keys, agent->http_token, error)) {
        return false;
    }
    if (agent->options.http[0] == '\0') {
        return true;
    }
    int file = tcp_socket_open(agent->options.http, HTTP_PORT, &agent->remote_server_address, error);
    if (file < 0) {
        error_prefix(error, "--http %s: ", agent->options.http);
        return false;
    }
    agent->remote_server = (struct http_server){
        .handler = api_handle_remote, .on_error = on_remote_accept_error, .context = agent, .is_tcp = true};
    int failed = http_server_start(&agent->remote_server, &agent->loop, file);
    if (failed != 0) {
        return error_set(error, "--http %s: %s", agent->options.http, uv_strerror(failed));
    }
    bool has_api = agent->http_token[0] != '\0' || selkie_inet_is_loopback(&agent->remote_server_address);
    log_write(&agent->options.log, SELKIE_LOG_INFO, "serving /metrics%s /healthz%s at http://%s",
              has_api ? "," : " and", has_api ? " and the API" : "",
              selkie_inet_format(&agent->remote_server_address, address));
    return true;
}

bool serve(struct agent *agent, struct error *error) {
    agent->started_at = (uint64_t)time(NULL);
    history_init(&agent->history);
    log_listen(api_publish_log_line, agent);
    return serve_http(agent, error) && dns_open(agent, &agent->options, error) && serve_commands(agent, error);
}

void serve_stop(struct agent *agent) {
    http_server_stop(&agent->server);
    if (agent->options.http[0] != '\0') {
        http_server_stop(&agent->remote_server);
    }
    dns_stop(agent);
}
