/* A message is a byte that says whether it is compressed, its size in four bytes, and its fields in the encoding of
 * Protocol Buffers. Both messages of the call have one field: the name of the service, and its status. */
#include "agent/checks/grpc.h"

#include <stdio.h>
#include <string.h>

enum { PREFIX_SIZE = 5, ONLY_FIELD = 1, WIRE_TYPE_BITS = 3 };
enum wire_type { WIRE_VARINT = 0, WIRE_64_BITS = 1, WIRE_BYTES = 2, WIRE_32_BITS = 5 };
enum call_status {
    CALL_ABSENT = -1,
    CALL_OK = 0,
    CALL_NOT_FOUND = 5,
    CALL_UNIMPLEMENTED = 12,
    CALL_UNAUTHENTICATED = 16
};
enum serving_status { STATUS_UNKNOWN, STATUS_SERVING, STATUS_NOT_SERVING, STATUS_SERVICE_UNKNOWN };

_Static_assert(GRPC_SERVICE_MAX < 128, "the length of a name is a varint of one byte");

size_t grpc_write_request(const struct target *target, char body[GRPC_REQUEST_MAX]) {
    memset(body, 0, PREFIX_SIZE);
    if (target->path_length == 0) {
        return PREFIX_SIZE;
    }
    const size_t length = target->path_length - 1;
    const unsigned char start[] = {(unsigned char)(length + 2), ONLY_FIELD << WIRE_TYPE_BITS | WIRE_BYTES,
                                   (unsigned char)length};
    memcpy(body + PREFIX_SIZE - 1, start, sizeof start);
    memcpy(body + PREFIX_SIZE + 2, target->path + 1, length);
    return PREFIX_SIZE + 2 + length;
}

/* ---- The message ---- */

struct input {
    const unsigned char *at;
    size_t size;
};

static bool skip_bytes(struct input *input, uint64_t count) {
    if (count > input->size) {
        return false;
    }
    input->at += count;
    input->size -= (size_t)count;
    return true;
}

static bool read_varint(struct input *input, uint64_t *value) {
    *value = 0;
    for (unsigned shift = 0; shift < 64 && input->size > 0; shift += 7) {
        const unsigned char byte = *input->at;
        (void)skip_bytes(input, 1);
        *value |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            return true;
        }
    }
    return false;
}

/* A later version of the service may have further fields. */
static bool read_field(struct input *message, uint64_t *status) {
    uint64_t key, value;
    if (!read_varint(message, &key)) {
        return false;
    }
    switch (key % (1 << WIRE_TYPE_BITS)) {
    case WIRE_VARINT:
        return read_varint(message, key >> WIRE_TYPE_BITS == ONLY_FIELD ? status : &value);
    case WIRE_BYTES:
        return read_varint(message, &value) && skip_bytes(message, value);
    case WIRE_64_BITS:
        return skip_bytes(message, sizeof(uint64_t));
    case WIRE_32_BITS:
        return skip_bytes(message, sizeof(uint32_t));
    default:
        return false;
    }
}

/* The request allows no compression. */
static bool read_message(struct input *input, uint64_t *status) {
    const unsigned char *prefix = input->at;
    if (!skip_bytes(input, PREFIX_SIZE) || prefix[0] != 0) {
        return false;
    }
    const uint32_t size = (uint32_t)prefix[1] << 24 | (uint32_t)prefix[2] << 16 | (uint32_t)prefix[3] << 8 | prefix[4];
    struct input message = {input->at, size};
    bool good = skip_bytes(input, size);
    while (good && message.size > 0) {
        good = read_field(&message, status);
    }
    return good;
}

/* ---- The verdict ---- */

static const char *explain_call_status(int status) {
    switch (status) {
    case CALL_NOT_FOUND:
        return ": the health service does not know this service";
    case CALL_UNIMPLEMENTED:
        return ": the server has no health service";
    case CALL_UNAUTHENTICATED:
        return ": the health service requires credentials";
    default:
        return "";
    }
}

static const char *name_serving_status(uint64_t status) {
    switch (status) {
    case STATUS_NOT_SERVING:
        return "NOT_SERVING";
    case STATUS_SERVICE_UNKNOWN:
        return "SERVICE_UNKNOWN";
    default:
        return "UNKNOWN";
    }
}

enum grpc_verdict grpc_judge_response(const struct http2_response *response, char failure[GRPC_FAILURE_SIZE]) {
    if (response->status == 0) {
        return GRPC_INCOMPLETE;
    }
    if (response->status != 200 || !response->is_grpc) {
        snprintf(failure, GRPC_FAILURE_SIZE, "the response is not gRPC: HTTP %d", response->status);
        return GRPC_FAILING;
    }
    struct input body = {response->body, response->body_size};
    uint64_t serving_status = STATUS_UNKNOWN;
    const bool has_body = body.size > 0, has_message = read_message(&body, &serving_status);
    if (response->call_status > CALL_OK) {
        snprintf(failure, GRPC_FAILURE_SIZE, "gRPC status %d%s", response->call_status,
                 explain_call_status(response->call_status));
    } else if (!has_message && (has_body || response->call_status == CALL_OK)) {
        snprintf(failure, GRPC_FAILURE_SIZE, "the response has no valid message of the health service");
    } else if (response->call_status == CALL_ABSENT) {
        return GRPC_INCOMPLETE;
    } else if (serving_status != STATUS_SERVING) {
        snprintf(failure, GRPC_FAILURE_SIZE, "the status is %s", name_serving_status(serving_status));
    } else {
        return GRPC_SERVING;
    }
    return GRPC_FAILING;
}
