/* A codec for a foca cluster whose identity no table of fields can describe. Change the first part for your own type.
 * The program prints a sample identity in each format, so that you can compare the bytes with those of Rust.
 *
 *     cc foca_identity.c $(pkg-config --cflags --libs selkie) -o foca_identity
 *
 *     in Rust                  bytes in C                 write it with (each put_* has a get_*)
 *     u8 to u128; usize        1 to 16; 8                 put_unsigned
 *     i8 to i128; isize        1 to 16; 8                 put_signed
 *     bool                     1                          put_bool
 *     String, [u8; n]          its capacity               put_field, with that size
 *     SocketAddr, IpAddr, ...  see selkie/codec.h         put_field, with the size 0
 *     Uuid                     16                         put_uuid
 *     Option                   1, and the value           put_bool, and the value if there is one
 *     enum                     1, and the variants' data  put_variant, and the data of that variant
 *     Vec, Bytes, set, map     1, and an array            put_length, and each element, or each key and its value
 *     struct, tuple, array     its parts                  each part */
#include "foca_codec.h"

#include <stdio.h>

/* ---- Your identity ----
 *
 *     struct Id { uuid: Uuid, addr: SocketAddr, rack: Option<u16>, role: Role, started: i64 }
 *     enum Role { Gateway, Worker(String) } */

enum role { GATEWAY, WORKER };

/* At most 255 bytes, with big-endian numbers. The engine compares all bytes, so those of an absent value must be zero.
 * Its type is SELKIE_IDENTITY_TYPE(struct id, addr, started). If the generation can be negative, add a `wins`. */
struct id {
    uint8_t addr[18];   /* in C, the address comes first */
    uint8_t started[8]; /* the default `wins` compares the remaining bytes, unsigned, so the generation is next */
    uint8_t uuid[16];
    uint8_t has_rack, rack[2];
    uint8_t role;
    char pool[12]; /* of a worker */
};

/* An upper bound on what put_id writes. It makes ID_VALUES calls, and none adds more than 8 bytes to its value. */
enum { ID_VALUES = 7, ID_ENCODED_MAX = (int)sizeof(struct id) + 8 * ID_VALUES };

/* Both functions follow the order of the Rust struct. */
static bool put_id(struct output out, const struct id *id) {
    return put_uuid(out, id->uuid) && put_field(out, SELKIE_FIELD_SOCKADDR, id->addr, 0) &&
           put_bool(out, id->has_rack) && (!id->has_rack || put_unsigned(out, id->rack, sizeof id->rack)) &&
           put_variant(out, id->role, WORKER) &&
           (id->role != WORKER || put_field(out, SELKIE_FIELD_STRING, id->pool, sizeof id->pool)) &&
           put_signed(out, id->started, sizeof id->started);
}

static bool get_id(struct input in, struct id *id) {
    return get_uuid(in, id->uuid) && get_field(in, SELKIE_FIELD_SOCKADDR, id->addr, 0) && get_bool(in, &id->has_rack) &&
           (!id->has_rack || get_unsigned(in, id->rack, sizeof id->rack)) && get_variant(in, &id->role, WORKER) &&
           (id->role != WORKER || get_field(in, SELKIE_FIELD_STRING, id->pool, sizeof id->pool)) &&
           get_signed(in, id->started, sizeof id->started);
}

static const struct id sample = {
    .addr = {[10] = 0xff, 0xff, 10, 0, 0, 1, 7946 >> 8, 7946 & 0xff}, /* 10.0.0.1:7946 */
    .started = {0, 0, 0, 0, 0x65, 0x53, 0xf1, 0x00},                  /* 1,700,000,000 */
    .uuid = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15},
    .has_rack = true,
    .rack = {300 >> 8, 300 & 0xff},
    .role = WORKER,
    .pool = "gpu",
};

/* ---- The same for every identity ---- */

static bool print_sample(const char *name, enum foca_format format) {
    struct foca_codec foca; /* in your program, keep it as long as the engine, and set options.codec = &foca.codec */
    if (foca_codec_init(&foca, format, sizeof(struct id), ID_ENCODED_MAX) != SELKIE_OK) {
        return false;
    }

    uint8_t bytes[ID_ENCODED_MAX];
    struct selkie_writer writer = {.next = bytes, .left = sizeof bytes};
    if (!put_identity((struct output){&foca, &writer}, &sample)) {
        fprintf(stderr, "%s: %s\n", name,
                writer.failed ? "ID_ENCODED_MAX is too small" : "put_id has an invalid value or size");
        return false;
    }
    const size_t size = sizeof bytes - writer.left;
    printf("%-15s", name);
    for (size_t i = 0; i < size; i++) {
        printf("%02x", bytes[i]);
    }
    printf("\n");

    struct id decoded;
    struct selkie_reader reader = {.next = bytes, .left = size};
    if (!get_identity((struct input){&foca, &reader}, &decoded) || reader.left > 0 ||
        memcmp(&decoded, &sample, sizeof sample) != 0) {
        fprintf(stderr, "%s: get_id does not restore the sample from these bytes\n", name);
        return false;
    }
    return true;
}

int main(void) {
    const bool succeeded = print_sample("postcard", FOCA_POSTCARD) && print_sample("bincode1", FOCA_BINCODE1) &&
                           print_sample("bincode1_fixed", FOCA_BINCODE1_FIXED) &&
                           print_sample("bincode2", FOCA_BINCODE2);
    return succeeded ? 0 : 1;
}
