#include "agent/api/clients.h"

#include "agent/base/own_member.h"
#include "agent/events/describe.h"
#include "agent/http/respond.h"
#include "agent/instances/filter.h"
#include "agent/registry/registry.h"

#include <stdlib.h>
#include <string.h>

enum {
    SHARED_BYTES = 500,          /* of the member's 1,000 bytes, for all client sockets together */
    INSTANCE_BYTES = 10,         /* more than an instance takes in the member data besides its name and tags */
    SHARED_RECORD_BYTES = 65536, /* of definitions that need a record, in JSON, for all client sockets together */
    CHECKS_PER_INSTANCE = 4,
    TLS_EVERY_MIN_MS = 1000, /* a handshake takes milliseconds */

    /* Each change is gossiped to all members, runs their handlers, and adds a line to the log. */
    CHANGE_INTERVAL_MS = 100,
    CHANGE_BURST = 100,

    /* With this timeout and rate, all client sockets together stay below the node's 64 open queries. */
    QUERY_TIMEOUT_S = 1,
    QUERY_INTERVAL_MS = 250
};

static bool refuse(struct http_request *request, unsigned status, const struct error *error) {
    if (status == 403) {
        audit_refuse(request, error->text);
    } else {
        respond_error(request, status, error->text);
    }
    return false;
}

/* ---- The rate of changes ---- */

static bool admit_change(const struct client_socket *socket, struct http_request *request) {
    struct error error;
    if (socket->changes_due_ms < uv_now(&socket->agent->loop) + (uint64_t)CHANGE_BURST * CHANGE_INTERVAL_MS) {
        return true;
    }
    error_set(&error, "a client socket may make %d changes per second: try again later", 1000 / CHANGE_INTERVAL_MS);
    return refuse(request, 503, &error);
}

void clients_record_change(struct agent *agent, struct requester requester, const char *instance) {
    struct client_socket *socket = requester.socket;
    audit_log(agent, requester, instance);
    if (socket != NULL) {
        if (socket->changes_due_ms < uv_now(&agent->loop)) {
            socket->changes_due_ms = uv_now(&agent->loop);
        }
        socket->changes_due_ms += CHANGE_INTERVAL_MS;
    }
}

/* ---- Instances ---- */

/* A name alone would select the instances of others. An address would aim clients and checks at another host. */
static bool check_id(const struct client_socket *socket, const struct instance_id *id, struct error *error) {
    if (!client_socket_allows_service(socket->setting, id->service)) {
        return error_set(error, "this client socket lacks the right service:%s", id->service);
    }
    if (id->has_no_port) {
        return error_set(error, "a client socket only has instances with a port: %s:PORT is expected", id->service);
    }
    if (selkie_inet_port(&id->address) == 0) {
        return error_set(error, "a client socket cannot change a whole service: %s:PORT is expected", id->service);
    }
    return (selkie_inet_is_unspecified(&id->address) && id->host[0] == '\0') ||
           error_set(error, "a client socket only has instances at the member's address: %s:%u is expected",
                     id->service, selkie_inet_port(&id->address));
}

/* Without a colon, an ID cannot be that of another service's instance; and its checks are named after it. */
static bool check_details(const struct instance_spec *spec, struct error *error) {
    const json_t *checks = json_object_get(spec->details, "checks");
    if (strchr(spec->id.given, ':') != NULL) {
        return error_set(error, "an ID on a client socket cannot have a colon");
    }
    for (size_t i = 0; i < json_array_size(checks); i++) {
        if (json_is_string(json_object_get(json_array_get(checks, i), "id"))) {
            return error_set(error, "a client socket cannot choose the ID of a check");
        }
    }
    if (json_array_size(checks) > CHECKS_PER_INSTANCE) {
        return error_set(error, "an instance of a client socket has at most %d named checks", CHECKS_PER_INSTANCE);
    }
    const uint64_t every_ms = spec->check_options.every_ms;
    const bool uses_tls = instance_spec_uses_tls(spec);
    const size_t tls_count = named_checks_count_tls(checks) + (uses_tls ? 1 : 0);
    const bool is_too_frequent = uses_tls && every_ms != 0 && every_ms < TLS_EVERY_MIN_MS;
    if (tls_count > 1 || is_too_frequent) {
        return error_set(error, "an instance of a client socket has at most one HTTPS check or gRPC check over TLS, "
                                "with an interval of 1s or more");
    }
    if (named_checks_name_host(checks) || json_object_get(spec->details, "tagged_addresses") != NULL) {
        return error_set(error,
                         "a client socket only has checks and addresses at the member's address: leave the host out");
    }
    return true;
}

static bool check_owner(const struct client_socket *socket, const struct instance_id *id,
                        const struct definition *registered, struct error *error) {
    char text[INSTANCE_ID_SIZE];
    return strcmp(registered->client_socket, socket->setting->path) == 0 ||
           error_set(error, "another owner holds %s: it was not registered through this client socket",
                     instance_id_format(id, text));
}

static size_t size_of(const struct definition *definition) {
    return strlen(definition->spec.id.service) + strlen(definition->spec.tags) + INSTANCE_BYTES;
}

/* The share shrinks when the operator adds a socket. What is registered already can still be renewed then. */
static bool check_share(const struct client_socket *socket, const struct definition *definition,
                        const struct definition *old, struct error *error) {
    const size_t share = SHARED_BYTES / socket->agent->options.client_sockets.count;
    const size_t old_size = old != NULL ? size_of(old) : 0;
    const size_t total =
        registry_sum(socket->agent->registry, socket->setting->path, size_of) - old_size + size_of(definition);
    return size_of(definition) <= old_size || total <= share ||
           error_set(error,
                     "the instances of this client socket would take %zu bytes, and its limit is %zu: each takes %d "
                     "bytes, plus its name and tags",
                     total, share, INSTANCE_BYTES);
}

static size_t record_size_of(const struct definition *definition) {
    char *text = instance_spec_needs_record(&definition->spec) ? json_line(definition_describe(definition)) : NULL;
    const size_t size = text != NULL ? strlen(text) : 0;
    free(text);
    return size;
}

static bool check_record_share(const struct client_socket *socket, const struct definition *definition,
                               const struct definition *old, struct error *error) {
    const size_t share = SHARED_RECORD_BYTES / socket->agent->options.client_sockets.count;
    const size_t size = record_size_of(definition), old_size = old != NULL ? record_size_of(old) : 0;
    if (size <= old_size) {
        return true;
    }
    const size_t total = registry_sum(socket->agent->registry, socket->setting->path, record_size_of) - old_size + size;
    return total <= share ||
           error_set(error, "the records of this client socket would take %zu bytes, and its limit is %zu", total,
                     share);
}

/* services_register refuses conflicts with other instances. */
bool clients_admit_registration(struct http_request *request, struct definition *definition) {
    const struct client_socket *socket = client_socket_of(request);
    const struct instance_id *id = &definition->spec.id;
    struct error error;
    bool is_offered;
    if (socket == NULL) {
        return true;
    }
    const struct definition *old = registry_find(socket->agent->registry, id, &is_offered);
    if (!check_id(socket, id, &error)) {
        return refuse(request, 403, &error);
    }
    if (old != NULL && !check_owner(socket, id, old, &error)) {
        return refuse(request, 403, &error);
    }
    if (!check_details(&definition->spec, &error) || !check_share(socket, definition, old, &error) ||
        !check_record_share(socket, definition, old, &error)) {
        return refuse(request, 403, &error);
    }
    memcpy(definition->client_socket, socket->setting->path, sizeof definition->client_socket);
    return admit_change(socket, request);
}

static bool has_instance(const json_t *instances, const struct instance_id *id) {
    json_t *selected = service_select(instances, id);
    const bool is_found = json_array_size(selected) > 0;
    json_decref(selected);
    return is_found;
}

/* A lost record does not name its socket, so only the operator may clear it. */
static bool refuse_unregistered(const struct agent *agent, struct http_request *request, const struct instance_id *id) {
    const struct selkie_node_member self = own_member(agent->member.node);
    json_t *own = describe_services(&self),
           *lost = lost_list(&agent->lost, &(struct service_filter){.name = id->service});
    const bool exists = has_instance(own, id), is_lost = has_instance(lost, id);
    char text[INSTANCE_ID_SIZE];
    struct error error;
    json_decref(own);
    json_decref(lost);
    instance_id_format(id, text);
    if (exists) {
        error_set(&error, "another owner holds %s: it was not registered through this client socket", text);
    } else if (is_lost) {
        error_set(
            &error,
            "%s is a lost instance: only the operator can clear it, with `selkie deregister %s` on the control socket",
            text, text);
    } else {
        error_set(&error, "this member has no instance %s", text);
    }
    return refuse(request, exists || is_lost ? 403 : 404, &error);
}

static bool admit_instance(struct http_request *request, const char *instance, bool must_be_offered) {
    const struct client_socket *socket = client_socket_of(request);
    struct instance_id id;
    struct error error;
    bool is_offered;
    if (socket == NULL) {
        return true;
    }
    if (!services_read_selector(&socket->agent->services, instance, &id, &error)) {
        return refuse(request, 400, &error);
    }
    const struct definition *registered = registry_find(socket->agent->registry, &id, &is_offered);
    if (must_be_offered && !is_offered) { /* it is only stored, and the settings may now have this instance */
        registered = NULL;
    }
    /* An ID alone names no service, so the rights are checked for the registration that has it. */
    const struct instance_id *checked = registered != NULL && id.given[0] != '\0' ? &registered->spec.id : &id;
    if (checked->service[0] != '\0' && !check_id(socket, checked, &error)) {
        return refuse(request, 403, &error);
    }
    if (registered != NULL && !check_owner(socket, &id, registered, &error)) {
        return refuse(request, 403, &error);
    }
    return registered != NULL ? admit_change(socket, request) : refuse_unregistered(socket->agent, request, &id);
}

bool clients_admit_drain(struct http_request *request, const char *instance) {
    return admit_instance(request, instance, true);
}

bool clients_admit_deregistration(struct http_request *request, const char *instance) {
    return admit_instance(request, instance, false);
}

/* ---- Queries ---- */

/* `selkie drain` asks all members what they know about this member, and `selkie wait` asks some for their views. The
 * query changes nothing. */
static bool is_view_query(const struct agent *agent, const json_t *body) {
    const struct selkie_node_member self = own_member(agent->member.node);
    const double timeout_s = json_number_value(json_object_get(body, "timeout_s"));
    json_t *address = describe_address(&self.address);
    const bool is_about_self = json_equal(json_object_get(body, "payload"), address);
    json_decref(address);
    const bool has_no_payload = json_string_length(json_object_get(body, "payload")) == 0;
    const bool has_tags = json_array_size(json_object_get(body, "tags")) > 0;
    const bool has_short_timeout = timeout_s > 0 && timeout_s <= (double)QUERY_TIMEOUT_S;
    if (strcmp(json_text_of(body, "name"), "selkie:view") != 0 || has_tags || !has_short_timeout) {
        return false;
    }
    return is_about_self || has_no_payload;
}

bool clients_admit_query(struct http_request *request, const json_t *body) {
    struct client_socket *socket = client_socket_of(request);
    if (socket == NULL) {
        return true;
    }
    const uint64_t now_ms = uv_now(&socket->agent->loop);
    if (!is_view_query(socket->agent, body)) {
        audit_refuse(request, "only the control socket accepts this query, and this is a client socket");
        return false;
    }
    if (now_ms < socket->query_due_ms) {
        respond_error(request, 503, "this client socket has just sent a query: try again later");
        return false;
    }
    socket->query_due_ms = now_ms + QUERY_INTERVAL_MS;
    return true;
}
