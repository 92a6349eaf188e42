/* The setting `credential`, and what follows from it for the other settings. */
#ifndef SELKIE_AGENT_SETTINGS_CREDENTIAL_H
#define SELKIE_AGENT_SETTINGS_CREDENTIAL_H

#include "agent/settings/credential_file.h"
#include "agent/settings/options.h"

#define NO_CERTIFICATE_TEXT                                                                                            \
    "--credential only names an authority, so first install a credential with `selkie credential install`"

/* Applies `key off`, with which a later file takes back the key of the packaged settings. */
bool credential_setting_replace_key(struct agent_options *options, struct error *error);

/* Reads the file, if one is configured. The caller wipes `file`. */
bool credential_setting_read(const struct agent_options *options, struct credential_file *file, struct error *error);

/* Makes the defaults follow the certificate: the name, and whether the store is on. Returns false if an explicit
 * setting exceeds its name or rights. The node checks the same, but only step by step, when others see the steps. */
bool credential_setting_apply(struct agent_options *options, const struct selkie_credential_info *info,
                              struct error *error);

#endif
