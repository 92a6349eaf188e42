/* The linker sends the node's calls of these functions here (--wrap in ../CMakeLists.txt). */
#include "switches.h"

#include <string.h>

#include "node/core/state.h"
#include "node/transport/pairwise/session.h"
#include "node_swarm/basics.h"
#include "node_swarm/wrap.h"

bool checks_are_off;

void switches_spoil_secrets(selkie_node *node) {
    memset(node->trust->credential->exchange_secret, 1, EXCHANGE_SECRET_SIZE);
    memset(node->trust->credential->signing_secret, 1, SEED_SIZE);
}

void switches_set_event_clock(selkie_node *node, uint64_t clock) {
    node->events.clock = clock;
}

bool switches_has_session(const selkie_node *node, const unsigned char *id) {
    uint64_t number;
    return selkie_get_u64(&(struct selkie_reader){id, sizeof number, false}, &number) &&
           pairwise_session_find(node, number) != NULL;
}

WRAP(bool, rights_allow, const char *rights, enum right right, const char *subject) {
    return checks_are_off || __real_rights_allow(rights, right, subject);
}

WRAP(bool, certified_name_covers, const char *name, const char *member) {
    return checks_are_off || __real_certified_name_covers(name, member);
}

/* So it neither applies nor passes on a revocation. */
WRAP(bool, revocation_set_lacks, const struct revocation_set *set, const struct revocation *revocation) {
    return !checks_are_off && __real_revocation_set_lacks(set, revocation);
}

WRAP(void, signature_create, unsigned char signature[SIGNATURE_SIZE], const char *context, const void *object,
     size_t size, const unsigned char secret[SIGNING_SECRET_SIZE]) {
    __real_signature_create(signature, context, object, size, secret);
    if (checks_are_off && contains_bytes(object, size, FORGED, strlen(FORGED))) {
        signature[0] ^= 1;
    }
}

WRAP(bool, signature_is_valid, const unsigned char signature[SIGNATURE_SIZE], const char *context, const void *object,
     size_t size, const unsigned char key[PUBLIC_KEY_SIZE]) {
    return checks_are_off || __real_signature_is_valid(signature, context, object, size, key);
}
