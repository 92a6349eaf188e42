/* Makes the node follow the table (own_table.h). describe_entry and own_records.c compute what the node should have,
 * and own_table_publish applies the difference, in this order:
 *
 *     1. Removed instances go, which makes room.
 *     2. Each changed instance gets its record, and then its entry.
 *     3. What replaced rows have left behind goes, so an instance that moves is never missing. */
#include "agent/base/own_member.h"
#include "agent/base/rights.h"
#include "agent/instances/own_records.h"
#include "agent/instances/own_rules.h"
#include "base/panic.h"

#include <string.h>
#include <strings.h>

/* ---- What member data should have ---- */

static bool is_in_entry(const struct own_instance *instance, const struct instance_id *endpoint) {
    return instance->is_in_node && instance_id_same_endpoint(own_id(instance), endpoint);
}

static unsigned rank_in_entry(const struct own_instance *instance) {
    static const unsigned ranks[] = {
        [SELKIE_HEALTH_FAILING] = 0, [SELKIE_HEALTH_UNCHECKED] = 1, [SELKIE_HEALTH_PASSING] = 2};
    return ranks[instance->health] + (instance->drain == NULL ? 3 : 0);
}

/* Readers show no record at an endpoint as better than a marked entry. So such an entry also stands for the instances
 * whose tags do not fit into it. */
static bool is_described(const struct own_instance *instance, const struct instance_id *endpoint, bool is_marked) {
    return (instance->is_in_node || (is_marked && instance->has_record)) &&
           instance_id_same_endpoint(own_id(instance), endpoint);
}

/* A shared entry has the tags of all its instances, and the state and weight of the best one. Returns false if the
 * endpoint has no instance in member data. The entry points into `merged`. */
static bool describe_entry(const struct own_table *table, const struct instance_id *endpoint,
                           struct instance_spec *merged, struct selkie_node_instance *entry) {
    const struct own_instance *best = NULL;
    struct error ignored;
    *entry = (struct selkie_node_instance){
        .struct_size = sizeof *entry, .service = endpoint->service, .address = endpoint->address, .tags = merged->tags};
    OWN_INSTANCES_EACH (each, table) {
        entry->has_record |= each->has_record && is_in_entry(each, endpoint);
    }
    OWN_INSTANCES_EACH (each, table) {
        const struct instance_spec *spec = &each->definition.spec;
        if (!is_described(each, endpoint, entry->has_record)) {
            continue;
        }
        if (each->is_in_node && spec->tags[0] != '\0') {
            (void)instance_spec_set(merged, "tag", spec->tags, &ignored);
        }
        entry->is_strict |= spec->is_strict;
        if (best == NULL || rank_in_entry(each) > rank_in_entry(best)) {
            best = each;
            entry->weight = spec->weight != 0 ? spec->weight : 1;
            entry->health = each->health;
            entry->is_draining = each->drain != NULL;
        }
    }
    instance_spec_free(merged);
    return best != NULL;
}

/* ---- The difference. These functions return an error of the node ---- */

static int ignore_unknown(int failed) {
    return failed == SELKIE_NODE_E_UNKNOWN_SERVICE ? 0 : failed;
}

/* Each change of member data takes time that grows with the cluster, so a whole service is drained in one. An instance
 * with checks must start again before its drain ends. */
static int drain_entry(const struct own_table *table, const struct instance_id *endpoint, bool is_draining) {
    unsigned count = 0, alike = 0;
    OWN_ROWS_EACH (each, table) {
        if ((each->is_in_node || each->has_record) && strcasecmp(own_id(each)->service, endpoint->service) == 0) {
            count++;
            alike +=
                each->is_stale && (is_draining ? each->drain != NULL : each->drain == NULL && each->check_count == 0);
        }
    }
    const struct selkie_inet *address = count > 1 && alike == count ? NULL : &endpoint->address;
    return ignore_unknown(selkie_node_drain_instance(table->node, endpoint->service, address, is_draining));
}

static bool is_same_entry(const struct selkie_node_instance *a, const struct selkie_node_instance *b) {
    return strcmp(a->service, b->service) == 0 && strcmp(a->tags, b->tags) == 0 && a->weight == b->weight &&
           a->is_strict == b->is_strict && a->health == b->health && a->has_record == b->has_record;
}

/* `is_new`: the table has not published this entry. The tags may show one all the same. */
static int update_entry(const struct own_table *table, const struct instance_id *endpoint, bool is_new) {
    struct instance_spec merged = {.details = NULL};
    struct selkie_node_instance wanted, actual;
    if (!describe_entry(table, endpoint, &merged, &wanted)) {
        return ignore_unknown(selkie_node_remove_instance(table->node, endpoint->service, &endpoint->address));
    }
    const bool exists = !is_new && own_table_find_entry(table, endpoint, &actual);
    const bool is_current = exists && is_same_entry(&wanted, &actual);
    int failed = 0;
    if (wanted.is_draining && !(exists && actual.is_draining)) {
        struct selkie_node_instance starting = wanted; /* the node gossips each step, so it must not pass in between */
        starting.health = SELKIE_HEALTH_UNCHECKED;
        failed = exists ? 0 : selkie_node_set_instance(table->node, &starting);
        failed = failed != 0 ? failed : drain_entry(table, endpoint, true);
    }
    failed = failed != 0 || is_current ? failed : selkie_node_set_instance(table->node, &wanted);
    if (failed == 0 && !wanted.is_draining && (!own_table_find_entry(table, endpoint, &actual) || actual.is_draining)) {
        failed = drain_entry(table, endpoint, false);
    }
    return failed;
}

/* An election reads the health of its service from member data. */
static bool must_be_in_node(const struct own_table *table, const struct own_instance *instance) {
    return instance_id_is_name(own_id(instance)) || own_rules_has_election(table, own_id(instance)->service);
}

/* For a shared entry that would have to grow beyond member data. Its instances go on with their records alone, unless
 * one needs the entry, which then keeps its former state. */
static int give_up_entry(const struct own_table *table, const struct instance_id *endpoint) {
    OWN_INSTANCES_EACH (each, table) {
        if (is_in_entry(each, endpoint) && (!each->has_record || must_be_in_node(table, each))) {
            return 0;
        }
    }
    const int failed = ignore_unknown(selkie_node_remove_instance(table->node, endpoint->service, &endpoint->address));
    OWN_INSTANCES_EACH (each, table) {
        each->is_in_node = each->is_in_node && (failed != 0 || !is_in_entry(each, endpoint));
    }
    return failed;
}

static int leave_entry(const struct own_table *table, struct own_instance *instance) {
    const bool was_in_node = instance->is_in_node;
    instance->is_in_node = false;
    int failed = update_entry(table, own_id(instance), false);
    if (failed == SELKIE_NODE_E_TOO_LARGE) {
        failed = give_up_entry(table, own_id(instance));
    }
    instance->is_in_node = was_in_node && failed != 0;
    return failed;
}

static int explain_entry(const struct own_table *table, const struct instance_id *id, int failed, struct error *error) {
    const struct selkie_node_member self = own_member(table->node);
    struct selkie_node_instance entry;
    char text[INSTANCE_ID_SIZE];
    unsigned count = 0;
    if (failed != SELKIE_NODE_E_TOO_LARGE) {
        error_set(error, "the service %s: %s", instance_id_format(id, text), own_strerror(table->node, failed));
        return failed;
    }
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(&self, &cursor, &entry);) {
        count++;
    }
    error_set(error,
              "the instance %s does not fit beside the %u instances of this member: the limit is 1,000 bytes for its "
              "name, tags and instances",
              instance_id_format(id, text), count);
    return failed;
}

/* ---- One instance ---- */

static void postpone(const struct own_table *table, struct own_instance *instance, const struct error *error) {
    if (!instance->is_pending && table->host.postponed != NULL) {
        table->host.postponed(table->host.context, instance, error->text);
    }
    instance->is_pending = true;
}

/* A full store must not keep the agent from starting, or its instances out of member data. */
static int publish_record(struct own_table *table, struct own_instance *instance, struct error *error) {
    struct error problem;
    int failed = own_records_write(table, instance, &problem);
    if (failed == SELKIE_NODE_E_KV_FULL && (instance->is_pending || table->is_starting)) {
        postpone(table, instance, &problem);
        failed = 0;
    } else if (failed != 0) {
        *error = problem;
    }
    instance->has_record |= failed == 0;
    return failed;
}

static struct own_instance *find_sharer(const struct own_table *table, const struct own_instance *instance) {
    OWN_INSTANCES_EACH (each, table) {
        if (each != instance && is_in_entry(each, own_id(instance))) {
            return each;
        }
    }
    return NULL;
}

/* An instance that does not fit has only a record. */
static int publish_entry(struct own_table *table, struct own_instance *instance, bool is_shared, struct error *error) {
    const bool was_in_node = instance->is_in_node;
    instance->is_in_node = true;
    int failed = update_entry(table, own_id(instance), !was_in_node && !is_shared);
    if (failed == SELKIE_NODE_E_TOO_LARGE) {
        instance->is_in_node = was_in_node;
        const bool may_stay_out =
            !must_be_in_node(table, instance) || (!instance->is_new && instance->has_record && !was_in_node);
        const int record_failed = may_stay_out ? publish_record(table, instance, error) : failed;
        if (record_failed == SELKIE_NODE_E_KV_FULL) {
            return record_failed;
        }
        if (record_failed == 0) {
            failed = was_in_node || is_shared ? leave_entry(table, instance) : 0;
        }
    }
    return failed != 0 ? explain_entry(table, own_id(instance), failed, error) : 0;
}

/* A published entry does not wait for its record, so a problem of the store cannot keep a failing instance in DNS. */
static int publish_instance(struct own_table *table, struct own_instance *instance, struct error *error) {
    SELKIE_ASSERT(own_instance_is_offered(instance));
    struct own_instance *sharer = find_sharer(table, instance);
    int failed = instance->has_record || sharer != NULL ? publish_record(table, instance, error) : 0;
    if (failed == 0 && sharer != NULL && !sharer->has_record) {
        failed = publish_record(table, sharer, error);
    }
    if (instance_id_suits_node(own_id(instance)) && (failed == 0 || (instance->is_in_node && !instance->is_new))) {
        const int entry_failed = publish_entry(table, instance, sharer != NULL, error);
        failed = entry_failed != 0 ? entry_failed : failed;
    }
    if (failed != 0 && !instance->is_new) {
        postpone(table, instance, error);
    } else if (failed == 0 && instance->is_pending) {
        instance->is_pending = instance->has_record && !own_records_have(&table->records, instance);
    }
    instance->is_stale = false;
    return failed;
}

/* ---- Instances that do not fit into member data ---- */

static bool is_left_out(const struct own_instance *instance) {
    return !instance->is_in_node && instance_id_suits_node(own_id(instance));
}

/* Takes the latest endpoint out of member data. A client displaces no instance of the operator. */
static bool leave_out_last(struct own_table *table, bool is_for_client) {
    struct own_instance *last = NULL;
    struct error ignored;
    OWN_INSTANCES_EACH (each, table) {
        if (each->is_in_node && !must_be_in_node(table, each) && (!is_for_client || each->origin == ORIGIN_CLIENT)) {
            last = each;
        }
    }
    bool good = last != NULL;
    for (; good && last != NULL; last = find_sharer(table, last)) {
        good = publish_record(table, last, &ignored) == 0 && leave_entry(table, last) == 0;
    }
    return good;
}

bool own_table_make_room(struct own_table *table) {
    OWN_INSTANCES_EACH (each, table) {
        if (is_left_out(each) && each->origin != ORIGIN_CLIENT) {
            return leave_out_last(table, false);
        }
    }
    return false;
}

void own_table_fill_node(struct own_table *table) {
    struct error ignored;
    OWN_INSTANCES_EACH (each, table) {
        if (is_left_out(each) && (publish_instance(table, each, &ignored) != 0 || !each->is_in_node)) {
            return;
        }
    }
}

/* ---- The table ---- */

/* Without its entry, the service in the tags is passing. So a drained one stays until the tag has gone, or the commit. */
static bool must_outlast_tag(const struct own_table *table, const struct own_instance *row) {
    if (row->fate != OWN_REMOVED || row->drain == NULL || !instance_id_is_name(own_id(row))) {
        return false;
    }
    const struct selkie_node_member self = own_member(table->node);
    const char *service = selkie_node_tag(&self, "service");
    return service != NULL && strcasecmp(service, own_id(row)->service) == 0;
}

static void withdraw_rows(struct own_table *table, bool includes_replaced) {
    OWN_ROWS_EACH (row, table) {
        if (row->fate == OWN_KEPT || (row->fate == OWN_REPLACED && !includes_replaced) ||
            must_outlast_tag(table, row)) {
            continue;
        }
        const bool affects_entry = row->is_in_node || (row->has_record && find_sharer(table, row) != NULL);
        if ((!affects_entry || leave_entry(table, row) == 0) && row->has_record) {
            own_records_withdraw(table, row);
        }
    }
}

enum service_result own_table_publish(struct own_table *table, struct error *error) {
    bool is_for_client = true;
    int result = 0;
    withdraw_rows(table, false);
    OWN_INSTANCES_EACH (each, table) {
        const int failed = each->is_stale ? publish_instance(table, each, error) : 0;
        if (failed != 0 && each->is_new) {
            return service_result_of(failed);
        }
        result = failed != 0 ? failed : result;
        is_for_client = is_for_client && (each->origin == ORIGIN_CLIENT || !each->has_record);
    }
    withdraw_rows(table, true);
    while (own_records_announce(table) == SELKIE_NODE_E_TOO_LARGE && leave_out_last(table, is_for_client)) {
    }
    return service_result_of(result);
}
