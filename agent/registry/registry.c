#include "agent/registry/registry.h"

#include "agent/agent_state.h"
#include "agent/discovery/lost.h"
#include "agent/registry/drains.h"
#include "agent/registry/file.h"
#include "agent/services/states.h"
#include "cli/memory.h"

#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

enum { CLIENT_LOSSES_MAX = 200 };

struct registration {
    struct list_link link;
    struct agent *agent;
    const struct instance_spec *spec; /* shared. It and the next fields are those of the definition */
    uint64_t ttl_us;
    bool is_attached, reports_loss;
    char client_socket[SOCKET_PATH_SIZE];
    json_t *entry;       /* for the file, which is written whole at each change; NULL: not made yet */
    bool is_offered;     /* false: it could not be restored, but stays in the file for the next reload or start */
    uint64_t expires_ms; /* in loop time; only with a TTL */
    struct http_request *stream; /* of an attached registration, until it ends */
    bool is_dismissed;           /* the agent is ending the stream, and removes the registration itself */
};

struct registry {
    struct list registrations; /* oldest first */
    uv_timer_t expiry;
    struct writer *writer;  /* NULL: nothing is stored */
    struct error no_writer; /* why */
    bool is_writable;       /* at the start. If not, a drain that the snapshot holds must cause no write */
    char *copy_path;        /* see file.h; NULL: there is no file */
    bool needs_copy;        /* version 0.3 wrote the file */
    json_t *held_drains;    /* see drains.h */
    json_t *saved_drains;   /* the `client_drains` of the file; may be NULL */
    char *saved_states;     /* its `states`, as text; may be NULL */
};

static struct registry *registry_of(struct agent *agent) {
    if (agent->registry == NULL) {
        agent->registry = memory_zeroed(1, sizeof *agent->registry);
        (void)uv_timer_init(&agent->loop, &agent->registry->expiry);
        agent->registry->expiry.data = agent;
        agent->registry->held_drains = json_object();
        error_set(&agent->registry->no_writer, "the agent has no --snapshot, next to which it stores registrations");
    }
    return agent->registry;
}

/* ---- The list ---- */

static bool is_of_client(const char *client_socket) {
    return client_socket[0] != '\0';
}

/* Returns `buffer`, which needs no freeing. */
static const struct definition *definition_of(const struct registration *registration, struct definition *buffer) {
    *buffer = (struct definition){.spec = *registration->spec,
                                  .ttl_us = registration->ttl_us,
                                  .is_attached = registration->is_attached,
                                  .reports_loss = registration->reports_loss};
    memcpy(buffer->client_socket, registration->client_socket, sizeof buffer->client_socket);
    return buffer;
}

/* Precedes the ID in advice: `selkie deregister` could take an ID alone for the name of a service. */
static const char *selector_prefix(const struct definition *definition) {
    return definition->spec.id.given[0] != '\0' ? "id=" : "";
}

static struct registration *find_registration(const struct registry *registry, const struct instance_id *id) {
    LIST_EACH (each, &registry->registrations, struct registration, link) {
        if (instance_id_equal(&each->spec->id, id)) {
            return each;
        }
    }
    return NULL;
}

const struct definition *registry_find(struct agent *agent, const struct instance_id *id, struct definition *buffer,
                                       bool *is_offered) {
    const struct registration *registration = find_registration(registry_of(agent), id);
    *is_offered = registration != NULL && registration->is_offered;
    return registration != NULL ? definition_of(registration, buffer) : NULL;
}

size_t registry_sum(struct agent *agent, const char *client_socket, size_t (*measure)(const struct definition *)) {
    struct definition buffer;
    size_t sum = 0;
    LIST_EACH (each, &registry_of(agent)->registrations, const struct registration, link) {
        if (strcmp(each->client_socket, client_socket) == 0) {
            sum += measure(definition_of(each, &buffer));
        }
    }
    return sum;
}

/* Adds or replaces a registration in the list, and starts its TTL. With `is_offered`, its instance exists. */
static struct registration *put_registration(struct agent *agent, const struct definition *definition,
                                             bool is_offered) {
    struct registration *registration = find_registration(agent->registry, &definition->spec.id);
    if (registration == NULL) {
        registration = memory_zeroed(1, sizeof *registration);
        list_append(&agent->registry->registrations, &registration->link);
    }
    registration->agent = agent;
    instance_spec_release(registration->spec);
    const struct instance_spec *shared = is_offered ? services_spec(agent, &definition->spec.id) : NULL;
    registration->spec = shared != NULL ? instance_spec_retain(shared) : instance_spec_share(&definition->spec);
    registration->ttl_us = definition->ttl_us;
    registration->is_attached = definition->is_attached;
    registration->reports_loss = definition->reports_loss;
    memcpy(registration->client_socket, definition->client_socket, sizeof registration->client_socket);
    json_decref(registration->entry);
    registration->entry = NULL;
    registration->is_offered = is_offered;
    registration->expires_ms = uv_now(&agent->loop) + definition->ttl_us / 1000;
    return registration;
}

static void free_registration(struct registration *registration) {
    instance_spec_release(registration->spec);
    json_decref(registration->entry);
    free(registration);
}

static void remove_registration(struct registration *registration, const char *why) {
    struct agent *agent = registration->agent;
    const struct instance_id *id = &registration->spec->id;
    char text[INSTANCE_ID_SIZE];
    struct error error;
    list_remove(&agent->registry->registrations, &registration->link);
    log_write(&agent->options.log, SELKIE_LOG_INFO, "deregistered %s%s", instance_id_format(id, text), why);
    if (registration->is_offered && !services_deregister(agent, id, &error) && !agent->context.is_leaving) {
        log_write(&agent->options.log, SELKIE_LOG_ERROR, "cannot remove %s: %s", text, error.text);
    }
    free_registration(registration);
    registry_save_drains(agent);
}

static void save(const struct registry *registry) {
    if (registry->writer == NULL) {
        return;
    }
    struct definition buffer;
    json_t *basic = json_array(), *others = json_array();
    LIST_EACH (each, &registry->registrations, struct registration, link) {
        if (!each->is_attached) {
            each->entry = each->entry != NULL ? each->entry : registry_file_entry(definition_of(each, &buffer));
            json_append(instance_spec_is_basic(each->spec) ? basic : others, json_incref(each->entry));
        }
    }
    writer_set(registry->writer, registry_file_format(basic, others, registry->saved_drains, registry->saved_states));
}

/* Takes ownership of the text, which may be NULL. Returns true if the states have changed. */
static bool remember_states(struct registry *registry, char *states) {
    char *before = registry->saved_states;
    registry->saved_states = states;
    const bool is_same = before != NULL && registry->saved_states != NULL ? strcmp(before, registry->saved_states) == 0
                                                                          : before == registry->saved_states;
    free(before);
    return !is_same;
}

/* A leaving node keeps its instances, so the file keeps their drains. Returns true if the file must be saved. */
static bool update_drains(struct agent *agent) {
    struct registry *registry = agent->registry;
    char id[INSTANCE_ID_SIZE];
    if (registry == NULL || agent->context.is_leaving) {
        return false;
    }
    json_t *drains = json_array(), *before = registry->saved_drains;
    LIST_EACH (each, &registry->registrations, const struct registration, link) {
        const struct instance_id *instance = &each->spec->id;
        if (is_of_client(each->client_socket) && services_has_client(agent, instance) &&
            drains_is_drained(agent->member.node, instance)) {
            json_append(drains, json_text(instance_id_format_endpoint(instance, id)));
        }
    }
    drains_list_held(registry->held_drains, agent->member.node, drains);
    registry->saved_drains = drains;
    const bool has_new_states =
        registry->writer != NULL && remember_states(registry, states_describe(agent, registry->is_writable));
    const bool has_new_drains = json_array_size(drains) + json_array_size(before) > 0 && !json_equal(drains, before);
    json_decref(before);
    return has_new_states || has_new_drains;
}

void registry_save_drains(struct agent *agent) {
    if (update_drains(agent)) {
        save(agent->registry);
    }
}

/* Each lost instance is an entry of the store, which a client must not be able to fill. */
static void announce_loss(const struct registration *registration, const char *cause) {
    json_t *counts = lost_count(registration->agent), *count;
    const char *service;
    json_int_t total = 0;
    json_object_foreach(counts, service, count) {
        total += json_integer_value(count);
    }
    json_decref(counts);
    if (!is_of_client(registration->client_socket) || total < CLIENT_LOSSES_MAX) {
        lost_announce(registration->agent, &registration->spec->id, cause);
    }
}

/* ---- TTLs ---- */

static void on_expiry(uv_timer_t *timer);

static void schedule_expiry(struct registry *registry) {
    uint64_t now_ms = uv_now(registry->expiry.loop), next_ms = UINT64_MAX;
    LIST_EACH (each, &registry->registrations, const struct registration, link) {
        if (each->ttl_us != 0 && each->expires_ms < next_ms) {
            next_ms = each->expires_ms;
        }
    }
    if (next_ms != UINT64_MAX) {
        (void)uv_timer_start(&registry->expiry, on_expiry, next_ms > now_ms ? next_ms - now_ms : 0, 0);
    }
}

/* While the agent leaves, it refuses renewals. So nothing expires then. */
static void on_expiry(uv_timer_t *timer) {
    struct agent *agent = timer->data;
    bool has_removed = false;
    if (agent->context.is_leaving) {
        return;
    }
    LIST_EACH_SAFE (each, &agent->registry->registrations, struct registration, link) {
        if (each->ttl_us != 0 && each->expires_ms <= uv_now(&agent->loop)) {
            if (each->is_offered) {
                announce_loss(each, "ttl-expired");
            }
            remove_registration(each, ": its TTL has expired");
            has_removed = true;
        }
    }
    if (has_removed) {
        save(agent->registry);
    }
    schedule_expiry(agent->registry);
}

/* ---- Attached registrations ---- */

static void on_stream_ended(void *context) {
    struct registration *registration = context;
    registration->stream = NULL;
    if (!registration->is_dismissed) {
        if (registration->reports_loss && !registration->agent->context.is_leaving) {
            announce_loss(registration, "command-failed");
        }
        remove_registration(registration, ": its client has disconnected");
    }
}

/* This may free the registration, if the client has gone already. */
static void begin_stream(struct registration *registration, struct http_request *request) {
    char id[INSTANCE_ID_SIZE], line[2 * INSTANCE_ID_SIZE + 64]; /* escaping at most doubles an ID */
    json_t *text = json_text(instance_id_format(&registration->spec->id, id));
    char *quoted = json_dumps(text, JSON_ENCODE_ANY);
    if (quoted == NULL) {
        memory_exhausted();
    }
    snprintf(line, sizeof line, "{\"event\": \"registered\", \"id\": %s}\n", quoted);
    free(quoted);
    json_decref(text);
    registration->stream = request;
    http_begin_lines(request, "application/x-ndjson", line, on_stream_ended, registration);
}

/* Sends a last line, which tells the client not to register again. */
static void dismiss_client(struct registration *registration) {
    registration->is_dismissed = true;
    (void)http_send_line(registration->stream, "{\"event\": \"deregistered\"}"); /* may call on_stream_ended */
    if (registration->stream != NULL) {
        http_end_lines(registration->stream);
    }
}

/* ---- Evictions ---- */

static void on_failed_too_long(struct agent *agent, const struct instance_id *id) {
    struct registration *registration = find_registration(registry_of(agent), id);
    if (registration == NULL || agent->context.is_leaving) {
        return;
    }
    announce_loss(registration, "check-failed");
    if (registration->is_attached) {
        dismiss_client(registration);
    }
    remove_registration(registration, ": a health check has failed for too long");
    save(agent->registry);
}

void registry_remove_evicted(struct agent *agent) {
    char id[INSTANCE_ID_SIZE];
    if (agent->registry == NULL) {
        return;
    }
    LIST_EACH_SAFE (each, &agent->registry->registrations, struct registration, link) {
        if (!is_of_client(each->client_socket) || !each->is_offered || services_has_client(agent, &each->spec->id)) {
            continue;
        }
        log_write(&agent->options.log, SELKIE_LOG_WARNING,
                  "evicting %s of the client socket %s: it conflicts with an instance or an election of the operator",
                  instance_id_format(&each->spec->id, id), each->client_socket);
        if (each->is_attached) {
            dismiss_client(each);
        }
        each->is_offered = false;
        remove_registration(each, "");
        save(agent->registry);
    }
}

/* ---- Requests ---- */

static bool is_same_definition(const struct registration *a, const struct definition *b) {
    struct definition buffer;
    json_t *first = registry_file_entry(definition_of(a, &buffer)), *second = registry_file_entry(b);
    bool is_same = json_equal(first, second);
    json_decref(first);
    json_decref(second);
    return is_same;
}

/* The snapshot remembers drained instances. A wrapper that drained its instance while the machine shut down must not
 * leave the next command on that port drained. */
static void forget_earlier_drain(struct agent *agent, const struct instance_id *instance) {
    char id[INSTANCE_ID_SIZE];
    struct instance_id selector = *instance;
    struct error error;
    if (!instance_id_give(&selector, instance_id_format(instance, id), &error) ||
        services_drain_selected(agent, &selector, NULL, &error) != SERVICE_OK) {
        log_write(&agent->options.log, SELKIE_LOG_ERROR, "cannot undrain %s: %s", id, error.text);
    }
}

/* Offers the instance. A new one is drained only if it resumes, and was drained under the same kind of owner. */
static enum service_result offer(struct agent *agent, const struct definition *definition, bool is_new,
                                 struct error *error) {
    const struct instance_id *id = &definition->spec.id;
    json_t *held = agent->registry->held_drains;
    const bool is_client = is_of_client(definition->client_socket);
    const bool is_drained = definition->is_resumed && drains_is_held(held, id, is_client);
    const struct registration_origin origin = {is_client, definition->is_resumed, is_drained};
    const enum service_result result = services_register(agent, &definition->spec, origin, error);
    if (result != SERVICE_OK) {
        return result;
    }
    drains_release(held, id, is_client);
    drains_release(held, id, true); /* the operator has taken the instance over */
    if (is_new && !is_drained && (is_client || !definition->is_resumed) && drains_is_drained(agent->member.node, id) &&
        services_is_alone_in_node(agent, id)) {
        if (is_client) { /* the node has used up the drain that it remembered for the operator */
            drains_hold(held, id, false);
        }
        forget_earlier_drain(agent, id);
    }
    return SERVICE_OK;
}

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

enum service_result registry_add(struct agent *agent, const struct definition *definition, struct http_request *request,
                                 bool *is_renewal, struct error *error) {
    struct registry *registry = registry_of(agent);
    struct registration *old = find_registration(registry, &definition->spec.id);
    char id[INSTANCE_ID_SIZE];
    instance_id_format(&definition->spec.id, id);
    const bool evicts_old = old != NULL && is_of_client(old->client_socket) && !is_of_client(definition->client_socket);
    if (old != NULL && !evicts_old && (old->is_attached || definition->is_attached)) {
        error_set(error, "%s is registered already%s: `selkie deregister %s%s` removes that registration", id,
                  old->is_attached ? ", for a running command" : "", selector_prefix(definition), id);
        return SERVICE_CONFLICT;
    }
    const enum service_result result = offer(agent, definition, old == NULL || evicts_old, error);
    if (result == SERVICE_STORE_FULL && strstr(error->text, "full for this member") != NULL) {
        const struct error cause = *error;
        error_set(error, "%s. Deregister instances here or in its group, or raise --kv-size on all agents", cause.text);
    } else if (result == SERVICE_STORE_FULL && !is_of_client(definition->client_socket) &&
               strstr(error->text, "store is full") != NULL) {
        name_largest_author(agent->member.node, error);
    }
    if (result != SERVICE_OK) {
        return result;
    }
    if (evicts_old) {
        old->is_offered = true; /* one that could not be restored is evicted too */
        old = NULL;
    }
    registry_remove_evicted(agent);
    *is_renewal = old != NULL && old->is_offered && is_same_definition(old, definition);
    struct registration *registration = put_registration(agent, definition, true);
    if (update_drains(agent) || (!definition->is_attached && !*is_renewal)) {
        save(registry);
    }
    if (!*is_renewal) {
        log_write(&agent->options.log, SELKIE_LOG_INFO, "registered %s", id);
    }
    if (definition->is_attached) {
        begin_stream(registration, request);
    }
    schedule_expiry(registry);
    return SERVICE_OK;
}

static bool is_selected(const struct instance_id *id, const struct instance_id *selector, bool is_id) {
    if (instance_id_is_name(selector)) {
        return strcasecmp(id->service, selector->service) == 0;
    }
    return is_id ? instance_id_equal(id, selector) : instance_id_same_endpoint(id, selector);
}

json_t *registry_remove(struct agent *agent, const struct instance_id *id, bool *was_stored) {
    struct registry *registry = registry_of(agent);
    json_t *removed = json_array();
    const bool is_id = id->given[0] != '\0' || find_registration(registry, id) != NULL;
    *was_stored = false;
    LIST_EACH_SAFE (each, &registry->registrations, struct registration, link) {
        char text[INSTANCE_ID_SIZE];
        if (!is_selected(&each->spec->id, id, is_id)) {
            continue;
        }
        json_append(removed, json_text(instance_id_format(&each->spec->id, text)));
        if (each->is_attached) {
            dismiss_client(each);
        } else {
            *was_stored = registry->writer != NULL;
        }
        remove_registration(each, "");
    }
    if (*was_stored) {
        save(registry);
    }
    return removed;
}

void registry_wait_until_stored(struct agent *agent, writer_done *done, void *context) {
    struct registry *registry = registry_of(agent);
    if (registry->writer != NULL) {
        writer_wait(registry->writer, done, context);
    } else {
        done(context, registry->no_writer.text);
    }
}

/* ---- Start and stop ---- */

/* Taking a right away also withdraws the instances that needed it. */
static bool check_right(const struct agent *agent, const struct definition *definition, struct error *error) {
    const char *path = definition->client_socket, *service = definition->spec.id.service;
    const struct client_socket_setting *socket = client_socket_settings_find(&agent->options.client_sockets, path);
    return path[0] == '\0' || (socket != NULL && client_socket_allows_service(socket, service)) ||
           error_set(error, "the settings have no client socket %s with the right service:%s", path, service);
}

/* A TTL starts anew, since its client could not renew it while the agent was down. */
static void restore_entry(void *context, const struct definition *definition) {
    struct agent *agent = context;
    char id[INSTANCE_ID_SIZE];
    struct error error;
    if (is_of_client(definition->client_socket) && services_has_conflict(agent, &definition->spec.id)) {
        put_registration(agent, definition, false)->is_offered = true; /* for registry_remove_evicted */
        return;
    }
    /* A client had the instance, so a drain in the snapshot is its own, even if a crash kept it out of this file. */
    const bool is_new = !is_of_client(definition->client_socket);
    bool is_offered = check_right(agent, definition, &error) && offer(agent, definition, is_new, &error) == SERVICE_OK;
    if (!is_offered) {
        instance_id_format(&definition->spec.id, id);
        log_write(&agent->options.log, SELKIE_LOG_ERROR,
                  "cannot restore the registration %s: %s. Each reload tries again, until `selkie deregister %s%s`", id,
                  error.text, selector_prefix(definition), id);
    }
    (void)put_registration(agent, definition, is_offered);
}

void registry_retry(struct agent *agent) {
    char id[INSTANCE_ID_SIZE];
    struct definition definition;
    struct error ignored; /* it was logged at the start */
    LIST_EACH (each, &registry_of(agent)->registrations, struct registration, link) {
        if (each->is_offered) {
            continue;
        }
        (void)definition_of(each, &definition);
        definition.is_resumed = true;
        if (check_right(agent, &definition, &ignored) &&
            offer(agent, &definition, !is_of_client(each->client_socket), &ignored) == SERVICE_OK) {
            log_write(&agent->options.log, SELKIE_LOG_INFO, "restored the registration %s",
                      instance_id_format(&definition.spec.id, id));
            (void)put_registration(agent, &definition, true);
        }
    }
    registry_save_drains(agent);
    schedule_expiry(agent->registry);
}

/* What was registered with version 0.3 is newer. */
static void restore_from_copy(void *context, const struct definition *definition) {
    if (find_registration(registry_of(context), &definition->spec.id) == NULL) {
        restore_entry(context, definition);
    }
}

static void complete_from_copy(struct agent *agent) {
    const struct registry *registry = agent->registry;
    struct error error;
    if (registry->needs_copy && !registry_file_read_copy(registry->copy_path, restore_from_copy, agent, &error)) {
        log_write(&agent->options.log, SELKIE_LOG_ERROR, "%s is damaged: %s. Register the missing instances again",
                  registry->copy_path, error.text);
    }
}

/* A file that was not read completely is never overwritten. */
static void restore_from(struct agent *agent, const char *path) {
    struct registry *registry = agent->registry;
    struct error error;
    enum registry_file_state state = registry_file_read(path, restore_entry, agent, &error);
    char *aside = state == REGISTRY_FILE_DAMAGED ? registry_file_set_aside(path, &error) : NULL;
    if (state != REGISTRY_FILE_INTACT && aside == NULL) {
        error_set(&registry->no_writer, "the agent cannot use %s: %s", path, error.text);
        log_write(&agent->options.log, SELKIE_LOG_ERROR,
                  "cannot use %s: %s. No registrations are stored until you repair or remove the file, and restart the "
                  "agent",
                  path, error.text);
        return;
    }
    char *copy = memory_copy(path);
    registry->is_writable = access(path, W_OK) == 0 || access(dirname(copy), W_OK) == 0;
    free(copy);
    complete_from_copy(agent); /* before there is a writer, so that no write has only a part of the copy */
    registry->writer = writer_new(&agent->loop, path, &agent->options.log);
    writer_supersede(registry->writer, registry->copy_path);
    if (aside != NULL) {
        log_write(&agent->options.log, SELKIE_LOG_ERROR,
                  "%s is damaged: %s. Register the missing instances again; the file is kept as %s", path, error.text,
                  aside);
        save(registry);
        free(aside);
    }
}

void registry_take_drains(struct agent *agent) {
    char path[sizeof agent->options.snapshot + sizeof REGISTRY_FILE_SUFFIX];
    snprintf(path, sizeof path, "%s" REGISTRY_FILE_SUFFIX, agent->options.snapshot);
    agent->services.state_changed = registry_save_drains;
    agent->services.failed_too_long = on_failed_too_long;
    if (agent->context.snapshot_conflict != NULL || agent->options.snapshot[0] == '\0') {
        return;
    }
    struct registry *registry = registry_of(agent);
    registry->copy_path = memory_copy(agent->options.snapshot);
    memory_append(&registry->copy_path, "", REGISTRY_COPY_SUFFIX);
    registry->needs_copy = registry_file_needs_copy(path, registry->copy_path);
    json_t *drains = registry_file_read_field(path, "client_drains");
    json_t *states = registry_file_read_field(registry->needs_copy ? registry->copy_path : path, "states");
    if (states != NULL) {
        (void)remember_states(registry, json_object_size(states) > 0 ? json_line(json_incref(states)) : NULL);
        states_restore(agent, states);
    }
    if (drains != NULL) {
        registry->saved_drains = drains;
        drains_take(registry->held_drains, agent, drains);
    }
}

void registry_restore(struct agent *agent) {
    char path[sizeof agent->options.snapshot + sizeof REGISTRY_FILE_SUFFIX];
    if (agent->context.snapshot_conflict != NULL) {
        error_set(&registry_of(agent)->no_writer, "the agent cannot use its --snapshot: %s",
                  agent->context.snapshot_conflict);
    } else if (agent->options.snapshot[0] != '\0') {
        struct registry *registry = registry_of(agent);
        snprintf(path, sizeof path, "%s" REGISTRY_FILE_SUFFIX, agent->options.snapshot);
        restore_from(agent, path);
        registry_remove_evicted(agent);
        registry_save_drains(agent);
        schedule_expiry(registry);
    }
}

static void on_closed(uv_handle_t *expiry) {
    free(expiry->data);
}

void registry_stop(struct agent *agent) {
    struct registry *registry = agent->registry;
    if (registry == NULL) {
        return;
    }
    LIST_EACH_SAFE (each, &registry->registrations, struct registration, link) {
        if (each->stream != NULL) {
            http_end_lines(each->stream);
        }
        free_registration(each);
    }
    if (registry->writer != NULL) {
        writer_close(registry->writer);
    }
    free(registry->copy_path);
    json_decref(registry->held_drains);
    json_decref(registry->saved_drains);
    free(registry->saved_states);
    agent->registry = NULL;
    registry->expiry.data = registry;
    uv_close((uv_handle_t *)&registry->expiry, on_closed);
}
