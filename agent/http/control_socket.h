/* The Unix socket through which commands reach the agent. Its owner and the group `selkie` may use it. */
#ifndef SELKIE_AGENT_HTTP_CONTROL_SOCKET_H
#define SELKIE_AGENT_HTTP_CONTROL_SOCKET_H

#include "cli/error.h"

#include <sys/un.h>

#define SOCKET_PATH_SIZE (sizeof((struct sockaddr_un *)0)->sun_path)

#define SOCKET_GROUP "selkie"
#define SOCKET_OF_SYSTEM "/run/selkie/agent.sock"

/* The default socket path for the agent of this user. Root uses the system's path. */
void control_socket_default(char path[SOCKET_PATH_SIZE]);

/* Opens the agent's socket, replacing a stale socket of a dead agent. Returns -1 on error. */
int control_socket_open(const char *path, struct error *error);

/* Connects to an agent. An empty path means the agent of this user, or else the system's agent. Returns -1 on error,
 * and sets *no_agent if the reason is that no agent is running. */
int control_socket_connect(const char *path, bool *no_agent, struct error *error);

#endif
