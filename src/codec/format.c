/* The functions of format.h that run only when a codec is created, and so need not be inline. */
#include "codec/format.h"

const struct selkie_format *format_of(enum number_format numbers) {
    static const struct selkie_format formats[] = {
        {NUMBERS_BINCODE1}, {NUMBERS_BINCODE1_FIXED}, {NUMBERS_BINCODE2}, {NUMBERS_POSTCARD}};
    return &formats[numbers];
}

size_t format_size(enum number_format format, uint64_t value, unsigned width) {
    unsigned char scratch[10]; /* the longest encoding is that of a u64 in postcard */
    struct selkie_writer writer = {scratch, sizeof scratch, false};
    (void)format_put(format, &writer, value, width);
    return sizeof scratch - writer.left;
}
