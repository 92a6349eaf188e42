/* The certificate authorities that health checks trust: those of the system, or those that the variables of curl
 * and OpenSSL name. Only for the thread that runs the steps of sessions. */
#ifndef SELKIE_AGENT_TLS_AUTHORITIES_H
#define SELKIE_AGENT_TLS_AUTHORITIES_H

#include "agent/tls/failure.h"

#include <openssl/types.h>
#include <stdbool.h>

/* Returns true if the chain of a handshake is valid, and leads to an authority that is on the disk now. */
bool tls_authorities_verify(X509_STORE_CTX *chain, struct tls_failure *failure);

#endif
