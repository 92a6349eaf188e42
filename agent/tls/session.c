/* Versions, ciphers and the security level are left to OpenSSL's configuration. No session is resumed, so that each
 * connection verifies the certificate. */
#include "agent/tls/session.h"

#include "agent/tls/authorities.h"
#include "agent/tls/name.h"
#include "cli/memory.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

struct tls_session {
    SSL *ssl; /* NULL before the first step */
    struct tls_name name;
    enum tls_protocols protocols;
    bool verifies, has_ended_handshake;
    struct tls_failure failure;
};

struct tls_session *tls_session_new(const struct tls_options *options) {
    struct tls_session *session = memory_zeroed(1, sizeof *session);
    session->name = tls_name_read(options->host);
    session->protocols = options->protocols;
    session->verifies = options->verifies;
    return session;
}

void tls_session_free(struct tls_session *session) {
    if (session != NULL) {
        SSL_free(session->ssl);
        free(session);
    }
}

/* ---- Steps ---- */

static int verify_chain(X509_STORE_CTX *chain, void *unused) {
    const SSL *ssl = X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx());
    struct tls_session *session = SSL_get_app_data(ssl);
    (void)unused;
    return !session->verifies || tls_authorities_verify(chain, &session->failure);
}

/* OpenSSL starts only here, so that commands, and agents without such checks, do not pay for it. */
static SSL_CTX *shared_context(void) {
    static SSL_CTX *context;
    if (context != NULL) {
        return context;
    }
    (void)OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, NULL); /* the agent may exit during a step */
    context = SSL_CTX_new(TLS_client_method());
    if (context != NULL) {
        (void)SSL_CTX_set_options(context, SSL_OP_ALL | SSL_OP_NO_TICKET);
        (void)SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
        SSL_CTX_set_post_handshake_auth(context, 1); /* a server may ask for an optional certificate only then */
        SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
        SSL_CTX_set_cert_verify_callback(context, verify_chain, NULL);
    }
    return context;
}

static bool open_session(struct tls_session *session) {
    static const char *const offers[] = {/* each name follows its length */
                                         [TLS_ANY_HTTP] = "\x02h2\x08http/1.1",
                                         [TLS_ONLY_HTTP1] = "\x08http/1.1",
                                         [TLS_ONLY_HTTP2] = "\x02h2"};
    const char *offer = offers[session->protocols];
    SSL *ssl = session->ssl = SSL_new(shared_context());
    if (ssl == NULL) {
        return false;
    }
    SSL_set_connect_state(ssl);
    SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    if (SSL_get_rbio(ssl) == NULL || SSL_get_wbio(ssl) == NULL || SSL_set_app_data(ssl, session) != 1) {
        return false;
    }
    const bool is_host_name = session->name.address_size == 0 && session->name.text[0] != '\0';
    if (is_host_name && SSL_set_tlsext_host_name(ssl, session->name.text) != 1) {
        return false;
    }
    return SSL_set_alpn_protos(ssl, (const unsigned char *)offer, (unsigned)strlen(offer)) == 0;
}

/* For a call of OpenSSL that has not succeeded. verify_chain may have given the reason. */
static void note_failure(struct tls_session *session, int result, const char *what) {
    const int why = SSL_get_error(session->ssl, result);
    if (why == SSL_ERROR_WANT_READ || session->failure.error != 0) {
        return;
    }
    if (why == SSL_ERROR_ZERO_RETURN) {
        tls_failure_set(&session->failure, UV_EOF, what, "the server has closed the connection");
    } else {
        tls_failure_from_openssl(&session->failure, what);
    }
}

/* Returns true if it has ended well. With an anonymous cipher, there is no certificate, and verify_chain has not run. */
static bool continue_handshake(struct tls_session *session) {
    const int result = SSL_do_handshake(session->ssl);
    if (result != 1) {
        note_failure(session, result, "the TLS handshake failed");
        return false;
    }
    const X509 *certificate = SSL_get0_peer_certificate(session->ssl);
    if (session->verifies && (certificate == NULL || !tls_name_is_certified(&session->name, certificate))) {
        tls_failure_set(&session->failure, UV_EPROTO, "the certificate is not valid for this name", session->name.text);
        return false;
    }
    return true;
}

static void decrypt_input(struct tls_session *session, struct tls_step *step) {
    while (step->size < sizeof step->plaintext) {
        const int size =
            SSL_read(session->ssl, step->plaintext + step->size, (int)(sizeof step->plaintext - step->size));
        if (size <= 0) {
            note_failure(session, size, "TLS failed after the handshake");
            return;
        }
        step->size += (size_t)size;
    }
}

static void advance_session(struct tls_session *session, const char *input, size_t size, struct tls_step *step) {
    if (session->ssl == NULL && !open_session(session)) {
        tls_failure_from_openssl(&session->failure, "cannot start TLS");
        return;
    }
    ERR_clear_error(); /* or SSL_get_error reports an earlier error, such as one in the configuration */
    if (size > 0 && BIO_write(SSL_get_rbio(session->ssl), input, (int)size) <= 0) {
        tls_failure_from_openssl(&session->failure, "TLS failed");
        return;
    }
    if (!session->has_ended_handshake) {
        session->has_ended_handshake = step->has_ended_handshake = continue_handshake(session);
    }
    if (session->has_ended_handshake) {
        decrypt_input(session, step);
    }
}

void tls_session_step(struct tls_session *session, const char *input, size_t size, struct tls_step *step) {
    step->has_ended_handshake = false;
    step->size = 0;
    advance_session(session, input, size, step);
    step->failure = session->failure;
    step->warning = tls_authorities_take_warning();
    ERR_clear_error();
}

/* ---- Between steps ---- */

bool tls_session_uses_http2(const struct tls_session *session) {
    const unsigned char *name;
    unsigned length;
    SSL_get0_alpn_selected(session->ssl, &name, &length);
    return length == strlen("h2") && memcmp(name, "h2", length) == 0;
}

static bool can_write(const struct tls_session *session) {
    return session->has_ended_handshake && session->failure.error == 0 && SSL_is_init_finished(session->ssl);
}

bool tls_session_write(struct tls_session *session, const char *bytes, size_t size) {
    return can_write(session) && SSL_write(session->ssl, bytes, (int)size) > 0;
}

void tls_session_shut_down(struct tls_session *session) {
    if (can_write(session)) {
        (void)SSL_shutdown(session->ssl);
    }
}

char *tls_session_take_output(struct tls_session *session, size_t *size) {
    BIO *output = session->ssl != NULL ? SSL_get_wbio(session->ssl) : NULL;
    *size = output != NULL ? BIO_ctrl_pending(output) : 0;
    if (*size == 0) {
        return NULL;
    }
    char *bytes = memory_resize(NULL, *size, 1);
    (void)BIO_read(output, bytes, (int)*size);
    return bytes;
}
