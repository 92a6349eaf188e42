/* All simulated members verify the same signatures, so this process verifies each once. Link with
 * --wrap=crypto_sign_verify_detached. */
#include "bench/common.h"

#include <sodium.h>
#include <string.h>

int __real_crypto_sign_verify_detached(const unsigned char *, const unsigned char *, unsigned long long, // NOLINT
                                       const unsigned char *);
int __wrap_crypto_sign_verify_detached(const unsigned char *, const unsigned char *, unsigned long long, // NOLINT
                                       const unsigned char *);
int __wrap_crypto_sign_verify_detached(const unsigned char *signature, const unsigned char *message, // NOLINT
                                       unsigned long long size, const unsigned char *signer) {
    static unsigned char verified[1 << 16][crypto_sign_BYTES];
    unsigned char *slot = verified[signature[0] << 8 | signature[1]];
    if (memcmp(slot, signature, crypto_sign_BYTES) != 0) {
        require(__real_crypto_sign_verify_detached(signature, message, size, signer) == 0, "a signature is forged");
        memcpy(slot, signature, crypto_sign_BYTES);
    }
    return 0;
}
