/* `selkie run --one` beside an agent of version 0.15, which keeps running after an upgrade until it is restarted. That
 * agent leaves the decision to the command, so the call follows the rules of that version. */
#ifndef SELKIE_COMMANDS_JOB_EARLIER_AGENT_H
#define SELKIE_COMMANDS_JOB_EARLIER_AGENT_H

#include "commands/job_call.h"

/* Like job_call_agent. */
struct job_decision job_call_earlier_agent(const struct client_options *options, const struct job_options *job,
                                           json_t *run, struct error *error);

#endif
