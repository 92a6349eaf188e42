/* Whether other members have the same view as the local agent: the same members, with the same data. */
#ifndef SELKIE_COMMANDS_AGREEMENT_H
#define SELKIE_COMMANDS_AGREEMENT_H

#include "commands/client.h"

/* Queries the members of `alive`, or a sample of them in a large cluster. The first of the list is the local member.
 * Returns true if `required` members have its view, counting itself, or else all that were queried. */
bool agreement_check(const struct client_options *options, const json_t *alive, uint64_t required, struct error *error);

#endif
