/* One handler, as --on describes it: `member-failed,member-left:role=web=./program`. */
#ifndef SELKIE_AGENT_HANDLERS_HANDLER_H
#define SELKIE_AGENT_HANDLERS_HANDLER_H

#include "agent/events/event.h"
#include "cli/error.h"

enum { HANDLERS_SIZE = 16384 };

/* Texts as --on has them, each ended by a zero, and then an empty one. */
struct handler_list {
    char texts[HANDLERS_SIZE];
};

/* `event:deploy = ./program` as `event:deploy=./program`. The program stays as it is. The caller frees the text. */
char *handler_tidy(const char *text);

/* Returns the program of a handler, with its arguments. NULL: there is no = behind its events. */
const char *handler_program(const char *text);

/* Append a handler, if it makes sense. */
bool handler_list_add(struct handler_list *list, const char *text, struct error *error);

/* Check what depends on other settings: a shell takes any number of arguments. */
bool handler_list_check(const struct handler_list *list, bool for_serf, struct error *error);

/* Returns the program of a handler, with its arguments, if the handler is for this occurrence. Otherwise NULL. */
const char *handler_match(const char *text, const struct occurrence *occurrence);

#endif
