/* Routes that drain and undrain instances. */
#include "agent/api/clients.h"
#include "agent/api/requests.h"
#include "agent/kv/waits.h"
#include "agent/registry/registry.h"
#include "cli/memory.h"

#include <stdlib.h>

/* Client sockets leave most of the slots for waiting requests to the operator. */
enum { CLIENT_WAITS_MAX = 64 };

static void confirm_records(struct agent *agent, struct http_request *request, const char *instances) {
    if (client_socket_of(request) != NULL && list_length(&agent->kv.waits) >= CLIENT_WAITS_MAX) {
        respond_error(request, 503, "too many requests are waiting for the store: try again later");
    } else if (kv_require_store(&agent->kv, request) && kv_require_wait_slot(&agent->kv, request)) {
        clients_record_change(agent, requester_of(request), instances);
        kv_respond_when_spread(&agent->kv, request, json_object());
    }
}

static void on_drain_with_records_stored(void *request, const char *problem) {
    json_t *object = json_object();
    json_put(object, "records", json_true());
    respond_with_warning(request, object, problem);
}

struct drain_change {
    struct registry_file *file;
    struct http_request *request;
    bool has_records;
};

static void on_drain_published(void *context) {
    struct drain_change *change = context;
    writer_done *done = change->has_records ? on_drain_with_records_stored : respond_on_stored;
    registry_file_wait_for_drains(change->file, done, change->request);
    free(change);
}

static void change_drain(struct agent *agent, struct http_request *request, const char *instances, bool is_draining) {
    struct instance_id selector;
    struct error error;
    if (!services_read_selector(&agent->services, instances, &selector, &error) ||
        services_drain_selected(&agent->services, &selector, is_draining ? "" : NULL, &error) != SERVICE_OK) {
        respond_error(request, 400, error.text);
        return;
    }
    clients_record_change(agent, requester_of(request), instances);
    struct drain_change *change = memory_zeroed(1, sizeof *change);
    *change = (struct drain_change){agent->registry->file, request, services_have_record(&agent->services, &selector)};
    services_wait_for_steps(&agent->services, on_drain_published, change);
}

static void drain(struct agent *agent, struct http_request *request, bool is_draining) {
    static const char *const fields[] = {"service", "confirm", NULL};
    json_t *body = read_object(request, fields);
    if (body == NULL) {
        return;
    }
    const char *name = json_string_value(json_object_get(body, "service"));
    const json_t *confirm = json_object_get(body, "confirm");
    if (name == NULL) {
        respond_error(request, 400,
                      "\"service\" is expected: a service of this member, as NAME, NAME:PORT, NAME:HOST:PORT or id=ID");
    } else if (confirm != NULL && !json_is_boolean(confirm)) {
        respond_error(request, 400, "\"confirm\": true or false is expected");
    } else if (clients_admit_drain(request, name)) {
        if (json_is_true(confirm)) {
            confirm_records(agent, request, name);
        } else {
            change_drain(agent, request, name, is_draining);
        }
    }
    json_decref(body);
}

void post_drain(struct agent *agent, struct http_request *request) {
    drain(agent, request, true);
}

void post_undrain(struct agent *agent, struct http_request *request) {
    drain(agent, request, false);
}
