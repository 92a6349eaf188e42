#include "agent/consul/answer.h"

#include "base/minmax.h"
#include "base/small.h"
#include "base/utf8.h"

#include <stdio.h>
#include <stdlib.h>

enum { FIRST_CAPACITY = 4096, ANSWER_MAX = 1 << 30 };

/* ---- The hash: SipHash's rounds without a key, so that all agents agree ---- */

static void hash_word(struct sip *hash, uint64_t word) {
    hash->d ^= word;
    sip_round(hash);
    hash->a ^= word;
}

void answer_update_hash(struct consul_answer *answer) {
    struct sip hash = answer->hash;
    size_t at = answer->hashed_size;
    for (; answer->size - at >= sizeof(uint64_t); at += sizeof(uint64_t)) {
        hash_word(&hash, small_word((const unsigned char *)answer->bytes + at));
    }
    answer->hash = hash;
    answer->hashed_size = at;
}

/* Includes the last, partial word. */
void answer_pause_hash(struct consul_answer *answer) {
    answer_update_hash(answer);
    const size_t rest = answer->size - answer->hashed_size;
    if (rest > 0) {
        hash_word(&answer->hash, small_number(answer->bytes + answer->hashed_size, rest) | (uint64_t)rest << 56);
    }
    answer->hashed_size = answer->size;
}

void answer_resume_hash(struct consul_answer *answer) {
    answer->hashed_size = answer->size;
}

void answer_add_to_hash(struct consul_answer *answer, uint64_t digest) {
    answer_pause_hash(answer);
    hash_word(&answer->hash, digest);
}

uint64_t answer_finish_hash(struct consul_answer *answer) {
    struct sip *hash = &answer->hash;
    answer_pause_hash(answer);
    hash_word(hash, answer->status);
    for (int i = 0; i < 3; i++) {
        sip_round(hash);
    }
    return hash->a ^ hash->b ^ hash->c ^ hash->d;
}

/* ---- Bytes ---- */

void answer_init(struct consul_answer *answer, const char *path) {
    *answer = (struct consul_answer){.status = 200, .type = "application/json", .hash = sip_start(0, 0)};
    answer_raw(answer, path);
    answer_replace_bytes(answer, NULL, 0);
}

void answer_replace_bytes(struct consul_answer *answer, const void *bytes, size_t size) {
    answer_pause_hash(answer);
    answer->size = 0;
    answer_bytes(answer, bytes, size);
    answer_resume_hash(answer);
}

/* An answer that does not fit is refused, and must leave the emergency reserve to the agent. */
bool answer_grow(struct consul_answer *answer, size_t more) {
    const size_t capacity = max_size(answer->size + more, max_size(2 * answer->capacity, FIRST_CAPACITY));
    char *bytes = capacity <= ANSWER_MAX ? realloc(answer->bytes, capacity) : NULL;
    if (bytes == NULL) {
        answer->is_out_of_memory = true;
        return false;
    }
    answer->bytes = bytes;
    answer->capacity = capacity;
    return true;
}

/* ---- JSON ---- */

/* Appends a character that is not plain ASCII, and returns its size in the text. */
static size_t append_character(struct consul_answer *answer, const unsigned char *at, size_t left) {
    char escape[sizeof "\\u001f"];
    uint32_t character;
    const size_t size = utf8_take(at, left, &character);
    if (size == 0) {
        answer_raw(answer, "\\ufffd");
        return 1;
    }
    if (size > 1) {
        answer_bytes(answer, at, size);
    } else {
        snprintf(escape, sizeof escape, *at < ' ' ? "\\u%04x" : "\\%c", *at);
        answer_raw(answer, escape);
    }
    return size;
}

/* Tests eight bytes at once for a control character, a quote, a backslash, or one that is not ASCII. */
static bool is_plain_word(uint64_t word) {
    const uint64_t ones = UINT64_MAX / 255;
    const uint64_t borrows = (word - ones * ' ') | ((word ^ ones * '"') - ones) | ((word ^ ones * '\\') - ones);
    return ((word | borrows) & ones * 0x80) == 0;
}

/* Copies the bytes up to the first that is not plain ASCII, and returns their number. */
static size_t copy_plain(char *to, const unsigned char *from, size_t size) {
    size_t count = 0;
    for (; size - count >= sizeof(uint64_t) && is_plain_word(small_word(from + count)); count += sizeof(uint64_t)) {
        memcpy(to + count, from + count, sizeof(uint64_t));
    }
    for (; count < size && from[count] >= ' ' && from[count] < 0x80 && from[count] != '"' && from[count] != '\\';
         count++) {
        to[count] = (char)from[count];
    }
    return count;
}

void answer_quote(struct consul_answer *answer, const char *text, size_t length) {
    const unsigned char *at = (const unsigned char *)text, *end = at + length;
    answer_raw(answer, "\"");
    while (at < end && answer_reserve(answer, (size_t)(end - at))) {
        const size_t count = copy_plain(answer->bytes + answer->size, at, (size_t)(end - at));
        answer->size += count;
        at += count;
        at += at < end ? append_character(answer, at, (size_t)(end - at)) : 0;
    }
    answer_raw(answer, "\"");
}

void answer_digits(struct consul_answer *answer, uint64_t number) {
    char digits[sizeof "18446744073709551615"];
    size_t first = sizeof digits;
    do {
        digits[--first] = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    answer_bytes(answer, digits + first, sizeof digits - first);
}

void answer_separate(struct consul_answer *answer) {
    if (answer->size > 0 && answer->bytes[answer->size - 1] != '[' && answer->bytes[answer->size - 1] != '{') {
        answer_raw(answer, ",");
    }
}
