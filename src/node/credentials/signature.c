#include "node/credentials/signature.h"

#include <sodium.h>
#include <string.h>

#include "base/panic.h"

enum { CONTEXT_SIZE_MAX = 32, MESSAGE_MAX = CONTEXT_SIZE_MAX + SIGNED_OBJECT_MAX };

_Static_assert(SIGNATURE_SIZE == crypto_sign_BYTES && PUBLIC_KEY_SIZE == crypto_sign_PUBLICKEYBYTES &&
                   SIGNING_SECRET_SIZE == crypto_sign_SECRETKEYBYTES,
               "the sizes of libsodium");

static size_t write_message(unsigned char message[MESSAGE_MAX], const char *context, const void *object, size_t size) {
    const size_t context_size = strlen(context) + 1;
    SELKIE_ASSERT(context_size <= CONTEXT_SIZE_MAX && size <= SIGNED_OBJECT_MAX);
    memcpy(message, context, context_size);
    memcpy(message + context_size, object, size);
    return context_size + size;
}

void signature_create(unsigned char signature[SIGNATURE_SIZE], const char *context, const void *object, size_t size,
                      const unsigned char secret[SIGNING_SECRET_SIZE]) {
    unsigned char message[MESSAGE_MAX];
    crypto_sign_detached(signature, NULL, message, write_message(message, context, object, size), secret);
}

bool signature_is_valid(const unsigned char signature[SIGNATURE_SIZE], const char *context, const void *object,
                        size_t size, const unsigned char key[PUBLIC_KEY_SIZE]) {
    unsigned char message[MESSAGE_MAX];
    return size <= SIGNED_OBJECT_MAX &&
           crypto_sign_verify_detached(signature, message, write_message(message, context, object, size), key) == 0;
}
