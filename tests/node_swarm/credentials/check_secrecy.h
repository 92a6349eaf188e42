/* The invariants of secrecy. The swarm sees every key that a node encrypts with.
 *
 *   secrecy-sessions  A process without a shared key sends only handshakes under a gate key, and all else under a key
 *                     that it uses for one session alone. No key occurs again, although the credentials stay the same:
 *                     so a credential does not determine it.
 *   secrecy-rights    An intruder is sent no message that is meant for another member, and no entry without the right
 *                     to read the store. Without a credential it learns no member's name.
 *   secrecy-erased    After 61 minutes a session's key is nowhere in a node's memory, and no block is freed with one.
 *   secrecy-nonces    Two different datagrams never have the same nonce, also after the restore of a VM snapshot. */
#ifndef NODE_SWARM_CREDENTIALS_CHECK_SECRECY_H
#define NODE_SWARM_CREDENTIALS_CHECK_SECRECY_H

#include "node_swarm/basics.h"

struct intruder;

/* Maps hashes to hashes. */
struct hash_map {
    uint64_t (*slots)[2];
    size_t count, capacity;
};

struct secrecy_history {
    struct hash_map datagram_by_nonce, session_by_key;
    unsigned char (*keys)[SELKIE_KEY_SIZE]; /* of all sessions, if the run outlasts them */
    size_t key_count, key_capacity;
};

void secrecy_history_free(struct world *world);

bool secrecy_is_in_session(const unsigned char *datagram);
void secrecy_on_send(struct process *sender, unsigned to, const unsigned char *datagram, size_t size);
void secrecy_on_release(struct process *process, const void *block, size_t size);

/* Checks the first `key_count` keys of the history. */
void secrecy_check_erased(struct world *world, size_t key_count);

/* What an intruder is told. */
void secrecy_on_member(struct intruder *intruder, const struct selkie_node_member *member);
void secrecy_on_message(struct intruder *intruder, const struct selkie_node_message *message);
void secrecy_on_entry(struct intruder *intruder, const struct selkie_kv_entry *entry);

#endif
