/* The client's side of a TLS connection, as a function from bytes to bytes.
 *
 * Steps can take long: one may read the certificate authorities, and the server chooses the number of certificates
 * and the size of keys. So one thread beside the loop runs the steps of all sessions. The other functions are quick, and
 * are called between steps. */
#ifndef SELKIE_AGENT_TLS_SESSION_H
#define SELKIE_AGENT_TLS_SESSION_H

#include "agent/tls/failure.h"

#include <stdbool.h>
#include <stddef.h>

enum { TLS_INPUT_MAX = 8192, TLS_RECORD_MAX = 16384 };

/* What the client offers through ALPN. */
enum tls_protocols { TLS_ANY_HTTP, TLS_ONLY_HTTP1, TLS_ONLY_HTTP2 };

struct tls_options {
    const char *host; /* as in a URL, and it may have a port */
    bool verifies;    /* that the certificate is trusted, and valid for the host */
    enum tls_protocols protocols;
    bool is_optional; /* its timeout fails no check, so it gets CPU time last */
};

/* The result of a step. Any of these can occur together, in this order. */
struct tls_step {
    struct tls_failure warning; /* see tls_authorities_take_warning */
    bool has_ended_handshake;
    char plaintext[TLS_INPUT_MAX + TLS_RECORD_MAX]; /* the input may complete a record */
    size_t size;
    struct tls_failure failure;
};

struct tls_session *tls_session_new(const struct tls_options *options);
void tls_session_free(struct tls_session *session); /* NULL is fine */

/* Takes up to TLS_INPUT_MAX bytes from the server, and none in the first step. No step may follow a failure. */
void tls_session_step(struct tls_session *session, const char *input, size_t size, struct tls_step *step);

/* Returns true if the server has chosen HTTP/2 in the handshake. */
bool tls_session_uses_http2(const struct tls_session *session);

/* Encrypts all bytes. If it returns false, as during a renegotiation, try again after the next step. */
bool tls_session_write(struct tls_session *session, const char *bytes, size_t size);

/* Announces the end of the connection, if the handshake has succeeded. Some servers log an error otherwise. */
void tls_session_shut_down(struct tls_session *session);

/* Takes the bytes that are to be sent to the server, or returns NULL. The caller frees them. */
char *tls_session_take_output(struct tls_session *session, size_t *size);

#endif
