/* Decides whether settings and a credential fit and are allowed. The start, a reload, a reload of Consul's directory
 * and `selkie validate` all ask here, before anything changes.
 *
 * Only a node knows its rules for size and rights, so the settings are tried on a new node without a network. The
 * answer therefore does not depend on what the agent has run with so far. Registrations have no part in it: they make
 * way for the settings. */
#ifndef SELKIE_AGENT_RUNTIME_TRIAL_H
#define SELKIE_AGENT_RUNTIME_TRIAL_H

#include "agent/settings/credential_file.h"
#include "agent/settings/key_file.h"
#include "agent/settings/options.h"

struct trial {
    const struct agent_options *options; /* after credential_setting_apply */
    const struct cluster_keys *keys;
    const struct credential_file *credential;
    const struct tag_list *tags; /* those of the options, with the changes of `selkie tags` */
    const selkie_node *member;   /* the agent's node, for its address, its maintenance and its revocations */
    bool refuses_revoked;        /* a revoked credential is an error */
    bool postpones_records;      /* records beyond a limit are no error */
};

bool trial_run(const struct trial *trial, struct error *error);

/* The host of a node without a network, whose clock stands still. */
extern const struct selkie_host trial_host;

#endif
