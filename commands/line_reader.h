/* Splits a response into lines. Unlike getline, it keeps a partial line when a read times out or is interrupted, as it
 * is by Ctrl-Z on a socket with a timeout, and it never returns a line that was cut. */
#ifndef SELKIE_COMMANDS_LINE_READER_H
#define SELKIE_COMMANDS_LINE_READER_H

#include <stddef.h>

/* Set `file`, and leave the rest zero. */
struct line_reader {
    int file;
    char *bytes;
    size_t start, end, capacity; /* the bytes from `start` to `end` have been read, but not returned */
};

/* Returns the next line without its newline, which is valid until the next call. Otherwise returns NULL and sets errno,
 * to 0 if the connection was closed. */
const char *line_reader_next(struct line_reader *reader);

/* Also closes the file. */
void line_reader_free(struct line_reader *reader);

#endif
