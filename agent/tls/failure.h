/* Why a connection has ended. */
#ifndef SELKIE_AGENT_TLS_FAILURE_H
#define SELKIE_AGENT_TLS_FAILURE_H

enum { TLS_FAILURE_SIZE = 200 };

struct tls_failure {
    int error;                   /* of libuv, such as UV_EOF, or UV_EPROTO for an error of TLS. 0: nothing has failed */
    char text[TLS_FAILURE_SIZE]; /* quotes nothing that the server has sent */
};

/* The text is "WHAT: REASON". */
void tls_failure_set(struct tls_failure *failure, int error, const char *what, const char *reason);

/* The same with the first error that OpenSSL has queued for this thread. */
void tls_failure_from_openssl(struct tls_failure *failure, const char *what);

#endif
