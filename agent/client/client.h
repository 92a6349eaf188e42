/* What the commands that ask an agent have in common: flags, the request, help and errors. */
#ifndef SELKIE_AGENT_CLIENT_CLIENT_H
#define SELKIE_AGENT_CLIENT_CLIENT_H

#include "agent/http/control_socket.h"
#include "cli/command.h"
#include "cli/json.h"

/* The first member of the options of each command. */
struct client_options {
    char socket[SOCKET_PATH_SIZE]; /* "": find the agent of this machine */
    bool json;
    bool help;
    bool takes_long; /* the answer comes up to a minute later */
};

/* The `main` of commands that are no agent. Reads the command line into the command's options, and calls its `run`. That
 * returns the exit code. If it sets an error, that is printed. */
int client_main(const struct command *command, int argc, char **argv);

/* Send a request to the agent. `body` may be NULL, and is freed. Returns the response, which the caller frees, or
 * NULL after an error, for which *code becomes the exit code. */
json_t *client_request(const struct client_options *options, const char *method, const char *target, json_t *body,
                       int *code, struct error *error);

/* Send a request whose response consists of JSON lines. Each is given to `on_line` as soon as it comes, and then
 * freed; false ends the command. Returns whether all went well; otherwise *code becomes the exit code. */
typedef bool client_on_line(void *context, const json_t *line);
bool client_request_lines(const struct client_options *options, const char *method, const char *target, json_t *body,
                          client_on_line *on_line, void *context, int *code, struct error *error);

/* GET something that is not JSON. The caller frees the text. */
char *client_get_text(const struct client_options *options, const char *target, int *code, struct error *error);

#endif
