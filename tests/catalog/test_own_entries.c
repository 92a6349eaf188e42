/* The entries that the table of own instances has in member data, when the node runs out of memory. */
#include "reader.h"

#include "agent/base/own_member.h"
#include "agent/instances/own_table.h"

static unsigned allocations_until_failure; /* 1: the next allocation fails. 0: none does */

static void *resize(void *context, void *memory, size_t old_size, size_t new_size) {
    (void)context;
    (void)old_size;
    if (new_size == 0) {
        free(memory);
        return NULL;
    }
    if (allocations_until_failure > 0 && --allocations_until_failure == 0) {
        return NULL;
    }
    return realloc(memory, new_size);
}

static void put_drained_instance(struct own_table *table) {
    struct definition definition = {0};
    struct error error;
    assert_true(instance_spec_read(&definition.spec, "web:80", &error));
    assert_int_equal(own_table_put(table, &(struct own_request){.definition = &definition}, &error), SERVICE_OK);
    instance_spec_free(&definition.spec);
    own_table_drain(table, own_table_look_up(table, "web:80"), "");
}

static bool has_entry(const selkie_node *node) {
    const struct selkie_node_member self = own_member(node);
    struct selkie_node_instance instance;
    return selkie_node_next_instance(&self, &(struct selkie_cursor){0}, &instance);
}

/* A drained instance enters member data in several steps. Each allocation of these steps fails once. */
TEST(a_drained_registration_that_is_refused_leaves_no_entry) {
    const struct selkie_allocator allocator = {.struct_size = sizeof allocator, .resize = resize};
    unsigned refusals = 0;
    bool has_failed = true;
    for (unsigned failing = 1; has_failed; failing++) {
        network_init(&network, 1, 1);
        network.options.allocator = &allocator;
        start_named(0, "m0");
        struct own_table table = {.node = node_of(0)};
        struct error error;
        put_drained_instance(&table);

        allocations_until_failure = failing;
        const bool is_registered = own_table_commit(&table, &error) == SERVICE_OK;
        has_failed = allocations_until_failure == 0;
        allocations_until_failure = 0;
        if (!is_registered) {
            refusals++;
        }
        assert_int_equal(has_entry(table.node), is_registered);
        own_table_free(&table);
        network_free(&network);
    }
    assert_true(refusals >= 2); /* not only the first step has failed */
}
