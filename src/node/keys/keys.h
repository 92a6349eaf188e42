/* The keyring, and encryption of payloads: XChaCha20-Poly1305 with up to eight keys that all members share. The first
 * key is the primary key, which encrypts; all keys decrypt.
 *
 * A key's *hint* is one byte of its hash. Each datagram has the hint of its key, which saves trying most of the wrong
 * keys. A key's *dates* say when it was added, and until when it was the primary key. */
#ifndef SELKIE_NODE_KEYS_KEYS_H
#define SELKIE_NODE_KEYS_KEYS_H

#include "selkie/codec.h"
#include "selkie/node.h"

enum { KEY_HASH_SIZE = 8, KEY_DATES_SIZE_MAX = SELKIE_KEYS_MAX * (KEY_HASH_SIZE + 8 + 8) };

struct key_dates {
    unsigned char hash[KEY_HASH_SIZE]; /* the key's fingerprint */
    uint64_t added_ms;                 /* wall-clock times: see node_wall_clock_ms */
    uint64_t used_until_ms;            /* 0: never */
};

/* Sets the dates of the initial keys: from the snapshot, or to now for new keys. */
void key_dates_init(selkie_node *node);

/* Read and write the section of the snapshot. */
void key_dates_read(selkie_node *node, struct selkie_reader reader);
void key_dates_put(const selkie_node *node, struct selkie_writer *writer);

/* An encrypted ("sealed") datagram: form 1, key hint 1, nonce 24, ciphertext, tag 16. */
enum {
    SEALED_FORMAT = 1,
    SEALED_FOR_ONE = 2,  /* the same, bound to the receiver's address */
    SEALED_FOR_ALL = 3,  /* like 1, for LAN discovery: see join/lan.h */
    SEALED_GATED = 4,    /* like 1, under a gate key: see transport/pairwise/gate.h */
    SEALED_PAIRWISE = 5, /* another layout: see transport/pairwise/session.h */
    SEALED_HEAD = 26,
    SEALED_OVERHEAD = 42
};

/* The fields of the nonce. The random bytes keep nonces unique if a virtual machine is cloned. */
struct nonce {
    uint64_t session; /* drawn when a node starts */
    uint64_t counter; /* of the packets in the session, from 1 */
    uint64_t random;
};

struct keys {
    unsigned char (*secret)[SELKIE_KEY_SIZE]; /* in locked memory; NULL: there never was a key */
    unsigned char hints[SELKIE_KEYS_MAX];
    struct key_dates dates[SELKIE_KEYS_MAX];
    uint32_t count;                           /* of keys */
    struct key_dates former[SELKIE_KEYS_MAX]; /* of the previous run */
    uint32_t former_count;
    uint32_t revision; /* changes with the set of keys, and with whether plaintext is accepted */
    bool locked;
    unsigned char *associated; /* buffer for associated data: two bytes, the cluster's name, an address */
    size_t associated_size;
};

/* Returns true if this "key" is really the beginning of a key file's text, which is a common mistake. */
bool keys_is_file_text(const unsigned char *key);

/* Returns true if the node refuses plaintext, because it has a key or a certificate. */
bool keys_is_encrypted(const selkie_node *node);

/* Returns true if a node at this address may accept plaintext. */
bool keys_allow_plaintext(bool trusted_network, const struct selkie_inet *address);

/* Stores the name of the cluster. Returns false if there is no memory. */
bool keys_init(selkie_node *node, const char *cluster);
void keys_free(selkie_node *node);

/* Adds a key without setting its dates. Returns 0, INVALID, NO_MEMORY or TOO_MANY. */
int keys_add(struct keys *keys, const void *key);

/* See selkie_node_add_key, selkie_node_use_key and selkie_node_remove_key. */
int keys_install(selkie_node *node, const void *key);
int keys_use(selkie_node *node, const void *key);
int keys_remove(selkie_node *node, const void *key);

struct selkie_reader keys_cluster_name(const struct keys *keys);

/* These encrypt and decrypt with a given key, which need not be in the keyring. Before keys_encrypt, the caller must
 * write the first SEALED_HEAD bytes of the datagram. */
void keys_encrypt(struct keys *keys, const unsigned char *key, unsigned char *datagram,
                  const struct selkie_inet *receiver, const void *payload, size_t size);
bool keys_decrypt(struct keys *keys, const unsigned char *key, const unsigned char *datagram, size_t size,
                  const struct selkie_inet *receiver, void *payload);

/* Writes a datagram of size + SEALED_OVERHEAD bytes, which only `receiver` can decrypt; with NULL, any member can. */
void keys_seal(struct keys *keys, unsigned char *datagram, const struct nonce *nonce,
               const struct selkie_inet *receiver, const void *payload, size_t size);

/* The same for a LAN discovery request. */
void keys_seal_for_all(struct keys *keys, unsigned char *datagram, const struct nonce *nonce, const void *payload,
                       size_t size);

/* Decrypts a datagram into `payload`, which must hold size - SEALED_OVERHEAD bytes. Returns false if no key decrypts
 * it, or it is bound to another receiver. */
bool keys_open(struct keys *keys, const unsigned char *datagram, size_t size, const struct selkie_inet *receiver,
               struct nonce *nonce, void *payload);

#endif
