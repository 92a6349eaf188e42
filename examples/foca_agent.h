/* The formats that udp_agent.c shares with foca's example agent, so that both can run in one cluster: the codec names,
 * the fields of an identity, and the hello broadcast. */
#ifndef FOCA_AGENT_H
#define FOCA_AGENT_H

#include "selkie/codec.h"
#include "selkie/inet.h"

#include <ctype.h>
#include <string.h>

/* The sender, with the hello's version in the generation field, and a zero-padded text. For the same address, the
 * higher version is newer. */
struct hello {
    struct selkie_inet key;
    char text[128];
};

static const struct selkie_field hello_fields[] = {
    {SELKIE_FIELD_SOCKADDR, 0}, {SELKIE_FIELD_U64, 0}, {SELKIE_FIELD_STRING, 128}, {SELKIE_FIELD_END, 0}};

/* struct ID { addr: SocketAddr, bump: u64 } */
static const struct selkie_field identity_fields[] = {
    {SELKIE_FIELD_SOCKADDR, 0}, {SELKIE_FIELD_U64, 0}, {SELKIE_FIELD_END, 0}};

/* Initializes *codec, for `codec` in struct selkie_options. Returns false if the name is unknown. */
static inline bool codec_by_name(struct selkie_codec *codec, const char *name) {
    if (strcmp(name, "bincode1") == 0)
        return selkie_codec_bincode1(codec, identity_fields) == 0;
    if (strcmp(name, "bincode2") == 0)
        return selkie_codec_bincode2(codec, identity_fields) == 0;
    if (strcmp(name, "postcard") == 0)
        return selkie_codec_postcard(codec, identity_fields) == 0;
    selkie_codec_packed(codec, sizeof(struct selkie_inet));
    return strcmp(name, "packed") == 0;
}

/* Returns the initial generation: seconds for foca's agents, and milliseconds for selkie's. */
static inline uint64_t first_generation(const struct selkie_codec *codec) {
    return selkie_inet_generation_now() / (codec->format == NULL ? 1 : 1000);
}

/* Encodes a hello into `bytes`. Returns its size, or 0 if it does not fit. */
static inline size_t hello_write(const struct selkie_codec *codec, const struct hello *hello, void *bytes,
                                 size_t room) {
    struct selkie_writer writer = {.next = bytes, .left = room};
    return selkie_put_fields(codec, &writer, hello_fields, hello) ? room - writer.left : 0;
}

/* Decodes a hello, and replaces bytes that could control a terminal with '?'. Returns false if it is malformed. */
static inline bool hello_read(const struct selkie_codec *codec, const void *bytes, size_t size, struct hello *hello) {
    struct selkie_reader reader = {.next = bytes, .left = size};
    if (selkie_get_fields(codec, &reader, hello_fields, hello) != 0 || reader.left != 0)
        return false;
    for (size_t i = 0; i < sizeof hello->text && hello->text[i] != '\0'; i++)
        if (!isprint((unsigned char)hello->text[i]))
            hello->text[i] = '?';
    return true;
}

#endif
