/* The identity with which systemd runs the agent. systemd is asked, so that the unit's drop-ins count. */
#ifndef SELKIE_COMMANDS_UNIT_USER_H
#define SELKIE_COMMANDS_UNIT_USER_H

#include "cli/error.h"

struct unit_user {
    char name[256];      /* "": this process has kept its user */
    bool binds_any_port; /* the unit has CAP_NET_BIND_SERVICE, which this process has lost */
};

/* Gives this process the user, the groups and the directories of selkie.service, for good. Does nothing unless this is
 * root, and systemd runs and has that unit with a user. */
bool unit_user_become(struct unit_user *user, struct error *error);

#endif
