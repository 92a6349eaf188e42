#include "fixture.h"

#include "selkie/codec.h"

#include <string.h>

#include "common/test.h"

struct network network;

int fixture_free(void **state) {
    (void)state;
    network_free(&network);
    return 0;
}

void form_cluster(unsigned count, uint64_t seed) {
    network_init(&network, count, seed);
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
}

selkie_node *node_of(unsigned member) {
    return network.members[member].node;
}

unsigned member_number(const struct selkie_inet *address) {
    unsigned i = 0;
    while (!selkie_inet_same_address(&network.members[i].address, address)) {
        i++;
    }
    return i;
}

void ignore_message(struct member *member, const struct selkie_node_message *message) {
    (void)member;
    (void)message;
}

bool drop_member_data(struct network *where, struct datagram *datagram) {
    (void)where;
    return datagram->bytes[SELKIE_CLUSTER_PREFIX] != SELKIE_MEMBER_DATA;
}

bool newcomer_is_hidden(struct network *where, struct datagram *datagram) {
    static const char name[] = "newcomer";
    (void)where;
    for (size_t i = 0; i + sizeof name <= datagram->size; i++) {
        if (memcmp(datagram->bytes + i, name, sizeof name) == 0) {
            return false;
        }
    }
    return true;
}
