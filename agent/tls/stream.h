/* A client's short exchange over a TCP connection, with or without TLS. All streams belong to one loop. */
#ifndef SELKIE_AGENT_TLS_STREAM_H
#define SELKIE_AGENT_TLS_STREAM_H

#include "agent/base/log.h"
#include "agent/tls/session.h"

#include <uv.h>

/* Each callback may close the stream, and `ended` must. */
struct stream_observer {
    void (*ready)(void *context); /* for writing */
    void (*received)(void *context, const char *bytes, size_t size);
    void (*ended)(void *context, const struct tls_failure *failure);
    void *context;
};

/* Sets the log for warnings about the certificate authorities, which all streams share. */
void streams_set_log(const struct log *log);

/* Takes ownership of an allocated and connected socket. `tls` is NULL for plaintext. */
struct stream *stream_new(uv_tcp_t *tcp, const struct tls_options *tls, struct stream_observer observer);

/* Callbacks can come before this returns. */
void stream_start(struct stream *stream);

/* Returns true once `ready` has been called. */
bool stream_is_ready(const struct stream *stream);

/* These two are for `ready` and `received`. The bytes are sent together when the callback returns. */
void stream_write(struct stream *stream, const void *bytes, size_t size);
bool stream_uses_http2(const struct stream *stream);

/* Frees the stream. No callback follows. */
void stream_close(struct stream *stream);

#endif
