/* The members of the cluster with their keys, for `selkie keys`: live members, and members that left within the last
 * day and may rejoin. */
#ifndef SELKIE_COMMANDS_KEY_MEMBERS_H
#define SELKIE_COMMANDS_KEY_MEMBERS_H

#include "commands/client.h"

/* Returns the index of a key at a member: 0 if the member encrypts with it, -1 if the member does not have it. */
int key_member_index(const json_t *member, const char *fingerprint);

bool key_member_is_away(const json_t *member);

/* Sends an action to all members: "list", "install", "use" or "remove"; `key` may be NULL. Returns a list, which the
 * caller frees, or NULL on error. Each member has a name, an address, and "keys" or an "error". A member that is away
 * also has "away_s", the duration of its absence. Unless it is NULL, *unlisted_count gets the number of further such
 * members. */
json_t *key_members_query(const struct client_options *options, const char *what, const char *key,
                          size_t *unlisted_count, int *code, struct error *error);

/* Returns NULL if no member has this address. */
json_t *key_members_find(const json_t *members, const char *address);

#endif
