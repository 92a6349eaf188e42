/* Readers and writers of byte buffers with bounds checks, for codecs.
 *
 * A call that would go past the end of the buffer fails, and transfers no bytes. All later calls on the same reader or
 * writer fail too, so a codec needs to check only its last call. Integers are little-endian. */
#ifndef SELKIE_BYTES_H
#define SELKIE_BYTES_H

#include "selkie/selkie.h"

#ifdef __cplusplus
extern "C" {
#endif

/* A position in a buffer that is being written. */
struct selkie_writer {
    unsigned char *next; /* position of the next byte */
    size_t left;         /* remaining capacity in bytes */
    bool failed;         /* a call has failed */
};

/* A position in a buffer that is being read. */
struct selkie_reader {
    const unsigned char *next; /* position of the next byte */
    size_t left;               /* remaining bytes */
    bool failed;               /* a call has failed */
};

/* Write `size` bytes, or an integer. `bytes` may be NULL if `size` is 0. Return false if too little capacity is left,
 * or if an earlier call failed. */
SELKIE_API bool selkie_put(struct selkie_writer *writer, const void *bytes, size_t size);
SELKIE_API bool selkie_put_u8(struct selkie_writer *writer, uint8_t value);
SELKIE_API bool selkie_put_u16(struct selkie_writer *writer, uint16_t value);
SELKIE_API bool selkie_put_u32(struct selkie_writer *writer, uint32_t value);
SELKIE_API bool selkie_put_u64(struct selkie_writer *writer, uint64_t value);

/* Read `size` bytes, or an integer. `bytes` may be NULL if `size` is 0. Return false and leave the output unchanged if
 * too few bytes are left, or if an earlier call failed. */
SELKIE_API bool selkie_get(struct selkie_reader *reader, void *bytes, size_t size);
SELKIE_API bool selkie_get_u8(struct selkie_reader *reader, uint8_t *value);
SELKIE_API bool selkie_get_u16(struct selkie_reader *reader, uint16_t *value);
SELKIE_API bool selkie_get_u32(struct selkie_reader *reader, uint32_t *value);
SELKIE_API bool selkie_get_u64(struct selkie_reader *reader, uint64_t *value);

#ifdef __cplusplus
}
#endif
#endif
