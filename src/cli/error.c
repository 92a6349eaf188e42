/* Formats error messages. A message may quote input, which can be long and can contain control characters. */
#include "cli/error.h"

#include "cli/memory.h"
#include "cli/utf8.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LEFT_OUT "..."

/* Returns true for a UTF-8 continuation byte. */
static bool is_continuation_byte(char byte) {
    return ((unsigned char)byte & 0xc0) == 0x80;
}

/* Truncates in the middle, where the input is quoted: the start gives the location and the end gives the problem. */
static void store_message(struct error *error, const char *text) {
    size_t capacity = sizeof error->text - 1, length = strlen(text);
    if (length <= capacity) {
        memcpy(error->text, text, length + 1);
        return;
    }
    const char *begin = text + capacity / 3, *end = text + length - (capacity - capacity / 3 - strlen(LEFT_OUT));
    while (is_continuation_byte(*begin)) {
        begin--;
    }
    while (is_continuation_byte(*end)) {
        end++;
    }
    snprintf(error->text, sizeof error->text, "%.*s%s%s", (int)(begin - text), text, LEFT_OUT, end);
}

/* Control characters could alter the terminal's state or break the line. */
static void mask_control_characters(char *text) {
    for (size_t length; *text != '\0'; text += length) {
        uint32_t character = utf8_decode(text, &length);
        const bool is_control = character < 0x20 || (character >= 0x7f && character < 0xa0);
        const bool is_invalid_byte = character == UTF8_INVALID && length <= 1;
        if (is_control || is_invalid_byte) {
            memset(text, '?', length);
        }
    }
}

/* The caller frees the text. */
static char *format_text(const char *format, va_list arguments) {
    va_list again;
    va_copy(again, arguments);
    int length = vsnprintf(NULL, 0, format, again);
    va_end(again);
    size_t size = (length > 0 ? (size_t)length : 0) + 1;
    char *text = memory_zeroed(size, 1);
    vsnprintf(text, size, format, arguments);
    return text;
}

bool error_set(struct error *error, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    char *text = format_text(format, arguments);
    va_end(arguments);
    mask_control_characters(text);
    store_message(error, text);
    error->code = 0;
    free(text);
    return false;
}

void error_prefix(struct error *error, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    char *place = format_text(format, arguments);
    va_end(arguments);
    const int code = error->code;
    error_set(error, "%s%s", place, error->text);
    error->code = code;
    free(place);
}
