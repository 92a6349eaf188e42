#include "cli/printable.h"

#include "base/utf8.h"
#include "cli/memory.h"
#include "cli/utf8.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ESCAPE_MAX = 10 }; /* "\u{10ffff}" */

/* Returns true for directional marks and line separators. */
static bool is_invisible(uint32_t character) {
    return (character >= 0x200b && character <= 0x200f) || (character >= 0x2028 && character <= 0x202e) ||
           (character >= 0x2060 && character <= 0x206f) || character == 0xfeff;
}

/* Returns the length of the escape sequence, or 0 if the character is printable. */
static int escape(char *to, const char *from, uint32_t character, size_t length) {
    if (character == '\n') {
        return snprintf(to, ESCAPE_MAX + 1, "\\n");
    }
    if ((character == UTF8_INVALID && length == 1) || character < 0x80) {
        bool is_shown = character < 0x80 && !utf8_is_control(character);
        return is_shown ? 0 : snprintf(to, ESCAPE_MAX + 1, "\\x%02x", (unsigned char)*from);
    }
    bool is_shown = !utf8_is_control(character) && !is_invisible(character);
    return is_shown ? 0 : snprintf(to, ESCAPE_MAX + 1, "\\u{%x}", (unsigned)character);
}

char *printable_copy(const char *text) {
    char *copy = memory_resize(NULL, strlen(text) * ESCAPE_MAX + 1, 1), *end = copy;
    while (*text >= ' ' && *text <= '~') { /* usually the whole text */
        *end++ = *text++;
    }
    for (size_t length; *text != '\0'; text += length) {
        uint32_t character = utf8_decode(text, &length);
        int escaped = escape(end, text, character, length);
        if (escaped == 0) {
            memcpy(end, text, length);
        }
        end += escaped > 0 ? (size_t)escaped : length;
    }
    *end = '\0';
    return copy;
}

void printable_print(const char *before, const char *text) {
    char *shown = printable_copy(text);
    printf("%s%s", *shown != '\0' ? before : "", shown);
    free(shown);
}
