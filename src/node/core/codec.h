/* The node's codec for the engine's packets, in which an IPv4 identity takes 12 bytes. Section 31 of
 * docs/protocol/node.md has the format. */
#ifndef SELKIE_NODE_CORE_CODEC_H
#define SELKIE_NODE_CORE_CODEC_H

#include <string.h>

#include "base/cursor.h"
#include "selkie/codec.h"
#include "selkie/inet.h"

/* The maximum generation of an identity: six bytes of it are sent. */
#define CODEC_GENERATION_MAX ((UINT64_C(1) << 48) - 1)

/* The identity type: selkie_inet, with generations up to CODEC_GENERATION_MAX. */
const struct selkie_identity_type *codec_identity_type(void);

void codec_fill(struct selkie_codec *codec);

/* Reads the sender of a packet of the engine. Returns false for any other payload. */
bool codec_read_source(const void *payload, size_t size, struct selkie_inet *source);

/* Write and read an identity without its address family: 12 bytes for IPv4, 24 for IPv6. The reader must learn the
 * family from elsewhere. */
bool codec_put_identity(struct selkie_writer *writer, const void *identity);
bool codec_get_identity(struct selkie_reader *reader, void *identity, bool v6);

/* Write and read a byte with the address family, followed by the identity. Reading rejects addresses that no member can
 * have. */
bool codec_put_marked_identity(struct selkie_writer *writer, const struct selkie_inet *identity);
bool codec_get_marked_identity(struct selkie_reader *reader, struct selkie_inet *identity);

/* Reads a zero-terminated string, without copying it. Returns false if the zero is missing. */
static inline bool codec_get_string(struct selkie_reader *reader, const char **string) {
    const unsigned char *end = reader->left > 0 ? memchr(reader->next, '\0', reader->left) : NULL;
    if (end == NULL) {
        return false;
    }
    *string = (const char *)reader->next;
    return reader_pass(reader, (size_t)(end - reader->next) + 1);
}

/* SipHash-2-4, read as a little-endian number. codec_hash pads its key with zeros. */
uint64_t codec_secret_hash(const unsigned char secret[16], const void *bytes, size_t size);
uint64_t codec_hash(uint64_t key, const void *bytes, size_t size);

#endif
