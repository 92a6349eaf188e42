/* The identity of foca's example agent before 0.17: an address, and a 16-bit number that is random at each start.
 * If a member restarts with a number that loses, notify_down_members tells it that it is down. It then renews its
 * identity, which wins after one or two renewals. */
#ifndef FOCA_BUMP_H
#define FOCA_BUMP_H

#include <stdbool.h>
#include <stdint.h>

struct id {                 /* struct ID { addr: SocketAddr, bump: u16 } */
    unsigned char addr[18]; /* IPv6 or IPv4-mapped address, and port */
    unsigned char bump[2];  /* big-endian */
};

static inline uint16_t bump_of(const void *identity) {
    const struct id *id = identity;
    return (uint16_t)(id->bump[0] << 8 | id->bump[1]);
}

static inline bool renew(void *ctx, void *identity) {
    struct id *id = identity;
    const uint16_t bump = (uint16_t)(bump_of(identity) + 1); /* 0 follows 65,535 */
    (void)ctx;
    id->bump[0] = (unsigned char)(bump >> 8);
    id->bump[1] = (unsigned char)bump;
    return true;
}

/* Numbers up to 16 apart come from renewals, so the later one wins. Otherwise neither is known to be newer. Then the
 * larger wins if their distance is odd, and the smaller if it is even: a loser wins after its next renewal. */
static inline bool wins(void *ctx, const void *a, const void *b) {
    const uint16_t x = bump_of(a), y = bump_of(b), ahead = (uint16_t)(x - y), behind = (uint16_t)(y - x);
    (void)ctx;
    if (ahead <= 16 || behind <= 16) {
        return ahead <= 16;
    }
    return (ahead % 2 == 1) == (x > y);
}

#endif
