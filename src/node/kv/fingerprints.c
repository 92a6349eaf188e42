#include "node/kv/fingerprints.h"

#include <sodium.h>

#include "node/core/state.h"

uint32_t kv_fingerprints_count(const selkie_node *node) {
    const bool accepts_plaintext = node->keys.count == 0 || node->plaintext != SELKIE_PLAINTEXT_REFUSE;
    return node->keys.count + accepts_plaintext;
}

/* BLAKE2b, keyed with the cluster key. The index after the last key stands for plaintext. */
static uint64_t cluster_fingerprint(const selkie_node *node, uint64_t salt, uint32_t index) {
    static const char purpose[] = "selkie kv file";
    unsigned char message[sizeof purpose + sizeof salt + sizeof node->cluster];
    struct selkie_writer out = {message, sizeof message, false};
    selkie_put(&out, purpose, sizeof purpose);
    selkie_put_u64(&out, salt);
    selkie_put(&out, node->cluster, sizeof node->cluster); /* P39.23 */

    const unsigned char *key = index < node->keys.count ? node->keys.secret[index] : NULL;
    unsigned char hash[crypto_generichash_BYTES_MIN];
    crypto_generichash(hash, sizeof hash, message, sizeof message, key, key != NULL ? SELKIE_KEY_SIZE : 0);
    uint64_t fingerprint = 0;
    selkie_get_u64(&(struct selkie_reader){hash, sizeof hash, false}, &fingerprint);
    return fingerprint;
}

void kv_fingerprints_write(const selkie_node *node, uint64_t salt, struct selkie_writer *out) {
    for (uint32_t i = 0; i < kv_fingerprints_count(node); i++) {
        selkie_put_u64(out, cluster_fingerprint(node, salt, i));
    }
}

static bool has_fingerprint(struct selkie_reader fingerprints, uint64_t wanted) {
    uint64_t fingerprint;
    while (selkie_get_u64(&fingerprints, &fingerprint)) {
        if (fingerprint == wanted) {
            return true;
        }
    }
    return false;
}

uint32_t kv_fingerprints_shared(const selkie_node *node, uint64_t salt, struct selkie_reader fingerprints) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < kv_fingerprints_count(node); i++) {
        count += has_fingerprint(fingerprints, cluster_fingerprint(node, salt, i));
    }
    return count;
}
