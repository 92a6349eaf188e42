#include "agent/services/own_instance.h"

#include "agent/base/own_member.h"
#include "agent/base/rights.h"
#include "agent/instances/record.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct own_instance *own_instance_new(struct agent *agent, enum instance_origin origin, bool has_checks) {
    struct own_instance *instance = memory_zeroed(1, sizeof *instance);
    instance->agent = agent;
    instance->spec = instance_spec_share(&(struct instance_spec){.details = NULL});
    instance->origin = origin;
    instance->health = has_checks ? SELKIE_HEALTH_UNCHECKED : SELKIE_HEALTH_PASSING;
    instance->checks = (struct checks){.host = &agent->services.check_host, .context = instance};
    list_append(&agent->services.instances, &instance->link);
    return instance;
}

static void drop_index(struct agent *agent) {
    free((void *)agent->services.index);
    agent->services.index = NULL;
}

void own_instance_free(struct own_instance *instance) {
    drop_index(instance->agent);
    list_remove(&instance->agent->services.instances, &instance->link);
    checks_stop(&instance->checks);
    instance_spec_release(instance->spec);
    json_decref(instance->saved_checks);
    free(instance->drain);
    free(instance->state.text);
    free(instance);
}

/* ---- Finding ---- */

struct own_instance *own_instance_find(const struct agent *agent, const struct instance_id *id) {
    OWN_INSTANCES_EACH (instance, agent) {
        const bool is_evicted = instance->origin == ORIGIN_CLIENT && !instance->is_offered;
        if (!is_evicted && instance_id_equal(&instance->spec->id, id)) {
            return instance;
        }
    }
    return NULL;
}

static int compare_with_id(const void *id, const void *instance) {
    char text[INSTANCE_ID_SIZE];
    return strcmp(id, instance_id_format(&(*(struct own_instance *const *)instance)->spec->id, text));
}

static int compare_ids(const void *a, const void *b) {
    char text[INSTANCE_ID_SIZE];
    return compare_with_id(instance_id_format(&(*(struct own_instance *const *)a)->spec->id, text), b);
}

struct own_instance *own_instance_look_up(struct agent *agent, const char *id) {
    struct services *services = &agent->services;
    if (services->index == NULL) {
        services->index = memory_zeroed(list_length(&services->instances) + 1, sizeof(struct own_instance *));
        services->index_size = 0;
        OWN_INSTANCES_EACH (each, agent) {
            services->index[services->index_size++] = each;
        }
        qsort((void *)services->index, services->index_size, sizeof(struct own_instance *), compare_ids);
    }
    struct own_instance **found =
        bsearch(id, (void *)services->index, services->index_size, sizeof(struct own_instance *), compare_with_id);
    return found != NULL ? *found : NULL;
}

static bool is_in_entry(const struct own_instance *instance, const struct instance_id *endpoint) {
    return instance->is_in_node && instance_id_same_endpoint(&instance->spec->id, endpoint);
}

/* `except` may be NULL. */
static struct own_instance *find_in_entry(const struct agent *agent, const struct instance_id *endpoint,
                                          const struct own_instance *except) {
    OWN_INSTANCES_EACH (instance, agent) {
        if (instance != except && is_in_entry(instance, endpoint)) {
            return instance;
        }
    }
    return NULL;
}

struct own_instance *own_instance_of_entry(const struct agent *agent, const struct selkie_node_instance *entry) {
    struct instance_id id = instance_id_of(entry);
    struct own_instance *instance = find_in_entry(agent, &id, NULL);
    selkie_inet_set_port(&id.address, 0); /* the service in the tags */
    return instance != NULL ? instance : find_in_entry(agent, &id, NULL);
}

static bool find_entry(const struct agent *agent, const struct instance_id *endpoint,
                       struct selkie_node_instance *entry) {
    const struct selkie_node_member self = own_member(agent->member.node);
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(&self, &cursor, entry);) {
        struct instance_id id = instance_id_of(entry);
        if (instance_id_is_name(endpoint)) {
            selkie_inet_set_port(&id.address, 0);
        }
        if (instance_id_same_endpoint(endpoint, &id)) {
            return true;
        }
    }
    return false;
}

bool own_instance_find_entry(const struct own_instance *instance, struct selkie_node_instance *entry) {
    return instance->is_in_node && find_entry(instance->agent, &instance->spec->id, entry);
}

bool own_instance_shares_entry(const struct own_instance *instance) {
    return instance->is_in_node && find_in_entry(instance->agent, &instance->spec->id, instance) != NULL;
}

/* ---- The drain ---- */

static bool is_entry_drained(const struct agent *agent, const struct instance_id *endpoint) {
    struct selkie_node_instance entry;
    return find_entry(agent, endpoint, &entry) && entry.is_draining;
}

/* The node has the drain of the service in the tags, which may appear after the instance. */
const char *own_instance_drain_reason(const struct own_instance *instance) {
    const bool is_in_tags = instance->is_in_node && instance_id_is_name(&instance->spec->id);
    return instance->drain == NULL && is_in_tags && is_entry_drained(instance->agent, &instance->spec->id)
               ? ""
               : instance->drain;
}

/* The node shows a remembered drain only in an entry. In doubt, as when the entry does not fit, the drain is not lost. */
bool own_instances_lost_drain(const struct agent *agent, const struct instance_id *id) {
    struct selkie_node_instance entry;
    if (find_entry(agent, id, &entry)) {
        return !entry.is_draining;
    }
    entry = (struct selkie_node_instance){
        .struct_size = sizeof entry, .service = id->service, .address = id->address, .health = SELKIE_HEALTH_UNCHECKED};
    if (!instance_id_suits_node(id) || selkie_node_set_instance(agent->member.node, &entry) != 0) {
        return false;
    }
    const bool is_drained = is_entry_drained(agent, id);
    return selkie_node_remove_instance(agent->member.node, id->service, &id->address) == 0 && !is_drained;
}

void own_instance_set_drain(struct own_instance *instance, const char *reason) {
    char *copy = reason != NULL ? memory_copy(reason) : NULL;
    free(instance->drain);
    instance->drain = copy;
}

/* ---- Entries of member data ---- */

static unsigned rank_in_entry(const struct own_instance *instance) {
    static const unsigned ranks[] = {
        [SELKIE_HEALTH_FAILING] = 0, [SELKIE_HEALTH_UNCHECKED] = 1, [SELKIE_HEALTH_PASSING] = 2};
    return ranks[instance->health] + (instance->drain == NULL ? 3 : 0);
}

/* A shared entry has the tags of all its instances, and the state and weight of the best one. Returns that instance, or
 * NULL if the endpoint has none. The entry points into `merged`. */
static const struct own_instance *build_entry(const struct agent *agent, const struct instance_id *endpoint,
                                              struct instance_spec *merged, struct selkie_node_instance *entry) {
    const struct own_instance *best = NULL;
    struct error ignored;
    *entry = (struct selkie_node_instance){
        .struct_size = sizeof *entry, .service = endpoint->service, .address = endpoint->address, .tags = merged->tags};
    OWN_INSTANCES_EACH (each, agent) {
        if (!is_in_entry(each, endpoint)) {
            continue;
        }
        if (each->spec->tags[0] != '\0') {
            (void)instance_spec_set(merged, "tag", each->spec->tags, &ignored);
        }
        entry->is_strict |= each->spec->is_strict;
        entry->has_record |= each->has_record;
        if (best == NULL || rank_in_entry(each) > rank_in_entry(best)) {
            best = each;
            entry->weight = each->spec->weight;
            entry->health = each->health;
        }
    }
    instance_spec_free(merged);
    return best;
}

/* Makes member data follow the instances at this endpoint. Returns an error of the node. A new entry keeps a drain that
 * the node remembers. */
static int update_entry(const struct agent *agent, const struct instance_id *endpoint, bool is_new) {
    selkie_node *node = agent->member.node;
    struct instance_spec merged = {.details = NULL};
    struct selkie_node_instance entry;
    const struct own_instance *best = build_entry(agent, endpoint, &merged, &entry);
    if (best == NULL) {
        const int failed = selkie_node_remove_instance(node, endpoint->service, &endpoint->address);
        return failed == SELKIE_NODE_E_UNKNOWN_SERVICE /* only the tags have it */ ? 0 : failed;
    }
    /* The node gossips each step, so an entry that is going to be drained must not pass in between. */
    const bool is_drained = best->drain != NULL;
    struct selkie_node_instance starting = entry;
    starting.health = SELKIE_HEALTH_UNCHECKED;
    int failed = is_new && is_drained ? selkie_node_set_instance(node, &starting) : 0;
    if (failed == 0 && is_drained && !is_entry_drained(agent, endpoint) && (is_new || !instance_id_is_name(endpoint))) {
        failed = selkie_node_drain_instance(node, endpoint->service, &endpoint->address, true);
    }
    failed = failed != 0 ? failed : selkie_node_set_instance(node, &entry);
    if (failed == 0 && !is_drained && !is_new && !instance_id_is_name(endpoint) && is_entry_drained(agent, endpoint)) {
        failed = selkie_node_drain_instance(node, endpoint->service, &endpoint->address, false);
    }
    return failed;
}

static enum service_result explain(const struct agent *agent, const struct instance_id *id, int failed,
                                   struct error *error) {
    const struct selkie_node_member self = own_member(agent->member.node);
    struct selkie_node_instance entry;
    char text[INSTANCE_ID_SIZE];
    unsigned count = 0;
    if (failed == 0) {
        return SERVICE_OK;
    }
    if (failed != SELKIE_NODE_E_TOO_LARGE) {
        error_set(error, "the service %s: %s", instance_id_format(id, text), own_strerror(agent->member.node, failed));
        return service_result_of(failed);
    }
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(&self, &cursor, &entry);) {
        count++;
    }
    error_set(error,
              "the instance %s does not fit beside the %u instances of this member: the limit is 1,000 bytes for its "
              "name, tags and instances",
              instance_id_format(id, text), count);
    return SERVICE_INVALID;
}

/* After an instance has left its entry. */
static void shrink_entry(const struct agent *agent, const struct instance_id *endpoint) {
    struct error error;
    if (explain(agent, endpoint, update_entry(agent, endpoint, false), &error) != SERVICE_OK) {
        log_write(&agent->options.log, SELKIE_LOG_ERROR, "%s", error.text);
    }
}

/* ---- The record ---- */

/* A check is reported by its ID alone. A client socket cannot hold an ID against the operator. */
static bool claim_check_id(const struct own_instance *instance, const char *check_id, struct error *error) {
    char id[INSTANCE_ID_SIZE];
    OWN_INSTANCES_EACH (other, instance->agent) {
        if (other != instance && other->is_offered && checks_find(&other->checks, check_id) != NULL) {
            return other->origin == ORIGIN_CLIENT && instance->origin != ORIGIN_CLIENT
                       ? own_instance_withdraw(other, error)
                       : error_set(error, "the instance %s has a check with the ID %s already",
                                   instance_id_format(&other->spec->id, id), check_id);
        }
    }
    return true;
}

/* The running checks change only when a change has succeeded, but its record must list the new ones from the start:
 * without them, the instance would pass, and the store might have no room for them later. */
static enum service_result publish_record(struct own_instance *instance, struct error *error) {
    if (!instance->has_stale_checks) {
        return own_instance_write_record(instance, &instance->checks, error);
    }
    struct checks planned = {.host = instance->checks.host, .context = instance};
    bool good = true;
    own_instance_fill_checks(instance, &planned, 0);
    for (const struct check *check = NULL; good && (check = checks_next(&planned, check)) != NULL;) {
        good = claim_check_id(instance, check_describe(check).id, error);
    }
    const enum service_result result = good ? own_instance_write_record(instance, &planned, error) : SERVICE_INVALID;
    checks_stop(&planned);
    return result;
}

/* ---- Offering ---- */

/* An election reads the health of its service from member data. */
static bool must_be_in_node(const struct own_instance *instance) {
    const struct election_settings *elections = &instance->agent->services.options->elections;
    for (size_t i = 0; i < elections->count; i++) {
        if (strcasecmp(elections->items[i].service, instance->spec->id.service) == 0) {
            return true;
        }
    }
    return instance_id_is_name(&instance->spec->id);
}

/* Takes the latest instance out of member data. Returns false if it cannot. A client displaces no instance of the
 * operator. */
static bool leave_out_last(struct agent *agent, bool is_for_client) {
    struct own_instance *last = NULL;
    struct error ignored;
    OWN_INSTANCES_EACH (each, agent) {
        const bool yields = !must_be_in_node(each) && (!is_for_client || each->origin == ORIGIN_CLIENT);
        last = each->is_in_node && yields ? each : last;
    }
    if (last == NULL || publish_record(last, &ignored) != SERVICE_OK) {
        return false;
    }
    last->is_in_node = false;
    shrink_entry(agent, &last->spec->id);
    if (last->drain != NULL && agent->services.is_running) {
        own_instances_defer(agent); /* the snapshot no longer has the drain */
    }
    return true;
}

/* Publishing a record tries again to add the digest of the records to member data. */
static void make_room_for_digest(struct agent *agent, bool is_for_client) {
    struct selkie_node_member self;
    do {
        self = own_member(agent->member.node);
    } while (selkie_node_record_digest(&self) != agent->own_records.digest && leave_out_last(agent, is_for_client));
}

static bool needs_record(const struct own_instance *instance) {
    return instance->has_record || own_instance_shares_entry(instance) ||
           (instance->origin == ORIGIN_SETTINGS
                ? service_settings_need_record(instance->agent->services.options, instance->spec)
                : instance_spec_needs_record(instance->spec));
}

/* Publishes the records that the instance's entry needs, and then the entry. */
static enum service_result enter(struct own_instance *instance, bool had_entry, struct error *error) {
    const struct agent *agent = instance->agent;
    const struct instance_id *id = &instance->spec->id;
    struct own_instance *other = instance->is_in_node ? find_in_entry(agent, id, instance) : NULL;
    enum service_result result = needs_record(instance) ? publish_record(instance, error) : SERVICE_OK;
    if (result == SERVICE_OK && other != NULL && !other->has_record) {
        result = publish_record(other, error);
    }
    if (result != SERVICE_OK || !instance->is_in_node) {
        return result;
    }
    const int failed = update_entry(agent, id, !had_entry && other == NULL);
    if (failed == SELKIE_NODE_E_TOO_LARGE && !must_be_in_node(instance)) {
        instance->is_in_node = false;
        result = publish_record(instance, error);
        if (result == SERVICE_OK || result == SERVICE_STORE_FULL) {
            return result;
        }
    }
    if (failed == 0 && instance->drain == NULL && !instance_id_is_name(id) && is_entry_drained(agent, id)) {
        own_instance_set_drain(instance, "");
        return instance->has_record ? publish_record(instance, error) : SERVICE_OK;
    }
    return explain(agent, id, failed, error);
}

/* Withdraws the record of `gone`, unless `kept` has one under the same key. */
static void withdraw_record(const struct own_instance *gone, const struct own_instance *kept) {
    char id[INSTANCE_ID_SIZE], kept_id[INSTANCE_ID_SIZE];
    instance_id_format(&gone->spec->id, id);
    const bool is_kept = kept != NULL && kept->has_record &&
                         strcasecmp(gone->spec->id.service, kept->spec->id.service) == 0 &&
                         strcmp(id, instance_id_format(&kept->spec->id, kept_id)) == 0;
    if (gone->has_record && !is_kept) {
        record_withdraw(gone->agent, gone->spec->id.service, id);
    }
}

static void undo_offer(struct own_instance *instance, const struct own_instance *before) {
    struct error ignored;
    withdraw_record(instance, before);
    instance_spec_release(instance->spec);
    instance->spec = before->spec;
    instance->is_in_node = before->is_in_node;
    instance->has_record = before->has_record;
    instance->has_stale_checks = before->has_stale_checks;
    if (instance->has_record) {
        (void)publish_record(instance, &ignored);
    }
}

enum service_result own_instance_offer(struct own_instance *instance, const struct instance_spec *spec,
                                       struct error *error) {
    struct own_instance before = *instance;
    const bool had_entry = is_in_entry(instance, &spec->id);
    instance->spec = instance_spec_share(spec);
    instance->is_in_node = instance_id_suits_node(&spec->id);
    instance->has_stale_checks = true;
    instance->state.is_cached = false;
    drop_index(instance->agent);
    const enum service_result result = enter(instance, had_entry, error);
    if (result != SERVICE_OK) {
        undo_offer(instance, &before);
        return result;
    }
    instance->is_offered = true;
    if (before.is_in_node && !is_in_entry(instance, &before.spec->id)) {
        shrink_entry(instance->agent, &before.spec->id);
    }
    withdraw_record(&before, instance);
    instance_spec_release(before.spec);
    make_room_for_digest(instance->agent, instance->origin == ORIGIN_CLIENT);
    return SERVICE_OK;
}

bool own_instance_withdraw(struct own_instance *instance, struct error *error) {
    own_instance_set_drain(instance, own_instance_drain_reason(instance));
    if (instance->is_in_node) {
        instance->is_in_node = false;
        const int failed = update_entry(instance->agent, &instance->spec->id, false);
        if (explain(instance->agent, &instance->spec->id, failed, error) != SERVICE_OK) {
            instance->is_in_node = true;
            return false;
        }
        instance->agent->services.has_freed_room = true;
    }
    withdraw_record(instance, NULL);
    instance->is_offered = instance->has_record = instance->is_record_pending = false;
    return true;
}

/* Member data does not wait for the record, so a problem of the store cannot keep a failing instance in DNS. */
bool own_instance_publish(struct own_instance *instance, struct error *error) {
    const bool good = !instance->has_record || publish_record(instance, error) == SERVICE_OK;
    const int failed = instance->is_in_node ? update_entry(instance->agent, &instance->spec->id, false) : 0;
    return explain(instance->agent, &instance->spec->id, failed, error) == SERVICE_OK && good;
}

/* ---- Instances that do not fit into member data ---- */

static bool is_left_out(const struct own_instance *instance) {
    return instance->is_offered && !instance->is_in_node && instance_id_suits_node(&instance->spec->id);
}

void own_instances_fill_node(struct agent *agent) {
    struct error ignored;
    OWN_INSTANCES_EACH (each, agent) {
        if (agent->services.has_freed_room && is_left_out(each)) {
            each->is_in_node = true;
            each->is_in_node = enter(each, false, &ignored) == SERVICE_OK && each->is_in_node;
            agent->services.has_freed_room = each->is_in_node;
        }
    }
    agent->services.has_freed_room = false;
}

bool services_make_room(struct agent *agent) {
    OWN_INSTANCES_EACH (each, agent) {
        if (is_left_out(each) && each->origin != ORIGIN_CLIENT) {
            return leave_out_last(agent, false);
        }
    }
    return false;
}
