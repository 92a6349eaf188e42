/* Shared by the files of the conformance test.
 *
 * conform.c copies the options, makes the samples and runs the three parts: type.c tests the identity type, codec.c the
 * codec (with item.c and wire.c), cluster.c both in a small cluster. Each part returns true, or complains and returns
 * false. */
#ifndef SELKIE_SIM_CONFORM_SHARED_H
#define SELKIE_SIM_CONFORM_SHARED_H

#include "selkie/sim.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    CONFORM_SAMPLES = 128, /* identities that are made */
    CONFORM_RENEWALS = 2,  /* how often each of them is renewed, for more samples */
    CONFORM_SAMPLES_MAX = CONFORM_SAMPLES * (1 + CONFORM_RENEWALS),
    CONFORM_GUARD = 512,    /* bytes after memory that may be written, which must not change */
    CONFORM_IDENTITIES = 3, /* the most identities of a header or a member */
    CONFORM_HEX_BYTES = 24, /* of an identity, in an error message */
    CONFORM_HEX_SIZE = 2 * CONFORM_HEX_BYTES + 3
};

struct conform {
    struct selkie_identity_type type;
    struct selkie_codec codec;
    struct selkie_sim_conformance order;
    uint64_t random;
    char *errmsg;
    size_t errmsg_size;
    bool wrong; /* there is an error message */

    unsigned char *samples; /* different valid identities, type.size bytes each */
    uint32_t sample_count;
    unsigned char *exact[CONFORM_IDENTITIES];   /* exactly type.size bytes, so that a sanitizer sees a read past them */
    unsigned char *guarded[CONFORM_IDENTITIES]; /* memory of type.size bytes and a guard */
};

/* Writes an error message, unless there is one already. Returns false. */
#if defined(__GNUC__)
__attribute__((format(printf, 2, 3)))
#endif
bool conform_wrong(struct conform *conform, const char *format, ...);

/* Returns a uniform number from 0 to below - 1. */
uint32_t conform_random(struct conform *conform, uint32_t below);

const unsigned char *conform_sample(const struct conform *conform, uint32_t number);
void conform_add_sample(struct conform *conform,
                        const void *identity); /* unless it is a sample already, or there is no room */
const unsigned char *conform_any_sample(struct conform *conform);

/* The bytes as hexadecimal digits, the first CONFORM_HEX_BYTES of them. Returns text. */
char *conform_hex(const void *bytes, size_t size, char text[CONFORM_HEX_SIZE]);

/* Fill a guard, and check that it is unchanged. */
void conform_set_guard(unsigned char *guard, size_t size, unsigned char fill);
bool conform_guard_holds(const unsigned char *guard, size_t size, unsigned char fill);

/* type.c */
bool conform_type(struct conform *conform);

/* codec.c */
bool conform_codec(struct conform *conform);

/* cluster.c */
bool conform_cluster(struct conform *conform);

#endif
