/* The Unix sockets through which commands reach the agent: the control socket, which its owner and the group `selkie`
 * may use, and client sockets. */
#ifndef SELKIE_AGENT_HTTP_CONTROL_SOCKET_H
#define SELKIE_AGENT_HTTP_CONTROL_SOCKET_H

#include "cli/error.h"
#include "cli/platform/sockets.h"

#include <sys/types.h>
#include <sys/un.h>

#define SOCKET_PATH_SIZE (sizeof((struct sockaddr_un *)0)->sun_path)

#define SOCKET_GROUP "selkie"
#define SOCKET_OF_SYSTEM PLATFORM_RUN_DIRECTORY "/selkie/agent.sock"

/* The default socket path for the agent of this user. Root uses the system's path. */
void control_socket_default(char path[SOCKET_PATH_SIZE]);

/* Opens the agent's socket, replacing a stale socket of a dead agent. Returns -1 on error. */
int control_socket_open(const char *path, struct error *error);

/* The same for a client socket. `group` may use it too, unless it is "". */
int control_socket_open_for_clients(const char *path, const char *group, struct error *error);

/* Looks up the name or number of a group. "" yields -1, which chown ignores. */
bool control_socket_find_group(const char *group, gid_t *gid, struct error *error);

/* Connects to an agent. An empty path means the agent of this user, or else the system's agent. Returns -1 on error,
 * and sets *no_agent if the reason is that no agent is running. */
int control_socket_connect(const char *path, bool *no_agent, struct error *error);

#endif
