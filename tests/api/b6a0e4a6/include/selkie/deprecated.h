/* Names for programs that were written for earlier versions. They keep working. selkie/selkie.h includes this
 * header. */
#ifndef SELKIE_DEPRECATED_H
#define SELKIE_DEPRECATED_H

#include "selkie/selkie.h"

#ifdef __cplusplus
extern "C" {
#endif

SELKIE_API int selkie_broadcast(selkie *engine); /* now selkie_send_broadcasts */
SELKIE_API int selkie_revive(selkie *engine);    /* now selkie_restart_timers */

struct selkie_codec;
struct selkie_reader;
struct selkie_writer;

/* selkie_codec.shortcuts: functions that read and write many members in one call. The engine ignores them, and calls
 * encode_member and decode_member instead. The codecs of selkie have none. */
enum selkie_brief_bits {
    SELKIE_BRIEF_STATE = 3u, /* enum selkie_state */
    SELKIE_BRIEF_LEFT = 4u   /* SELKIE_LEFT */
};

enum { SELKIE_BRIEF_TAIL = 3 }; /* bytes after the identity */

struct selkie_brief {
    const unsigned char *bytes;
    const unsigned char *accuser;
};

struct selkie_shortcuts {
    bool (*encode_member)(const struct selkie_codec *codec, struct selkie_writer *writer,
                          const struct selkie_member *member);
    int (*decode_member)(const struct selkie_codec *codec, struct selkie_reader *reader, struct selkie_member *member,
                         void *identity, void *accuser);
    uint32_t (*put_members)(const struct selkie_codec *codec, struct selkie_writer *writer,
                            const struct selkie_brief *members, uint32_t count);
    size_t (*member_size)(const struct selkie_codec *codec, const struct selkie_brief *member);
    int (*skip_members)(const struct selkie_codec *codec, struct selkie_reader *reader, uint32_t count);
    uint32_t (*take_members)(const struct selkie_codec *codec, struct selkie_reader *reader,
                             struct selkie_brief *members, uint32_t count, void *room);
};

#ifdef __cplusplus
}
#endif
#endif
