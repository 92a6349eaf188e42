/* Encodes and decodes records in the serde formats. A record is an identity or a value of the application. A table of
 * struct selkie_field describes its layout. */
#ifndef SELKIE_CODEC_FIELDS_H
#define SELKIE_CODEC_FIELDS_H

#include "codec/format.h"

/* Write or read a record. Return false if the buffer is too short, or if a value is invalid for its field. Only a short
 * buffer marks the writer or reader as failed. */
bool fields_put_bincode1(struct selkie_writer *writer, const struct selkie_field *fields, const void *record);
bool fields_get_bincode1(struct selkie_reader *reader, const struct selkie_field *fields, void *record);
bool fields_put_bincode1_fixed(struct selkie_writer *writer, const struct selkie_field *fields, const void *record);
bool fields_get_bincode1_fixed(struct selkie_reader *reader, const struct selkie_field *fields, void *record);
bool fields_put_bincode2(struct selkie_writer *writer, const struct selkie_field *fields, const void *record);
bool fields_get_bincode2(struct selkie_reader *reader, const struct selkie_field *fields, void *record);
bool fields_put_postcard(struct selkie_writer *writer, const struct selkie_field *fields, const void *record);
bool fields_get_postcard(struct selkie_reader *reader, const struct selkie_field *fields, void *record);

/* Encodes a record with the function for this format. Each format has its own, so that it is chosen only once. */
static SPECIALISE bool fields_put(enum number_format format, struct selkie_writer *writer,
                                  const struct selkie_field *fields, const void *record) {
    switch (format) {
    case NUMBERS_BINCODE1_FIXED:
        return fields_put_bincode1_fixed(writer, fields, record);
    case NUMBERS_BINCODE2:
        return fields_put_bincode2(writer, fields, record);
    case NUMBERS_POSTCARD:
        return fields_put_postcard(writer, fields, record);
    default:
        return fields_put_bincode1(writer, fields, record);
    }
}

/* Decodes a record with the function for this format. Each format has its own, so that it is chosen only once. */
static SPECIALISE bool fields_get(enum number_format format, struct selkie_reader *reader,
                                  const struct selkie_field *fields, void *record) {
    switch (format) {
    case NUMBERS_BINCODE1_FIXED:
        return fields_get_bincode1_fixed(reader, fields, record);
    case NUMBERS_BINCODE2:
        return fields_get_bincode2(reader, fields, record);
    case NUMBERS_POSTCARD:
        return fields_get_postcard(reader, fields, record);
    default:
        return fields_get_bincode1(reader, fields, record);
    }
}

/* Return the minimum and the maximum encoded size of a record in bytes (P29.7). */
size_t fields_min_size(enum number_format format, const struct selkie_field *fields);
size_t fields_max_size(enum number_format format, const struct selkie_field *fields);

#endif
