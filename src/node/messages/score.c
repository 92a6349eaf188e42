#include "node/messages/score.h"

#include <sodium.h>

#include "base/panic.h"
#include "base/small.h"

struct score_key score_key_of(const void *key, size_t size) {
    uint8_t hash[crypto_shorthash_KEYBYTES];
    crypto_generichash(hash, sizeof hash, key, size, NULL, 0);
    struct score_key result;
    result.start = result.after_zero = sip_start(small_word(hash), small_word(hash + 8));
    score_absorb(&result.after_zero, 0);
    return result;
}

struct score_input score_input_of(const void *name, size_t size, unsigned weight, uint64_t words[SCORE_WORDS_MAX]) {
    const uint8_t *bytes = name;
    const struct score_input input = {words, (uint16_t)size, (uint8_t)weight};
    SELKIE_ASSERT(size <= SELKIE_DATA_MAX && weight <= UINT8_MAX);
    size_t last = score_word_count(&input) - 1, whole = size / 8;
    words[last] = 0;
    for (size_t i = 0; i < whole; i++) {
        words[i] = small_word(bytes + 8 * i);
    }
    words[whole] = small_number(bytes + 8 * whole, size % 8);
    words[last] |= (uint64_t)((size + 1) & 0xff) << 56;
    return input;
}
