/* Entropy, the clock, and the panic of the hosted library. */

#include "common/test.h"
#include <string.h>

#include "selkie/schedule.h"
#include "selkie/selkie.h"

/* Takes the place of the library's, which would end the program. */
static const char *panicked_with;

void selkie_panic(const char *what) {
    panicked_with = what;
}

TEST(a_seed_is_never_the_same_twice) {
    uint8_t zero[16] = {0}, one[16] = {0}, other[16] = {0};
    assert_true(selkie_seed(one));
    assert_true(selkie_seed(other));
    assert_memory_not_equal(one, zero, sizeof one);
    assert_memory_not_equal(one, other, sizeof one);
}

TEST(the_clock_does_not_go_back) {
    uint64_t last = selkie_clock_us();
    for (int i = 0; i < 1000; i++) {
        uint64_t now = selkie_clock_us();
        assert_true(now >= last);
        last = now;
    }
    assert_true(selkie_clock_with_sleep_us(NULL) >= last);
}

TEST(a_program_can_have_a_panic_of_its_own) {
    void (*volatile panic)(const char *) = selkie_panic;
    panic("a test");
    assert_string_equal(panicked_with, "a test");
}
