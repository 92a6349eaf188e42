/* The functions of format.h that run only when a codec is created, and so need not be inline. */
#include "codec/format.h"

static size_t leb128_size(uint64_t value) {
    size_t size = 1;
    for (; value >= LEB_MORE; value >>= LEB_BITS) {
        size++;
    }
    return size;
}

/* A small number is one byte. Any other has a marker of one byte, and then 2, 4 or 8 bytes. */
static size_t marked_size(uint64_t value) {
    if (value < MARKER_U16) {
        return 1;
    }
    if (value <= UINT16_MAX) {
        return 1 + sizeof(uint16_t);
    }
    return 1 + (value <= UINT32_MAX ? sizeof(uint32_t) : sizeof(uint64_t));
}

/* It does not measure what format_put writes, because firmware would then link the encoders of all formats. */
size_t format_size(enum number_format format, uint64_t value, unsigned width) {
    switch (format) {
    case NUMBERS_BINCODE1_FIXED:
        return width;
    case NUMBERS_POSTCARD:
        return leb128_size(value);
    default:
        return marked_size(value);
    }
}
