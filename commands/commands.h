/* The commands of `selkie` that need the agent's libraries. Each is defined in the file of its name; main.c lists
 * them. */
#ifndef SELKIE_COMMANDS_COMMANDS_H
#define SELKIE_COMMANDS_COMMANDS_H

#include "cli/command.h"

extern const struct command agent_command, demo_command, drain_command, event_command, force_leave_command,
    info_command, join_command, keygen_command, keys_command, leader_command, leave_command, members_command,
    monitor_command, owner_command, query_command, reachability_command, reload_command, rtt_command, run_command,
    services_command, stats_command, tags_command, undrain_command, report_command, wait_command, why_command;
extern const struct command deregister_command, jobs_command, register_command, validate_command;
extern const struct command kv_command;
extern const struct command status_command;
extern const struct command authority_command, credential_command, credentials_command, revoke_command;

#endif
