/* How many instances a service lacks, and which of its losses are shown. docs/protocol/instances.md has the rules. */
#include "agent/base/rights.h"
#include "agent/discovery/lost_records.h"
#include "base/minmax.h"
#include "cli/memory.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DEPARTED_MAX = 4096 }; /* members that never return must not fill the memory */

bool lost_can_count(const struct lost_instances *lost) {
    const struct catalog_view *view = catalog_view(lost->catalog);
    const bool knows_its_cluster = view->has_all_remembered && catalog_has_joined(lost->catalog);
    return view->readiness == CATALOG_READY || view->is_cluster_of_one ||
           (view->readiness == CATALOG_CUT_OFF && knows_its_cluster);
}

static int compare_hashes(const void *a, const void *b) {
    const uint64_t one = *(const uint64_t *)a, other = *(const uint64_t *)b;
    return (one > other) - (one < other);
}

static uint64_t hash_instance(const struct catalog_member *member, const struct catalog_instance *instance) {
    char text[INSTANCE_ID_SIZE];
    const struct instance_id id = record_identity(&instance->record);
    return loss_hash_endpoint(member->has_name ? member->name : "", &member->address,
                              instance_id_format_endpoint(&id, text));
}

static void collect_endpoints(struct service_losses *losses, const struct lost_instances *lost, const char *name) {
    const struct catalog_service *service = catalog_find_service(lost->catalog, name);
    const struct catalog_instances instances = service != NULL ? service->instances : (struct catalog_instances){};
    uint64_t *hashes = losses->endpoints = memory_zeroed(instances.count + 1, sizeof *hashes);
    size_t count = 0;
    for (size_t i = 0; i < instances.count; i++) {
        const struct catalog_member *member = instances.items[i]->member;
        const struct instance_id id = record_identity(&instances.items[i]->record);
        /* The catalog still has an own instance until its removal is published. */
        if (member->is_failed || (member->is_self && !lost->has_endpoint(lost->context, &id))) {
            continue;
        }
        hashes[count++] = hash_instance(member, instances.items[i]);
        losses->has_own_endpoint |= member->is_self;
    }
    qsort(hashes, count, sizeof *hashes, compare_hashes);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || hashes[i] != hashes[i - 1]) {
            hashes[losses->endpoint_count++] = hashes[i];
        }
    }
}

bool service_losses_have_endpoint(const struct service_losses *losses, uint64_t endpoint) {
    return bsearch(&endpoint, losses->endpoints, losses->endpoint_count, sizeof endpoint, compare_hashes) != NULL;
}

static void collect_losses(struct service_losses *losses, const struct lost_instances *lost, const char *service) {
    const bool has_store = own_has_store(lost->node);
    const char *key;
    json_t *records = json_object_get(lost->records, service), *fields;
    losses->items = memory_zeroed(json_object_size(records) + 1, sizeof *losses->items);
    json_object_foreach(records, key, fields) {
        const struct loss_record record = loss_read(lost, fields);
        if (record.is_stored && !has_store) {
            continue; /* this agent has lost the right to read it */
        }
        struct loss *loss = &losses->items[losses->count++];
        snprintf(loss->key, sizeof loss->key, "%s", key);
        loss->record = record;
        loss->member = loss_find_row(lost, key);
        /* A process that returns was only cut off or paused. What it lacks now, it has removed on request or has
         * announced as lost. A new process does not know what the failed one had, so those losses stay open. */
        const bool has_returned = record.generation != 0 && loss->member.is_listed && loss->member.has_data &&
                                  selkie_inet_generation(&loss->member.identity) == record.generation;
        loss->is_present = service_losses_have_endpoint(losses, record.endpoint);
        loss->is_open = !loss->is_present && !has_returned && !loss_is_closed(record.text);
    }
}

static int compare_losses(const void *a, const void *b) {
    const struct loss *one = a, *other = b;
    if (one->is_open != other->is_open) {
        return one->is_open ? -1 : 1;
    }
    if (one->record.age_us != other->record.age_us) {
        return one->record.age_us < other->record.age_us ? -1 : 1;
    }
    return strcmp(one->key, other->key);
}

struct service_losses service_losses_collect(const struct lost_instances *lost, const char *service) {
    struct service_losses losses = {};
    collect_endpoints(&losses, lost, service);
    collect_losses(&losses, lost, service);
    uint64_t highest = 0, open_count = 0;
    losses.next_count = losses.endpoint_count;
    for (size_t i = 0; i < losses.count; i++) {
        /* A loss that is no longer open keeps its number, because the later losses have noted lower ones. */
        highest = max_u64(highest, losses.items[i].record.count);
        if (losses.items[i].is_open) {
            open_count++;
            losses.next_count += losses.items[i].record.count == 0 ? 1 : 0;
        }
    }
    losses.shown_count = (size_t)min_u64(open_count, max_u64(highest, losses.next_count) - losses.endpoint_count);
    qsort(losses.items, losses.count, sizeof *losses.items, compare_losses);
    return losses;
}

void service_losses_free(struct service_losses *losses) {
    free(losses->items);
    free(losses->endpoints);
}

static void raise_counts_since(struct lost_instances *lost, const char *service, uint64_t since_us) {
    const char *key;
    json_t *fields;
    json_object_foreach(json_object_get(lost->records, service), key, fields) {
        struct loss_record record = loss_read(lost, fields);
        if (record.count != 0 && record.age_us <= selkie_node_now(lost->node) - since_us) {
            record.count++;
            loss_remember(lost, key, record);
        }
    }
}

void service_losses_follow_restart(struct lost_instances *lost, const struct catalog_change *change) {
    const bool has_left = change->after == NULL && change->kind == SELKIE_NODE_LEFT;
    const struct catalog_member *member = has_left ? change->before : change->after;
    if (has_left && (lost->departed == NULL || json_object_size(lost->departed) >= DEPARTED_MAX)) {
        json_decref(lost->departed);
        lost->departed = json_object();
    }
    if (member == NULL || member->is_failed || (!has_left && json_object_size(lost->departed) == 0)) {
        return;
    }
    for (size_t i = 0; i < member->instances.count; i++) {
        const struct catalog_instance *instance = member->instances.items[i];
        char service[SERVICE_NAME_SIZE], key[SERVICE_NAME_SIZE + sizeof "/0123456789abcdef"];
        snprintf(key, sizeof key, "%s/%" PRIx64, service_name_lower(instance->record.service, service),
                 hash_instance(member, instance));
        if (has_left) {
            json_put(lost->departed, key, json_count(selkie_node_now(lost->node)));
        } else if (json_object_get(lost->departed, key) != NULL) {
            raise_counts_since(lost, service, json_count_of(lost->departed, key));
            (void)json_object_del(lost->departed, key);
        }
    }
}
