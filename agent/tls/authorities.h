/* The certificate authorities that health checks trust: those of the system, or those that the variables of curl
 * and OpenSSL name. Only for the thread that runs the steps of sessions. */
#ifndef SELKIE_AGENT_TLS_AUTHORITIES_H
#define SELKIE_AGENT_TLS_AUTHORITIES_H

#include "agent/tls/failure.h"

#include <openssl/types.h>
#include <stdbool.h>

/* Returns true if the chain of a handshake is valid, and leads to an authority that is on the disk now. If a file has
 * become empty or unreadable, its last good contents count. */
bool tls_authorities_verify(X509_STORE_CTX *chain, struct tls_failure *failure);

/* Returns why a file has become unusable, once for each time that it does. Otherwise the error is 0. */
struct tls_failure tls_authorities_take_warning(void);

#endif
