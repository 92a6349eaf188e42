/* The agent's member list, for the commands that show members. */
#ifndef SELKIE_AGENT_CLIENT_MEMBER_LIST_H
#define SELKIE_AGENT_CLIENT_MEMBER_LIST_H

#include "agent/client/client.h"
#include "cli/human.h"

/* Returns a list of all members, which the caller frees, or NULL on error. */
json_t *member_list_get(const struct client_options *options, int *code, struct error *error);

/* Returns true if the member has this name or address. The port may be omitted. */
bool member_is(const json_t *member, const char *name);

/* Returns a string field, or "" if it is missing. */
const char *member_text(const json_t *member, const char *field);

/* Formats the RTT: "0.12 ms", or "-" if it is not known yet. */
const char *member_rtt(const json_t *member, char text[HUMAN_TEXT_SIZE]);

/* The time of the last status change: "02:41:07, 18.0 min", or "-" if it is not known. */
enum { SINCE_TEXT_SIZE = 80 };
const char *member_since(const json_t *member, char text[SINCE_TEXT_SIZE]);

/* The same for any time of the API. */
const char *time_since(const char *time_text, char text[SINCE_TEXT_SIZE]);

#endif
