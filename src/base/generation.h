/* The generation of an identity (P1.8, P8.6). The simulator needs these rules, and cannot call a hidden function. */
#ifndef SELKIE_BASE_GENERATION_H
#define SELKIE_BASE_GENERATION_H

#include "selkie/codec.h"

#include "base/memory.h"

/* Without a generation, a member cannot overtake its earlier run. Only a port from foca expects that. */
static inline bool generation_is_missing(const struct selkie_identity_type *type, const struct selkie_codec *codec) {
    const bool is_like_foca = (codec->can & SELKIE_CAN_SYNC) == 0 && (type->renew || type->addr_size == type->size);
    return type->generation_size == 0 && !is_like_foca;
}

static inline bool generation_can_raise(const struct selkie_identity_type *type) {
    return type->renew != NULL || type->generation_size > 0;
}

/* Calls the type's `renew`, or else adds one. Returns false if that fails. */
static inline bool generation_raise(const struct selkie_identity_type *type, void *identity) {
    if (type->renew) {
        return type->renew(type->ctx, identity);
    }
    unsigned char *generation = (unsigned char *)identity + type->addr_size;
    unsigned carry_start = type->generation_size; /* the start of the trailing 0xff bytes */
    while (carry_start > 0 && generation[carry_start - 1] == 0xff) {
        carry_start--;
    }
    if (carry_start == 0) {
        return false;
    }
    generation[carry_start - 1]++;
    memset(generation + carry_start, 0, type->generation_size - carry_start);
    return true;
}

#endif
