/* Wraps llhttp or its predecessor http-parser, which have the same callbacks. */
#include "agent/http/parser.h"

#include "base/minmax.h"

#include <sodium.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#ifdef SELKIE_LLHTTP
#include <llhttp.h>
typedef llhttp_t http_library_parser;
typedef llhttp_settings_t parser_settings;
#else
#include <http_parser.h>
typedef http_parser http_library_parser;
typedef http_parser_settings parser_settings;
#endif

enum {
    TARGET_MAX = 8192,
    HEAD_MAX = 65536,
    LONG_TARGET_MAX = 60 * 1024,
    LONG_BODY_MAX = 128 * 1024,
    NAME_SIZE = 24,  /* for the header names that are kept */
    VALUE_SIZE = 512 /* for their values */
};

struct text {
    char *bytes; /* NULL: empty */
    size_t size;
};

/* The start of a header. Both name and value may arrive in pieces. */
struct field {
    char name[NAME_SIZE], value[VALUE_SIZE];
    bool has_value;
};

struct http_message {
    http_library_parser parser;
    parser_settings settings;
    const char *method;
    unsigned status;
    struct text target, body;
    size_t body_max;
    const char *long_prefix; /* see http_message_allow_long */
    size_t head_size;        /* bytes received while the headers were incomplete */
    struct field field;
    char values[HTTP_FIELD_COUNT][VALUE_SIZE];
    unsigned hosts;
    bool is_before_1_1; /* the version of HTTP */
    bool has_head, wants_continue, is_complete;
    unsigned refusal; /* a status; 0: none */
};

/* ---- Parser callbacks: they return 0 to continue ---- */

static int refuse(struct http_message *message, unsigned status) {
    message->refusal = status;
    return -1;
}

/* `too_long` is the status for exceeding `max`. */
static int append(struct http_message *message, struct text *text, size_t max, unsigned too_long, const char *bytes,
                  size_t size) {
    if (message->is_complete) {
        return 0;
    }
    if (size > max - text->size) {
        return refuse(message, too_long);
    }
    char *longer = realloc(text->bytes, text->size + size + 1);
    if (longer == NULL) {
        return refuse(message, 503);
    }
    memcpy(longer + text->size, bytes, size);
    text->bytes = longer;
    text->size += size;
    text->bytes[text->size] = '\0';
    return 0;
}

static int on_target(http_library_parser *parser, const char *bytes, size_t size) {
    struct http_message *message = parser->data;
    const int failed = append(message, &message->target, LONG_TARGET_MAX, 414, bytes, size);
    if (failed != 0) {
        return failed;
    }
    const char *prefix = message->long_prefix;
    if (prefix != NULL && strncmp(http_message_target(message), prefix, strlen(prefix)) == 0) {
        message->body_max = LONG_BODY_MAX;
        return 0;
    }
    return message->target.size > TARGET_MAX ? refuse(message, 414) : 0;
}

static int on_body(http_library_parser *parser, const char *bytes, size_t size) {
    struct http_message *message = parser->data;
    return append(message, &message->body, message->body_max, 413, bytes, size);
}

/* What does not fit is truncated: it cannot be one of the values that matter. */
static void extend(char *text, size_t text_size, const char *bytes, size_t size) {
    size_t length = strlen(text), capacity = text_size - 1 - length;
    size_t kept = min_size(size, capacity);
    memcpy(text + length, bytes, kept);
    text[length + kept] = '\0';
}

/* White space around a value is not part of it (RFC 9110, section 5.5). The parsers only remove what precedes it. */
static void trim_end(char *value) {
    size_t length = strlen(value);
    while (length > 0 && (value[length - 1] == ' ' || value[length - 1] == '\t')) {
        value[--length] = '\0';
    }
}

static void finish_field(struct http_message *message) {
    static const char *const names[HTTP_FIELD_COUNT] = {
        "host",           "authorization", "content-length", "last-event-id",  "origin",
        "sec-fetch-site", "user-agent",    "warning",        "x-consul-token", "x-requested-with"};
    trim_end(message->field.value);
    for (size_t i = 0; i < HTTP_FIELD_COUNT; i++) {
        if (strcasecmp(message->field.name, names[i]) == 0) {
            memcpy(message->values[i], message->field.value, VALUE_SIZE);
        }
    }
    message->hosts += strcasecmp(message->field.name, "host") == 0;
    message->wants_continue |= strcasecmp(message->field.name, "expect") == 0 &&
                               strncasecmp(message->field.value, "100-continue", strlen("100-continue")) == 0;
    message->field = (struct field){.has_value = false};
}

static int on_field_name(http_library_parser *parser, const char *bytes, size_t size) {
    struct http_message *message = parser->data;
    if (message->field.has_value && !message->has_head) {
        finish_field(message);
    }
    extend(message->field.name, NAME_SIZE, bytes, size);
    return 0;
}

static int on_field_value(http_library_parser *parser, const char *bytes, size_t size) {
    struct http_message *message = parser->data;
    message->field.has_value = true;
    extend(message->field.value, VALUE_SIZE, bytes, size);
    return 0;
}

/* A body that will be too large is refused before it comes. */
static int on_head(http_library_parser *parser) {
    struct http_message *message = parser->data;
    bool has_length = parser->content_length != UINT64_MAX; /* in http-parser; in llhttp it is 0 then */
    if (message->is_complete) {
        return 0;
    }
    finish_field(message);
    message->has_head = true;
    message->status = parser->status_code;
    message->is_before_1_1 = parser->http_major == 0 || (parser->http_major == 1 && parser->http_minor == 0);
    return has_length && parser->content_length > message->body_max ? refuse(message, 413) : 0;
}

/* ---- The two parsers ---- */

#ifdef SELKIE_LLHTTP
static void init_parser(struct http_message *message, enum http_kind kind) {
    llhttp_settings_init(&message->settings);
    llhttp_init(&message->parser, kind == HTTP_IS_REQUEST ? HTTP_REQUEST : HTTP_RESPONSE, &message->settings);
}

static bool parse(struct http_message *message, const char *bytes, size_t size) {
    return llhttp_execute(&message->parser, bytes, size) == HPE_OK;
}

static const char *method_name(const http_library_parser *parser) {
    return llhttp_method_name((llhttp_method_t)parser->method);
}

static bool is_method_unknown(const http_library_parser *parser) {
    return llhttp_get_errno(parser) == HPE_INVALID_METHOD;
}

static const char *describe_syntax_error(const http_library_parser *parser) {
    const char *reason = llhttp_get_error_reason(parser);
    return reason != NULL ? reason : llhttp_errno_name(llhttp_get_errno(parser));
}
#else
static void init_parser(struct http_message *message, enum http_kind kind) {
    http_parser_settings_init(&message->settings);
    http_parser_init(&message->parser, kind == HTTP_IS_REQUEST ? HTTP_REQUEST : HTTP_RESPONSE);
}

static bool parse(struct http_message *message, const char *bytes, size_t size) {
    return http_parser_execute(&message->parser, &message->settings, bytes, size) == size;
}

static const char *method_name(const http_library_parser *parser) {
    return http_method_str((enum http_method)parser->method);
}

static bool is_method_unknown(const http_library_parser *parser) {
    return HTTP_PARSER_ERRNO(parser) == HPE_INVALID_METHOD;
}

static const char *describe_syntax_error(const http_library_parser *parser) {
    return http_errno_description(HTTP_PARSER_ERRNO(parser));
}
#endif

static bool is_interim(unsigned status) {
    return status / 100 == 1;
}

/* Another message may follow, which the parser also reads. After an interim response, that is the one that matters. */
static int on_complete(http_library_parser *parser) {
    struct http_message *message = parser->data;
    if (is_interim(message->status)) {
        message->has_head = false;
    } else if (!message->is_complete) {
        message->is_complete = true;
        message->method = method_name(parser);
    }
    return 0;
}

/* ---- Messages ---- */

struct http_message *http_message_new(enum http_kind kind, size_t body_max) {
    struct http_message *message = calloc(1, sizeof *message);
    if (message != NULL) {
        init_parser(message, kind);
        message->parser.data = message;
        message->body_max = body_max;
        message->settings.on_url = on_target;
        message->settings.on_header_field = on_field_name;
        message->settings.on_header_value = on_field_value;
        message->settings.on_headers_complete = on_head;
        message->settings.on_body = on_body;
        message->settings.on_message_complete = on_complete;
    }
    return message;
}

void http_message_allow_long(struct http_message *message, const char *prefix) {
    message->long_prefix = prefix;
}

void http_message_free(struct http_message *message) {
    if (message != NULL) {
        free(message->target.bytes);
        free(message->body.bytes);
        sodium_memzero(message, sizeof *message); /* its headers may have a token */
        free(message);
    }
}

/* Recognizes an unknown method, as in "EAT /v1/members". Anything else that starts with an unknown word is not a
 * request. */
static bool begins_with_method(const char *bytes, size_t size) {
    size_t length = 0;
    while (length < size && bytes[length] >= 'A' && bytes[length] <= 'Z') {
        length++;
    }
    return length > 0 && length < size && bytes[length] == ' ';
}

enum http_progress http_message_read(struct http_message *message, const char *bytes, size_t size) {
    bool good = parse(message, bytes, size);
    if (message->is_complete) {
        return HTTP_COMPLETE;
    }
    message->head_size += message->has_head ? 0 : size;
    if (good && message->head_size <= HEAD_MAX) {
        return HTTP_INCOMPLETE;
    }
    if (message->refusal == 0 && good) {
        message->refusal = 431;
    } else if (message->refusal == 0) {
        bool is_method = is_method_unknown(&message->parser) && begins_with_method(bytes, size);
        message->refusal = is_method ? 501 : 400;
    }
    return HTTP_REFUSED;
}

unsigned http_message_refusal(const struct http_message *message, char reason[HTTP_REASON_SIZE]) {
    if (message->refusal == 400) {
        snprintf(reason, HTTP_REASON_SIZE, "invalid HTTP request: %s", describe_syntax_error(&message->parser));
        reason[strcspn(reason, "\"\\\r\n")] = '\0'; /* the text is the library's, and goes into JSON as it is */
        return message->refusal;
    }
    if (message->refusal == 413) {
        snprintf(reason, HTTP_REASON_SIZE, "the body is too large: the limit is %zu bytes", message->body_max);
        return message->refusal;
    }
    static const struct {
        unsigned status;
        const char *reason;
    } refusals[] = {{414, "the path is too long"},
                    {431, "the request headers are too large"},
                    {501, "unknown HTTP method"},
                    {503, "out of memory: try again later"}};
    size_t i = 0;
    while (refusals[i].status != message->refusal) {
        i++;
    }
    snprintf(reason, HTTP_REASON_SIZE, "%s", refusals[i].reason);
    return message->refusal;
}

bool http_message_wants_continue(struct http_message *message) {
    bool wants = message->has_head && !message->is_complete && message->wants_continue;
    message->wants_continue = message->wants_continue && !wants;
    return wants;
}

bool http_message_has_valid_host(const struct http_message *message, bool is_optional) {
    if (message->hosts == 0) {
        return is_optional || message->is_before_1_1;
    }
    return message->hosts == 1;
}

const char *http_message_target(const struct http_message *message) {
    return message->target.bytes != NULL ? message->target.bytes : "";
}

const char *http_message_method(const struct http_message *message) {
    return message->method;
}

unsigned http_message_status(const struct http_message *message) {
    return message->status;
}

const char *http_message_field(const struct http_message *message, enum http_field field) {
    return message->values[field];
}

const char *http_message_body(const struct http_message *message, size_t *size) {
    *size = message->body.size;
    return message->body.bytes != NULL ? message->body.bytes : "";
}
