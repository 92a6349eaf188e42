/* selkie/owners.h: the owners that docs/protocol.md gives as an example, and who can own a key. */
#include "selkie/owners.h"

#include "cluster.h"

static void on_message(void *ctx, const struct selkie_node_message *message) {
    (void)ctx, (void)message;
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    (void)member, (void)options;
    host->message = on_message;
}

/* Do all members find these owners? Each digit is the last number of an address. */
static bool owners_are(const char *among, const char *expected) {
    for (uint32_t member = 0; member < MEMBERS; member++) {
        struct selkie_inet owners[SELKIE_NODE_OWNERS_MAX];
        char found[SELKIE_NODE_OWNERS_MAX + 1] = "";
        size_t count = selkie_node_owners(nodes[member], "user:42", 7, among, owners, SELKIE_NODE_OWNERS_MAX);
        for (size_t i = 0; i < count; i++)
            found[i] = (char)('0' + owners[i].ip[15]);
        if (strcmp(found, expected) != 0)
            return false;
    }
    return true;
}

int main(void) {
    struct selkie_inet owner;
    size_t alive = 99;
    form_cluster();
    CHECK(SELKIE_NODE_OWNERS_MAX == 16 && owners_are(NULL, "2413") && owners_are("role", ""));
    CHECK(selkie_node_owners(nodes[0], "user:42", 7, NULL, &owner, 1) == 1 && owner.ip[15] == 2);

    /* Programs that take messages cannot own jobs. */
    CHECK(selkie_node_job_owners(nodes[0], "backup", 6, NULL, &owner, 1, &alive) == 0 && alive == 0);

    CHECK(selkie_node_set_tag(nodes[0], "role", "cache") == 0 && selkie_node_set_tag(nodes[2], "role", "cache") == 0);
    CHECK(selkie_node_set_tag(nodes[3], "role", "db") == 0 && selkie_node_set_tag(nodes[1], "weight", "0") == 0);
    CHECK(selkie_node_set_service(nodes[0], "web", 80, false) == 0);
    CHECK(selkie_node_set_service(nodes[2], "web", 80, true) == 0);
    CHECK(selkie_node_set_service(nodes[3], "web", 80, true) == 0);
    CHECK(selkie_node_drain_service(nodes[3], "web", true) == 0);
    settle();
    CHECK(owners_are(NULL, "413") && owners_are("role", "413") && owners_are("role=cache", "13"));
    CHECK(owners_are("service=web", "3"));
    selkie_sim_free(sim);
    return 0;
}
