/* Which blocked reads of the Consul-compatible API are evaluated again after a change. */
#include "agent/consul/catalog_reads.h"
#include "reader.h"

static struct watch {
    const char *label, *name;
    enum consul_catalog_route route;
    uint64_t version;
} watches[] = {{"services", "", CONSUL_CATALOG_SERVICES, 0}, {"nodes", "", CONSUL_CATALOG_NODES, 0},
               {"web", "web", CONSUL_HEALTH_SERVICE, 0},     {"db", "db", CONSUL_CATALOG_SERVICE, 0},
               {"m1", "m1", CONSUL_HEALTH_NODE, 0},          {"m2", "m2", CONSUL_CATALOG_NODE, 0},
               {"any", "any", CONSUL_HEALTH_STATE, 0}};

static const char *list_outdated(void) {
    static char labels[100];
    labels[0] = '\0';
    for (struct watch *watch = watches; watch < watches + sizeof watches / sizeof *watches; watch++) {
        const struct consul_catalog_read read = {.route = watch->route, .name = watch->name, .catalog = catalog};
        const uint64_t version = consul_catalog_version(&read);
        if (version != watch->version) {
            snprintf(strchr(labels, '\0'), 10, "%s ", watch->label);
        }
        watch->version = version;
    }
    return labels;
}

CLUSTER_TEST(a_change_outdates_only_the_reads_that_it_concerns) {
    OFFER(1, "db");
    (void)list_outdated();
    OFFER(1, "web");
    assert_string_equal(list_outdated(), "services web m1 any ");
    OFFER(1, "web", .health = SELKIE_HEALTH_FAILING);
    assert_string_equal(list_outdated(), "web m1 any ");
    run_ms(60000);
    assert_string_equal(list_outdated(), "");
    assert_int_equal(selkie_node_set_tag(node_of(2), "zone", "a"), 0);
    run_ms(3000);
    assert_string_equal(list_outdated(), "services nodes m1 m2 any ");
}
