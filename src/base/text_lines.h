/* The lines of a text file, whichever system or editor has saved it. */
#ifndef SELKIE_BASE_TEXT_LINES_H
#define SELKIE_BASE_TEXT_LINES_H

#include <stdbool.h>
#include <stddef.h>

/* The error for a text file with a zero byte. */
#define TEXT_HAS_ZEROS "it has zero bytes, as UTF-16 does: save it as UTF-8"

struct text_line {
    const char *begin, *end; /* without byte order marks and the line ending */
};

static inline bool text_has_mark_at(const char *at, const char *end) {
    return end - at >= 3 && at[0] == '\xef' && at[1] == '\xbb' && at[2] == '\xbf';
}

/* Finds the line at *at, and advances *at to the next line. Returns false at `end`. A line ends with LF, CRLF or a lone
 * CR. People concatenate files, of which the first may lack its last line ending, so a byte order mark begins a
 * line. */
static inline bool text_next_line(const char **at, const char *end, struct text_line *line) {
    const char *next = *at;
    if (next == end) {
        return false;
    }
    while (text_has_mark_at(next, end)) {
        next += 3;
    }
    line->begin = next;
    while (next < end && *next != '\r' && *next != '\n' && !text_has_mark_at(next, end)) {
        next++;
    }
    line->end = next;
    if (next < end && *next == '\r') {
        next++;
    }
    if (next < end && *next == '\n') {
        next++;
    }
    *at = next;
    return true;
}

#endif
