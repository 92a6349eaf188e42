/* One handler, as --on describes it: `member-failed,member-left:role=web=./program`. */
#ifndef SELKIE_AGENT_SETTINGS_HANDLER_H
#define SELKIE_AGENT_SETTINGS_HANDLER_H

#include "agent/base/kv_entry.h"
#include "agent/base/text_list.h"
#include "agent/events/event.h"
#include "cli/error.h"

/* Removes the blanks and quotes around the events and filters: `event:"deploy" = ./program` becomes
 * `event:deploy=./program`. The program is unchanged. Returns NULL after an error. The caller frees the text. */
char *handler_unquote(const char *text, struct error *error);

/* Returns the program of a handler, with its arguments, or NULL if no = follows its events. */
const char *handler_program(const char *text);

/* Returns true for a handler of the store, `kv:ban/=./program`, and writes its prefix. It matches no event. */
bool handler_kv_prefix(const char *text, char prefix[KV_KEY_SIZE]);

/* Validates the events of a handler, and that a program follows them. */
bool handler_check(const char *text, struct error *error);

/* Validates the words of programs that run without a shell. */
bool handler_list_check(const struct text_list *handlers, struct error *error);

/* Finds the first election that the handler names and that is not in `known`. Returns false if there is none. */
struct election_settings;
bool handler_find_other_election(const char *text, const struct election_settings *known,
                                 char name[ELECTION_NAME_SIZE]);

/* Returns true if the handler lists this type of event itself, and not only through `*`. */
bool handler_names_kind(const char *text, const char *kind);

/* Returns the program of a handler, with its arguments, if the handler matches this event. Otherwise NULL. */
const char *handler_match(const char *text, const struct agent_event *event);

#endif
