/* `selkie credential install`. */
#ifndef SELKIE_COMMANDS_CREDENTIAL_INSTALL_H
#define SELKIE_COMMANDS_CREDENTIAL_INSTALL_H

#include "commands/client.h"

#define PACKAGED_CREDENTIAL "/var/lib/selkie/credential"

/* `source` is a path, or "-". `target` is the flag --file, or "". Returns the exit status. */
int credential_install(const struct client_options *options, const char *source, const char *target,
                       struct error *error);

#endif
