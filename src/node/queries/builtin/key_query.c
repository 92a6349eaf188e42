#include "node/queries/builtin/key_query.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/minmax.h"
#include "node/core/state.h"
#include "node/queries/builtin/key_absentees.h"
#include "node/queries/builtin/key_change.h"

enum { TRAILER_MAX = 40 /* bytes reserved for the text after the list of absentees */ };

static void put(struct selkie_writer *writer, const char *text) {
    selkie_put(writer, text, strlen(text));
}

/* Writes a JSON string. The host's error messages may contain any bytes. */
static void put_string(struct selkie_writer *writer, const char *text) {
    bool is_clean = tags_is_name(text);
    put(writer, "\"");
    for (const char *c = text; *c != '\0'; c++) {
        if (*c == '"' || *c == '\\') {
            put(writer, "\\");
        }
        selkie_put_u8(writer, is_clean || (*c >= ' ' && *c < 0x7f) ? (uint8_t)*c : '?');
    }
    put(writer, "\"");
}

static void put_error(struct selkie_writer *writer, const char *error) {
    char text[256];
    size_t capacity = writer->left / 2 - sizeof "{\"error\":}"; /* each character may need a backslash */
    snprintf(text, min_size(capacity, sizeof text), "%s", error);
    put(writer, "{\"error\":");
    put_string(writer, text);
    put(writer, "}");
}

static void put_keys(const selkie_node *node, struct selkie_writer *writer) {
    char fingerprint[SELKIE_FINGERPRINT_SIZE];
    put(writer, "{\"keys\":[");
    for (uint32_t i = 0; i < node->keys.count; i++) {
        put(writer, i > 0 ? "," : "");
        put_string(writer, selkie_key_fingerprint(node->keys.secret[i], fingerprint));
    }
    put(writer, "]");
}

static void put_absentee(const selkie_node *node, struct selkie_writer *writer, const struct absentee *member) {
    char text[SELKIE_INET_TEXT_SIZE + 40];
    uint32_t indexes[SELKIE_KEYS_MAX];
    uint64_t now_ms = node_date(node, node->now);
    size_t count = key_absentees_keys(node, member->left_ms, indexes);
    put(writer, "{\"name\":");
    put_string(writer, member->name);
    put(writer, ",\"address\":");
    put_string(writer, selkie_inet_format(&member->address, text));
    snprintf(text, sizeof text, ",\"for_s\":%" PRIu64 ",\"keys\":[",
             now_ms > member->left_ms ? (now_ms - member->left_ms) / 1000 : 0);
    put(writer, text);
    for (size_t i = 0; i < count; i++) {
        snprintf(text, sizeof text, "%s%" PRIu32, i > 0 ? "," : "", indexes[i]);
        put(writer, text);
    }
    put(writer, "]}");
}

static void put_absentees(const selkie_node *node, struct selkie_writer *writer, const struct absentee *members,
                          size_t count) {
    size_t listed = min_size(count, ABSENTEES_MAX);
    char text[TRAILER_MAX];
    if (count == 0) {
        return;
    }
    put(writer, ",\"away\":[");
    for (size_t i = 0; i < listed; i++) {
        struct selkie_writer before = *writer;
        put(writer, i > 0 ? "," : "");
        put_absentee(node, writer, &members[i]);
        if (writer->failed || writer->left < TRAILER_MAX) {
            *writer = before;
            break;
        }
    }
    snprintf(text, sizeof text, "],\"away_count\":%zu", count);
    put(writer, text);
}

size_t key_query_answer(selkie_node *node, const struct selkie_node_incoming_query *question, char *answer,
                        size_t capacity) {
    struct selkie_writer writer = {(unsigned char *)answer, capacity, false};
    struct key_request request;
    struct absentee absentees[ABSENTEES_MAX];
    size_t absentee_count = 0;
    const char *error;
    if (node->keys.count == 0) {
        error = "it runs without a key: start it with --key";
    } else if (!key_request_read(&request, question->payload, question->payload_size)) {
        error = "its version of selkie does not know this request";
    } else {
        error = key_change_apply(node, &request, &question->sender);
    }
    if (error == NULL && !key_absentees_list(node, absentees, &absentee_count)) {
        error = "out of memory";
    }
    if (error != NULL) {
        put_error(&writer, error);
    } else {
        put_keys(node, &writer);
        put_absentees(node, &writer, absentees, absentee_count);
        put(&writer, "}");
    }
    sodium_memzero(&request, sizeof request);
    return capacity - writer.left;
}
