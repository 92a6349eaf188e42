/* The example for any serde identity. The expected bytes follow from the specifications of postcard and bincode. */
#include <stdlib.h>

#include "common/seed.h"
#include "common/test.h"

#include "selkie/sim.h"

static int run_example(void);

#define main run_example
#include "examples/foca_identity.c" /* NOLINT(bugprone-suspicious-include) */
#undef main

enum { FORMATS = FOCA_POSTCARD + 1, CAPACITY = 128 };

/* Hexadecimal, with spaces between the values. Bincode 1 and 2 write the same bytes. */
struct encodings {
    const char *postcard, *bincode, *fixed;
};

static struct foca_codec foca;
static uint8_t given[CAPACITY], written[CAPACITY];
static struct selkie_reader test_reader;
static struct selkie_writer test_writer;

static size_t parse_hex(const char *hex, uint8_t *bytes) {
    size_t size = 0;
    for (; *hex != '\0'; hex += 2) {
        hex += strspn(hex, " ");
        bytes[size++] = (uint8_t)strtoul((const char[]){hex[0], hex[1], '\0'}, NULL, 16);
    }
    return size;
}

static void use_format(int format) {
    assert_int_equal(foca_codec_init(&foca, (enum foca_format)format, sizeof(struct id), ID_ENCODED_MAX), SELKIE_OK);
}

/* Selects the format, stores its bytes in `given`, and returns their number. */
static size_t load(int format, struct encodings hex) {
    const char *by_format[] = {hex.bincode, hex.fixed, hex.bincode, hex.postcard};
    use_format(format);
    return parse_hex(by_format[format], given);
}

static struct input input_of(size_t size) {
    test_reader = (struct selkie_reader){.next = given, .left = size};
    return (struct input){&foca, &test_reader};
}

static struct output output_of(size_t size) {
    test_writer = (struct selkie_writer){.next = written, .left = size};
    return (struct output){&foca, &test_writer};
}

static void expect_all_written_and_read(size_t size) {
    assert_int_equal(test_writer.left, 0);
    assert_int_equal(test_reader.left, 0);
    assert_memory_equal(written, given, size);
}

static void expect_identity(const struct id *id, struct encodings hex) {
    for (int format = 0; format < FORMATS; format++) {
        const size_t size = load(format, hex);
        struct id decoded = sample; /* absent values have to be cleared */
        assert_true(put_identity(output_of(size), id));
        assert_true(get_identity(input_of(size), &decoded));
        expect_all_written_and_read(size);
        assert_memory_equal(&decoded, id, sizeof decoded);
        for (size_t cut = 0; cut < size; cut++) {
            assert_false(put_identity(output_of(cut), id));
            assert_false(get_identity(input_of(cut), &decoded));
        }
    }
}

#define UUID " 000102030405060708090a0b0c0d0e0f "
#define ZEROS "0000000000000000"
#define ONES "ffffffffffffffff"

static const struct encodings sample_hex = {
    "10" UUID "00 0a000001 8a3e  01 ac02  01 03 677075  80c49fd50c",
    "10" UUID "00 0a000001 fb0a1f  01 fb2c01  01 03 677075  fc00e2a7ca",
    "1000000000000000" UUID "00000000 0a000001 0a1f  01 2c01  01000000 0300000000000000 677075  00f1536500000000",
};

TEST(the_sample_has_the_bytes_of_serde) {
    expect_identity(&sample, sample_hex);
    assert_int_equal(run_example(), 0);
}

TEST(absent_values_take_only_their_tags) {
    static const struct encodings hex = {
        "10" UUID "00 0a000001 8a3e  00  00  03",
        "10" UUID "00 0a000001 fb0a1f  00  00  03",
        "1000000000000000" UUID "00000000 0a000001 0a1f  00  00000000  feffffffffffffff",
    };
    struct id id = {.role = GATEWAY};
    memcpy(id.addr, sample.addr, sizeof id.addr);
    memcpy(id.uuid, sample.uuid, sizeof id.uuid);
    parse_hex("fffffffffffffffe", id.started); /* -2 */
    expect_identity(&id, hex);
}

TEST(signed_integers_of_each_size_have_the_bytes_of_serde) {
    static const struct {
        const char *value;
        struct encodings hex;
    } numbers[] = {
        {"fe", {"fe", "fe", "fe"}},           /* an i8 has no zigzag encoding */
        {"ff38", {"8f03", "fb8f01", "38ff"}}, /* -200 becomes 399 */
        {"7fffffff", {"feffffff0f", "fcfeffffff", "ffffff7f"}},
        {"8000000000000000", {ONES "ff01", "fd" ONES, "0000000000000080"}},
        {ONES ONES, {"01", "01", ONES ONES}},
        /* 2^63 is the first number whose encoding needs more than 64 bits. */
        {ZEROS "8000000000000000", {"80808080808080808002", "fe" ZEROS "0100000000000000", "0000000000000080" ZEROS}},
        {"8000000000000000" ZEROS, {ONES ONES "ffff03", "fe" ONES ONES, ZEROS "0000000000000080"}},
    };
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        for (int format = 0; format < FORMATS; format++) {
            uint8_t value[16] = {0}, decoded[16];
            const size_t width = parse_hex(numbers[i].value, value), size = load(format, numbers[i].hex);
            assert_true(put_signed(output_of(size), value, width));
            assert_true(get_signed(input_of(size), decoded, width));
            expect_all_written_and_read(size);
            assert_memory_equal(decoded, value, width);
            for (size_t cut = 0; cut < size; cut++) {
                assert_false(put_signed(output_of(cut), value, width));
                assert_false(get_signed(input_of(cut), decoded, width));
            }
        }
    }
}

TEST(invalid_values_are_refused) {
    static const char *const invalid[] = {
        "0f" UUID "00 0a000001 8a3e  00  00  03",    /* a Uuid of 15 bytes */
        "10" UUID "00 0a000001 8a3e  02 05  00  03", /* neither None nor Some */
        "10" UUID "00 0a000001 8a3e  00  02  03",    /* a third variant */
        "10" UUID "00 0a000001 8a3e  00  8002  03",  /* variant 256, whose lowest byte is valid */
    };
    struct id id;
    use_format(FOCA_POSTCARD);
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        assert_false(get_identity(input_of(parse_hex(invalid[i], given)), &id));
    }
    uint8_t number[16];
    assert_false(get_unsigned(input_of(parse_hex(ONES ONES "ffff04", given)), number, sizeof number)); /* 129 bits */
    id = sample;
    id.role = WORKER + 1;
    assert_false(put_identity(output_of(CAPACITY), &id));
}

TEST(an_identity_above_the_declared_size_is_refused) {
    const size_t size = load(FOCA_POSTCARD, sample_hex);
    for (size_t max = size - 1; max <= size; max++) {
        struct id id;
        assert_int_equal(foca_codec_init(&foca, FOCA_POSTCARD, sizeof id, (uint16_t)max), SELKIE_OK);
        assert_int_equal(put_identity(output_of(CAPACITY), &sample), max == size);
        assert_int_equal(get_identity(input_of(size), &id), max == size);
    }
}

static void make_identity(void *ctx, uint32_t n, void *identity) {
    struct id id = sample;
    (void)ctx;
    id.addr[15] = (uint8_t)(n % 8);
    id.started[0] = (uint8_t)(2 * n);
    if (n % 2 == 1) { /* the longest encoding: IPv6, and a full string */
        id.addr[0] = 0xfd;
        memset(id.pool, 'x', sizeof id.pool);
    }
    memcpy(identity, &id, sizeof id);
}

/* This includes cut packets, random bytes, and a cluster. */
TEST(the_codec_conforms_in_each_format) {
    const struct selkie_identity_type type = {.struct_size = sizeof type,
                                              .size = sizeof sample,
                                              .addr_size = sizeof sample.addr,
                                              .generation_size = sizeof sample.started};
    const struct selkie_sim_conformance what = {.struct_size = sizeof what,
                                                .type = &type,
                                                .codec = &foca.codec,
                                                .make_identity = make_identity,
                                                .seed = shifted_seed(1),
                                                .rounds = 100};
    for (int format = 0; format < FORMATS; format++) {
        char message[300];
        use_format(format);
        if (!selkie_sim_conforms(&what, message, sizeof message)) {
            fail_msg("format %d: %s", format, message);
        }
    }
}
