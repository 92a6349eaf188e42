/* Watches what is sent, under which key, and who learns it; check_secrecy.h states the invariants. */
#include "check_secrecy.h"

#include <stdlib.h>
#include <string.h>

#include "node/transport/pairwise/session.h"
#include "node_swarm/world.h"
#include "node_swarm/wrap.h"
#include "stand_ins.h"

enum { NONCE_SIZE = 24, SESSION_ID_SIZE = 8 };

/* An accomplice passes on all that it may read, and makes members contact any address. */
static bool is_alone(const struct intruder *intruder) {
    return intruder->intrusion->accomplice.kind == INTRUDER_NONE;
}

/* ---- The map ---- */

static uint64_t *find_slot(const struct hash_map *map, uint64_t key) {
    const size_t mask = map->capacity - 1; /* the capacity is a power of two */
    size_t i = key & mask;
    while (map->slots[i][0] != 0 && map->slots[i][0] != key) {
        i = (i + 1) & mask;
    }
    return map->slots[i];
}

static void grow_map(struct hash_map *map) {
    const struct hash_map old = *map;
    map->capacity = larger(4 * old.capacity, 1024);
    map->slots = must_allocate_zeroed(map->capacity, sizeof *map->slots);
    for (size_t i = 0; i < old.capacity; i++) {
        if (old.slots[i][0] != 0) {
            memcpy(find_slot(map, old.slots[i][0]), old.slots[i], sizeof *old.slots);
        }
    }
    free(old.slots);
}

/* Adds a key if it is new. Returns false if it has another value. */
static bool maps_only_to(struct hash_map *map, uint64_t key, uint64_t value) {
    if (2 * map->count >= map->capacity) {
        grow_map(map);
    }
    uint64_t *slot = find_slot(map, key);
    if (slot[0] == 0) {
        slot[0] = key;
        slot[1] = value;
        map->count++;
    }
    return slot[1] == value;
}

void secrecy_history_free(struct world *world) {
    free(world->secrecy.datagram_by_nonce.slots);
    free(world->secrecy.session_by_key.slots);
    free(world->secrecy.keys);
}

/* ---- Datagrams ---- */

static struct {
    unsigned char key[SELKIE_KEY_SIZE], nonce[NONCE_SIZE];
    size_t size;
    unsigned kind; /* of the payload, in a session */
} latest_encryption;

WRAP(int, crypto_aead_xchacha20poly1305_ietf_encrypt, unsigned char *ciphertext, unsigned long long *ciphertext_size,
     const unsigned char *text, unsigned long long size, const unsigned char *associated,
     unsigned long long associated_size, const unsigned char *unused, const unsigned char *nonce,
     const unsigned char *key) {
    memcpy(latest_encryption.key, key, SELKIE_KEY_SIZE);
    memcpy(latest_encryption.nonce, nonce, NONCE_SIZE);
    latest_encryption.size = size;
    latest_encryption.kind = size > PAIRWISE_DIGEST_SIZE ? text[PAIRWISE_DIGEST_SIZE] : 0;
    (void)ciphertext_size, (void)unused; /* the node passes NULL */
    stand_in_encrypt(ciphertext, text, size, associated, associated_size, nonce, key);
    return 0;
}

bool secrecy_is_in_session(const unsigned char *datagram) {
    return datagram[0] == SEALED_PAIRWISE;
}

static void check_nonce(struct process *sender, const unsigned char *datagram, size_t size) {
    struct world *world = sender->world;
    const unsigned char *nonce = datagram + (secrecy_is_in_session(datagram) ? 1 : 2);
    count_check(world, SECRECY_NONCES);
    if (!maps_only_to(&world->secrecy.datagram_by_nonce, hash_bytes(1, nonce, NONCE_SIZE),
                      hash_bytes(1, datagram, size))) {
        violate(world, SECRECY_NONCES, NO_SUBJECTS, "%s repeats a nonce with other bytes", sender->name);
    }
    if (secrecy_is_in_session(datagram) && sender->kv.restored_us != 0) {
        count_situation(world, SESSION_RESTORED);
    }
}

static void check_session_key(struct process *sender, unsigned to, const unsigned char *datagram, size_t size) {
    struct world *world = sender->world;
    struct secrecy_history *history = &world->secrecy;
    uint64_t session = hash_bytes(hash_number(sender->index + 1, to), datagram + 1, SESSION_ID_SIZE);
    size_t known = history->session_by_key.count;
    trace(world, TOPIC_DATAGRAMS, sender, "that is a payload of kind %u in a session", latest_encryption.kind);
    count_check(world, SECRECY_SESSIONS);
    if (memcmp(latest_encryption.nonce, datagram + 1, NONCE_SIZE) != 0 ||
        latest_encryption.size != size - PAIRWISE_HEAD - NOISE_TAG_SIZE) {
        violate(world, SECRECY_SESSIONS, NO_SUBJECTS, "%s sends what it has not encrypted", sender->name);
    } else if (!maps_only_to(&history->session_by_key, hash_bytes(1, latest_encryption.key, SELKIE_KEY_SIZE),
                             session)) {
        violate(world, SECRECY_SESSIONS, NO_SUBJECTS, "%s uses the key of another session", sender->name);
    }
    if (history->session_by_key.count > known && world->plan->credentials.outlasts_sessions) {
        history->keys = grow_array(history->keys, history->key_count, &history->key_capacity, SELKIE_KEY_SIZE);
        memcpy(history->keys[history->key_count++], latest_encryption.key, SELKIE_KEY_SIZE);
    }
}

static bool is_handshake(const struct process *sender, const unsigned char *datagram, size_t size) {
    unsigned char buffer[DATAGRAM_SIZE_MAX];
    struct gated gated;
    return datagram[0] == SEALED_GATED && gate_open(sender->node, datagram, size, buffer, &gated) &&
           gated.bytes[0] >= GATED_HELLO && gated.bytes[0] <= GATED_REVOKED;
}

/* The address does not show whom a session is with: the outsider may have redirected its Hello to another member. */
static void check_receiver(struct process *sender, const struct intruder *intruder, const unsigned char *datagram) {
    enum intruder_kind kind = intruder->plan->kind;
    bool can_read = secrecy_is_in_session(datagram) && switches_has_session(intruder->node, datagram + 1);
    bool lacks_gate_key = kind == INTRUDER_STRANGER || kind == INTRUDER_KEY_HOLDER;
    if (kind == INTRUDER_RESTRICTED && can_read && revocations_exclude(sender, &intruder->signer)) {
        violate(sender->world, REVOCATION_FINAL, NO_SUBJECTS, "%s sends to %s, which it knows to be revoked",
                sender->name, intruder->name);
    } else if (kind != INTRUDER_RESTRICTED && (can_read || (lacks_gate_key && is_alone(intruder)))) {
        violate(sender->world, RIGHTS_ADMISSION, NO_SUBJECTS, "%s talks to an intruder without a credential",
                sender->name);
    }
}

void secrecy_on_send(struct process *sender, unsigned to, const unsigned char *datagram, size_t size) {
    if (!sender->world->plan->credentials.is_on || sender->node == NULL) {
        return;
    }
    check_nonce(sender, datagram, size);
    if (secrecy_is_in_session(datagram)) {
        check_session_key(sender, to, datagram, size);
    } else if (!sender->trust.has_key && !is_handshake(sender, datagram, size)) {
        violate(sender->world, SECRECY_SESSIONS, NO_SUBJECTS, "%s sends form %u outside a session", sender->name,
                datagram[0]);
    }
    const struct intruder *intruder = intruder_at(sender->world, to);
    if (!sender->trust.has_key && intruder != NULL && intruder->node != NULL) {
        check_receiver(sender, intruder, datagram);
    }
}

/* ---- Memory ---- */

void secrecy_on_release(struct process *process, const void *block, size_t size) {
    const struct secrecy_history *history = &process->world->secrecy;
    for (size_t i = 0; i < history->key_count; i++) {
        if (contains_bytes(block, size, history->keys[i], SELKIE_KEY_SIZE)) {
            violate(process->world, SECRECY_ERASED, NO_SUBJECTS, "%s frees a block with a session's key",
                    process->name);
        }
    }
}

void secrecy_check_erased(struct world *world, size_t key_count) {
    FOR_EACH_PROCESS(world, process) {
        for (size_t i = 0; i < key_count; i++) {
            count_check(world, SECRECY_ERASED);
            if (vm_contains(process, world->secrecy.keys[i], SELKIE_KEY_SIZE)) {
                violate(world, SECRECY_ERASED, NO_SUBJECTS, "%s still has the key of an old session", process->name);
            }
        }
    }
}

/* ---- What intruders learn ---- */

void secrecy_on_member(struct intruder *intruder, const struct selkie_node_member *member) {
    if (intruder->plan->kind != INTRUDER_RESTRICTED && is_alone(intruder) && !member->is_self) {
        violate(intruder->world, SECRECY_RIGHTS, NO_SUBJECTS, "an outsider learns of the member %s", member->name);
    }
}

void secrecy_on_message(struct intruder *intruder, const struct selkie_node_message *message) {
    struct message *sent = messages_find(intruder->world, message->number);
    if (sent == NULL) {
        return;
    }
    count_check(intruder->world, SECRECY_RIGHTS);
    if (sent->kind == MESSAGE_TO_OWNER ||
        (sent->kind == MESSAGE_DIRECT && sent->address != intruder->machine->address)) {
        violate(intruder->world, SECRECY_RIGHTS, (struct subjects){message->number, 0},
                "%s gets a message for another member", intruder->name);
    }
    sent->outstanding &= ~bit(intruder->machine->address);
}

void secrecy_on_entry(struct intruder *intruder, const struct selkie_kv_entry *entry) {
    if (entry->value == NULL || intruder_of_mark(intruder->world, entry->value, entry->value_size) != NULL) {
        return;
    }
    count_check(intruder->world, SECRECY_RIGHTS);
    if (!intruder->plan->may_read_store && is_alone(intruder)) {
        violate(intruder->world, SECRECY_RIGHTS, NO_SUBJECTS, "%s reads %s without the right", intruder->machine->name,
                entry->key);
    }
}
