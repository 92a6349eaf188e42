/* Computes the entry that member data should have at an endpoint, and makes the node publish it. The scope says which
 * of the instances there the entry stands for: all offered ones, only those that it stands for already
 * (`is_in_member_data`), or none. OWN_PEERS_EACH visits all rows that have the same endpoint or service as a row,
 * including that row. Functions that return an int return 0 or an error of the node. */
#include "agent/instances/own_entries.h"

#include "agent/base/own_member.h"
#include "agent/base/rights.h"
#include "agent/instances/own_index.h"

#include <string.h>

/* ---- What member data should have ---- */

bool own_entries_include(enum entry_scope scope, const struct own_instance *row) {
    switch (scope) {
    case ENTRY_OF_ALL:
        return own_instance_is_offered(row);
    case ENTRY_OF_PUBLISHED:
        return own_instance_is_offered(row) && row->is_in_member_data;
    case ENTRY_OF_NONE:
        break;
    }
    return false;
}

/* Higher is better. Any instance that is not drained ranks above all drained ones, and then the health decides. */
static unsigned rank_in_entry(const struct own_instance *instance) {
    enum { NOT_DRAINED = 3 };
    static const unsigned ranks[] = {
        [SELKIE_HEALTH_FAILING] = 0, [SELKIE_HEALTH_UNCHECKED] = 1, [SELKIE_HEALTH_PASSING] = 2};
    return ranks[instance->health] + (instance->drain == NULL ? NOT_DRAINED : 0);
}

/* Begins the entry for the row's endpoint: sets its service, address, tags and has_record from the instances in the
 * scope. The entry gets the tags of all of them. `merged` is only the buffer for these tags, and the entry points into
 * it. Returns false if the scope has no instance. */
static bool describe_instances(const struct own_instance *row, enum entry_scope scope, struct instance_spec *merged,
                               struct selkie_node_instance *entry) {
    struct error ignored; /* only instances with records share an entry, and the records have all tags */
    *entry = (struct selkie_node_instance){
        .struct_size = sizeof *entry, .address = own_id(row)->address, .tags = merged->tags};
    OWN_PEERS_EACH (each, row, OWN_BY_ENDPOINT) {
        const struct instance_spec *spec = &each->definition.spec;
        if (!own_entries_include(scope, each)) {
            continue;
        }
        if (entry->service == NULL) {
            entry->service = spec->id.service;
        }
        if (each->has_record) {
            entry->has_record = true;
        }
        if (spec->tags[0] != '\0') {
            (void)instance_spec_set(merged, "tag", spec->tags, &ignored);
        }
    }
    instance_spec_free(merged); /* frees only the list of tags that did not fit: merged->tags stays valid */
    return entry->service != NULL;
}

/* Gives the entry the health, drain and weight of its best instance. It is strict if any instance is.
 *
 * If the entry has `has_record`, readers apply its health to all records at the endpoint, also to those outside the
 * scope, whose tags did not fit. So these count too: otherwise a failing entry would make a passing record fail. */
static void describe_state(const struct own_instance *row, enum entry_scope scope, struct selkie_node_instance *entry) {
    const struct own_instance *best = NULL;
    OWN_PEERS_EACH (each, row, OWN_BY_ENDPOINT) {
        const struct instance_spec *spec = &each->definition.spec;
        const bool is_affected = entry->has_record && each->has_record && own_instance_is_offered(each);
        if (!is_affected && !own_entries_include(scope, each)) {
            continue;
        }
        if (spec->is_strict) {
            entry->is_strict = true;
        }
        if (best == NULL || rank_in_entry(each) > rank_in_entry(best)) {
            best = each;
            entry->weight = spec->weight != 0 ? spec->weight : 1;
            entry->health = each->health;
            entry->is_draining = each->drain != NULL;
        }
    }
}

/* ---- The difference. These functions return an error of the node ---- */

static int ignore_unknown(int failed) {
    return failed == SELKIE_NODE_E_UNKNOWN_SERVICE ? 0 : failed;
}

/* Returns true if this existing row has an unpublished change, and wants the drain state `should_drain`, so that a call
 * for its whole service may set that state. */
static bool can_drain_with_service(const struct own_instance *row, bool should_drain) {
    if (!own_instance_is_offered(row) || !row->is_stale || row->is_new) {
        return false;
    }
    if (should_drain) {
        return row->drain != NULL;
    }
    /* An instance with checks must be set to "starting" before its drain ends, so its entry needs a call of its own. */
    return row->drain == NULL && row->check_count == 0;
}

/* Returns true if one call to the node can begin (`should_drain`) or end the drain of the row's whole service, instead
 * of one call for each entry. All published instances of the service must have changed and want that state. With only
 * one instance, nothing would be saved. */
static bool can_drain_whole_service(const struct own_instance *row, bool should_drain) {
    size_t count = 0;
    OWN_PEERS_EACH (each, row, OWN_BY_SERVICE) {
        if (!each->is_in_member_data && !each->has_record) {
            continue;
        }
        if (!can_drain_with_service(each, should_drain)) {
            return false;
        }
        count++;
    }
    return count > 1;
}

/* Each change of member data takes time that grows with the cluster, so one call drains a whole service. */
static int drain_entry(const struct own_table *table, const struct own_instance *row, bool should_drain) {
    const struct instance_id *id = own_id(row);
    const struct selkie_inet *address = can_drain_whole_service(row, should_drain) ? NULL : &id->address;
    return ignore_unknown(selkie_node_drain_instance(table->node, id->service, address, should_drain));
}

/* Ignores the drain, which the node sets in a separate call. */
static bool is_same_entry(const struct selkie_node_instance *a, const struct selkie_node_instance *b) {
    if (strcmp(a->service, b->service) != 0 || strcmp(a->tags, b->tags) != 0) {
        return false;
    }
    return a->weight == b->weight && a->is_strict == b->is_strict && a->health == b->health &&
           a->has_record == b->has_record;
}

static void mark_published(const struct own_instance *row, enum entry_scope scope) {
    OWN_PEERS_EACH (each, row, OWN_BY_ENDPOINT) {
        each->is_in_member_data = own_entries_include(scope, each);
    }
}

/* Adds the entry `wanted` to member data. The node sets the drain of an entry in a separate call. */
static int add_entry(const struct own_table *table, const struct own_instance *row, enum entry_scope scope,
                     const struct selkie_node_instance *wanted) {
    /* The node gossips each step. So a drained instance is first added as unchecked: otherwise readers would see it
     * passing until the drain follows. */
    struct selkie_node_instance first = *wanted;
    first.health = wanted->is_draining ? SELKIE_HEALTH_UNCHECKED : wanted->health;
    int failed = selkie_node_set_instance(table->node, &first);
    if (failed != 0) {
        return failed;
    }
    mark_published(row, scope); /* if a later step fails, the entry must still be withdrawn */
    if (wanted->is_draining) {
        failed = drain_entry(table, row, true);
        if (failed != 0) {
            return failed;
        }
        return selkie_node_set_instance(table->node, wanted); /* now with its real health */
    }

    /* The node may have applied a drain of the previous run from its snapshot, which has to end. For a service in the
     * tags whose tag is not set yet, the node shows no entry, so the drain is ended in any case. */
    struct selkie_node_instance actual;
    if (own_table_find_entry(table, own_id(row), &actual) && !actual.is_draining) {
        return 0;
    }
    return drain_entry(table, row, false);
}

/* Changes the entry in member data from `actual` to `wanted`. The node sets the drain in a separate call, and gossips
 * each step. So a drain begins before the other changes and ends after them, and the instance gets no traffic in
 * between. */
static int change_entry(const struct own_table *table, const struct own_instance *row,
                        const struct selkie_node_instance *actual, const struct selkie_node_instance *wanted) {
    const bool is_current = is_same_entry(wanted, actual); /* the texts of `actual` do not outlast a change */
    if (wanted->is_draining && !actual->is_draining) {
        const int failed = drain_entry(table, row, true);
        if (failed != 0) {
            return failed;
        }
    }
    if (!is_current) {
        const int failed = selkie_node_set_instance(table->node, wanted);
        if (failed != 0) {
            return failed;
        }
    }
    if (!wanted->is_draining && actual->is_draining) {
        return drain_entry(table, row, false);
    }
    return 0;
}

/* Returns true if the table has published an entry at the row's endpoint. The node cannot answer that: it also shows an
 * entry for the service in the tags. */
static bool is_published(const struct own_instance *row) {
    OWN_PEERS_EACH (each, row, OWN_BY_ENDPOINT) {
        if (each->is_in_member_data) {
            return true;
        }
    }
    return false;
}

static int remove_entry(const struct own_table *table, const struct own_instance *row) {
    if (!is_published(row)) {
        return 0;
    }
    return ignore_unknown(selkie_node_remove_instance(table->node, own_id(row)->service, &own_id(row)->address));
}

/* Adds, changes or removes the entry at the row's endpoint, so that it stands for the instances in the scope. */
static int apply_difference(const struct own_table *table, const struct own_instance *row, enum entry_scope scope) {
    struct instance_spec merged = {.details = NULL};
    struct selkie_node_instance wanted, actual;
    if (!describe_instances(row, scope, &merged, &wanted)) {
        return remove_entry(table, row);
    }
    describe_state(row, scope, &wanted);
    if (is_published(row) && own_table_find_entry(table, own_id(row), &actual)) {
        return change_entry(table, row, &actual, &wanted);
    }
    return add_entry(table, row, scope, &wanted);
}

int own_entries_update(const struct own_table *table, const struct own_instance *row, enum entry_scope scope) {
    const int failed = apply_difference(table, row, scope);
    if (failed != 0) {
        return failed;
    }
    mark_published(row, scope);
    return 0;
}

/* Describes the error `failed`, with which the node has refused the row's entry. */
void own_entries_explain(const struct own_table *table, const struct own_instance *row, int failed,
                         struct error *error) {
    const struct selkie_node_member self = own_member(table->node);
    struct selkie_node_instance entry;
    char id[INSTANCE_ID_SIZE];
    unsigned count = 0;
    instance_id_format(own_id(row), id);
    if (failed != SELKIE_NODE_E_TOO_LARGE) {
        error_set(error, "the service %s: %s", id, own_strerror(table->node, failed));
        return;
    }
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(&self, &cursor, &entry);) {
        count++;
    }
    error_set(error,
              "the instance %s does not fit beside the %u instances of this member: the limit is 1,000 bytes for its "
              "name, tags and instances",
              id, count);
}
