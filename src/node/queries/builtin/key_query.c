#include "node/queries/builtin/key_query.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "node/core/state.h"
#include "node/queries/builtin/key_absentees.h"
#include "node/queries/builtin/key_change.h"

enum { AWAY_END = 40 /* what follows the members that are away */ };

static void put(struct selkie_writer *writer, const char *text) {
    selkie_put(writer, text, strlen(text));
}

/* Texts of the host may have any bytes. */
static void put_text(struct selkie_writer *writer, const char *text) {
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
    size_t room = writer->left / 2 - sizeof "{\"error\":}"; /* each character may need a backslash */
    snprintf(text, room < sizeof text ? room : sizeof text, "%s", error);
    put(writer, "{\"error\":");
    put_text(writer, text);
    put(writer, "}");
}

static void put_keys(const selkie_node *node, struct selkie_writer *writer) {
    char fingerprint[SELKIE_FINGERPRINT_SIZE];
    put(writer, "{\"keys\":[");
    for (uint32_t i = 0; i < node->keys.count; i++) {
        put(writer, i > 0 ? "," : "");
        put_text(writer, selkie_key_fingerprint(node->keys.secret[i], fingerprint));
    }
    put(writer, "]");
}

static void put_away_member(const selkie_node *node, struct selkie_writer *writer, const struct key_away *member) {
    char text[SELKIE_INET_TEXT_SIZE + 40];
    uint32_t numbers[SELKIE_KEYS_MAX];
    uint64_t now_ms = node_date(node, node->now);
    size_t count = key_absentees_keys(node, member->left_ms, numbers);
    put(writer, "{\"name\":");
    put_text(writer, member->name);
    put(writer, ",\"address\":");
    put_text(writer, selkie_inet_format(&member->address, text));
    snprintf(text, sizeof text, ",\"for_s\":%" PRIu64 ",\"keys\":[",
             now_ms > member->left_ms ? (now_ms - member->left_ms) / 1000 : 0);
    put(writer, text);
    for (size_t i = 0; i < count; i++) {
        snprintf(text, sizeof text, "%s%" PRIu32, i > 0 ? "," : "", numbers[i]);
        put(writer, text);
    }
    put(writer, "]}");
}

static void put_away(const selkie_node *node, struct selkie_writer *writer, const struct key_away *members,
                     size_t count) {
    size_t listed = count < KEY_AWAY_MAX ? count : KEY_AWAY_MAX;
    char text[AWAY_END];
    if (count == 0) {
        return;
    }
    put(writer, ",\"away\":[");
    for (size_t i = 0; i < listed; i++) {
        struct selkie_writer before = *writer;
        put(writer, i > 0 ? "," : "");
        put_away_member(node, writer, &members[i]);
        if (writer->failed || writer->left < AWAY_END) {
            *writer = before;
            break;
        }
    }
    snprintf(text, sizeof text, "],\"away_count\":%zu", count);
    put(writer, text);
}

size_t key_query_answer(selkie_node *node, const struct selkie_node_question *question, char *answer, size_t room) {
    struct selkie_writer writer = {(unsigned char *)answer, room, false};
    struct key_request request;
    struct key_away away[KEY_AWAY_MAX];
    size_t away_count = 0;
    const char *error = node->keys.count == 0 ? "it runs without a key: start it with --key"
                        : !key_request_read(&request, question->payload, question->payload_size)
                            ? "its version of selkie does not know this request"
                            : key_change_apply(node, &request, &question->sender);
    if (error == NULL && !key_absentees_list(node, away, &away_count)) {
        error = "out of memory";
    }
    if (error != NULL) {
        put_error(&writer, error);
    } else {
        put_keys(node, &writer);
        put_away(node, &writer, away, away_count);
        put(&writer, "}");
    }
    sodium_memzero(&request, sizeof request);
    return room - writer.left;
}
