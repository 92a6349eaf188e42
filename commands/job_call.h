/* `selkie run --one` asks its agent whether the job runs on this machine (agent/jobs/call.h). */
#ifndef SELKIE_COMMANDS_JOB_CALL_H
#define SELKIE_COMMANDS_JOB_CALL_H

#include "agent/jobs/record.h"
#include "commands/client.h"
#include "commands/owner_request.h"

#include <string.h>

#define JOB_INTERVAL_KEEP UINT64_MAX

struct job_options {
    char name[JOB_NAME_SIZE];
    struct owner_request owners; /* the filter and the quorum */
    uint64_t interval_us;        /* 0: the job has none. JOB_INTERVAL_KEEP: not given */
    bool no_overlap, verbose;
};

struct job_decision {
    json_t *line; /* the agent's last line, which the caller frees. NULL: there is an error */
    int stream;   /* the caller closes it. A run that has started is attached to it; -1: none */
    int code;     /* the exit status for that error */
};

static inline bool json_has_event(const json_t *line, const char *event) {
    return strcmp(json_text_of(line, "event"), event) == 0;
}

/* `run` describes the call, and stays the caller's. The decision can take minutes for a stand-in, but ends in an error
 * if the agent is silent for 15 seconds. */
struct job_decision job_call_agent(const struct client_options *options, const struct job_options *job, json_t *run,
                                   struct error *error);

#endif
