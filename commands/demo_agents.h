/* The agents of `selkie demo`: their processes, their files, and what they see. */
#ifndef SELKIE_COMMANDS_DEMO_AGENTS_H
#define SELKIE_COMMANDS_DEMO_AGENTS_H

#include "commands/client.h"
#include "selkie/inet.h"

#include <signal.h>
#include <sys/types.h>

#define DEMO_SERVICE "web"
#define DEMO_SERVICE_DOMAIN DEMO_SERVICE ".service.selkie"

/* Ann never fails, and serves DNS and the web UI. */
enum { ANN, BOB, CAT, DAN, EVE, DEMO_AGENT_COUNT };

enum { DEMO_STATUS_SIZE = 12, DEMO_DIRECTORY_SIZE = 90, DEMO_FLAGS_MAX = 5, DEMO_TOKEN_SIZE = 17 };

struct demo_agent {
    const char *name;
    const char *const *flags; /* optional: up to DEMO_FLAGS_MAX further flags, followed by NULL */
    struct client_options client;
    char address[80]; /* assigned at the first start, and kept across restarts */
    pid_t process;    /* 0: not running */
    struct selkie_inet dns;
    char http[SELKIE_INET_TEXT_SIZE]; /* the address of its web UI, or "" */
    bool is_frozen;
    bool is_failing;                               /* the health check of its instance of DEMO_SERVICE fails */
    bool is_in_dns;                                /* in the latest answer */
    char sees[DEMO_AGENT_COUNT][DEMO_STATUS_SIZE]; /* the status of each agent, as this agent sees it; "": unknown */
};

struct demo_agents {
    char directory[DEMO_DIRECTORY_SIZE];
    char program[4096];
    char token[DEMO_TOKEN_SIZE]; /* the password of the web UI; "": there is no web UI */
    struct demo_agent agents[DEMO_AGENT_COUNT];
};

/* The signal that has asked the demo to stop, or 0. */
extern volatile sig_atomic_t demo_interrupted;

/* Creates the directory and a key. */
bool demo_agents_init(struct demo_agents *demo, struct error *error);

/* Makes Ann serve the web UI. That takes a token, because the API refuses to read the store without one. */
bool demo_agents_enable_web_ui(struct demo_agents *demo, struct error *error);

/* Stops all processes, and removes the directory. */
void demo_agents_free(struct demo_agents *demo);

/* Starts selkie with these arguments, and appends its output to the agent's log. Returns the result of fork(). */
pid_t demo_agents_spawn(const struct demo_agents *demo, const struct demo_agent *agent, const char *const *arguments);

/* Starts an agent that joins the others, and waits until it responds. */
bool demo_agents_start(struct demo_agents *demo, size_t which, struct error *error);

/* Sends a signal. For SIGKILL and SIGTERM, it waits until the process has exited. */
void demo_agents_signal(struct demo_agents *demo, size_t which, int number);

/* Returns true if the agent is running, and is not frozen. */
bool demo_agent_can_respond(const struct demo_agent *agent);

/* Fetches the DNS answer, and the member list of each running agent. */
void demo_agents_poll(struct demo_agents *demo);

#endif
