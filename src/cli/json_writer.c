#include "cli/json_writer.h"

#include "base/minmax.h"
#include "base/small.h"
#include "base/utf8.h"

#include <stdio.h>
#include <stdlib.h>

enum { FIRST_CAPACITY = 4096, TEXT_MAX = 1 << 30 };

/* A text that does not fit is refused, and must leave the emergency reserve to the agent. */
bool json_writer_grow(struct json_writer *writer, size_t more) {
    const size_t capacity = max_size(writer->size + more, max_size(2 * writer->capacity, FIRST_CAPACITY));
    char *bytes = capacity <= TEXT_MAX ? realloc(writer->bytes, capacity) : NULL;
    if (bytes == NULL) {
        writer->is_out_of_memory = true;
        return false;
    }
    writer->bytes = bytes;
    writer->capacity = capacity;
    return true;
}

/* ---- JSON ---- */

/* Appends a character that is not plain ASCII, and returns its size in the text. */
static size_t append_character(struct json_writer *writer, const unsigned char *at, size_t left) {
    char escape[sizeof "\\u001f"];
    uint32_t character;
    const size_t size = utf8_take(at, left, &character);
    if (size == 0) {
        json_write_raw(writer, "\\ufffd");
        return 1;
    }
    if (size > 1) {
        json_write_bytes(writer, at, size);
    } else {
        snprintf(escape, sizeof escape, *at < ' ' ? "\\u%04x" : "\\%c", *at);
        json_write_raw(writer, escape);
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

void json_write_quoted(struct json_writer *writer, const char *text, size_t length) {
    const unsigned char *at = (const unsigned char *)text, *end = at + length;
    json_write_raw(writer, "\"");
    while (at < end && json_writer_reserve(writer, (size_t)(end - at))) {
        const size_t count = copy_plain(writer->bytes + writer->size, at, (size_t)(end - at));
        writer->size += count;
        at += count;
        at += at < end ? append_character(writer, at, (size_t)(end - at)) : 0;
    }
    json_write_raw(writer, "\"");
}

void json_write_digits(struct json_writer *writer, uint64_t number) {
    char digits[sizeof "18446744073709551615"];
    size_t first = sizeof digits;
    do {
        digits[--first] = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    json_write_bytes(writer, digits + first, sizeof digits - first);
}

void json_write_separator(struct json_writer *writer) {
    if (writer->size > 0 && writer->bytes[writer->size - 1] != '[' && writer->bytes[writer->size - 1] != '{') {
        json_write_raw(writer, ",");
    }
}
