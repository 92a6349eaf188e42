/* One run of a handler's program. It is told one occurrence, or for Serf several members to which the same happened. */
#ifndef SELKIE_AGENT_HANDLERS_RUN_H
#define SELKIE_AGENT_HANDLERS_RUN_H

#include "agent/handlers/input.h"
#include "agent/handlers/queue.h"
#include "agent/programs/invocation.h"
#include "agent/programs/program.h"

struct handler;

struct run {
    struct run *next;
    struct agent *agent;
    struct handler *handler;
    struct waiting *told; /* linked by their `next` */
    uint64_t began_ms;
    bool is_known_as_slow; /* the log said so */
    struct invocation invocation;
    struct details details;
    struct program_run *program;
    void (*ended)(struct run *run, const struct program_end *end);
};

/* Start the program of `text`, a handler as --on has it. `run` has its first members, up to `told`. The caller frees it
 * after `ended` was called. */
void run_start(struct run *run, const char *text, uint64_t timeout_ms,
               void (*ended)(struct run *run, const struct program_end *end));
void run_free(struct run *run);

/* The program of a run failed: log why, and the last lines that it printed. */
void run_log_failure(const struct run *run, const struct program_end *end);

#endif
