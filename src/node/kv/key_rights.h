/* Which keys a list of rights may write (P43.3). */
#ifndef SELKIE_NODE_KV_KEY_RIGHTS_H
#define SELKIE_NODE_KV_KEY_RIGHTS_H

#include "node/kv/records.h"

/* `member` is the name of the author, or NULL. */
bool kv_rights_allow(const char *rights, const char *member, const struct kv_update *update);

/* Copies the key of an update as a string, and returns that. */
const char *kv_terminate_key(char key[SELKIE_KV_KEY_MAX + 1], const struct kv_update *update);

#endif
