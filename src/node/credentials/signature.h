/* Ed25519 signatures over a context, a zero byte and an object. The context keeps the signature of one kind of object
 * from being valid for another kind. */
#ifndef SELKIE_NODE_CREDENTIALS_SIGNATURE_H
#define SELKIE_NODE_CREDENTIALS_SIGNATURE_H

#include <stdbool.h>
#include <stddef.h>

enum { SIGNATURE_SIZE = 64, PUBLIC_KEY_SIZE = 32, SIGNING_SECRET_SIZE = 64, SIGNED_OBJECT_MAX = 1400 };

#define CONTEXT_CERTIFICATE "selkie certificate 1"
#define CONTEXT_REVOCATION "selkie revocation 1"
#define CONTEXT_MEMBER_DATA "selkie member data 1"
#define CONTEXT_EVENT "selkie event 1"
#define CONTEXT_RECORD "selkie record 1"

/* The object has at most SIGNED_OBJECT_MAX bytes. */
void signature_create(unsigned char signature[SIGNATURE_SIZE], const char *context, const void *object, size_t size,
                      const unsigned char secret[SIGNING_SECRET_SIZE]);

/* Takes about 0.1 ms. A larger object is not valid. */
bool signature_is_valid(const unsigned char signature[SIGNATURE_SIZE], const char *context, const void *object,
                        size_t size, const unsigned char key[PUBLIC_KEY_SIZE]);

#endif
