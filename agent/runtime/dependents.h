/* Finds what a reload would cut off by removing the key, an authority or the credential. */
#ifndef SELKIE_AGENT_RUNTIME_DEPENDENTS_H
#define SELKIE_AGENT_RUNTIME_DEPENDENTS_H

#include "agent/runtime/agent_state.h"

/* Returns false, and names them, if live members or stored records would no longer be accepted once the agent has this
 * credential, with or without a key. Also returns false if the agent may be isolated, and cannot tell. */
bool dependents_check(const struct agent *agent, const struct selkie_credential_info *credential, bool has_key,
                      struct error *error);

/* Returns false if these rights of a new credential lack one that this member uses, and that the reload cannot give up
 * before the credential changes. */
bool dependents_check_rights(const struct agent *agent, const char *rights, struct error *error);

#endif
