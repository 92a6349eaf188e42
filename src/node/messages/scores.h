/* The score of a member for a key: rules P35.1 and P35.2.
 *
 * A lookup hashes every candidate, so this is its inner loop. It is SipHash-2-4 like libsodium's crypto_shorthash, but
 * takes half the time, because the input is already padded and split into words. */
#ifndef SELKIE_NODE_MESSAGES_SCORES_H
#define SELKIE_NODE_MESSAGES_SCORES_H

#include <sodium.h>

#include "base/inline.h"
#include "base/minmax.h"
#include "base/panic.h"
#include "base/siphash.h"
#include "base/small.h"
#include "node/messages/owners.h"

/* An ID is part of the member data. It is followed by the number of the unit of weight, and by SipHash's length. */
#define SCORE_WORDS_MAX ((SELKIE_DATA_MAX + 1) / 8 + 1)

struct score_key {
    struct sip start;
    struct sip after_zero; /* the state after a first word of 0, which every IPv4 address has */
};

static inline size_t score_word_count(const struct score_input *input) {
    return (input->size + 1u) / 8 + 1;
}

static INLINE void score_absorb(struct sip *s, uint64_t word) {
    s->d ^= word;
    sip_round(s);
    sip_round(s);
    s->a ^= word;
}

static INLINE uint64_t score_finish(struct sip *s) {
    s->c ^= 0xff;
    sip_round(s);
    sip_round(s);
    sip_round(s);
    sip_round(s);
    return s->a ^ s->b ^ s->c ^ s->d;
}

/* Returns the highest SipHash of all units of a member. Each hash covers the `size` bytes of the input, followed by one
 * byte with the unit's number. The words before that byte are the same for all units, so they are hashed only once.
 * Changing a member's weight changes only its own score, and so moves no key between other members. */
static INLINE uint64_t score_of_size(const struct score_key *key, const struct score_input *input, size_t size) {
    const uint64_t *word = input->words;
    const uint64_t *unit_word = word + size / 8; /* the word that holds the unit's number */
    struct sip prefix = key->start;
    if (word < unit_word && *word == 0) { /* a shortcut for IPv4: this word is already hashed */
        prefix = key->after_zero;
        word++;
    }
    for (; word < unit_word; word++) {
        score_absorb(&prefix, *word);
    }
    uint64_t highest = 0;
    for (uint64_t unit = 0; unit < input->weight; unit++) {
        struct sip s = prefix;
        score_absorb(&s, *unit_word | unit << size % 8 * 8);
        if (size % 8 == 7) { /* the unit has filled its word, so the length has the next one */
            score_absorb(&s, unit_word[1]);
        }
        uint64_t score = score_finish(&s);
        highest = max_u64(highest, score);
    }
    return highest;
}

/* All of this is inlined, so the compiler unrolls the loops for the constant size of an address. */
static INLINE uint64_t score_of(const struct score_key *key, const struct score_input *input) {
    return input->size == SELKIE_INET_ADDR_SIZE ? score_of_size(key, input, SELKIE_INET_ADDR_SIZE)
                                                : score_of_size(key, input, input->size);
}

static inline struct score_key score_key_of(const void *key, size_t size) {
    uint8_t hash[crypto_shorthash_KEYBYTES];
    crypto_generichash(hash, sizeof hash, key, size, NULL, 0);
    struct score_key result;
    result.start = result.after_zero = sip_start(small_word(hash), small_word(hash + 8));
    score_absorb(&result.after_zero, 0);
    return result;
}

/* Splits an address or an ID into 64-bit words, padded as SipHash requires. A zero byte after the input is left for the
 * unit's number. The top byte of the last word is the length, including that byte. The result points into `words`. */
static inline struct score_input score_input_of(const void *name, size_t size, unsigned weight,
                                                uint64_t words[SCORE_WORDS_MAX]) {
    const uint8_t *bytes = name;
    const struct score_input input = {words, (uint16_t)size, (uint8_t)weight};
    SELKIE_ASSERT(size <= SELKIE_DATA_MAX && weight <= UINT8_MAX);
    size_t last = score_word_count(&input) - 1, full_words = size / 8;
    words[last] = 0;
    for (size_t i = 0; i < full_words; i++) {
        words[i] = small_word(bytes + 8 * i);
    }
    words[full_words] = small_number(bytes + 8 * full_words, size % 8);
    words[last] |= (uint64_t)((size + 1) & 0xff) << 56;
    return input;
}

#endif
