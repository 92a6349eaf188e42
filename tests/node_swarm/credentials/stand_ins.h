/* The stand-in for encryption, which check_secrecy.c calls. The linker finds the others: see ../wrap.h. */
#ifndef NODE_SWARM_CREDENTIALS_STAND_INS_H
#define NODE_SWARM_CREDENTIALS_STAND_INS_H

#include <stddef.h>

void stand_in_encrypt(unsigned char *ciphertext, const unsigned char *text, size_t size,
                      const unsigned char *associated, size_t associated_size, const unsigned char *nonce,
                      const unsigned char *key);

#endif
