#include "agent/checks/http2.h"

#include "agent/checks/grpc.h"
#include "agent/checks/response.h"
#include "base/minmax.h"
#include "cli/memory.h"

#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Frames such as PING add nothing to the response, so they have limits of their own. */
enum { FRAMES_MAX = 1000, BODY_MAX = 1 << 20, RECEIVED_MAX = BODY_MAX + 2 * HTTP2_RESPONSE_MAX };

struct http2 {
    nghttp2_session *session;
    http2_send *send;
    void *context;
    enum http2_progress progress;
    char body[GRPC_REQUEST_MAX];
    size_t body_size, body_sent;
    struct http2_response response;
    int head_status; /* of the head that is arriving */
    size_t frame_count, received_size, headers_size;
};

/* HTTP/2 allows no line breaks in a value, and no blanks around it. The caller frees the copy. */
static char *copy_value(const char *value) {
    value += strspn(value, " ");
    size_t length = strcspn(value, "\r\n");
    while (length > 0 && value[length - 1] == ' ') {
        length--;
    }
    return memory_copy_part(value, length);
}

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

/* Returns -1 if the text is no status. */
static int read_status(const char *text) {
    text += strspn(text, " ");
    const size_t digits = strspn(text, "0123456789");
    return digits < 1 || digits > 3 || text[digits] > ' ' ? -1 : (int)strtol(text, NULL, 10);
}

static void note_header(struct http2 *http2, const char *name, const char *value) {
    struct http2_response *response = &http2->response;
    const bool is_in_head = response->status == 0;
    if (strcasecmp(name, "grpc-status") == 0) {
        response->call_status = read_status(value);
        response->is_grpc |= is_in_head; /* a call that fails at once has no trailers */
    } else if (is_in_head && strcmp(name, ":status") == 0) {
        http2->head_status = read_status(value);
    } else if (is_in_head && strcasecmp(name, "content-type") == 0) {
        response->is_grpc |= strncasecmp(value, GRPC_CONTENT_TYPE, strlen(GRPC_CONTENT_TYPE)) == 0;
    } else if (is_in_head && strcasecmp(name, "location") == 0 && strlen(value) < RESPONSE_LINE_SIZE) {
        free(response->location);
        response->location = copy_value(value);
    } else if (is_in_head && strcasecmp(name, "location") == 0) {
        response->has_long_location = true;
    }
}

/* Compression lets a few bytes repeat a long header, so the decoded size has a limit too. */
static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name, size_t name_size,
                     const uint8_t *value, size_t value_size, uint8_t flags, void *context) {
    struct http2 *http2 = context;
    (void)session, (void)frame, (void)flags;
    note_header(http2, (const char *)name, (const char *)value);
    http2->headers_size += name_size + value_size;
    if (http2->headers_size > HTTP2_RESPONSE_MAX) {
        end_exchange(http2, HTTP2_TOO_LARGE);
    }
    return callback_result(http2);
}

/* Only the start of a body is kept. The rest is still read, because servers log a cancelled request as an error. */
static int on_data(nghttp2_session *session, uint8_t flags, int32_t stream, const uint8_t *bytes, size_t size,
                   void *context) {
    struct http2 *http2 = context;
    struct http2_response *response = &http2->response;
    const size_t kept = min_size(size, HTTP2_RESPONSE_MAX - response->body_size);
    (void)session, (void)flags, (void)stream;
    if (response->status == 0) {
        end_exchange(http2, HTTP2_MALFORMED);
    } else if (kept > 0) {
        response->body = memory_resize(response->body, response->body_size + kept, 1);
        memcpy(response->body + response->body_size, bytes, kept);
        response->body_size += kept;
    }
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

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *context) {
    struct http2 *http2 = context;
    const bool is_of_response = frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA;
    (void)session;
    if (frame->hd.type == NGHTTP2_HEADERS && http2->head_status >= 200) {
        http2->response.status = http2->head_status;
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

const struct http2_response *http2_response(const struct http2 *http2) {
    return &http2->response;
}

/* ---- The request ---- */

struct fields {
    nghttp2_nv *list; /* owns its texts */
    size_t count, capacity;
};

static void add_field(struct fields *fields, const char *name, const char *value) {
    char *trimmed = copy_value(value);
    fields->list = memory_for_one_more(fields->list, fields->count, &fields->capacity, sizeof *fields->list);
    fields->list[fields->count++] = (nghttp2_nv){.name = (uint8_t *)memory_copy(name),
                                                 .namelen = strlen(name),
                                                 .value = (uint8_t *)trimmed,
                                                 .valuelen = strlen(trimmed)};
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
        add_field(&fields, "content-type", GRPC_CONTENT_TYPE);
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
    http2->response.call_status = -1;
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
        free(http2->response.location);
        free(http2->response.body);
        free(http2);
    }
}
