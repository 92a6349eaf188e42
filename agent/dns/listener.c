#include "agent/dns/listener.h"

#include "agent/http/tcp_socket.h"
#include "agent/settings/address_text.h"
#include "agent/settings/options.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TRIES = 20 /* to find a port that is free for UDP and TCP */ };

/* ---- Closing ---- */

static void on_freeable(uv_handle_t *end) {
    free(end->data);
}

/* The other handles close in the same loop iteration, before or after this one, so the next iteration frees them. */
static void on_closed(uv_handle_t *end) {
    (void)uv_timer_init(end->loop, (uv_timer_t *)end);
    uv_close(end, on_freeable);
}

static void free_later(struct dns_listener *listener, uv_loop_t *loop) {
    (void)uv_timer_init(loop, &listener->end);
    listener->end.data = listener;
    uv_close((uv_handle_t *)&listener->end, on_closed);
}

void dns_listener_close(struct dns_listener *listener) {
    uv_loop_t *loop = listener->udp.poll.loop;
    dns_udp_stop(&listener->udp);
    acceptor_stop(&listener->clients);
    free_later(listener, loop);
}

/* ---- Opening ---- */

static void on_client(void *context, int socket) {
    dns_tcp_serve(context, socket);
}

static void on_accept_error(void *context, int error) {
    const struct dns_tcp *tcp = context;
    tcp->on_error(tcp->context, error);
}

/* Takes ownership of the socket. Returns 0 or a libuv error. */
static int start(struct dns_listener *listener, uv_loop_t *loop, int tcp_socket) {
    int failed = dns_udp_start(&listener->udp, loop, &listener->bound);
    if (failed != 0) {
        close(tcp_socket);
        return failed;
    }
    failed = acceptor_start(&listener->clients, loop, tcp_socket);
    if (failed != 0) {
        dns_udp_stop(&listener->udp);
    }
    return failed;
}

/* UDP and TCP have the same port. Port 0 becomes one that is free for TCP, but another program may have it for UDP. */
static bool try_ports(struct dns_listener *listener, uv_loop_t *loop, const char *address, struct error *error) {
    int failed = UV_EADDRINUSE;
    for (unsigned i = 0; i < TRIES && failed == UV_EADDRINUSE; i++) {
        int socket = tcp_socket_open(address, DNS_PORT, &listener->bound, error);
        if (socket < 0) {
            return false;
        }
        failed = start(listener, loop, socket);
    }
    return failed == 0 || error_set(error, "%s%s", strerror(-failed), tcp_socket_advice(-failed));
}

struct dns_listener *dns_listener_open(struct dns_tcp *tcp, const char *address, struct error *error) {
    struct dns_listener *listener = memory_zeroed(1, sizeof *listener);
    listener->udp = (struct dns_udp){.asked = tcp->asked, .context = tcp->context};
    listener->clients = (struct acceptor){.accepted = on_client, .on_error = on_accept_error, .context = tcp};
    if (address_text_read(address, DNS_PORT, &listener->wanted, error) &&
        try_ports(listener, tcp->loop, address, error)) {
        return listener;
    }
    free_later(listener, tcp->loop);
    return NULL;
}
