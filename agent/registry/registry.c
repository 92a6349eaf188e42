#include "agent/registry/registry.h"

#include "agent/instances/own_rules.h"
#include "agent/instances/own_states.h"
#include "base/minmax.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static struct own_table *table_of(const struct registry *registry) {
    return &registry->services->table;
}

const struct definition *registry_find(const struct registry *registry, const struct instance_id *id,
                                       bool *is_offered) {
    const struct own_instance *found = own_table_find_registration(table_of(registry), id);
    *is_offered = found != NULL && !found->is_dormant;
    return found != NULL ? &found->definition : NULL;
}

size_t registry_sum(const struct registry *registry, const char *client_socket,
                    size_t (*measure)(const struct definition *)) {
    size_t sum = 0;
    OWN_ROWS_EACH (each, table_of(registry)) {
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
    if (loss != NULL && !instance->is_dormant && !registry->context->is_leaving) {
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

static void on_expiry(uv_timer_t *timer);

static uint64_t states_expire_ms(const struct registry *registry) {
    return registry->context->start_ms + OWN_STATES_HELD_MS;
}

static void schedule_expiry(struct registry *registry) {
    const uint64_t now_ms = uv_now(registry->context->loop);
    uint64_t next_ms = registry->holds_states ? states_expire_ms(registry) : UINT64_MAX;
    OWN_ROWS_EACH (each, table_of(registry)) {
        if (own_instance_is_registered(each) && each->definition.ttl_us != 0) {
            next_ms = min_u64(next_ms, each->expires_ms);
        }
    }
    if (next_ms != UINT64_MAX) {
        (void)uv_timer_start(&registry->expiry, on_expiry, next_ms > now_ms ? next_ms - now_ms : 0, 0);
    }
}

/* While the agent leaves, it refuses renewals. So nothing expires then. */
static void on_expiry(uv_timer_t *timer) {
    struct registry *registry = timer->data;
    if (registry->context->is_leaving) {
        return;
    }
    OWN_ROWS_EACH (each, table_of(registry)) {
        if (own_instance_is_registered(each) && each->definition.ttl_us != 0 &&
            each->expires_ms <= uv_now(timer->loop)) {
            remove_registration(registry, each, "ttl-expired", ": its TTL has expired");
        }
    }
    if (registry->holds_states && states_expire_ms(registry) <= uv_now(timer->loop)) {
        registry->holds_states = false;
        own_states_expire(table_of(registry));
    }
    commit_removals(registry);
    schedule_expiry(registry);
}

/* Returns the registration. */
static struct own_instance *start_ttl(struct registry *registry, const struct instance_id *id) {
    struct own_instance *instance = own_table_find_registration(table_of(registry), id);
    instance->expires_ms = uv_now(registry->context->loop) + instance->definition.ttl_us / 1000;
    schedule_expiry(registry);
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
    if (stream->instance != NULL) {
        stream->instance->stream = NULL;
        remove_registration(stream->registry, stream->instance,
                            stream->instance->definition.reports_loss ? "command-failed" : NULL,
                            ": its client has disconnected");
        commit_removals(stream->registry);
        free(stream);
    }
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
    instance->stream = stream->instance = NULL;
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

/* The last line tells the client not to register again. */
static void on_removed(void *context, struct own_instance *instance) {
    if (instance->fate == OWN_EVICTED) {
        log_eviction(context, &instance->definition);
    }
    end_stream(instance, "{\"event\": \"deregistered\"}");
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
            largest = largest == NULL || size > json_count_of(sizes, largest) ? entry.author : largest;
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

enum service_result registry_add(struct registry *registry, const struct definition *definition,
                                 struct http_request *request, bool *is_renewal, struct error *error) {
    const struct own_instance *old = own_table_find(table_of(registry), &definition->spec.id);
    char id[INSTANCE_ID_SIZE];
    *is_renewal = old != NULL && definition_equal(&old->definition, definition);
    const enum service_result result = services_register(registry->services, definition, error);
    if (result == SERVICE_STORE_FULL && error->code == OWN_SHARE_FULL) {
        const struct error cause = *error;
        error_set(error, "%s. Deregister instances here or in its group, or raise --kv-size on all agents", cause.text);
    } else if (result == SERVICE_STORE_FULL && error->code == OWN_SPACE_FULL && definition->client_socket[0] == '\0') {
        name_largest_author(table_of(registry)->node, error);
    }
    if (result != SERVICE_OK) {
        return result;
    }
    struct own_instance *instance = start_ttl(registry, &definition->spec.id);
    if (!*is_renewal) {
        log_write(registry->context->log, SELKIE_LOG_INFO, "registered %s", instance_id_format(own_id(instance), id));
    }
    if (definition->is_attached) {
        begin_stream(registry, instance, request);
    }
    return SERVICE_OK;
}

static bool is_selected(const struct instance_id *id, const struct instance_id *selector, bool is_id) {
    if (instance_id_is_name(selector)) {
        return strcasecmp(id->service, selector->service) == 0;
    }
    return is_id ? instance_id_equal(id, selector) : instance_id_same_endpoint(id, selector);
}

json_t *registry_remove(struct registry *registry, const struct instance_id *id, bool *was_stored) {
    json_t *removed = json_array();
    const bool is_id = id->given[0] != '\0' || own_table_find_registration(table_of(registry), id) != NULL;
    char text[INSTANCE_ID_SIZE];
    *was_stored = false;
    OWN_ROWS_EACH (each, table_of(registry)) {
        if (own_instance_is_registered(each) && is_selected(own_id(each), id, is_id)) {
            json_append(removed, json_text(instance_id_format(own_id(each), text)));
            *was_stored |= !each->definition.is_attached && registry_file_is_used(registry->file);
            remove_registration(registry, each, NULL, "");
        }
    }
    commit_removals(registry);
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
    if (path[0] != '\0' && (socket == NULL || !client_socket_allows_service(socket, service))) {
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
        (void)own_table_put_dormant(table_of(registry), definition);
    }
    (void)start_ttl(registry, id);
}

void registry_restore(struct registry *registry) {
    struct error ignored; /* services_change has published everything */
    (void)services_commit(registry->services, &ignored);
    own_states_drop_removed_settings(table_of(registry));
    registry_file_restore(registry->file, restore_entry, registry);
    registry->holds_states = true;
    schedule_expiry(registry);
}

static const struct own_instance *find_dormant(const struct registry *registry, size_t skipped) {
    OWN_ROWS_EACH (each, table_of(registry)) {
        if (each->is_dormant && skipped-- == 0) {
            return each;
        }
    }
    return NULL;
}

/* A success frees the dormant row, and may evict others. */
void registry_retry(struct registry *registry) {
    char text[INSTANCE_ID_SIZE];
    struct error ignored; /* it was logged at the start */
    size_t refused = 0;
    for (const struct own_instance *dormant; (dormant = find_dormant(registry, refused)) != NULL;) {
        const struct definition definition = dormant->definition;
        if (offer_stored(registry, &definition, &ignored)) {
            log_write(registry->context->log, SELKIE_LOG_INFO, "restored the registration %s",
                      instance_id_format(&definition.spec.id, text));
            (void)start_ttl(registry, &definition.spec.id);
        } else {
            refused++;
        }
    }
}

static void on_closed(uv_handle_t *expiry) {
    free(expiry->data);
}

void registry_stop(struct registry *registry) {
    OWN_ROWS_EACH (each, table_of(registry)) {
        end_stream(each, NULL);
    }
    registry_file_close(registry->file);
    uv_close((uv_handle_t *)&registry->expiry, on_closed);
}
