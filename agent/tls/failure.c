#include "agent/tls/failure.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdbool.h>
#include <stdio.h>
#include <uv.h>

void tls_failure_set(struct tls_failure *failure, int error, const char *what, const char *reason) {
    failure->error = error;
    snprintf(failure->text, sizeof failure->text, "%s: %s", what, reason);
}

void tls_failure_from_openssl(struct tls_failure *failure, const char *what) {
    const unsigned long error = ERR_peek_error();
    const int code = ERR_GET_REASON(error);
    const bool is_no_record = code == SSL_R_WRONG_VERSION_NUMBER || code == SSL_R_PACKET_LENGTH_TOO_LONG;
    if (ERR_GET_LIB(error) == ERR_LIB_SYS && code != 0) {
        tls_failure_set(failure, uv_translate_sys_error(code), what, uv_strerror(uv_translate_sys_error(code)));
    } else if (code == ERR_R_MALLOC_FAILURE) {
        tls_failure_set(failure, UV_ENOMEM, what, uv_strerror(UV_ENOMEM));
    } else if (ERR_GET_LIB(error) == ERR_LIB_SSL && is_no_record) {
        tls_failure_set(failure, UV_EPROTO, what, "the response is not TLS");
    } else {
        const char *reason = ERR_reason_error_string(error);
        tls_failure_set(failure, UV_EPROTO, what, reason != NULL ? reason : "OpenSSL gives no reason");
    }
}
