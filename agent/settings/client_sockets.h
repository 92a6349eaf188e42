/* The setting `client-socket`: `/run/selkie-web/agent.sock group=web allow=service:web,store-read`. */
#ifndef SELKIE_AGENT_SETTINGS_CLIENT_SOCKETS_H
#define SELKIE_AGENT_SETTINGS_CLIENT_SOCKETS_H

#include "agent/http/control_socket.h"

enum { CLIENT_SOCKETS_MAX = 8, GROUP_NAME_SIZE = 256, RIGHTS_SIZE = 401 };

struct client_socket_setting {
    char path[SOCKET_PATH_SIZE]; /* absolute. It identifies the socket, also in stored registrations */
    char group[GROUP_NAME_SIZE]; /* a name or a number; "": only the agent's user may connect */
    char rights[RIGHTS_SIZE];
};

/* Unused bytes are zero, so that a reload can compare with memcmp. */
struct client_socket_settings {
    size_t count;
    struct client_socket_setting items[CLIENT_SOCKETS_MAX];
};

/* Adds one or more sockets. Each word that begins with a slash starts a socket. */
bool client_socket_settings_add(struct client_socket_settings *settings, const char *text, struct error *error);

/* Returns NULL if no socket has this path. */
const struct client_socket_setting *client_socket_settings_find(const struct client_socket_settings *settings,
                                                                const char *path);

/* Returns true if the socket has the right `service:` for this service, or with NULL for at least one service. */
bool client_socket_allows_service(const struct client_socket_setting *socket, const char *service);

#endif
