/* The node's own codec: an IPv4 identity takes 12 bytes. Section 31 of docs/protocol.md draws headers and members byte
 * by byte. */
#ifndef SELKIE_NODE_CORE_CODEC_H
#define SELKIE_NODE_CORE_CODEC_H

#include "selkie/codec.h"
#include "selkie/inet.h"

/* The highest generation that an identity can have: six bytes of it are sent. */
#define CODEC_GENERATION_MAX ((UINT64_C(1) << 48) - 1)

/* selkie_inet with generations up to that. */
const struct selkie_identity_type *codec_identity_type(void);

void codec_fill(struct selkie_codec *codec);

/* An identity by itself: 12 bytes for IPv4, 24 for IPv6. The reader has to know which it is. */
bool codec_put_identity(struct selkie_writer *writer, const void *identity);
bool codec_get_identity(struct selkie_reader *reader, void *identity, bool v6);

/* The same behind a byte that says which it is. An address that no member can have is refused. */
bool codec_put_marked_identity(struct selkie_writer *writer, const struct selkie_inet *identity);
bool codec_get_marked_identity(struct selkie_reader *reader, struct selkie_inet *identity);

#endif
