/* What the agent knows about credentials, for the commands. A view is the response to GET /v1/credentials, with the
 * `revocations` of GET /v1/revocations. */
#ifndef SELKIE_COMMANDS_CREDENTIAL_VIEW_H
#define SELKIE_COMMANDS_CREDENTIAL_VIEW_H

#include "commands/client.h"

#define CREDENTIAL_QUERY "selkie:credentials" /* src/node/queries/builtin/inspect.h describes it */

enum { SERIAL_TEXT_SIZE = 32 };

/* The caller frees the view. Returns NULL on error. */
json_t *credential_view_get(const struct client_options *options, int *code, struct error *error);

/* For an authority, which often works offline: returns NULL if no agent responds soon. */
json_t *credential_view_try(const struct client_options *options);

/* Fails if the agent may be isolated, so that its view lacks the other members, or if it does not respond. */
bool credential_view_check_joined(const struct client_options *options, struct error *error);

bool credential_view_trusts(const json_t *view, const char *fingerprint);

/* These return the agent's own member, and its certificate. Without a certificate, all its fields read as empty. */
const json_t *credential_view_self(const json_t *view);
const json_t *credential_view_own(const json_t *view);

/* Takes a member of a view. */
bool view_member_is_revoked(const json_t *member);

/* Returns what follows `start` in the first line of an answer to CREDENTIAL_QUERY that begins with it, or NULL. */
const char *credential_answer_find(const char *answer, const char *start);

/* Returns the member of the line `holder` as in a view, with a certificate if it is missed, or NULL. */
json_t *credential_answer_holder(const char *answer, const char *name);

/* Formats a serial as a time: "2026-01-31T12:00:00Z". */
const char *serial_format(char text[SERIAL_TEXT_SIZE], uint64_t serial);

/* `selkie credentials --check`. Returns the exit status. */
int credentials_check(const struct client_options *options, struct error *error);

#endif
