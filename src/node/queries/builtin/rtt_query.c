#include "node/queries/builtin/rtt_query.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { WORD_SIZE = 24 };

static void describe(const selkie_node *node, const char *text, size_t length, char word[WORD_SIZE]) {
    char address[SELKIE_INET_TEXT_SIZE] = "";
    struct selkie_inet wanted;
    struct selkie_node_member member;
    if (length < sizeof address) {
        memcpy(address, text, length);
    }
    if (selkie_inet_parse(&wanted, address) && selkie_node_find(node, &wanted, &member)) {
        snprintf(word, WORD_SIZE, "%" PRIu64 " ", member.round_trip_us);
    } else {
        snprintf(word, WORD_SIZE, "unknown ");
    }
}

size_t rtt_query_answer(const selkie_node *node, const struct selkie_node_question *question, char *answer,
                        size_t room) {
    char word[WORD_SIZE];
    size_t size = 0;
    for (const char *text = question->payload; *text != '\0' && size + WORD_SIZE < room;) {
        size_t length = strcspn(text, " ");
        describe(node, text, length, word);
        memcpy(answer + size, word, strlen(word) + 1);
        size += strlen(word);
        text += length + (text[length] == ' ');
    }
    return size > 0 ? size - 1 : 0; /* without the last space */
}
