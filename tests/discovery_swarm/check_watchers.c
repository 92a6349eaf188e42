/* Compares what a blocked client has with a fresh answer; check_watchers.h states the invariant. */
#include "check_watchers.h"

#include <stdlib.h>
#include <string.h>

#include "state.h"

char *watchers_render(const struct consul_catalog_read *read, uint64_t *index) {
    struct consul_catalog_cursor cursor = {0};
    struct consul_answer answer;
    answer_init(&answer, "");
    while (consul_catalog_step(read, &cursor, &answer)) {
    }
    if (index != NULL) {
        *index = answer_finish_hash(&answer);
    }
    json_write_bytes(&answer.body, "", 1);
    return answer.body.bytes;
}

/* `Output` follows `Notes`, and neither has quotes here. */
static uint64_t hash_body(const char *body) {
    static const char output[] = "\"Output\":\"";
    uint64_t hash = 0;
    for (const char *notes; (notes = strstr(body, "\"Notes\":")) != NULL;) {
        hash = hash_bytes(hash, body, (size_t)(notes - body));
        body = strchr(strstr(notes, output) + strlen(output), '"');
    }
    return hash_bytes(hash, body, strlen(body));
}

/* The port and the weight tell the slot and its variant, and with them the ID and the metadata. */
static uint64_t hash_definitions(const struct process *process) {
    const enum consul_catalog_route route = process->guest->watcher.read.route;
    const struct catalog_members members = catalog_view(process->guest->catalog)->members;
    uint64_t sum = 0;
    for (size_t i = 0; i < members.count && (route == CONSUL_CATALOG_SERVICES || route == CONSUL_HEALTH_STATE); i++) {
        for (size_t k = 0; k < members.items[i]->instances.count; k++) {
            const struct catalog_instance *instance = members.items[i]->instances.items[k];
            const uint64_t hash = hash_number(hash_number(1, instance->record.port), instance->record.weight);
            sum += instance->is_incomplete ? 0 : hash_bytes(hash, instance->address, strlen(instance->address));
        }
    }
    return sum;
}

void watchers_init(struct process *process) {
    static struct consul_parameter filters[] = {{"passing", ""}, {"tag", "v1"}};
    struct world *world = process->world;
    struct draw *draw = &world->guest->draw;
    struct watcher *watcher = &process->guest->watcher;
    struct consul_catalog_read *read = &watcher->read;
    *read = (struct consul_catalog_read){.catalog = process->guest->catalog, .datacenter = "dc1", .name = ""};
    read->route = (enum consul_catalog_route)draw_between(draw, CONSUL_CATALOG_SERVICES, CONSUL_HEALTH_STATE);
    if (read->route == CONSUL_CATALOG_NODE || read->route == CONSUL_HEALTH_NODE) {
        read->name =
            operator_member_name(&world->machines[draw_below(draw, world->plan->machine_count)], watcher->node);
    } else if (read->route == CONSUL_HEALTH_STATE) {
        read->name = "any";
    } else if (read->route != CONSUL_CATALOG_SERVICES && read->route != CONSUL_CATALOG_NODES) {
        read->name = service_names[slots[draw_below(draw, SLOT_COUNT)].service];
        read->parameters = (struct consul_parameters){.items = filters, .count = draw_below(draw, 3)};
    }
}

void watchers_on_batch_ended(void *context) {
    struct process *process = context;
    struct watcher *watcher = &process->guest->watcher;
    const bool was_blocked = watcher->is_blocked;
    watcher->is_blocked = consul_catalog_unavailable(&watcher->read) == NULL;
    if (!watcher->is_blocked || (was_blocked && watcher->version == consul_catalog_version(&watcher->read))) {
        return;
    }
    const uint64_t index = watcher->index, body_hash = watcher->body_hash;
    char *body = watchers_render(&watcher->read, &watcher->index);
    watcher->version = consul_catalog_version(&watcher->read);
    if (watcher->index != index) {
        watcher->body_hash = hash_body(body);
        watcher->definitions_hash = hash_definitions(process);
        if (watcher->body_hash == body_hash) {
            count(process->world, SAW_REDEFINITION);
        }
    }
    free(body);
}

void watchers_check(struct process *process) {
    const struct watcher *watcher = &process->guest->watcher;
    const char *missed = NULL;
    count_check(process->world, WATCHERS_WAKE);
    if (watcher->is_blocked != (consul_catalog_unavailable(&watcher->read) == NULL)) {
        missed = "availability";
    } else if (watcher->is_blocked) {
        char *body = watchers_render(&watcher->read, NULL);
        missed = hash_definitions(process) != watcher->definitions_hash ? "an instance" : NULL;
        missed = hash_body(body) != watcher->body_hash ? "its answer" : missed;
        free(body);
    }
    if (missed != NULL) {
        violate(process->world, WATCHERS_WAKE, NO_SUBJECTS, "on %s, the read %d of \"%s\" misses a change of %s",
                process->name, watcher->read.route, watcher->read.name, missed);
    }
}
