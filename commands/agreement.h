/* Whether other members have the same view as the local agent: the same members, with the same data. */
#ifndef SELKIE_COMMANDS_AGREEMENT_H
#define SELKIE_COMMANDS_AGREEMENT_H

#include "commands/client.h"

/* Queries the members of `alive`, whose first is the local member. In a large cluster it queries a sample, which takes
 * the members of the list `preferred` first; that may be NULL. If `alive` is NULL, it queries all members. Returns the
 * answers as member_query_send does. */
json_t *agreement_get_views(const struct client_options *options, const json_t *alive, const json_t *preferred,
                            struct error *error);

/* Returns true if `required` members have the view of the local member, counting itself, or else all that were
 * queried. */
bool agreement_check_views(const json_t *alive, json_t *views, uint64_t required, struct error *error);

/* Does both, without preferred members. */
bool agreement_check(const struct client_options *options, const json_t *alive, uint64_t required, struct error *error);

#endif
