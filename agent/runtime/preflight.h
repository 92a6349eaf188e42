/* Predicts whether an agent can start with the addresses and paths of its settings, for `selkie validate` and for a
 * reload that changes a setting that needs a restart. Nothing is sent or written. A running agent may hold the ports,
 * sockets and files, so it is no error that they are in use. */
#ifndef SELKIE_AGENT_RUNTIME_PREFLIGHT_H
#define SELKIE_AGENT_RUNTIME_PREFLIGHT_H

#include "agent/runtime/trial.h"
#include "selkie/uv.h"

struct preflight {
    const struct agent_options *options;
    struct origins *origins; /* gets the warnings */
    bool binds_any_port;     /* the agent may use ports below 1024, even if this process may not */
    /* The next start may have another user or sandbox, or follow a boot. So an address, a directory, a group or a
     * permission that is missing now is only a warning. */
    bool is_reload;
};

bool preflight_check_files(const struct preflight *preflight, struct error *error);

/* Checks that this user may listen on the addresses, and that they do not collide. `member` has the IP address of
 * --bind, with any port. */
bool preflight_check_ports(const struct preflight *preflight, struct selkie_inet member, struct error *error);

/* All checks, for a reload. It uses the options, keys and credential of `trial`. */
bool preflight_check_restart(const struct trial *trial, struct origins *origins, struct error *error);

/* Adds the notice that the agent would run without its snapshot. */
void preflight_report_unused_snapshot(const struct preflight *preflight, const char *why);

enum { PREFLIGHT_BIND_SIZE = ADDRESS_SIZE + 4 };

/* Writes the value of --bind with the port 0. */
void preflight_free_port(char bind[PREFLIGHT_BIND_SIZE], const char *given);

/* Puts an error of selkie_uv_start in terms of the agent's settings. Returns false. */
bool preflight_explain(const struct trial *trial, const selkie_uv *member, int failed, struct error *error);

#endif
