/* With TLS, a stream goes round this circle, so it never holds more than one read:
 *
 *     waits for its turn -> the thread runs a step -> callbacks -> sends, and reads once -> waits for its turn */
#include "agent/tls/stream.h"

#include "agent/base/background.h"
#include "base/list.h"
#include "base/minmax.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TLS_OVERHEAD_MAX = 256 << 10 /* OpenSSL accepts 100 KiB of certificates */ };

/* With a few steps in hand, the thread need not wait for the loop. But a step cannot be taken back, or overtaken. */
enum { STEPS_MAX = 4 };

struct stream {
    uv_tcp_t *tcp;               /* NULL: the stream is closed */
    struct tls_session *session; /* NULL: plaintext */
    struct stream_observer observer;
    unsigned references; /* of the socket, and of a step */
    struct list *queue;  /* in which it waits for its turn, or NULL */
    struct list_link link;
    struct tls_step *step; /* or NULL. During a step, the session and the input belong to the thread too */
    bool is_ready, is_optional;
    char *unsent; /* plaintext */
    char *input;  /* for the next step, or NULL */
    size_t unsent_size, input_size;
    size_t overhead; /* the received bytes, minus their plaintext */
};

/* Handshakes that have begun go first. Otherwise, without enough CPU time for all, none would end in time. */
enum priority { BEGUN, FRESH, OPTIONAL_BEGUN, OPTIONAL_FRESH, PRIORITY_COUNT };
static struct {
    struct list queues[PRIORITY_COUNT];
    unsigned step_count; /* that the thread has been given */
} turns;

static const struct log *warning_log; /* or NULL */

void streams_set_log(const struct log *log) {
    warning_log = log;
}

static bool is_open(const struct stream *stream) {
    return stream->tcp != NULL;
}

static void release_stream(struct stream *stream) {
    if (--stream->references == 0) {
        tls_session_free(stream->session);
        free(stream->unsent);
        free(stream->input);
        free(stream);
    }
}

static void end_stream(const struct stream *stream, int error) {
    struct tls_failure failure = {.error = error};
    if (stream->is_ready) {
        snprintf(failure.text, sizeof failure.text, "%s", uv_strerror(error));
    } else {
        const char *reason = error == UV_EOF ? "the server has closed the connection" : uv_strerror(error);
        tls_failure_set(&failure, error, "the TLS handshake failed", reason);
    }
    stream->observer.ended(stream->observer.context, &failure);
}

/* ---- Writing ---- */

/* A write error shows up when the response is read. */
static void on_written(uv_write_t *write, int status) {
    (void)status;
    free(write->data);
    free(write);
}

/* Takes ownership of the bytes, which may be NULL. */
static void send_bytes(const struct stream *stream, char *bytes, size_t size) {
    if (bytes == NULL) {
        return;
    }
    const uv_buf_t buffer = uv_buf_init(bytes, (unsigned)size);
    uv_write_t *write = memory_zeroed(1, sizeof *write);
    write->data = bytes;
    const int failed = uv_write(write, (uv_stream_t *)stream->tcp, &buffer, 1, on_written);
    if (failed != 0) {
        on_written(write, failed);
    }
}

static void send_records(const struct stream *stream) {
    size_t size;
    char *bytes = tls_session_take_output(stream->session, &size);
    send_bytes(stream, bytes, size);
}

static void send_unsent(struct stream *stream) {
    if (stream->session == NULL) {
        send_bytes(stream, stream->unsent, stream->unsent_size);
        stream->unsent = NULL;
        stream->unsent_size = 0;
        return;
    }
    if (stream->unsent_size > 0 && tls_session_write(stream->session, stream->unsent, stream->unsent_size)) {
        stream->unsent_size = 0;
    }
    send_records(stream);
}

void stream_write(struct stream *stream, const void *bytes, size_t size) {
    stream->unsent = memory_resize(stream->unsent, stream->unsent_size + size, 1);
    memcpy(stream->unsent + stream->unsent_size, bytes, size);
    stream->unsent_size += size;
}

/* ---- Reading ---- */

static void wait_for_turn(struct stream *stream, enum priority priority);

/* The streams share it, because most of them are waiting. Its bytes are valid only until on_read returns. */
static void provide_buffer(uv_handle_t *tcp, size_t size, uv_buf_t *buffer) {
    static char bytes[TLS_INPUT_MAX];
    (void)tcp, (void)size;
    *buffer = uv_buf_init(bytes, sizeof bytes);
}

/* The limit ends what the observer never sees, such as endless session tickets or renegotiations. */
static void receive_records(struct stream *stream, const char *bytes, size_t size) {
    static const struct tls_failure too_much = {UV_EPROTO, "the server has sent over 256 KiB without a response"};
    stream->overhead += size;
    if (stream->overhead > TLS_OVERHEAD_MAX) {
        stream->observer.ended(stream->observer.context, &too_much);
        return;
    }
    stream->input = memory_resize(NULL, size, 1);
    stream->input_size = size;
    memcpy(stream->input, bytes, size);
    (void)uv_read_stop((uv_stream_t *)stream->tcp);
    /* Only the handshake is optional. A response that waited here would look like a server that hangs. */
    const bool can_wait = stream->is_optional && !stream->is_ready;
    wait_for_turn(stream, can_wait ? OPTIONAL_BEGUN : BEGUN);
}

static void on_read(uv_stream_t *tcp, ssize_t size, const uv_buf_t *buffer) {
    struct stream *stream = tcp->data;
    if (size < 0) {
        end_stream(stream, (int)size);
    } else if (size > 0 && stream->session != NULL) {
        receive_records(stream, buffer->base, (size_t)size);
    } else if (size > 0) {
        stream->observer.received(stream->observer.context, buffer->base, (size_t)size);
        if (is_open(stream)) {
            send_unsent(stream);
        }
    }
}

static void send_and_read(struct stream *stream) {
    if (!is_open(stream)) {
        return;
    }
    send_unsent(stream);
    const int failed = uv_read_start((uv_stream_t *)stream->tcp, provide_buffer, on_read);
    if (failed != 0) {
        end_stream(stream, failed);
    }
}

static void become_ready(struct stream *stream) {
    stream->is_ready = true;
    stream->observer.ready(stream->observer.context);
}

/* ---- Steps ---- */

static void start_waiting_steps(void);

static void run_step(void *context) {
    const struct stream *stream = context;
    tls_session_step(stream->session, stream->input, stream->input_size, stream->step);
}

static void on_step_done(void *context) {
    struct stream *stream = context;
    struct tls_step *step = stream->step;
    stream->step = NULL;
    free(stream->input);
    stream->input = NULL;
    turns.step_count--;
    if (step->warning.error != 0 && warning_log != NULL) {
        log_write(warning_log, SELKIE_LOG_WARNING, "%s: checks keep trusting the last good contents of the file",
                  step->warning.text);
    }
    if (is_open(stream) && step->has_ended_handshake) {
        become_ready(stream);
    }
    if (is_open(stream) && step->size > 0) {
        stream->overhead -= min_size(step->size, stream->overhead); /* the observer has limits of its own */
        stream->observer.received(stream->observer.context, step->plaintext, step->size);
    }
    if (is_open(stream) && step->failure.error != 0) {
        stream->observer.ended(stream->observer.context, &step->failure);
    }
    send_and_read(stream);
    release_stream(stream);
    free(step);
    start_waiting_steps();
}

static void start_step(struct stream *stream) {
    stream->queue = NULL;
    stream->step = memory_resize(NULL, 1, sizeof *stream->step);
    const int failed = background_queue(stream->tcp->loop, (struct background_job){run_step, on_step_done, stream});
    if (failed != 0) {
        free(stream->step);
        stream->step = NULL;
        end_stream(stream, failed);
        return;
    }
    stream->references++;
    turns.step_count++;
}

static void start_waiting_steps(void) {
    while (turns.step_count < STEPS_MAX) {
        struct stream *stream = NULL;
        for (size_t i = 0; i < PRIORITY_COUNT && stream == NULL; i++) {
            stream = LIST_POP(&turns.queues[i], struct stream, link);
        }
        if (stream == NULL) {
            return;
        }
        start_step(stream);
    }
}

static void wait_for_turn(struct stream *stream, enum priority priority) {
    stream->queue = &turns.queues[priority];
    list_append(stream->queue, &stream->link);
    start_waiting_steps();
}

/* ---- Opening and closing ---- */

struct stream *stream_new(uv_tcp_t *tcp, const struct tls_options *tls, struct stream_observer observer) {
    struct stream *stream = memory_zeroed(1, sizeof *stream);
    stream->tcp = tcp;
    stream->session = tls != NULL ? tls_session_new(tls) : NULL;
    stream->is_optional = tls != NULL && tls->is_optional;
    stream->observer = observer;
    stream->references = 1;
    tcp->data = stream;
    return stream;
}

void stream_start(struct stream *stream) {
    if (stream->session != NULL) {
        wait_for_turn(stream, stream->is_optional ? OPTIONAL_FRESH : FRESH);
    } else {
        become_ready(stream);
        send_and_read(stream);
    }
}

bool stream_is_ready(const struct stream *stream) {
    return stream->is_ready;
}

bool stream_uses_http2(const struct stream *stream) {
    return stream->session != NULL && tls_session_uses_http2(stream->session);
}

static void on_closed(uv_handle_t *tcp) {
    release_stream(tcp->data);
    free(tcp);
}

void stream_close(struct stream *stream) {
    if (stream->queue != NULL) {
        list_remove(stream->queue, &stream->link);
    }
    if (stream->session != NULL && stream->step == NULL) {
        tls_session_shut_down(stream->session);
        send_records(stream);
    }
    uv_close((uv_handle_t *)stream->tcp, on_closed);
    stream->tcp = NULL;
}
