#include "node/requests/frames.h"

#include "base/panic.h"
#include "node/core/state.h"

/* The index is the status on the wire. */
static const int errors_by_status[] = {0,
                                       SELKIE_NODE_E_REJECTED,
                                       SELKIE_NODE_E_NO_REQUESTS,
                                       SELKIE_NODE_E_LEAVING,
                                       SELKIE_NODE_E_BUSY,
                                       SELKIE_NODE_E_NO_MEMORY};

enum { STATUS_COUNT = sizeof errors_by_status / sizeof *errors_by_status, REQUEST_ID_SIZE = 8, REFUSAL_MARK = 0xff };

/* ---- Writing ---- */

/* After its name, a request has its ID, the timeout, the size of the key, the key with a zero, and the payload. The
 * key's size is stored plus 1, because 0 means a request to an address. A request for a key has a second copy of the
 * key behind the frame, for routing, and space to remember its earlier owners. */
struct message *frames_new_request(const selkie_node *node, uint64_t id, const struct request_target *target,
                                   const struct selkie_node_message *request) {
    bool is_for_owner = target->address == NULL;
    size_t name_size = strlen(request->name) + 1;
    const struct frame_header head = {
        .size = (uint32_t)(name_size + FRAME_REQUEST_FIELDS + target->key_size + request->payload_size),
        .kind = FRAME_REQUEST,
        .number = request->number};
    const struct receivers receivers = {
        .key = target->key, .key_size = target->key_size, .among = target->among, .is_for_owner = is_for_owner};
    struct selkie_writer body;
    struct message *message = message_new(node, &receivers, &head, &body);
    if (message == NULL) {
        return NULL;
    }
    selkie_put(&body, request->name, name_size);
    selkie_put_u64(&body, id);
    selkie_put_u64(&body, 0); /* the timeout, which frames_set_timeout writes for each attempt */
    selkie_put_u32(&body, is_for_owner ? message->key_size + 1 : 0);
    selkie_put(&body, target->key, target->key_size);
    selkie_put_u8(&body, 0);
    selkie_put(&body, request->payload, request->payload_size);
    SELKIE_ASSERT(body.left == 0 && !body.failed);
    return message;
}

void frames_set_timeout(struct message *request, uint64_t timeout_us) {
    unsigned char *name = request->frame + FRAME_HEAD;
    struct selkie_writer writer = {name + strlen((const char *)name) + 1 + REQUEST_ID_SIZE, sizeof timeout_us, false};
    SELKIE_ASSERT(request->references == 1); /* the bytes of a channel never change */
    selkie_put_u64(&writer, timeout_us);
}

/* Creates a cancellation or a response: an empty name, the request's ID, and the payload. */
static struct message *new_nameless_frame(const selkie_node *node, struct frame_header head, uint64_t id,
                                          const void *payload, size_t size) {
    struct selkie_writer body;
    head.size = (uint32_t)(1 + REQUEST_ID_SIZE + size);
    struct message *message = message_new(node, NULL, &head, &body);
    if (message != NULL) {
        selkie_put_u8(&body, 0);
        selkie_put_u64(&body, id);
        selkie_put(&body, payload, size);
    }
    return message;
}

struct message *frames_new_cancel(const selkie_node *node, uint64_t id) {
    return new_nameless_frame(node, (struct frame_header){.kind = FRAME_CANCEL}, id, NULL, 0);
}

struct message *frames_new_notice(const selkie_node *node) {
    return new_nameless_frame(node, (struct frame_header){.kind = FRAME_CANCEL, .number = CONTROL_NOTICE}, 0, NULL, 0);
}

struct message *frames_new_response(const selkie_node *node, uint64_t id, int error, const void *payload, size_t size) {
    uint32_t status = 0;
    while (status < STATUS_COUNT && errors_by_status[status] != error) {
        status++;
    }
    SELKIE_ASSERT(status < STATUS_COUNT);
    return new_nameless_frame(node, (struct frame_header){.kind = FRAME_RESPONSE, .number = status}, id, payload, size);
}

size_t frames_write_refusal(const struct request_refusal *refusal, unsigned char payload[REFUSAL_SIZE_MAX]) {
    struct selkie_writer writer = {payload, REFUSAL_SIZE_MAX, false};
    selkie_put_u8(&writer, REFUSAL_MARK);
    selkie_put_u64(&writer, refusal->timeout_us);
    selkie_put(&writer, refusal->among, strlen(refusal->among));
    SELKIE_ASSERT(!writer.failed);
    return REFUSAL_SIZE_MAX - writer.left;
}

/* ---- Reading ---- */

/* A zero follows every frame, so the filter is a string. */
bool frames_read_refusal(const struct selkie_node_response *response, struct request_refusal *refusal) {
    struct selkie_reader reader = {response->payload, response->payload_size, false};
    uint8_t mark;
    if (!selkie_get_u8(&reader, &mark) || mark != REFUSAL_MARK || !selkie_get_u64(&reader, &refusal->timeout_us)) {
        return false;
    }
    refusal->among = (const char *)reader.next;
    return true;
}

static struct selkie_reader read_after_id(const void *bytes, size_t size, uint64_t *id) {
    size_t name_size = strlen(bytes) + 1;
    SELKIE_ASSERT(name_size <= size);
    struct selkie_reader reader = {(const unsigned char *)bytes + name_size, size - name_size, false};
    if (!selkie_get_u64(&reader, id)) {
        *id = 0;
    }
    return reader;
}

uint64_t frames_read_id(const void *bytes, size_t size) {
    uint64_t id;
    (void)read_after_id(bytes, size, &id);
    return id;
}

/* The key's size is stored plus 1, because 0 means a request to an address. A zero follows the key. Neither the ID nor
 * the timeout may be 0. */
bool frames_read_request(const void *bytes, size_t size, struct selkie_node_message *request) {
    uint64_t id, timeout_us = 0;
    uint32_t key_size_plus_1 = 0;
    struct selkie_reader reader = read_after_id(bytes, size, &id);
    selkie_get_u64(&reader, &timeout_us);
    if (!selkie_get_u32(&reader, &key_size_plus_1) || id == 0 || timeout_us == 0) {
        return false;
    }
    size_t key_size = key_size_plus_1 > 0 ? key_size_plus_1 - 1 : 0;
    if (key_size >= reader.left || reader.next[key_size] != 0) {
        return false;
    }
    request->name = bytes;
    request->timeout_us = min_u64(timeout_us, SELKIE_NODE_REQUEST_TIMEOUT_MAX);
    request->key = key_size_plus_1 > 0 ? reader.next : NULL;
    request->key_size = key_size;
    request->payload = reader.next + key_size + 1;
    request->payload_size = reader.left - key_size - 1;
    return true;
}

/* A status that only a later version knows is reported as REJECTED. */
struct selkie_node_response frames_read_response(const void *bytes, size_t size, uint32_t number) {
    struct selkie_node_response response = {.struct_size = sizeof response};
    const struct selkie_reader reader = read_after_id(bytes, size, &response.request);
    response.error = number < STATUS_COUNT ? errors_by_status[number] : SELKIE_NODE_E_REJECTED;
    response.payload = reader.next;
    response.payload_size = reader.left;
    return response;
}
