#include "signers.h"

#include "node/core/state.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

static const char *name_of(unsigned member) {
    static char name[16];
    snprintf(name, sizeof name, "m%u", member);
    return name;
}

void signers_init(unsigned count, uint64_t seed, bool has_key) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    network_init(&network, count, seed);
    network.options.keys = has_key ? key : NULL;
    network.options.key_count = has_key;
    for (unsigned i = 0; i < count; i++) {
        signers_issue(i, 0, "all");
    }
}

void signers_issue(unsigned member, unsigned issuer, const char *rights) {
    snprintf(network.members[member].credential, sizeof network.members[member].credential, "%s",
             issuer == NO_CERTIFICATE ? authority_line(0) : authority_credential(issuer, name_of(member), rights, 1));
}

void signers_trust(unsigned member, unsigned authority) {
    char *credential = network.members[member].credential;
    const size_t length = strlen(credential);
    snprintf(credential + length, sizeof network.members[member].credential - length, "%s", authority_line(authority));
}

void signers_start(void) {
    for (unsigned i = 0; i < network.count; i++) {
        network.options.name = name_of(i);
        if (node_of(i) == NULL) {
            network_start(&network, i, "10.0.0.1");
        }
    }
    network.options.name = NULL;
    assert_true(network_until_agreed(&network, SELKIE_S(60)) <= SELKIE_S(60));
    network_run(&network, SELKIE_S(3));
}

void signers_disable_own_checks(unsigned member) {
    node_of(member)->trust->own.rights = "all";
}

void signers_revoke(unsigned through, unsigned member) {
    assert_int_equal(selkie_node_revoke(node_of(through), authority_revocation(0, name_of(member), 2)), 0);
}
