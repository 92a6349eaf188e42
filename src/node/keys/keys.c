#include "node/keys/keys.h"

#include <sodium.h>
#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"
#include "selkie/private/host.h"

/* ---- The dates of keys ---- */

/* Wall-clock times for key rotation: when each key was added, and until when the node encrypted with it.
 *
 * A member that left before a key was added lacks that key, and returns encrypting with the key that was primary when
 * it left. The snapshot stores the dates under each key's fingerprint. */

static void key_dates_add(selkie_node *node, struct key_dates *dates) {
    dates->added_ms = node_wall_clock_ms(node);
    dates->used_until_ms = 0;
}

static void key_dates_stop_use(selkie_node *node, struct key_dates *dates) {
    dates->used_until_ms = node_wall_clock_ms(node);
}

/* keys->former has the dates that the previous run stored, by the hash of each key. */
void key_dates_init(selkie_node *node) {
    struct keys *keys = &node->keys;
    for (uint32_t i = 0; i < keys->count; i++) {
        key_dates_add(node, &keys->dates[i]);
        for (uint32_t j = 0; j < keys->former_count; j++) {
            if (memcmp(keys->dates[i].hash, keys->former[j].hash, KEY_HASH_SIZE) == 0) {
                keys->dates[i] = keys->former[j];
            }
        }
    }
}

/* Loads the dates that the previous run stored in the snapshot into keys->former, from which key_dates_init takes them.
 * Stops at an incomplete entry. */
void key_dates_read(selkie_node *node, struct selkie_reader reader) {
    struct keys *keys = &node->keys;
    keys->former_count = 0;
    while (keys->former_count < SELKIE_KEYS_MAX) {
        struct key_dates *dates = &keys->former[keys->former_count];
        if (!selkie_get(&reader, dates->hash, KEY_HASH_SIZE) || !selkie_get_u64(&reader, &dates->added_ms) ||
            !selkie_get_u64(&reader, &dates->used_until_ms)) {
            return;
        }
        keys->former_count++;
    }
}

/* Writes the dates of all keys for the snapshot. The primary key, at index 0, is in use until now. */
void key_dates_put(const selkie_node *node, struct selkie_writer *writer) {
    for (uint32_t i = 0; i < node->keys.count; i++) {
        const struct key_dates *dates = &node->keys.dates[i];
        selkie_put(writer, dates->hash, KEY_HASH_SIZE);
        selkie_put_u64(writer, dates->added_ms);
        selkie_put_u64(writer, i == 0 ? node_wall_clock_ms(node) : dates->used_until_ms);
    }
}

/* ---- Keys ---- */

#define FINGERPRINT "selkie key fingerprint 1"

enum { NONCE = 24, TAG = 16, NONCE_AT = 2 };

_Static_assert(SELKIE_KEY_SIZE == crypto_aead_xchacha20poly1305_ietf_KEYBYTES, "a key of libsodium");
_Static_assert(SEALED_HEAD == NONCE_AT + NONCE && SEALED_OVERHEAD == SEALED_HEAD + TAG, "as the header says");
_Static_assert(NONCE == crypto_aead_xchacha20poly1305_ietf_NPUBBYTES, "a nonce of libsodium");

/* ---- Checks of the configuration ---- */

static bool is_hexadecimal(unsigned char c) {
    const bool is_digit = c >= '0' && c <= '9';
    const bool is_lower_case = c >= 'a' && c <= 'f';
    const bool is_upper_case = c >= 'A' && c <= 'F';
    return is_digit || is_lower_case || is_upper_case;
}

/* A key file has white space and hexadecimal digits, or begins with a comment, which may have any printable character.
 * The chance that 32 random bytes look like that is 1 in 10^13. */
bool keys_is_file_text(const unsigned char *key) {
    const bool is_comment = key[0] == '#';
    bool is_text = true;
    for (size_t i = 0; i < SELKIE_KEY_SIZE; i++) {
        const bool is_space = key[i] == ' ' || (key[i] >= '\t' && key[i] <= '\r');
        const bool is_comment_text = is_comment && key[i] > ' ' && key[i] <= '~';
        if (!is_space && !is_hexadecimal(key[i]) && !is_comment_text) {
            is_text = false;
        }
    }
    return is_text;
}

bool keys_is_encrypted(const selkie_node *node) {
    return node->keys.count > 0 ? node->plaintext == SELKIE_PLAINTEXT_REFUSE : trust_own(node) != NULL;
}

bool keys_allow_plaintext(bool trusted_network, const struct selkie_inet *address) {
    return trusted_network || selkie_inet_is_loopback(address);
}

/* ---- The keyring ---- */

/* A keyed BLAKE2b hash, which reveals nothing useful about the key. */
static void hash_key(unsigned char hash[crypto_generichash_BYTES_MIN], const void *key, const char *purpose) {
    crypto_generichash(hash, crypto_generichash_BYTES_MIN, (const unsigned char *)purpose, strlen(purpose), key,
                       SELKIE_KEY_SIZE);
}

/* The hint in a datagram saves trying most of the wrong keys. */
static unsigned char hint_of(const void *key) {
    unsigned char hash[crypto_generichash_BYTES_MIN];
    hash_key(hash, key, "selkie key hint 1");
    return hash[0];
}

const char *selkie_key_fingerprint(const unsigned char *key, char text[SELKIE_FINGERPRINT_SIZE]) {
    unsigned char hash[crypto_generichash_BYTES_MIN];
    hash_key(hash, key, FINGERPRINT);
    return sodium_bin2hex(text, SELKIE_FINGERPRINT_SIZE, hash, (SELKIE_FINGERPRINT_SIZE - 1) / 2);
}

static uint32_t find_key(const struct keys *keys, const void *key) {
    uint32_t found = 0;
    while (found < keys->count && sodium_memcmp(keys->secret[found], key, SELKIE_KEY_SIZE) != 0) {
        found++;
    }
    return found;
}

static bool allocate_secrets(struct keys *keys) {
    size_t size = (size_t)SELKIE_KEYS_MAX * SELKIE_KEY_SIZE;
    if (keys->secret == NULL) {
        keys->secret = sodium_malloc(size);
        keys->locked =
            keys->secret != NULL && sodium_mlock(keys->secret, size) == 0; /* sodium_malloc does not report this */
    }
    return keys->secret != NULL;
}

/* Appends the key, with its hint and its hash, unless we have it. Refuses bytes that look like the text of a key file,
 * which a program may pass by mistake. */
int keys_add(struct keys *keys, const void *key) {
    unsigned char hash[crypto_generichash_BYTES_MIN];
    if (keys_is_file_text((const unsigned char *)key)) {
        return SELKIE_NODE_E_INVALID;
    }
    if (!allocate_secrets(keys)) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    if (find_key(keys, key) < keys->count) {
        return 0;
    }
    if (keys->count == SELKIE_KEYS_MAX) {
        return SELKIE_NODE_E_TOO_MANY;
    }
    hash_key(hash, key, FINGERPRINT);
    memcpy(keys->dates[keys->count].hash, hash, KEY_HASH_SIZE);
    memcpy(keys->secret[keys->count], key, SELKIE_KEY_SIZE);
    keys->hints[keys->count++] = hint_of(key);
    keys->revision++;
    return 0;
}

/* Swaps two entries of the keyring, with their hints and dates. */
static void swap_keys(struct keys *keys, uint32_t a, uint32_t b) {
    SELKIE_ASSERT(a < keys->count && b < keys->count);
    unsigned char secret[SELKIE_KEY_SIZE], hint = keys->hints[a];
    struct key_dates dates = keys->dates[a];
    memcpy(secret, keys->secret[a], sizeof secret);
    memcpy(keys->secret[a], keys->secret[b], sizeof secret);
    memcpy(keys->secret[b], secret, sizeof secret);
    sodium_memzero(secret, sizeof secret);
    keys->hints[a] = keys->hints[b];
    keys->hints[b] = hint;
    keys->dates[a] = keys->dates[b];
    keys->dates[b] = dates;
}

/* Adds a key to a running node. If the key is new, we set its dates, and have the snapshot stored at once. A node with
 * a certificate accepts unsigned data again once it has a key, so `needs_review` makes the modules check their
 * state. */
int keys_install(selkie_node *node, const void *key) {
    struct keys *keys = &node->keys;
    uint32_t before = keys->count;
    int error = keys_add(keys, key);
    if (keys->count > before) {
        key_dates_add(node, &keys->dates[before]);
        node->needs_review = true;
        snapshot_change(node, true);
    }
    return error;
}

/* Makes an installed key the primary key. The other keys keep their order, and the snapshot is stored at once, because
 * it has the time at which the former primary key went out of use. */
int keys_use(selkie_node *node, const void *key) {
    struct keys *keys = &node->keys;
    uint32_t found = find_key(keys, key);
    if (found == keys->count) {
        return SELKIE_NODE_E_UNKNOWN_KEY;
    }
    if (found > 0) {
        key_dates_stop_use(node, &keys->dates[0]);
        for (; found > 0; found--) {
            swap_keys(keys, found, found - 1);
        }
        snapshot_change(node, true);
    }
    return 0;
}

/* Erases a key, so that it decrypts nothing from now on (P31.12). The other keys keep their order. */
int keys_remove(selkie_node *node, const void *key) {
    struct keys *keys = &node->keys;
    uint32_t found = find_key(keys, key);
    if (found == keys->count) {
        return SELKIE_NODE_E_UNKNOWN_KEY;
    }
    /* P31.11: the primary key can only be removed if it is the last key, and a certificate replaces it. */
    if (found == 0 && (keys->count > 1 || trust_own(node) == NULL)) {
        return SELKIE_NODE_E_KEY_IN_USE;
    }
    for (; found + 1 < keys->count; found++) {
        swap_keys(keys, found, found + 1);
    }
    sodium_memzero(keys->secret[--keys->count], SELKIE_KEY_SIZE);
    if (keys->count == 0) {
        node->plaintext = SELKIE_PLAINTEXT_REFUSE; /* or adding a key would allow plaintext again */
    }
    node->needs_review = true;
    keys->revision++;
    snapshot_change(node, true);
    return 0;
}

bool keys_init(selkie_node *node, const char *cluster) {
    struct keys *keys = &node->keys;
    keys->associated_size = NONCE_AT + strlen(cluster) + SELKIE_INET_ADDR_SIZE;
    keys->associated = node_allocate(node, keys->associated_size);
    if (keys->associated == NULL) {
        return false;
    }
    memcpy(keys->associated + NONCE_AT, cluster, strlen(cluster));
    return true;
}

void keys_free(selkie_node *node) {
    struct keys *keys = &node->keys;
    node_release(node, keys->associated, keys->associated_size);
    sodium_free(keys->secret);
}

/* ---- Packets ---- */

/* Writes the associated data: the datagram's first two bytes, the cluster's name, and for a bound datagram the
 * receiver's address. Returns its size. */
static size_t write_associated_data(struct keys *keys, const unsigned char *datagram,
                                    const struct selkie_inet *receiver) {
    size_t size = keys->associated_size - SELKIE_INET_ADDR_SIZE;
    memcpy(keys->associated, datagram, NONCE_AT);
    if (datagram[0] != SEALED_FOR_ONE || receiver == NULL) { /* P31.3: only this form is bound to its receiver */
        return size;
    }
    memcpy(keys->associated + size, receiver, SELKIE_INET_ADDR_SIZE);
    return keys->associated_size;
}

struct selkie_reader keys_cluster_name(const struct keys *keys) {
    return (struct selkie_reader){keys->associated + NONCE_AT, keys->associated_size - NONCE_AT - SELKIE_INET_ADDR_SIZE,
                                  false};
}

void keys_encrypt(struct keys *keys, const unsigned char *key, unsigned char *datagram,
                  const struct selkie_inet *receiver, const void *payload, size_t size) {
    size_t associated_size = write_associated_data(keys, datagram, receiver);
    crypto_aead_xchacha20poly1305_ietf_encrypt(datagram + SEALED_HEAD, NULL, payload, size, keys->associated,
                                               associated_size, NULL, datagram + NONCE_AT, key);
}

bool keys_decrypt(struct keys *keys, const unsigned char *key, const unsigned char *datagram, size_t size,
                  const struct selkie_inet *receiver, void *payload) {
    size_t associated_size = write_associated_data(keys, datagram, receiver);
    return crypto_aead_xchacha20poly1305_ietf_decrypt(payload, NULL, NULL, datagram + SEALED_HEAD, size - SEALED_HEAD,
                                                      keys->associated, associated_size, datagram + NONCE_AT, key) == 0;
}

/* Writes the datagram's head, and encrypts the payload behind it with the primary key. `form` is the first byte, and
 * `receiver` is NULL unless the datagram is bound to one. */
static void seal(struct keys *keys, uint8_t form, unsigned char *datagram, const struct nonce *nonce,
                 const struct selkie_inet *receiver, const void *payload, size_t size) {
    struct selkie_writer writer = {datagram, SEALED_HEAD, false};
    SELKIE_ASSERT(keys->count > 0);
    selkie_put_u8(&writer, form);
    selkie_put_u8(&writer, keys->hints[0]);
    selkie_put_u64(&writer, nonce->session);
    selkie_put_u64(&writer, nonce->counter);
    selkie_put_u64(&writer, nonce->random);
    keys_encrypt(keys, keys->secret[0], datagram, receiver, payload, size);
}

void keys_seal(struct keys *keys, unsigned char *datagram, const struct nonce *nonce,
               const struct selkie_inet *receiver, const void *payload, size_t size) {
    seal(keys, receiver != NULL ? SEALED_FOR_ONE : SEALED_FORMAT, datagram, nonce, receiver, payload, size);
}

void keys_seal_for_all(struct keys *keys, unsigned char *datagram, const struct nonce *nonce, const void *payload,
                       size_t size) {
    seal(keys, SEALED_FOR_ALL, datagram, nonce, NULL, payload, size);
}

bool keys_open(struct keys *keys, const unsigned char *datagram, size_t size, const struct selkie_inet *receiver,
               struct nonce *nonce, void *payload) {
    struct selkie_reader reader = {datagram + NONCE_AT, NONCE, false};
    if (size < SEALED_OVERHEAD) {
        return false;
    }
    selkie_get_u64(&reader, &nonce->session);
    selkie_get_u64(&reader, &nonce->counter);
    selkie_get_u64(&reader, &nonce->random);
    for (uint32_t i = 0; i < keys->count; i++) {
        if (keys->hints[i] == datagram[1] && keys_decrypt(keys, keys->secret[i], datagram, size, receiver, payload)) {
            return true;
        }
    }
    return false;
}

/* ---- Public calls ---- */

bool selkie_node_accepts_plaintext(const selkie_node *node) {
    return !keys_is_encrypted(node);
}

/* Sets whether we accept or send plaintext, which a cluster needs while it turns encryption on. Plaintext is allowed
 * only on loopback or on a trusted network, and never on a node that has a certificate and no shared key. */
int selkie_node_set_plaintext(selkie_node *node, enum selkie_plaintext plaintext) {
    if (plaintext != SELKIE_PLAINTEXT_REFUSE && !keys_allow_plaintext(node->trusted_network, node_self(node))) {
        return SELKIE_NODE_E_INSECURE;
    }
    if (plaintext != SELKIE_PLAINTEXT_REFUSE && !trust_accepts_unsigned(node)) {
        return SELKIE_NODE_E_INSECURE;
    }
    if (node->plaintext != plaintext) {
        node->keys.revision++;
    }
    node->plaintext = plaintext;
    return 0;
}
