/* A copy of a member is unaffected by later changes of the member. */
#include "node/fixture.h"

#include <string.h>

#include "common/node_calls.h"
#include "common/test.h"

TEST(a_copy_keeps_all_fields_of_the_member) {
    struct selkie_node_member member, copy = {0};
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance instance;
    char room[100];
    network_init(&network, 1, 1);
    network.options.name = "one";
    network_start_all(&network, "10.0.0.1");
    selkie_node *node = network.members[0].node;
    assert_int_equal(selkie_node_set_tag(node, "a", "b"), 0);
    assert_int_equal(offer_service(node, "web", 80, true), 0);
    assert_true(selkie_node_find(node, &network.members[0].address, &member));
    member.former_tags = "c=d\0";

    size_t size = selkie_node_copy_member(NULL, &member, NULL, 0);
    assert_int_equal(selkie_node_copy_member(&copy, &member, room, size - 1), size);
    assert_null(copy.name);
    assert_int_equal(selkie_node_copy_member(&copy, &member, room, size), size);
    assert_int_equal(selkie_node_set_tag(node, "a", NULL), 0);
    assert_int_equal(selkie_node_remove_instance(node, "web", NULL), 0);
    network_free(&network);

    assert_string_equal(copy.name, "one");
    assert_string_equal(selkie_node_tag(&copy, "a"), "b");
    assert_memory_equal(copy.former_tags, "c=d\0", 5);
    assert_true(selkie_node_next_instance(&copy, &cursor, &instance));
    assert_string_equal(instance.service, "web");
    assert_int_equal(selkie_inet_port(&instance.address), 80);
    assert_false(selkie_node_next_instance(&copy, &cursor, &instance));
}
