/* The name that the certificate of a server must be valid for. */
#ifndef SELKIE_AGENT_TLS_NAME_H
#define SELKIE_AGENT_TLS_NAME_H

#include <openssl/types.h>
#include <stdbool.h>
#include <stddef.h>

enum { TLS_NAME_SIZE = 256, TLS_ADDRESS_SIZE_MAX = 16 };

struct tls_name {
    char text[TLS_NAME_SIZE]; /* in lower case, without a final dot */
    unsigned char address[TLS_ADDRESS_SIZE_MAX];
    size_t address_size; /* 0: it is a host name */
};

/* `host` is as in a URL, and may have a port. */
struct tls_name tls_name_read(const char *host);

bool tls_name_is_certified(const struct tls_name *name, const X509 *certificate);

#endif
