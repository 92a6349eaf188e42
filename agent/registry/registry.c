#include "agent/registry/registry.h"

#include "agent/base/handle.h"
#include "agent/instances/own_rules.h"
#include "agent/instances/own_states.h"
#include "agent/services/own_checks.h"
#include "base/minmax.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

static struct own_table *table_of(const struct registry *registry) {
    return &registry->services->table;
}

const struct definition *registry_find(const struct registry *registry, const struct instance_id *id,
                                       bool *is_offered) {
    const struct own_instance *found = own_table_find_registration(table_of(registry), id);
    *is_offered = found != NULL && !found->is_inactive;
    return found != NULL ? &found->definition : NULL;
}

size_t registry_sum(const struct registry *registry, const char *client_socket,
                    size_t (*measure)(const struct definition *)) {
    size_t sum = 0;
    OWN_ROWS_OF_ORIGIN (each, table_of(registry), ORIGIN_CLIENT) {
        if (own_instance_is_registered(each) && strcmp(each->definition.client_socket, client_socket) == 0) {
            sum += measure(&each->definition);
        }
    }
    return sum;
}

/* ---- Removing ---- */

/* `loss` is its cause, or NULL if the instance is not lost. */
static void remove_registration(struct registry *registry, struct own_instance *instance, const char *loss,
                                const char *why) {
    char id[INSTANCE_ID_SIZE];
    if (loss != NULL && !instance->is_inactive && !registry->context->is_leaving) {
        registry->host.lost(registry->host.context, instance, loss);
    }
    log_write(registry->context->log, SELKIE_LOG_INFO, "deregistered %s%s", instance_id_format(own_id(instance), id),
              why);
    own_table_remove(table_of(registry), instance);
}

static void commit_removals(struct registry *registry) {
    struct error ignored; /* the table refuses no removal */
    (void)services_commit(registry->services, &ignored);
}

static void log_eviction(const struct registry *registry, const struct definition *definition) {
    char id[INSTANCE_ID_SIZE];
    log_write(registry->context->log, SELKIE_LOG_WARNING,
              "evicting %s of the client socket %s: it conflicts with an instance or an election of the operator",
              instance_id_format(&definition->spec.id, id), definition->client_socket);
}

/* ---- TTLs ---- */

/* Each commit rewrites the file. So TTLs that end one after another share commits, while a great number of them takes
 * several, between which the agent does its other work. The interval is also the time that waiting renewals get. */
enum { EXPIRY_EVERY_MS = 1000, EXPIRY_STEP_MS = 1, EXPIRY_STEP_MAX = 512 };

static void on_expiry(uv_timer_t *timer);

static uint64_t states_expire_ms(const struct registry *registry) {
    return registry->context->start_ms + OWN_STATES_HELD_MS;
}

/* Makes on_expiry run at this time, or earlier. */
static void schedule_expiry(struct registry *registry, uint64_t due_ms) {
    const uint64_t now_ms = uv_now(registry->context->loop);
    const bool runs_earlier = uv_is_active((uv_handle_t *)&registry->expiry) && registry->expiry_due_ms <= due_ms;
    if (due_ms != UINT64_MAX && !runs_earlier) {
        registry->expiry_due_ms = due_ms;
        (void)uv_timer_start(&registry->expiry, on_expiry, due_ms > now_ms ? due_ms - now_ms : 0, 0);
    }
}

/* Returns the time for the next call, or UINT64_MAX. After a pause of the agent, a renewal that was sent in time is
 * still waiting to be read. So this removes only what had expired at the previous call already. */
static uint64_t remove_expired(struct registry *registry, uint64_t now_ms) {
    uint64_t next_ms = UINT64_MAX;
    size_t count = 0;
    OWN_ROWS_EACH (each, table_of(registry)) {
        if (!own_instance_is_registered(each) || each->definition.ttl_us == 0) {
            continue;
        }
        if (each->expires_ms > registry->reviewed_ms) {
            next_ms = min_u64(next_ms, each->expires_ms);
            continue;
        }
        if (count == EXPIRY_STEP_MAX) {
            return now_ms;
        }
        remove_registration(registry, each, "ttl-expired", ": its TTL has expired");
        count++;
    }
    registry->reviewed_ms = now_ms;
    return max_u64(next_ms, now_ms + EXPIRY_EVERY_MS);
}

/* While the agent leaves, it refuses renewals. So nothing expires then. */
static void on_expiry(uv_timer_t *timer) {
    struct registry *registry = timer->data;
    const uint64_t now_ms = uv_now(timer->loop);
    if (registry->context->is_leaving) {
        return;
    }
    uint64_t next_ms = remove_expired(registry, now_ms);
    if (registry->holds_states && states_expire_ms(registry) <= now_ms) {
        registry->holds_states = false;
        own_states_expire(table_of(registry));
    }
    if (registry->holds_states) {
        next_ms = min_u64(next_ms, states_expire_ms(registry));
    }
    commit_removals(registry);

    /* libuv runs a timer that is due already before it polls the sockets. */
    schedule_expiry(registry, max_u64(next_ms, uv_now(timer->loop) + EXPIRY_STEP_MS));
}

/* Returns the registration. */
static struct own_instance *start_ttl(struct registry *registry, const struct instance_id *id) {
    struct own_instance *instance = own_table_find_registration(table_of(registry), id);
    if (instance->definition.ttl_us != 0) {
        instance->expires_ms = uv_now(registry->context->loop) + instance->definition.ttl_us / 1000;
        schedule_expiry(registry, instance->expires_ms);
    }
    return instance;
}

/* ---- Attached registrations ---- */

struct stream {
    struct registry *registry;
    struct own_instance *instance; /* NULL: the agent is ending the stream */
    struct http_request *request;  /* NULL: it has ended */
};

static void on_stream_ended(void *context) {
    struct stream *stream = context;
    stream->request = NULL;
    struct own_instance *instance = stream->instance;
    if (instance == NULL) {
        return; /* end_stream has caused this, and frees the stream */
    }
    instance->stream = NULL;
    const char *loss = instance->definition.reports_loss ? "command-failed" : NULL;
    remove_registration(stream->registry, instance, loss, ": its client has disconnected");
    commit_removals(stream->registry);
    free(stream);
}

/* This may free the registration, if the client has gone already. */
static void begin_stream(struct registry *registry, struct own_instance *instance, struct http_request *request) {
    char id[INSTANCE_ID_SIZE], line[2 * INSTANCE_ID_SIZE + 64]; /* escaping at most doubles an ID */
    json_t *text = json_text(instance_id_format(own_id(instance), id));
    char *quoted = json_dumps(text, JSON_ENCODE_ANY);
    if (quoted == NULL) {
        memory_exhausted();
    }
    snprintf(line, sizeof line, "{\"event\": \"registered\", \"id\": %s}\n", quoted);
    free(quoted);
    json_decref(text);
    struct stream *stream = memory_zeroed(1, sizeof *stream);
    *stream = (struct stream){registry, instance, request};
    instance->stream = stream;
    http_begin_lines(request, "application/x-ndjson", line, on_stream_ended, stream);
}

/* `last_line` may be NULL. */
static void end_stream(struct own_instance *instance, const char *last_line) {
    struct stream *stream = instance->stream;
    if (stream == NULL) {
        return;
    }
    instance->stream = NULL;
    stream->instance = NULL;
    if (last_line != NULL) {
        (void)http_send_line(stream->request, last_line); /* may call on_stream_ended */
    }
    if (stream->request != NULL) {
        http_end_lines(stream->request);
    }
    free(stream);
}

/* ---- Callbacks of the services ---- */

static void on_committed(void *context) {
    const struct registry *registry = context;
    registry_file_follow(registry->file);
    if (!table_of(registry)->is_starting) {
        registry->host.published(registry->host.context);
    }
}

static void on_removed(void *context, struct own_instance *instance) {
    const struct registry *registry = context;
    char id[INSTANCE_ID_SIZE];
    if (instance->lifecycle == OWN_EVICTED && instance->origin == ORIGIN_CLIENT) {
        log_eviction(registry, &instance->definition);
    } else if (instance->lifecycle == OWN_EVICTED && instance->definition.is_attached) {
        /* Its client tries to register again, as it does after a restart. */
        log_write(registry->context->log, SELKIE_LOG_WARNING,
                  "ending the registration %s of a running command: it conflicts with the settings",
                  instance_id_format(own_id(instance), id));
        end_stream(instance, NULL);
    }
    end_stream(instance, "{\"event\": \"deregistered\"}"); /* this tells the client not to register again */
}

static void on_failed_too_long(void *context, struct own_instance *instance) {
    struct registry *registry = context;
    if (own_instance_is_registered(instance) && !registry->context->is_leaving) {
        remove_registration(registry, instance, "check-failed", ": a health check has failed for too long");
        commit_removals(registry);
    }
}

/* ---- Requests ---- */

/* Reads all reserved keys, so clients of a client socket must not cause it. Only signed entries have authors. */
static void name_largest_author(const selkie_node *node, struct error *error) {
    json_t *sizes = json_object();
    const char *largest = NULL;
    struct selkie_kv_entry entry;
    for (const struct selkie_kv_entry *at = NULL; selkie_node_kv_next(node, SELKIE_KV_RESERVED_PREFIX, at, &entry);
         at = &entry) {
        if (entry.author != NULL) {
            const uint64_t cost = SELKIE_KV_ENTRY_COST + strlen(entry.key) + entry.value_size;
            const uint64_t size = json_count_of(sizes, entry.author) + cost;
            json_put(sizes, entry.author, json_count(size));
            if (largest == NULL || size > json_count_of(sizes, largest)) {
                largest = entry.author;
            }
        }
    }
    if (largest != NULL) {
        const struct error cause = *error;
        error_set(error,
                  "%s. %s has written the most, %zu bytes: deregister instances, or raise --kv-size on all agents",
                  cause.text, largest, (size_t)json_count_of(sizes, largest));
    }
    json_decref(sizes);
}

/* Adds advice to an error with SERVICE_STORE_FULL. */
static void advise_on_full_store(const struct registry *registry, const struct definition *definition,
                                 struct error *error) {
    const bool is_client = definition->client_socket[0] != '\0';
    if (error->code == OWN_SHARE_FULL) {
        const struct error cause = *error;
        error_set(error, "%s. Deregister instances here or in its group, or raise --kv-size on all agents", cause.text);
    } else if (error->code == OWN_SPACE_FULL && !is_client) {
        name_largest_author(table_of(registry)->node, error);
    }
}

enum service_result registry_add(struct registry *registry, const struct definition *definition,
                                 struct http_request *request, bool *is_renewal, struct error *error) {
    const struct own_instance *old = own_table_find(table_of(registry), &definition->spec.id);
    char id[INSTANCE_ID_SIZE];
    *is_renewal = old != NULL && definition_equal(&old->definition, definition);
    const enum service_result result = services_register(registry->services, definition, error);
    if (result == SERVICE_STORE_FULL) {
        advise_on_full_store(registry, definition, error);
    }
    if (result != SERVICE_OK) {
        return result;
    }
    struct own_instance *instance = start_ttl(registry, &definition->spec.id);
    /* A server that has restarted registers only once. But the renewals of a TTL would postpone the removal for ever. */
    if (!*is_renewal || definition->ttl_us == 0) {
        checks_postpone_removal(own_checks_of(instance));
    }
    if (!*is_renewal) {
        log_write(registry->context->log, SELKIE_LOG_INFO, "registered %s", instance_id_format(own_id(instance), id));
    }
    if (definition->is_attached) {
        begin_stream(registry, instance, request);
    }
    return SERVICE_OK;
}

/* Returns the index in which the selected registrations share a key. */
static enum own_index choose_index(const struct own_table *table, const struct instance_id *selector) {
    if (instance_id_is_name(selector)) {
        return OWN_BY_SERVICE;
    }
    const bool is_id = selector->given[0] != '\0' || own_table_find_registration(table, selector) != NULL;
    return is_id ? OWN_BY_ID : OWN_BY_ENDPOINT;
}

json_t *registry_remove(struct registry *registry, const struct instance_id *id, bool *was_stored) {
    const enum own_index index = choose_index(table_of(registry), id);
    json_t *removed = json_array();
    char text[INSTANCE_ID_SIZE];
    struct error ignored; /* the table refuses no removal */
    *was_stored = false;
    services_flush(registry->services); /* so that the removal of a few instances is published at once */
    OWN_ROWS_LIKE (each, table_of(registry), index, id) {
        const bool matches = index != OWN_BY_ID || instance_id_equal(own_id(each), id); /* the index ignores case */
        if (!matches || !own_instance_is_registered(each)) {
            continue;
        }
        json_append(removed, json_text(instance_id_format(own_id(each), text)));
        if (!each->definition.is_attached) {
            *was_stored = registry_file_is_used(registry->file);
        }
        remove_registration(registry, each, NULL, "");
    }
    (void)services_commit_in_steps(registry->services, &ignored);
    return removed;
}

/* ---- Start and stop ---- */

struct registry *registry_new(struct services *services, struct registry_host host) {
    struct registry *registry = memory_zeroed(1, sizeof *registry);
    *registry = (struct registry){.context = services->context, .services = services, .host = host};
    registry->file = registry_file_open(services->context, &services->table);
    (void)uv_timer_init(services->context->loop, &registry->expiry);
    registry->expiry.data = registry;
    services->listener = (struct services_listener){registry, on_committed, on_removed, on_failed_too_long};
    return registry;
}

/* Taking a right away also withdraws the instances that needed it. */
static bool offer_stored(struct registry *registry, const struct definition *definition, struct error *error) {
    const char *path = definition->client_socket, *service = definition->spec.id.service;
    const struct client_socket_setting *socket =
        client_socket_settings_find(&registry->context->options->client_sockets, path);
    const bool is_client = path[0] != '\0';
    if (is_client && (socket == NULL || !client_socket_allows_service(socket, service))) {
        return error_set(error, "the settings have no client socket %s with the right service:%s", path, service);
    }
    return services_register(registry->services, definition, error) == SERVICE_OK;
}

/* A TTL starts anew, since its client could not renew it while the agent was down. */
static void restore_entry(void *context, const struct definition *definition) {
    struct registry *registry = context;
    const struct instance_id *id = &definition->spec.id;
    char text[INSTANCE_ID_SIZE];
    struct error error;
    if (own_table_find_registration(table_of(registry), id) != NULL) { /* the file is newer than its copy */
        return;
    }
    if (definition->client_socket[0] != '\0' && own_rules_has_conflict(table_of(registry), id)) {
        log_eviction(registry, definition);
        return;
    }
    if (!offer_stored(registry, definition, &error)) {
        instance_id_format(id, text);
        log_write(registry->context->log, SELKIE_LOG_ERROR,
                  "cannot restore the registration %s: %s. Each reload tries again, until `selkie deregister %s%s`",
                  text, error.text, own_selector_prefix(id), text);
        (void)own_table_put_inactive(table_of(registry), definition);
    }
    (void)start_ttl(registry, id);
}

void registry_restore(struct registry *registry) {
    struct error ignored; /* services_change has published everything */
    (void)services_commit(registry->services, &ignored);
    registry_file_restore(registry->file, restore_entry, registry);
    own_states_drop_removed_settings(table_of(registry));
    registry->holds_states = true;
    schedule_expiry(registry, states_expire_ms(registry));
}

static void retry_inactive(struct registry *registry, const struct instance_id *id, struct origins *origins) {
    const struct own_instance *inactive = own_table_find_registration(table_of(registry), id);
    char text[INSTANCE_ID_SIZE];
    struct error reason, warning;
    if (inactive == NULL || !inactive->is_inactive) {
        return;
    }
    const struct definition definition = inactive->definition;
    instance_id_format(id, text);
    if (offer_stored(registry, &definition, &reason)) {
        log_write(registry->context->log, SELKIE_LOG_INFO, "restored the registration %s", text);
        (void)start_ttl(registry, id);
        return;
    }
    error_set(&warning,
              "the registration %s is not in use: %s. Each reload tries again, until `selkie deregister %s%s`", text,
              reason.text, own_selector_prefix(id), text);
    origins_add_notice(origins, SELKIE_LOG_WARNING, &warning);
}

/* A success frees the inactive row, and may evict others. So the IDs are copied first. */
void registry_retry_inactive(struct registry *registry, struct origins *origins) {
    struct instance_id *ids = NULL;
    size_t count = 0, capacity = 0;
    OWN_ROWS_EACH (each, table_of(registry)) {
        if (each->is_inactive) {
            ids = memory_for_one_more(ids, count, &capacity, sizeof *ids);
            ids[count++] = *own_id(each);
        }
    }
    for (size_t i = 0; i < count; i++) {
        retry_inactive(registry, &ids[i], origins);
    }
    free(ids);
    own_states_drop_removed_settings(table_of(registry));
    registry_file_follow(registry->file);
}

void registry_stop(struct registry *registry) {
    OWN_ROWS_EACH (each, table_of(registry)) {
        end_stream(each, NULL);
    }
    registry_file_close(registry->file);
    uv_close((uv_handle_t *)&registry->expiry, free_handle_data);
}
