/* The steps of `selkie revoke` at the agent. A function that fails sets revoking->code to the exit status. */
#ifndef SELKIE_COMMANDS_REVOKE_H
#define SELKIE_COMMANDS_REVOKE_H

#include "agent/base/kv_entry.h"
#include "commands/credential_view.h"

struct revoking {
    const struct client_options *options;
    json_t *view; /* from before the revocations */
    json_t *plan; /* the highest revocation by "AUTHORITY NAME", as in GET /v1/revocations */
    json_t *report;
    bool is_ledger; /* a whole ledger is imported, whose older revocations are expected to miss */
    int code;
};

/* ---- revoke_checks.c ---- */

void revocations_add(json_t *plan, const char *authority, const char *name, uint64_t before);

/* Returns the plan's revocation for the authority and name of a certificate or a revocation, or NULL. */
const json_t *revocations_find(const json_t *plan, const json_t *item);

/* Returns true if a revocation of the plan covers the certificate of this member of a view. */
bool revocations_cover(const json_t *plan, const json_t *member);

/* Returns how many live members the plan covers. */
size_t revocations_count_live(const json_t *plan, const json_t *view);

/* Returns how many revocations of the plan are from this authority. */
size_t revocations_count_of(json_t *plan, const char *authority);

/* Returns the plan's only revocation, or NULL if it has several. */
json_t *revocations_single(json_t *plan);

/* Returns true if the revocation was issued with --keep. */
bool revocation_has_keep(const json_t *revocation);

/* Fails if the one revocation of a plan from --keep covers a live member, or no known member has what it keeps. */
bool revoke_check_keep(const struct revoking *revoking, json_t *plan, struct error *error);

/* Adds `not_revoked` to the report: the members of this view that a revocation names, but neither covers nor keeps.
 * `holders` are those that other members know, with a certificate if it is missed. Warns of names that nobody knows. */
void revoke_find_misses(struct revoking *revoking, const json_t *view, const json_t *holders);

/* Fails if the plan needs --force. `has_old_times`: the revocations may have been issued long ago. */
bool revoke_check(struct revoking *revoking, bool has_old_times, struct error *error);

/* Endorses the records of the revoked members, and adds `endorsed` and `not_endorsed` to the report. */
bool revoke_endorse(struct revoking *revoking, struct error *error);

/* ---- revoke_confirm.c ---- */

/* Waits until all live members have stored the plan, and adds `confirmed`, `unconfirmed` and `not_revoked` to
 * the report. */
bool revoke_confirm(struct revoking *revoking, struct error *error);

#define REVOKE_RECOVERY_TEXT                                                                                           \
    "New members do not get orphans. To recover them from a member that has them: " KV_ORPHAN_RECOVERY_TEXT

#endif
