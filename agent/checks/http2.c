#include "agent/checks/http2.h"

#include "agent/checks/grpc.h"
#include "base/minmax.h"
#include "cli/memory.h"

#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define STATUS_PREFIX "HTTP/2 "

/* Frames such as PING add nothing to the response, so they have limits of their own. */
enum { FRAMES_MAX = 1000, BODY_MAX = 1 << 20, RECEIVED_MAX = BODY_MAX + 2 * HTTP2_RESPONSE_MAX };

struct http2 {
    nghttp2_session *session;
    http2_send *send;
    void *context;
    enum http2_progress progress;
    char body[GRPC_REQUEST_MAX];
    size_t body_size, body_sent;
    char *response;
    size_t response_size, response_capacity;
    size_t frame_count, received_size;
};

/* ---- The response ---- */

/* The first reason counts. */
static void end_exchange(struct http2 *http2, enum http2_progress progress) {
    if (http2->progress == HTTP2_INCOMPLETE) {
        http2->progress = progress;
    }
}

/* An error makes nghttp2 skip the rest of its input. */
static int callback_result(const struct http2 *http2) {
    return http2->progress == HTTP2_INCOMPLETE ? 0 : NGHTTP2_ERR_CALLBACK_FAILURE;
}

static void append_bytes(struct http2 *http2, const void *bytes, size_t size) {
    const size_t needed = http2->response_size + size;
    if (needed > HTTP2_RESPONSE_MAX) {
        end_exchange(http2, HTTP2_TOO_LARGE);
    }
    if (http2->progress != HTTP2_INCOMPLETE || size == 0) {
        return;
    }
    if (needed > http2->response_capacity) {
        http2->response_capacity = min_size(2 * needed, HTTP2_RESPONSE_MAX);
        http2->response = memory_resize(http2->response, http2->response_capacity, 1);
    }
    memcpy(http2->response + http2->response_size, bytes, size);
    http2->response_size = needed;
}

/* A header must not become two lines. */
static void append_to_line(struct http2 *http2, const char *text) {
    append_bytes(http2, text, strcspn(text, "\r\n"));
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name, size_t name_size,
                     const uint8_t *value, size_t value_size, uint8_t flags, void *http2) {
    (void)session, (void)frame, (void)name_size, (void)value_size, (void)flags;
    if (strcmp((const char *)name, ":status") == 0) {
        append_to_line(http2, STATUS_PREFIX);
    } else {
        append_to_line(http2, (const char *)name);
        append_to_line(http2, ": ");
    }
    append_to_line(http2, (const char *)value);
    append_bytes(http2, "\n", 1);
    return callback_result(http2);
}

static bool begins_with_status(const struct http2 *http2) {
    const size_t length = strlen(STATUS_PREFIX);
    return http2->response_size > length && memcmp(http2->response, STATUS_PREFIX, length) == 0;
}

/* Only the start of a body is kept. The rest is still read, because servers log a cancelled request as an error. */
static int on_data(nghttp2_session *session, uint8_t flags, int32_t stream, const uint8_t *bytes, size_t size,
                   void *context) {
    struct http2 *http2 = context;
    (void)session, (void)flags, (void)stream;
    if (!begins_with_status(http2)) { /* the body must not be read as a head */
        end_exchange(http2, HTTP2_MALFORMED);
    }
    append_bytes(http2, bytes, min_size(size, HTTP2_RESPONSE_MAX - http2->response_size));
    return callback_result(http2);
}

static int on_frame_begun(nghttp2_session *session, const nghttp2_frame_hd *header, void *context) {
    struct http2 *http2 = context;
    (void)session;
    if (header->type == NGHTTP2_PUSH_PROMISE) { /* nghttp2 allows it until the server has acknowledged our settings */
        end_exchange(http2, HTTP2_MALFORMED);
    }
    const bool has_body = header->type == NGHTTP2_DATA && header->length > 0;
    if (!has_body && ++http2->frame_count > FRAMES_MAX) {
        end_exchange(http2, HTTP2_TOO_LARGE);
    }
    return callback_result(http2);
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *http2) {
    const bool is_of_response = frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA;
    (void)session;
    if (frame->hd.type == NGHTTP2_HEADERS) {
        append_bytes(http2, "\n", 1);
    }
    if (is_of_response && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) {
        end_exchange(http2, HTTP2_ENDED);
    }
    return callback_result(http2);
}

static int on_stream_closed(nghttp2_session *session, int32_t stream, uint32_t error, void *http2) {
    (void)session, (void)stream;
    if (error == NGHTTP2_REFUSED_STREAM) {
        end_exchange(http2, HTTP2_REFUSED);
    } else if (error == NGHTTP2_HTTP_1_1_REQUIRED) {
        end_exchange(http2, HTTP2_NEEDS_HTTP1);
    } else {
        end_exchange(http2, HTTP2_ENDED);
    }
    return 0; /* some versions of nghttp2 leak memory after an error here */
}

/* Returns 0, or an error of nghttp2. */
static ssize_t send_frames(const struct http2 *http2) {
    const uint8_t *bytes;
    ssize_t size;
    while ((size = nghttp2_session_mem_send(http2->session, &bytes)) > 0) {
        http2->send(http2->context, bytes, (size_t)size);
    }
    return size;
}

enum http2_progress http2_read(struct http2 *http2, const char *bytes, size_t size) {
    ssize_t result = nghttp2_session_mem_recv(http2->session, (const uint8_t *)bytes, size);
    if (result >= 0) {
        result = send_frames(http2);
    }
    http2->received_size += size;
    if (result == NGHTTP2_ERR_NOMEM) {
        end_exchange(http2, HTTP2_NO_MEMORY);
    } else if (result < 0 || !nghttp2_session_want_read(http2->session)) {
        end_exchange(http2, HTTP2_MALFORMED);
    } else if (http2->received_size > RECEIVED_MAX) {
        end_exchange(http2, HTTP2_TOO_LARGE);
    }
    return http2->progress;
}

const char *http2_response(const struct http2 *http2, size_t *size) {
    *size = http2->response_size;
    return http2->response != NULL ? http2->response : "";
}

/* ---- The request ---- */

struct fields {
    nghttp2_nv *list; /* owns its texts */
    size_t count, capacity;
};

/* HTTP/2 allows no blanks around a value. */
static void add_field(struct fields *fields, const char *name, const char *value) {
    value += strspn(value, " ");
    size_t length = strlen(value);
    while (length > 0 && value[length - 1] == ' ') {
        length--;
    }
    fields->list = memory_for_one_more(fields->list, fields->count, &fields->capacity, sizeof *fields->list);
    fields->list[fields->count++] = (nghttp2_nv){.name = (uint8_t *)memory_copy(name),
                                                 .namelen = strlen(name),
                                                 .value = (uint8_t *)memory_copy_part(value, length),
                                                 .valuelen = length};
}

/* RFC 9113, section 8.2.2. */
static bool is_only_for_http1(const char *name, const char *value) {
    static const char *const names[] = {"Connection", "Keep-Alive", "Proxy-Connection", "Upgrade"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcasecmp(name, names[i]) == 0) {
            return true;
        }
    }
    return strcasecmp(name, "TE") == 0 && strcmp(value, "trailers") != 0;
}

static void add_header(void *fields, const char *name, const char *value) {
    if (!is_only_for_http1(name, value)) {
        add_field(fields, strcmp(name, "Host") == 0 ? ":authority" : name, value);
    }
}

static struct fields make_fields(const struct target *target) {
    struct fields fields = {.list = NULL};
    const bool is_grpc = target->kind == CHECK_GRPC;
    char *path = target_request_path(target);
    add_field(&fields, ":method", is_grpc ? "POST" : target_method(target));
    add_field(&fields, ":path", is_grpc ? GRPC_METHOD_PATH : path);
    add_field(&fields, ":scheme", target->uses_tls ? "https" : "http");
    target_put_headers(target, &fields, add_header);
    if (is_grpc) {
        add_field(&fields, "content-type", "application/grpc");
        add_field(&fields, "te", "trailers");
    }
    free(path);
    return fields;
}

static void free_fields(const struct fields *fields) {
    for (size_t i = 0; i < fields->count; i++) {
        free(fields->list[i].name);
        free(fields->list[i].value);
    }
    free(fields->list);
}

static ssize_t write_body(nghttp2_session *session, int32_t stream, uint8_t *out, size_t capacity, uint32_t *flags,
                          nghttp2_data_source *source, void *context) {
    struct http2 *http2 = context;
    const size_t size = min_size(capacity, http2->body_size - http2->body_sent);
    (void)session, (void)stream, (void)source;
    memcpy(out, http2->body + http2->body_sent, size);
    http2->body_sent += size;
    if (http2->body_sent == http2->body_size) {
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    }
    return (ssize_t)size;
}

/* With the default windows of 64 KiB, a large page would need more round trips than a check waits for. */
static bool submit_settings(nghttp2_session *session) {
    const nghttp2_settings_entry settings[] = {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
                                               {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, BODY_MAX}};
    return nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings, sizeof settings / sizeof *settings) == 0 &&
           nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, BODY_MAX) == 0;
}

static bool submit_request(struct http2 *http2, const struct target *target) {
    const nghttp2_data_provider body = {.read_callback = write_body};
    if (!submit_settings(http2->session)) {
        return false;
    }
    if (target->kind == CHECK_GRPC) {
        http2->body_size = grpc_write_request(target, http2->body);
    }
    const struct fields fields = make_fields(target);
    const int32_t stream = nghttp2_submit_request(http2->session, NULL, fields.list, fields.count,
                                                  http2->body_size > 0 ? &body : NULL, NULL);
    free_fields(&fields);
    return stream > 0;
}

/* Returns NULL if out of memory. */
static nghttp2_session *new_session(struct http2 *http2) {
    nghttp2_session_callbacks *callbacks = NULL;
    nghttp2_option *options = NULL;
    nghttp2_session *session = NULL;
    int failed = NGHTTP2_ERR_NOMEM;
    if (nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&options) == 0) {
        nghttp2_option_set_no_http_messaging(options, 1); /* only the status decides: see response.h */
        nghttp2_session_callbacks_set_on_begin_frame_callback(callbacks, on_frame_begun);
        nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
        nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
        nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
        nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_closed);
        failed = nghttp2_session_client_new2(&session, callbacks, http2, options);
    }
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_option_del(options);
    return failed == 0 ? session : NULL;
}

struct http2 *http2_start(const struct target *target, http2_send *send, void *context) {
    struct http2 *http2 = memory_zeroed(1, sizeof *http2);
    http2->send = send;
    http2->context = context;
    http2->session = new_session(http2);
    if (http2->session == NULL || !submit_request(http2, target) || send_frames(http2) != 0) {
        http2_free(http2);
        return NULL;
    }
    return http2;
}

void http2_free(struct http2 *http2) {
    if (http2 != NULL) {
        nghttp2_session_del(http2->session);
        free(http2->response);
        free(http2);
    }
}
