/* Takes bytes from a writer or reader, with the promises of selkie/bytes.h: a call that would pass the end changes
 * nothing, and all later calls fail too. These functions are compiled into their callers, so that the compiler can keep
 * the position in registers. */
#ifndef SELKIE_BASE_CURSOR_H
#define SELKIE_BASE_CURSOR_H

#include "selkie/bytes.h"

#include "base/inline.h"
#include "base/small.h"

/* Pass the next `size` bytes. Return false if there are fewer. Callers in long loops read the place before, which saves
 * the test whether writer_take or reader_take returned NULL. */
static INLINE bool writer_pass(struct selkie_writer *writer, size_t size) {
    if (writer->failed || size > writer->left) {
        writer->failed = true;
        return false;
    }
    writer->next += size;
    writer->left -= size;
    return true;
}

static INLINE bool reader_pass(struct selkie_reader *reader, size_t size) {
    if (reader->failed || size > reader->left) {
        reader->failed = true;
        return false;
    }
    reader->next += size;
    reader->left -= size;
    return true;
}

/* Returns where to write the next `size` bytes, or NULL. */
static INLINE unsigned char *writer_take(struct selkie_writer *writer, size_t size) {
    unsigned char *place = writer->next;
    return writer_pass(writer, size) ? place : NULL;
}

/* Returns where the next `size` bytes are, or NULL. */
static INLINE const unsigned char *reader_take(struct selkie_reader *reader, size_t size) {
    const unsigned char *place = reader->next;
    return reader_pass(reader, size) ? place : NULL;
}

/* Numbers of `size` bytes, 1 to 8, little-endian. */
static INLINE bool writer_put_number(struct selkie_writer *writer, uint64_t value, size_t size) {
    unsigned char *place = writer->next;
    if (!writer_pass(writer, size)) {
        return false;
    }
    for (size_t i = 0; i < size; i++, value >>= 8) {
        place[i] = (unsigned char)(value & 0xff);
    }
    return true;
}

static INLINE bool reader_get_number(struct selkie_reader *reader, uint64_t *value, size_t size) {
    const unsigned char *place = reader->next;
    if (!reader_pass(reader, size)) {
        return false;
    }
    *value = size == 1 ? *place : small_number(place, size);
    return true;
}

/* Numbers of two bytes, big-endian. The engine uses them for counts and lengths. */
static INLINE bool writer_put_big16(struct selkie_writer *writer, uint32_t value) {
    unsigned char *place = writer->next;
    if (!writer_pass(writer, 2)) {
        return false;
    }
    place[0] = (unsigned char)(value >> 8 & 0xff);
    place[1] = (unsigned char)(value & 0xff);
    return true;
}

static INLINE bool reader_get_big16(struct selkie_reader *reader, uint32_t *value) {
    const unsigned char *place = reader->next;
    if (!reader_pass(reader, 2)) {
        return false;
    }
    *value = (uint32_t)place[0] << 8 | place[1];
    return true;
}

/* A few bytes, unchanged. */
static INLINE bool writer_put_bytes(struct selkie_writer *writer, const void *bytes, size_t size) {
    unsigned char *place = writer->next;
    if (!writer_pass(writer, size)) {
        return false;
    }
    small_copy(place, bytes, size);
    return true;
}

static INLINE bool reader_get_bytes(struct selkie_reader *reader, void *bytes, size_t size) {
    const unsigned char *place = reader->next;
    if (!reader_pass(reader, size)) {
        return false;
    }
    small_copy(bytes, place, size);
    return true;
}

#endif
