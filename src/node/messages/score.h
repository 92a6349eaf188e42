/* The score of a member for a key: rules P35.1 and P35.2.
 *
 * A lookup hashes every candidate, so this is its inner loop. It is SipHash-2-4 like libsodium's crypto_shorthash, but
 * takes half the time, because the input is already padded and split into words. */
#ifndef SELKIE_NODE_MESSAGES_SCORE_H
#define SELKIE_NODE_MESSAGES_SCORE_H

#include "selkie/node.h"

#include "base/minmax.h"
#include "base/siphash.h"

/* An ID is part of the member data. It is followed by the number of the unit of weight, and by SipHash's length. */
#define SCORE_WORDS_MAX ((SELKIE_DATA_MAX + 1) / 8 + 1)

struct score_key {
    struct sip start;
    struct sip after_zero; /* the state after a first word of 0, which every IPv4 address has */
};

/* What is hashed of a member. */
struct score_input {
    const uint64_t *words; /* for the unit 0 */
    uint16_t size;         /* of the address or ID, in bytes */
    uint8_t weight;
};

struct score_key score_key_of(const void *key, size_t size);

/* `name` is an address or an ID. The result points into `words`. */
struct score_input score_input_of(const void *name, size_t size, unsigned weight, uint64_t words[SCORE_WORDS_MAX]);

static inline size_t score_word_count(const struct score_input *input) {
    return (input->size + 1u) / 8 + 1;
}

static inline void score_absorb(struct sip *s, uint64_t word) {
    s->d ^= word;
    sip_round(s);
    sip_round(s);
    s->a ^= word;
}

static inline uint64_t score_finish(struct sip *s) {
    s->c ^= 0xff;
    sip_round(s);
    sip_round(s);
    sip_round(s);
    sip_round(s);
    return s->a ^ s->b ^ s->c ^ s->d;
}

/* The score is the highest of one hash per unit of weight. So changing a member's weight moves no key between other
 * members. */
static inline uint64_t score_of_size(const struct score_key *key, const struct score_input *input, size_t size) {
    const uint64_t *word = input->words, *unit_word = word + size / 8;
    bool skips_zero = word < unit_word && *word == 0;
    struct sip shared = skips_zero ? key->after_zero : key->start;
    for (word += skips_zero; word < unit_word; word++) {
        score_absorb(&shared, *word);
    }
    uint64_t highest = 0;
    for (uint64_t unit = 0; unit < input->weight; unit++) {
        struct sip s = shared;
        score_absorb(&s, *unit_word | unit << size % 8 * 8);
        if (size % 8 == 7) { /* the unit has filled its word, so the length has the next one */
            score_absorb(&s, unit_word[1]);
        }
        uint64_t score = score_finish(&s);
        highest = max_u64(highest, score);
    }
    return highest;
}

/* The compiler unrolls the loops for the constant size of an address. */
static inline uint64_t score_of(const struct score_key *key, const struct score_input *input) {
    return input->size == SELKIE_INET_ADDR_SIZE ? score_of_size(key, input, SELKIE_INET_ADDR_SIZE)
                                                : score_of_size(key, input, input->size);
}

#endif
