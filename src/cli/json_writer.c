#include "cli/json_writer.h"

#include "base/minmax.h"
#include "base/small.h"
#include "base/utf8.h"
#include "cli/json.h"
#include "cli/memory.h"
#include "cli/printable.h"

#include <stdio.h>
#include <stdlib.h>

enum { FIRST_CAPACITY = 512, TEXT_MAX = 1 << 30, DEL = 0x7f };

#define EACH_BYTE(byte) (UINT64_MAX / 255 * (byte))

/* A text that may fail must leave the emergency reserve to the agent. */
static char *resize_text(const struct json_writer *writer, size_t capacity) {
    if (!writer->may_fail) {
        return memory_resize(writer->bytes, capacity, 1);
    }
    return capacity <= TEXT_MAX ? realloc(writer->bytes, capacity) : NULL;
}

bool json_writer_grow(struct json_writer *writer, size_t more) {
    const size_t capacity = max_size(writer->size + more, max_size(2 * writer->capacity, FIRST_CAPACITY));
    char *bytes = resize_text(writer, capacity);
    if (bytes == NULL) {
        writer->is_out_of_memory = true;
        return false;
    }
    writer->bytes = bytes;
    writer->capacity = capacity;
    return true;
}

char *json_writer_text(struct json_writer *writer) {
    if (json_writer_reserve(writer, 1)) {
        writer->bytes[writer->size] = '\0';
    }
    return writer->bytes;
}

/* ---- Strings ---- */

/* Appends \uXXXX. */
static void write_code_unit(struct json_writer *writer, uint32_t unit) {
    const char *digits = writer->keeps_utf8 || unit == DEL ? "0123456789abcdef" : "0123456789ABCDEF";
    const char escape[] = {
        '\\', 'u', digits[unit >> 12], digits[unit >> 8 & 15], digits[unit >> 4 & 15], digits[unit & 15]};
    json_write_bytes(writer, escape, sizeof escape);
}

/* Returns the character that follows the backslash in an escape of two characters, or 0 if there is no such escape. */
static char short_escape_of(const struct json_writer *writer, uint32_t character) {
    static const char letters[' '] = {['\b'] = 'b', ['\t'] = 't', ['\n'] = 'n', ['\f'] = 'f', ['\r'] = 'r'};
    if (character == '"' || character == '\\') {
        return (char)character;
    }
    if (character < ' ' && !writer->keeps_utf8) {
        return letters[character];
    }
    return 0;
}

/* Appends a character that is not plain ASCII, and returns its size in the text. */
static size_t append_character(struct json_writer *writer, const unsigned char *at, size_t left) {
    enum { REPLACEMENT = 0xfffd, FIRST_PAIRED = 0x10000, HIGH_SURROGATE = 0xd800, LOW_SURROGATE = 0xdc00 };
    uint32_t character;
    const size_t size = utf8_take(at, left, &character);
    if (size == 0) {
        write_code_unit(writer, REPLACEMENT);
        return 1;
    }
    const char escape[] = {'\\', short_escape_of(writer, character)};
    if (escape[1] != 0) {
        json_write_bytes(writer, escape, sizeof escape);
    } else if (writer->keeps_utf8 && character >= DEL) {
        json_write_bytes(writer, at, size);
    } else if (character < FIRST_PAIRED) {
        write_code_unit(writer, character);
    } else {
        write_code_unit(writer, HIGH_SURROGATE | (character - FIRST_PAIRED) >> 10);
        write_code_unit(writer, LOW_SURROGATE | (character & 0x3ff));
    }
    return size;
}

/* Tests eight bytes at once for a control character, a quote, a backslash, or one that is not ASCII. */
static bool is_plain_word(uint64_t word) {
    const uint64_t borrows =
        (word - EACH_BYTE(' ')) | ((word ^ EACH_BYTE('"')) - EACH_BYTE(1)) | ((word ^ EACH_BYTE('\\')) - EACH_BYTE(1));
    return ((word | (word + EACH_BYTE(1)) | borrows) & EACH_BYTE(0x80)) == 0;
}

/* Copies the bytes up to the first that is not plain ASCII, and returns their number. */
static size_t copy_plain(char *to, const unsigned char *from, size_t size) {
    size_t count = 0;
    for (; size - count >= sizeof(uint64_t) && is_plain_word(small_word(from + count)); count += sizeof(uint64_t)) {
        memcpy(to + count, from + count, sizeof(uint64_t));
    }
    for (; count < size && from[count] >= ' ' && from[count] < DEL && from[count] != '"' && from[count] != '\\';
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

bool json_can_quote(const void *bytes, size_t size) {
    const unsigned char *at = bytes, *end = at + size;
    if (size > 0 && memchr(bytes, '\0', size) != NULL) {
        return false;
    }
    while (at < end) {
        uint32_t character;
        const size_t left = (size_t)(end - at);
        const bool is_ascii_word = left >= sizeof(uint64_t) && (small_word(at) & EACH_BYTE(0x80)) == 0;
        const size_t length = is_ascii_word ? sizeof(uint64_t) : utf8_take(at, left, &character);
        if (length == 0) {
            return false;
        }
        at += length;
    }
    return true;
}

void json_write_text(struct json_writer *writer, const char *text) {
    const size_t length = strlen(text);
    if (json_can_quote(text, length)) {
        json_write_quoted(writer, text, length);
        return;
    }
    char *copy = printable_copy(text);
    json_write_string(writer, "", copy);
    free(copy);
}

/* ---- Numbers ---- */

void json_write_digits(struct json_writer *writer, uint64_t number) {
    char digits[sizeof "18446744073709551615"];
    size_t first = sizeof digits;
    do {
        digits[--first] = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    json_write_bytes(writer, digits + first, sizeof digits - first);
}

static void write_integer(struct json_writer *writer, json_int_t number) {
    json_write_number(writer, number < 0 ? "-" : "", number < 0 ? -(uint64_t)number : (uint64_t)number);
}

static void write_real(struct json_writer *writer, const json_t *real) {
    char text[sizeof "-1.2345678901234567e-308"];
    const size_t size = json_dumpb(real, text, sizeof text, JSON_ENCODE_ANY | JSON_REAL_PRECISION(JSON_DIGITS));
    if (size == 0 || size > sizeof text) {
        memory_exhausted();
    }
    json_write_bytes(writer, text, size);
}

/* Formatting a double costs more than a whole entry of the store, so this leaves only the rare cases to jansson: those
 * with an exponent, with rounding, or without a number. */
void json_write_seconds(struct json_writer *writer, uint64_t us) {
    enum : uint64_t { US_PER_S = 1000000, PLAIN_MIN_US = 100, EXACT_MAX_US = 999999999999 };
    if (us < PLAIN_MIN_US || us > EXACT_MAX_US) {
        json_auto_t *seconds = json_seconds(us);
        json_write_tree(writer, seconds);
        return;
    }
    json_write_digits(writer, us / US_PER_S);
    json_write_raw(writer, ".");
    uint64_t rest = us % US_PER_S;
    do {
        rest *= 10;
        json_write_bytes(writer, &"0123456789"[rest / US_PER_S], 1);
        rest %= US_PER_S;
    } while (rest > 0);
}

/* ---- Arrays and objects ---- */

static bool is_before_first_element(const struct json_writer *writer) {
    return writer->size == 0 || writer->bytes[writer->size - 1] == '[' || writer->bytes[writer->size - 1] == '{';
}

static void indent(struct json_writer *writer) {
    if (writer->is_indented && json_writer_reserve(writer, 1 + writer->depth)) {
        writer->bytes[writer->size] = '\n';
        memset(writer->bytes + writer->size + 1, ' ', writer->depth);
        writer->size += 1 + writer->depth;
    }
}

void json_write_begin(struct json_writer *writer, char bracket) {
    json_write_bytes(writer, &bracket, 1);
    writer->depth++;
}

void json_write_end(struct json_writer *writer, char bracket) {
    writer->depth--;
    if (!is_before_first_element(writer)) {
        indent(writer);
    }
    json_write_bytes(writer, &bracket, 1);
}

void json_write_separator(struct json_writer *writer) {
    if (!is_before_first_element(writer)) {
        json_write_raw(writer, ",");
    }
    indent(writer);
}

/* ---- Trees ---- */

void json_write_fields(struct json_writer *writer, const json_t *object) {
    const char *name;
    const json_t *value;
    json_object_foreach((json_t *)object, name, value) {
        json_write_separator(writer);
        json_write_quoted(writer, name, strlen(name));
        json_write_bytes(writer, ": ", writer->is_indented ? 2 : 1);
        json_write_tree(writer, value);
    }
}

static void write_array(struct json_writer *writer, const json_t *array) {
    json_write_begin(writer, '[');
    for (size_t i = 0; i < json_array_size(array); i++) {
        json_write_separator(writer);
        json_write_tree(writer, json_array_get(array, i));
    }
    json_write_end(writer, ']');
}

void json_write_tree(struct json_writer *writer, const json_t *value) {
    if (value == NULL) { /* jansson could not allocate it */
        memory_exhausted();
    }
    switch (json_typeof(value)) {
    case JSON_OBJECT:
        json_write_begin(writer, '{');
        json_write_fields(writer, value);
        json_write_end(writer, '}');
        break;
    case JSON_ARRAY:
        write_array(writer, value);
        break;
    case JSON_STRING:
        json_write_quoted(writer, json_string_value(value), json_string_length(value));
        break;
    case JSON_INTEGER:
        write_integer(writer, json_integer_value(value));
        break;
    case JSON_REAL:
        write_real(writer, value);
        break;
    case JSON_TRUE:
        json_write_raw(writer, "true");
        break;
    case JSON_FALSE:
        json_write_raw(writer, "false");
        break;
    case JSON_NULL:
        json_write_raw(writer, "null");
        break;
    }
}
