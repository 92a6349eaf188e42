/* Names for programs that were written for earlier versions. They keep working, and docs/older-forms.md lists their
 * replacements. selkie/selkie.h includes this header, unless SELKIE_NO_DEPRECATED is defined. selkie/deprecated_node.h
 * has the names of the libraries above the engine. */
#ifndef SELKIE_DEPRECATED_H
#define SELKIE_DEPRECATED_H

#include "selkie/selkie.h"

#ifdef __cplusplus
extern "C" {
#endif

/* C has no aliases for struct and enum tags. So these macros map the current tags to the deprecated tags, which keeps
 * the forward declarations and the C++ symbols of existing programs valid. */
#ifndef SELKIE_NO_DEPRECATED
#define selkie_node_incoming_query selkie_node_question
#define selkie_thread_notification selkie_news
#define selkie_thread_notification_kind selkie_news_kind
#define selkie_plaintext selkie_clear
#endif

struct selkie_inet;
struct selkie_sim_link;
struct selkie_sim_options;

SELKIE_API int selkie_broadcast(selkie *engine);
SELKIE_API int selkie_revive(selkie *engine);
SELKIE_API bool selkie_farewell_pending(const selkie *engine);
SELKIE_API const char *selkie_config_complaint(const struct selkie_config *config);
SELKIE_API const char *selkie_options_complaint(const struct selkie_options *options);
SELKIE_API const char *selkie_inet_complaint(const char *text);
SELKIE_API const char *selkie_inet_member_complaint(const struct selkie_inet *inet);
SELKIE_API bool selkie_inet_hear_refusals(int socket);
SELKIE_API bool selkie_inet_next_refusal(int socket, struct selkie_inet *by);
SELKIE_API const char *selkie_sim_options_complaint(const struct selkie_sim_options *options);
SELKIE_API const char *selkie_sim_link_complaint(const struct selkie_sim_link *link);

struct selkie_codec;
struct selkie_reader;
struct selkie_writer;

/* The types of selkie_codec.shortcuts, a table of functions that read and write many members in one call. They remain
 * only so that existing codecs compile: the engine ignores the table, and calls encode_member and decode_member. */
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
