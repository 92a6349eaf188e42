/* The Unix socket through which commands reach the agent. Its owner and the group `selkie` may use it. */
#ifndef SELKIE_AGENT_HTTP_CONTROL_SOCKET_H
#define SELKIE_AGENT_HTTP_CONTROL_SOCKET_H

#include "cli/error.h"

#include <sys/un.h>

#define SOCKET_PATH_SIZE (sizeof((struct sockaddr_un *)0)->sun_path)

#define SOCKET_GROUP "selkie"
#define SOCKET_OF_SYSTEM "/run/selkie/agent.sock"

/* The default path of the socket for the agent of this user. Root has that of the system. */
void control_socket_default(char path[SOCKET_PATH_SIZE]);

/* Open the socket of an agent, in place of one that a dead agent left. Returns -1 after an error. */
int control_socket_open(const char *path, struct error *error);

/* Connect to an agent. An empty path stands for the agent of this user, or else that of the system. Returns -1 after an
 * error; *no_agent says whether the reason is that none runs. */
int control_socket_connect(const char *path, bool *no_agent, struct error *error);

#endif
