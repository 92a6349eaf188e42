/* Authentication of member data, for programs that use the bare engine. Members forward each other's data, so an
 * encrypted transport does not prove who wrote it. With these hooks, a program signs its own data, and rejects forged
 * data of other members. The engine itself has no cryptography. */
#ifndef SELKIE_DATA_HOOKS_H
#define SELKIE_DATA_HOOKS_H

#include "selkie/selkie.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Each hook may be NULL, and may call the read-only functions (chapter 9 of selkie.h). Identities are aligned. */
struct selkie_data_hooks {
    size_t struct_size;
    void *ctx; /* passed to the functions below */

    /* Writes a signature into this member's data, in place. It is called whenever the data, its version or this
     * member's identity changes. Leave space for the signature in the data that you pass to selkie_set_data. The
     * signature should also cover the identity and the version. */
    void (*sign)(void *ctx, const void *identity, uint32_t version, void *data, size_t size);

    /* Returns whether received data is authentic. Rejected data has no effect. It is called for data that is newer than
     * the stored data, and for any data with this member's identity that differs from this member's own data. */
    bool (*check)(void *ctx, const void *identity, uint32_t version, const void *data, size_t size);

    /* Returns whether to apply an update about this identity. It is not called for the sender of a packet. */
    bool (*check_update)(void *ctx, const void *identity);
};

/* Replaces the hooks with a copy of *hooks; NULL removes them. Data that is already stored is not checked again.
 * Errors: INVALID_CONFIG if struct_size is wrong; UNSUPPORTED if the engine was compiled with SELKIE_PLAIN. */
SELKIE_API int selkie_set_data_hooks(selkie *engine, const struct selkie_data_hooks *hooks) SELKIE_CHECK;

/* Passes the stored data of another member to `check` again, and drops the data if `check` rejects it. MEMBER_DATA is
 * reported in either case. Only the address of `identity` matters. Errors: UNKNOWN_MEMBER if no data is stored for this
 * member, as always with SELKIE_PLAIN. */
SELKIE_API int selkie_check_data(selkie *engine, const void *identity);

/* Declares an active member down in this engine only, without gossiping that. Unlike after selkie_evict, the member can
 * refute it if refutable_down is on. Errors: UNKNOWN_MEMBER if no active member has this identity. */
SELKIE_API int selkie_declare_down(selkie *engine, const void *identity);

#ifdef __cplusplus
}
#endif
#endif
