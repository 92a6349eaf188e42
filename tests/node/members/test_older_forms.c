/* The service that the tags `service` and `port` describe, the superseded calls for services, and the rights of the
 * unnamed election. */
#include "node/members/signers.h"
#include "node/signers.h"

#include <stdio.h>

#include "common/node_calls.h"
#include "common/test.h"

#include "selkie/deprecated_node.h"

/* The services of a member as another one sees them: "web:8080 passing, ..." */
static const char *describe(const struct selkie_node_member *member) {
    static char text[2000];
    struct selkie_cursor cursor = {0};
    struct selkie_node_service service;
    size_t size = 0;
    text[0] = '\0';
    while (selkie_node_next_service(member, &cursor, &service)) {
        size += (size_t)snprintf(text + size, sizeof text - size, "%s%s:%u %s%s", size > 0 ? ", " : "", service.name,
                                 service.port, selkie_service_state_name(service.state),
                                 service.state == SELKIE_SERVICE_DRAINING && !service.is_passing ? " and failing" : "");
    }
    return text;
}

static const char *seen_by(unsigned member, unsigned other) {
    struct selkie_node_member found;
    assert_true(selkie_node_find(node_of(member), &network.members[other].address, &found));
    return describe(&found);
}

/* Rules: P31.42 */
NETWORK_TEST(tags_describe_a_service) {
    form_cluster(1, 4);
    selkie_node *node = node_of(0);
    assert_int_equal(selkie_node_set_tag(node, "service", "not a name"), 0);
    assert_string_equal(seen_by(0, 0), "");
    assert_int_equal(selkie_node_set_tag(node, "service", "web"), 0);
    assert_string_equal(seen_by(0, 0), "web:0 passing");
    assert_int_equal(selkie_node_set_tag(node, "port", "65536"), 0);
    assert_string_equal(seen_by(0, 0), "web:0 passing");
    assert_int_equal(selkie_node_set_tag(node, "port", "8080"), 0);
    assert_string_equal(seen_by(0, 0), "web:8080 passing");
    assert_int_equal(selkie_node_set_service(node, "web", 0, false), 0);
    assert_string_equal(seen_by(0, 0), "web:8080 failing");
    assert_int_equal(selkie_node_drain_service(node, "web", true), 0);
    assert_int_equal(selkie_node_set_service(node, "web", 0, true), 0);
    assert_string_equal(seen_by(0, 0), "web:8080 draining");
    assert_int_equal(selkie_node_set_service(node, "WEB", 80, true), 0); /* it wins */
    assert_string_equal(seen_by(0, 0), "WEB:80 draining");
    assert_int_equal(selkie_node_remove_service(node, "web"), 0);
    assert_string_equal(seen_by(0, 0), "web:8080 passing");
}

static void set_container(const char *service, const char *address) {
    const struct selkie_node_instance instance = {
        .struct_size = sizeof instance, .service = service, .address = network_address(address)};
    assert_int_equal(selkie_node_set_instance(node_of(0), &instance), 0);
}

NETWORK_TEST(the_service_in_the_tags_is_an_instance) {
    const struct selkie_inet own = network_address("0.0.0.0:80");
    form_cluster(1, 3);
    selkie_node *node = node_of(0);
    assert_int_equal(selkie_node_set_tag(node, "service", "web") | selkie_node_set_tag(node, "port", "80"), 0);
    set_container("web", "172.17.0.2:80");
    assert_int_equal(offer_service(node, "web", 0, false), 0);
    assert_string_equal(seen_by(0, 0), "web:80 failing");
    assert_int_equal(selkie_node_drain_instance(node, "web", &own, true), 0);
    assert_string_equal(seen_by(0, 0), "web:80 draining and failing");
}

NETWORK_TEST(the_service_in_the_tags_drains_in_maintenance_and_is_offered_by_no_worker) {
    signers_init(2, 1, false);
    network.options.forget_after_us = SELKIE_S(60);
    signers_start();
    assert_int_equal(selkie_node_set_maintenance(node_of(1), ""), 0);
    assert_int_equal(selkie_node_set_tag(node_of(1), "service", "api"), 0);
    network_run(&network, SELKIE_S(2));
    assert_string_equal(seen_by(0, 1), "api:0 draining");
    assert_false(selkie_node_is_worker(node_of(0), &network.members[1].address));
}

/* Rules: P41.3 */
NETWORK_TEST(the_tag_service_and_the_unnamed_election_need_rights) {
    signers_form(2, "service:web*,tag:*,vote:db", 0);
    assert_int_equal(selkie_node_set_tag(node_of(0), "service", "db"), SELKIE_NODE_E_NOT_ALLOWED);
    assert_string_equal(selkie_node_missing_right(node_of(0)), "service:db");
    assert_int_equal(selkie_node_set_tag(node_of(0), "service", "web"), 0);
    assert_int_equal(selkie_node_set_can_lead(node_of(0), true, 2), SELKIE_NODE_E_NOT_ALLOWED);
    assert_string_equal(selkie_node_missing_right(node_of(0)), "vote:*");
    signer_turn_checks_off(0);
    assert_int_equal(vote_in(node_of(0), "", 2), 0);
    network_run(&network, SELKIE_S(5));
    assert_int_equal(election_of(node_of(1), "").voters, 0);
}
