/* The steps of SipHash (Aumasson, Bernstein), for callers that have their input in words. */
#ifndef SELKIE_BASE_SIPHASH_H
#define SELKIE_BASE_SIPHASH_H

#include <stdint.h>

struct sip {
    uint64_t a, b, c, d;
};

static inline struct sip sip_start(uint64_t key_low, uint64_t key_high) {
    struct sip s;
    s.a = key_low ^ UINT64_C(0x736f6d6570736575);
    s.b = key_high ^ UINT64_C(0x646f72616e646f6d);
    s.c = key_low ^ UINT64_C(0x6c7967656e657261);
    s.d = key_high ^ UINT64_C(0x7465646279746573);
    return s;
}

static inline uint64_t sip_rotate(uint64_t value, unsigned bits) {
    return value << bits | value >> (64 - bits);
}

static inline void sip_round(struct sip *s) {
    s->a += s->b;
    s->b = sip_rotate(s->b, 13) ^ s->a;
    s->a = sip_rotate(s->a, 32);
    s->c += s->d;
    s->d = sip_rotate(s->d, 16) ^ s->c;
    s->a += s->d;
    s->d = sip_rotate(s->d, 21) ^ s->a;
    s->c += s->b;
    s->b = sip_rotate(s->b, 17) ^ s->c;
    s->c = sip_rotate(s->c, 32);
}

#endif
