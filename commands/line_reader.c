#include "commands/line_reader.h"

#include "cli/memory.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { READ_SIZE = 16384 };

/* Returns false, and sets errno as line_reader_next does, if nothing was read. */
static bool read_more(struct line_reader *reader) {
    if (reader->start > 0) {
        reader->end -= reader->start;
        memmove(reader->bytes, reader->bytes + reader->start, reader->end);
        reader->start = 0;
    }
    if (reader->capacity - reader->end < READ_SIZE) {
        reader->capacity = 2 * reader->end + READ_SIZE;
        reader->bytes = memory_resize(reader->bytes, reader->capacity, 1);
    }
    ssize_t size;
    do {
        size = read(reader->file, reader->bytes + reader->end, READ_SIZE);
    } while (size < 0 && errno == EINTR);
    if (size == 0) {
        errno = 0;
    }
    if (size <= 0) {
        return false;
    }
    reader->end += (size_t)size;
    return true;
}

static char *find_newline(const struct line_reader *reader) {
    const size_t size = reader->end - reader->start;
    return size > 0 ? memchr(reader->bytes + reader->start, '\n', size) : NULL;
}

const char *line_reader_next(struct line_reader *reader) {
    char *newline;
    while ((newline = find_newline(reader)) == NULL) {
        if (!read_more(reader)) {
            return NULL;
        }
    }
    const char *line = reader->bytes + reader->start;
    *newline = '\0';
    reader->start = (size_t)(newline + 1 - reader->bytes);
    return line;
}

void line_reader_free(struct line_reader *reader) {
    free(reader->bytes);
    close(reader->file);
}
