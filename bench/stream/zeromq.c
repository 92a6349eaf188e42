/* The same stream between two DEALER sockets of ZeroMQ over TCP, encrypted with CURVE. */
#include <err.h>
#include <stdio.h>
#include <zmq.h>

#include "stream.h"

/* Both ends use the test key of zmq_curve(7). */
static const char secret_key[] = "JTKVSB%%)wK0E.X)V>+}o?pNmC{O&4W4b!Ni{Lh6";

static void require(bool has_succeeded) {
    if (!has_succeeded) {
        errx(1, "ZeroMQ: %s", zmq_strerror(zmq_errno()));
    }
}

static const char *receiver_url(void) {
    static char url[80];
    (void)snprintf(url, sizeof url, "tcp://%s", RECEIVER_ADDRESS);
    return url;
}

static void send_all(void *socket, const struct stream *stream) {
    char public_key[sizeof secret_key];
    require(zmq_curve_public(public_key, secret_key) == 0);
    require(zmq_setsockopt(socket, ZMQ_CURVE_PUBLICKEY, public_key, sizeof public_key) == 0);
    require(zmq_setsockopt(socket, ZMQ_CURVE_SERVERKEY, public_key, sizeof public_key) == 0);
    require(zmq_connect(socket, receiver_url()) == 0);
    while (zmq_send(socket, stream->payload, stream->size, 0) >= 0) {
    }
}

static void receive_all(void *socket) {
    const int yes = 1;
    zmq_msg_t message;
    require(zmq_setsockopt(socket, ZMQ_CURVE_SERVER, &yes, sizeof yes) == 0);
    require(zmq_bind(socket, receiver_url()) == 0);
    for (zmq_msg_init(&message); zmq_msg_recv(&message, socket, 0) >= 0;) {
        stream_count_message();
    }
}

void stream_on_zeromq(const struct stream *stream) {
    void *socket = zmq_socket(zmq_ctx_new(), ZMQ_DEALER);
    require(socket != NULL && zmq_setsockopt(socket, ZMQ_CURVE_SECRETKEY, secret_key, sizeof secret_key) == 0);
    if (stream->is_sender) {
        send_all(socket, stream);
    } else {
        receive_all(socket);
    }
}
