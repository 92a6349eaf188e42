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
    case SCOPE_ALL_OFFERED:
        return own_instance_is_offered(row);
    case SCOPE_ALREADY_IN_ENTRY:
        return own_instance_is_offered(row) && row->is_in_member_data;
    case SCOPE_NO_ENTRY:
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

/* Begins the entry for the row's endpoint: sets its service, address and has_record from the instances in the scope.
 * Returns false if the scope has no instance. */
static bool begin_entry(const struct own_instance *row, enum entry_scope scope, struct selkie_node_entry *entry) {
    *entry = (struct selkie_node_entry){
        .instance = {.struct_size = sizeof entry->instance, .address = own_id(row)->address}};
    OWN_PEERS_EACH (each, row, OWN_BY_ENDPOINT) {
        const struct instance_spec *spec = &each->definition.spec;
        if (!own_entries_include(scope, each)) {
            continue;
        }
        if (entry->instance.service == NULL) {
            entry->instance.service = spec->id.service;
        }
        if (each->has_record) {
            entry->has_record = true;
        }
    }
    return entry->instance.service != NULL;
}

/* Gives the entry the health, drain and weight of the best instance, and makes it strict if any instance is strict.
 *
 * Besides the instances in the scope, all offered instances with a record count if the entry has `has_record`. The
 * reason is that readers then apply the entry's health to all records at the endpoint. If a passing instance outside
 * the scope were ignored here, a failing entry would make it fail for readers. */
static void set_entry_health(const struct own_instance *row, enum entry_scope scope, struct selkie_node_entry *entry) {
    const struct own_instance *best = NULL;
    OWN_PEERS_EACH (each, row, OWN_BY_ENDPOINT) {
        const struct instance_spec *spec = &each->definition.spec;
        const bool gets_health_of_entry = entry->has_record && each->has_record && own_instance_is_offered(each);
        if (!gets_health_of_entry && !own_entries_include(scope, each)) {
            continue;
        }
        if (spec->is_strict) {
            entry->instance.is_strict = true;
        }
        if (best == NULL || rank_in_entry(each) > rank_in_entry(best)) {
            best = each;
            entry->instance.weight = spec->weight != 0 ? spec->weight : 1;
            entry->instance.health = each->health;
            entry->instance.is_draining = each->drain != NULL;
        }
    }
}

/* Gives the entry the tags of the instances whose state it has. Otherwise a reader without the records would find a
 * passing replica by the tag of a failing primary. The tags are collected in `tag_buffer`, which is an instance_spec
 * only because that type can merge tags, and the entry points into it. */
static void set_entry_tags(const struct own_instance *row, enum entry_scope scope, struct instance_spec *tag_buffer,
                           struct selkie_node_instance *entry) {
    /* Tags that do not fit can be ignored: instances that share an entry have records, which list all their tags. */
    struct error ignored;
    OWN_PEERS_EACH (each, row, OWN_BY_ENDPOINT) {
        const char *tags = each->definition.spec.tags;
        const bool has_same_state = each->health == entry->health && (each->drain != NULL) == entry->is_draining;
        if (own_entries_include(scope, each) && has_same_state && tags[0] != '\0') {
            (void)instance_spec_add_tags(tag_buffer, tags, &ignored);
        }
    }
    instance_spec_free(tag_buffer); /* frees only the tags that did not fit, so entry->tags stays valid */
    entry->tags = tag_buffer->tags;
}

/* ---- The difference. These functions return an error of the node ---- */

static int ignore_unknown_service(int failed) {
    return failed == SELKIE_NODE_E_UNKNOWN_SERVICE ? 0 : failed;
}

/* Returns true if a call that sets the drain of the whole service to `should_drain` is right for this row: the row is
 * not new, has an unpublished change, and is to have that drain state. */
static bool can_drain_with_service(const struct own_instance *row, bool should_drain) {
    if (!own_instance_is_offered(row) || !row->is_stale || row->is_new) {
        return false;
    }
    if (should_drain) {
        return row->drain != NULL;
    }
    /* When a drain ends, the agent runs the checks afresh. The entry must lose its previous health before its drain
     * ends, or it could look passing for a moment. So an instance with checks needs a call of its own. */
    return row->drain == NULL && row->check_count == 0;
}

/* Returns true if one call to the node can set the drain of the row's whole service to `should_drain`, instead of one
 * call for each entry. That call must be right for each published instance of the service. If the service has only one
 * instance, nothing would be saved, and the result is false. */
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

/* Each change of member data takes time that grows with the cluster, so this sets the drain of the whole service in one
 * call if it can. A NULL address means the whole service. */
static int set_entry_drain(const struct own_table *table, const struct own_instance *row, bool should_drain) {
    const struct instance_id *id = own_id(row);
    const struct selkie_inet *address = can_drain_whole_service(row, should_drain) ? NULL : &id->address;
    return ignore_unknown_service(selkie_node_drain_instance(table->node, id->service, address, should_drain));
}

static bool is_same_except_drain(const struct selkie_node_entry *a, const struct selkie_node_entry *b) {
    if (strcmp(a->instance.service, b->instance.service) != 0 || strcmp(a->instance.tags, b->instance.tags) != 0) {
        return false;
    }
    return a->instance.weight == b->instance.weight && a->instance.is_strict == b->instance.is_strict &&
           a->instance.health == b->instance.health && a->has_record == b->has_record;
}

static void mark_rows_in_entry(const struct own_instance *row, enum entry_scope scope) {
    OWN_PEERS_EACH (each, row, OWN_BY_ENDPOINT) {
        each->is_in_member_data = own_entries_include(scope, each);
    }
}

/* Adds the entry `wanted` to member data. The node needs one call for the entry, and another for its drain. */
static int add_entry(const struct own_table *table, const struct own_instance *row, enum entry_scope scope,
                     const struct selkie_node_entry *wanted) {
    /* Other members can see the result of each call. So a drained instance is first added as unchecked: otherwise they
     * would see it passing until the drain follows. */
    struct selkie_node_entry initial = *wanted;
    initial.instance.health = wanted->instance.is_draining ? SELKIE_HEALTH_UNCHECKED : wanted->instance.health;
    int failed = selkie_node_set_entry(table->node, &initial);
    if (failed != 0) {
        return failed;
    }
    mark_rows_in_entry(row, scope); /* if a later step fails, the entry must still be withdrawn */
    if (wanted->instance.is_draining) {
        failed = set_entry_drain(table, row, true);
        if (failed != 0) {
            return failed;
        }
        return selkie_node_set_entry(table->node, wanted); /* now with its real health */
    }

    /* The entry must not be drained, but the node may have applied a drain of the previous run from its snapshot. So
     * the drain is ended, unless the entry is seen to have none. */
    struct selkie_node_entry actual;
    if (own_table_find_entry(table, own_id(row), &actual) && !actual.instance.is_draining) {
        return 0;
    }
    return set_entry_drain(table, row, false);
}

/* Changes the entry in member data from `actual` to `wanted`. The node needs separate calls for the drain and for the
 * other fields, and other members can see the result of each call. So a drain begins before the other fields change,
 * and ends after they have changed. The instance then gets no traffic in the state between the calls. */
static int change_entry(const struct own_table *table, const struct own_instance *row,
                        const struct selkie_node_entry *actual, const struct selkie_node_entry *wanted) {
    /* This is compared first, because the texts of `actual` point into member data, which the calls below change. */
    const bool has_same_fields = is_same_except_drain(wanted, actual);
    if (wanted->instance.is_draining && !actual->instance.is_draining) {
        const int failed = set_entry_drain(table, row, true);
        if (failed != 0) {
            return failed;
        }
    }
    if (!has_same_fields) {
        const int failed = selkie_node_set_entry(table->node, wanted);
        if (failed != 0) {
            return failed;
        }
    }
    if (!wanted->instance.is_draining && actual->instance.is_draining) {
        return set_entry_drain(table, row, false);
    }
    return 0;
}

/* Returns true if the table has published an entry at the row's endpoint. */
static bool has_published_entry(const struct own_instance *row) {
    OWN_PEERS_EACH (each, row, OWN_BY_ENDPOINT) {
        if (each->is_in_member_data) {
            return true;
        }
    }
    return false;
}

static int remove_entry(const struct own_table *table, const struct own_instance *row) {
    if (!has_published_entry(row)) {
        return 0;
    }
    return ignore_unknown_service(
        selkie_node_remove_instance(table->node, own_id(row)->service, &own_id(row)->address));
}

/* Adds, changes or removes the entry at the row's endpoint, so that it stands for the instances in the scope. */
static int apply_difference(const struct own_table *table, const struct own_instance *row, enum entry_scope scope) {
    struct instance_spec tag_buffer = {.details = NULL};
    struct selkie_node_entry wanted, actual;
    if (!begin_entry(row, scope, &wanted)) {
        return remove_entry(table, row);
    }
    set_entry_health(row, scope, &wanted);
    set_entry_tags(row, scope, &tag_buffer, &wanted.instance);
    if (table->failing_machine_check != NULL) {
        wanted.instance.health = SELKIE_HEALTH_FAILING;
    }
    if (has_published_entry(row) && own_table_find_entry(table, own_id(row), &actual)) {
        return change_entry(table, row, &actual, &wanted);
    }
    return add_entry(table, row, scope, &wanted);
}

int own_entries_update(const struct own_table *table, const struct own_instance *row, enum entry_scope scope) {
    const int failed = apply_difference(table, row, scope);
    if (failed != 0) {
        return failed;
    }
    mark_rows_in_entry(row, scope);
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
              "the instance %s does not fit beside the %u instances of this member: the limit is %s bytes for its "
              "name, tags and instances",
              id, count, own_data_limit_text(table->node));
}
