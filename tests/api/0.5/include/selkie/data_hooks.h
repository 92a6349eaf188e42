/* Authentication of member data, for programs that use the bare engine. Members relay each other's data, so an
 * encrypted transport does not prove who wrote it. These hooks let a program sign its own data, and refuse that of
 * others. The engine itself has no cryptography. */
#ifndef SELKIE_DATA_HOOKS_H
#define SELKIE_DATA_HOOKS_H

#include "selkie/selkie.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Each hook may be NULL, and may call the functions of chapter 9 of selkie.h. Identities are aligned. */
struct selkie_data_hooks {
    size_t struct_size;
    void *ctx; /* passed to the functions below */

    /* Completes this member's data in place, whenever its bytes, its version or the identity change. Leave space for a
     * signature in selkie_set_data, and sign the identity and the version too. */
    void (*sign)(void *ctx, const void *identity, uint32_t version, void *data, size_t size);

    /* Returns whether received data is valid. Refused data has no effect. Called for data that is newer than the held
     * data, and for all data of this member's identity that differs from its own. */
    bool (*check)(void *ctx, const void *identity, uint32_t version, const void *data, size_t size);

    /* Returns whether to apply an update about this identity. It is not called for the sender of a packet. */
    bool (*check_update)(void *ctx, const void *identity);
};

/* Replaces the hooks, which are copied; NULL removes them. Held data stays as it is. INVALID_CONFIG: struct_size is
 * wrong. */
SELKIE_API int selkie_set_data_hooks(selkie *engine, const struct selkie_data_hooks *hooks) SELKIE_CHECK;

/* Passes the held data of another member to `check` again, and drops the data if it is refused. MEMBER_DATA follows in
 * either case. Only the address of `identity` matters. UNKNOWN_MEMBER: no data is held. */
SELKIE_API int selkie_check_data(selkie *engine, const void *identity);

/* Declares an active member down, for this engine only. Unlike after selkie_evict, the member can refute that with
 * refutable_down. UNKNOWN_MEMBER: this identity is not active. */
SELKIE_API int selkie_declare_down(selkie *engine, const void *identity);

#ifdef __cplusplus
}
#endif
#endif
