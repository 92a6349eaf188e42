/* The part of the node's struct for pairwise sessions: see pairwise.h. All zeros is the initial state. */
#ifndef SELKIE_NODE_TRANSPORT_PAIRWISE_STATE_H
#define SELKIE_NODE_TRANSPORT_PAIRWISE_STATE_H

#include "base/hash_table.h"
#include "base/list.h"
#include "node/transport/pairwise/vault.h"

struct fair_queue {
    struct hash_table by_content, sources;
    struct list turns; /* of the sources; the first one is next */
};

struct pairwise {
    bool has_secrets;
    unsigned char hash_secret[16]; /* outsiders choose the keys of some tables */
    unsigned char cookie_secret[16];
    uint64_t closes_at; /* after the loss of our certificate: when the remaining sessions end; otherwise 0 */
    uint64_t epoch;     /* rises whenever member data may have changed */

    struct {
        struct hash_table by_id;                    /* also the unconfirmed ones */
        struct hash_table by_address, by_remote_id; /* the confirmed ones */
        struct list by_age;                         /* the same, the oldest first */
    } sessions;

    struct {
        struct hash_table by_id, by_address;
        struct list unsent; /* they wait for the budget */
        struct list by_age;
        size_t waiting_bytes; /* what their payloads take */
    } started;                /* our handshakes: initiator.c */

    struct {
        struct hash_table by_hello;
        struct list by_age;
    } answered; /* the unconfirmed handshakes of others: responder.c */

    struct fair_queue hellos, replies, revoked;
    struct vault vault;

    struct {
        uint64_t ends_at;
        unsigned starts, hellos, replies, revoked;
    } budget;
};

#endif
