/* The variable TEST_SEED_SHIFT gives all simulations other random numbers, so that a test which passes only by luck
 * fails. Fixtures pass each seed through shifted_seed. Only recorded outputs and recorded seeds bypass it. */
#ifndef TESTS_COMMON_SEED_H
#define TESTS_COMMON_SEED_H

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Returns 0 if the variable is not set. */
static inline uint64_t seed_shift(void) {
    enum { DIGITS_MAX = 12 }; /* a shifted seed does not overflow */
    const char *text = getenv("TEST_SEED_SHIFT");
    if (text == NULL) {
        return 0;
    }
    const size_t digits = strspn(text, "0123456789");
    if (text[digits] != '\0' || digits > DIGITS_MAX) {
        fprintf(stderr, "TEST_SEED_SHIFT is \"%s\"; expected a number of at most %d digits\n", text, DIGITS_MAX);
        exit(EXIT_FAILURE);
    }
    return strtoull(text, NULL, 10);
}

static inline uint64_t shifted_seed(uint64_t seed) {
    const uint64_t step = 1000003; /* a test that counts through its seeds does not reach those of the next shift */
    return seed + seed_shift() * step;
}

/* The same for the seed of an engine, in place. Its first half stays, so that different seeds remain different. */
static inline void shift_engine_seed(uint8_t seed[16]) {
    const uint64_t shift = seed_shift();
    for (unsigned i = 0; i < 8; i++) {
        seed[8 + i] ^= (uint8_t)(shift >> (8 * i));
    }
}

#endif
