#include "agent/http/acceptor.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PAUSE_MS = 1000 /* after a client could not be accepted */ };

/* Without free descriptors, one client at a time gets the spare one. */
static int accept_one(struct acceptor *acceptor) {
    int client = accept(acceptor->socket, NULL, NULL);
    const bool lacks_descriptor = client < 0 && (errno == EMFILE || errno == ENFILE);
    if (lacks_descriptor && acceptor->reserve >= 0) {
        close(acceptor->reserve);
        acceptor->reserve = -1;
        client = accept(acceptor->socket, NULL, NULL);
    }
    return client;
}

static void watch(struct acceptor *acceptor);

static void on_pause_over(uv_timer_t *timer) {
    watch(timer->data);
}

static void on_client(uv_poll_t *clients, int status, int events) {
    struct acceptor *acceptor = clients->data;
    (void)status, (void)events;
    int client = accept_one(acceptor);
    if (client >= 0) {
        (void)fcntl(client, F_SETFD, FD_CLOEXEC);
        acceptor->accepted(acceptor->context, client);
    } else if (errno != EAGAIN && errno != EWOULDBLOCK && errno != EINTR && errno != ECONNABORTED) {
        acceptor->on_error(acceptor->context, -errno);
        (void)uv_timer_start(&acceptor->pause, on_pause_over, PAUSE_MS, 0);
    }
    watch(acceptor);
}

/* Polls for clients, unless the limit is reached or the acceptor is backing off. */
static void watch(struct acceptor *acceptor) {
    if (uv_is_closing((uv_handle_t *)&acceptor->clients)) {
        return;
    }
    if (acceptor->reserve < 0) {
        acceptor->reserve = open("/dev/null", O_RDONLY | O_CLOEXEC);
    }
    if (acceptor->is_closed_for_now || uv_is_active((uv_handle_t *)&acceptor->pause)) {
        (void)uv_poll_stop(&acceptor->clients);
    } else if (!uv_is_active((uv_handle_t *)&acceptor->clients)) { /* a restart costs two system calls */
        (void)uv_poll_start(&acceptor->clients, UV_READABLE, on_client);
    }
}

void acceptor_open(struct acceptor *acceptor, bool is_open) {
    acceptor->is_closed_for_now = !is_open;
    watch(acceptor);
}

int acceptor_start(struct acceptor *acceptor, uv_loop_t *loop, int socket) {
    int error = uv_poll_init(loop, &acceptor->clients, socket);
    if (error != 0) {
        close(socket);
        return error;
    }
    acceptor->socket = socket;
    acceptor->reserve = -1;
    (void)uv_timer_init(loop, &acceptor->pause);
    acceptor->clients.data = acceptor->pause.data = acceptor;
    watch(acceptor);
    return 0;
}

void acceptor_stop(struct acceptor *acceptor) {
    uv_close((uv_handle_t *)&acceptor->clients, NULL);
    uv_close((uv_handle_t *)&acceptor->pause, NULL);
    close(acceptor->socket);
    if (acceptor->reserve >= 0) {
        close(acceptor->reserve);
    }
}
