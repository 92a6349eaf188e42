/* Tests of the Bloom filter with which members tell each other which members they know. */
#include <string.h>

#include "common/test.h"

#include "engine/filter.h"

enum { MEMBERS = 1000, OTHERS = 20000 };

/* Hashes of members are as good as random: any mixing of their numbers is. */
static uint64_t hash_of(uint64_t number) {
    number = (number + 1) * UINT64_C(0x9e3779b97f4a7c15);
    number = (number ^ number >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    return number ^ number >> 27;
}

static struct filter fill(unsigned char *bytes, uint32_t size, uint32_t salt) {
    struct filter filter = {bytes, size, salt};
    memset(bytes, 0, size);
    for (uint64_t i = 0; i < MEMBERS; i++) {
        filter_add(&filter, hash_of(i));
    }
    return filter;
}

/* Rules: P17.8 */
TEST(members_that_were_added_are_found_at_any_size_and_salt) {
    static const uint32_t sizes[] = {1, 7, 1008, FILTER_MAX};
    unsigned char bytes[FILTER_MAX];
    for (uint32_t i = 0; i < 4; i++) {
        struct filter filter = fill(bytes, sizes[i], 77 * i);
        for (uint64_t member = 0; member < MEMBERS; member++) {
            assert_true(filter_has(&filter, hash_of(member)));
        }
    }
}

/* Rules: P17.8 */
TEST(one_in_forty_other_members_seems_to_be_there) {
    unsigned char bytes[MEMBERS + 8];
    struct filter filter = fill(bytes, sizeof bytes, 5);
    unsigned found = 0;
    for (uint64_t other = MEMBERS; other < MEMBERS + OTHERS; other++) {
        found += filter_has(&filter, hash_of(other));
    }
    assert_in_range(found, OTHERS / 50, OTHERS / 33); /* 2.4 % */
}

/* Otherwise a member that one request misses would be missed by all. */
/* Rules: P17.8 */
TEST(another_salt_errs_about_others) {
    unsigned char bytes[2][MEMBERS + 8];
    struct filter first = fill(bytes[0], sizeof bytes[0], 5), second = fill(bytes[1], sizeof bytes[1], 6);
    unsigned both = 0;
    for (uint64_t other = MEMBERS; other < MEMBERS + OTHERS; other++) {
        both += filter_has(&first, hash_of(other)) && filter_has(&second, hash_of(other));
    }
    assert_in_range(both, 0, 30); /* 2.4 % of 2.4 %: 12 */
}

/* Members of different machines read each other's filters: the bits are part of the protocol. */
/* Rules: P17.8 */
TEST(the_bits_are_the_same_everywhere) {
    unsigned char bytes[16] = {0};
    struct filter filter = {bytes, sizeof bytes, 0x01020304};
    filter_add(&filter, UINT64_C(0x0123456789abcdef));
    static const unsigned char expected[16] = {0x00, 0x00, 0x00, 0x00, 0x10, 0x00, 0x80, 0x00,
                                               0x00, 0x00, 0x00, 0x00, 0x30, 0x00, 0x00, 0x00};
    assert_memory_equal(bytes, expected, sizeof bytes);
}
