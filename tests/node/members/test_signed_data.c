/* Signed member data: what members accept of each other, and what a change of trust does to held data. */
#include "common/test.h"

#include <stdio.h>
#include <string.h>

#include "common/authority.h"
#include "node/core/state.h"
#include "node/fixture.h"

static const unsigned char key[SELKIE_KEY_SIZE] = {1};

static void members_learn_certified_names(void **state) {
    (void)state;
    struct selkie_node_member member;
    struct signed_data data;
    network_init(&network, 3, 1);
    network.options.keys = key;
    network.options.key_count = 1;
    for (unsigned i = 0; i < 3; i++) {
        char name[8];
        snprintf(name, sizeof name, "m%u", i);
        strcpy(network.members[i].credential, authority_credential(1, name, "all", 10));
    }
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    assert_true(selkie_node_find(node_of(0), &network.members[1].address, &member));
    assert_string_equal(member.certified_name, "m1");
    assert_true(signed_data_find(node_of(0), &network.members[1].address, &data));
    assert_int_equal(data.certificate.authority, trust_own(node_of(0))->authority);
}

int main(void) {
    const struct CMUnitTest tests[] = {NETWORK_TEST(members_learn_certified_names)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
