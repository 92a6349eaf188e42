/* A ring keeps the latest records, whatever their sizes are. */
#define _DEFAULT_SOURCE /* mincore */
#include "agent/runtime/ring.h"

#include <stdalign.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/test.h"

enum { MEMORY = 4096 };

static alignas(max_align_t) unsigned char memory[MEMORY];

/* What a record holds: its number, and then bytes that follow from it. */
static void fill(unsigned char *record, size_t size, uint32_t number) {
    memcpy(record, &number, sizeof number);
    memset(record + sizeof number, (int)(number & 0xff), size - sizeof number);
}

static size_t size_of(uint32_t number) {
    return sizeof number + number * 7919 % 600;
}

TEST(the_latest_records_stay_as_they_were) {
    struct ring ring = {.memory = memory, .size = sizeof memory};
    for (uint32_t number = 0; number < 20000; number++) {
        unsigned char expected[700], *record = ring_add(&ring, size_of(number));
        assert_true(record >= memory && record + size_of(number) <= memory + sizeof memory);
        assert_int_equal((uintptr_t)record % alignof(max_align_t), 0);
        fill(record, size_of(number), number);
        assert_true(ring_used(&ring) <= sizeof memory);
        assert_true(number < 5 || ring.count >= 5); /* the longest ones fit six times */
        for (size_t i = 0; i < ring.count; i++) {
            uint32_t kept = number + 1 - (uint32_t)(ring.count - i);
            fill(expected, size_of(kept), kept);
            assert_memory_equal(ring_get(&ring, i), expected, size_of(kept));
        }
    }
}

TEST(no_more_than_its_number_of_records_is_kept) {
    static alignas(max_align_t) unsigned char much[RING_RECORDS * 64];
    struct ring ring = {.memory = much, .size = sizeof much};
    for (uint32_t number = 0; number < 3 * RING_RECORDS; number++) {
        memcpy(ring_add(&ring, sizeof number), &number, sizeof number);
    }
    uint32_t oldest;
    memcpy(&oldest, ring_get(&ring, 0), sizeof oldest);
    assert_int_equal(ring.count, RING_RECORDS);
    assert_int_equal(oldest, 2 * RING_RECORDS);
}

TEST(only_the_kept_records_occupy_pages) {
    enum { SIZE = 1 << 20, PAGES_MAX = SIZE / 4096 };
    size_t page = (size_t)sysconf(_SC_PAGESIZE), resident = 0;
    unsigned char is_resident[PAGES_MAX], expected[700];
    unsigned char *pages = mmap(NULL, SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    struct ring ring = {.memory = pages + alignof(max_align_t), .size = SIZE - alignof(max_align_t)};
    assert_ptr_not_equal(pages, MAP_FAILED);
    for (uint32_t number = 0; number < 20000; number++) {
        fill(ring_add(&ring, size_of(number)), size_of(number), number);
        uint32_t oldest = number + 1 - (uint32_t)ring.count;
        fill(expected, size_of(oldest), oldest);
        assert_memory_equal(ring_get(&ring, 0), expected, size_of(oldest));
    }
    assert_int_equal(mincore(pages, SIZE, is_resident), 0);
    for (size_t i = 0; i < SIZE / page; i++) {
        resident += is_resident[i] & 1U;
    }
    assert_in_range(resident, 1, ring_used(&ring) / page + 5);
    assert_int_equal(munmap(pages, SIZE), 0);
}

TEST(a_record_that_is_too_large_is_refused) {
    struct ring ring = {.memory = memory, .size = sizeof memory};
    assert_non_null(ring_add(&ring, sizeof memory));
    assert_null(ring_add(&ring, sizeof memory + 1));
    assert_int_equal(ring.count, 1);
    assert_non_null(ring_add(&ring, 1));
    assert_int_equal(ring.count, 1);
}
