/* The agents of `selkie demo`: their processes, their files, and what they see. */
#ifndef SELKIE_COMMANDS_DEMO_AGENTS_H
#define SELKIE_COMMANDS_DEMO_AGENTS_H

#include "commands/client.h"
#include "selkie/inet.h"

#include <signal.h>
#include <sys/types.h>

#define DEMO_SERVICE "web"
#define DEMO_SERVICE_DOMAIN DEMO_SERVICE ".service.selkie"

enum { DEMO_AGENT_COUNT = 5, DEMO_STATUS_SIZE = 12, DEMO_DIRECTORY_SIZE = 90 };

struct demo_agent {
    const char *name;
    struct client_options client;
    char address[80]; /* assigned at the first start, and kept across restarts */
    pid_t process;    /* 0: not running */
    struct selkie_inet dns;
    bool is_frozen;
    bool is_in_dns;                                /* in the latest answer */
    char sees[DEMO_AGENT_COUNT][DEMO_STATUS_SIZE]; /* the status of each agent, as this agent sees it; "": unknown */
};

struct demo_agents {
    char directory[DEMO_DIRECTORY_SIZE];
    char program[4096];
    struct demo_agent agents[DEMO_AGENT_COUNT];
};

/* The signal that has asked the demo to stop, or 0. */
extern volatile sig_atomic_t demo_interrupted;

/* Creates the directory and a key. */
bool demo_agents_init(struct demo_agents *demo, struct error *error);

/* Stops all processes, and removes the directory. */
void demo_agents_free(struct demo_agents *demo);

/* Starts an agent that joins the others, and waits until it responds. */
bool demo_agents_start(struct demo_agents *demo, size_t which, struct error *error);

/* Sends a signal. For SIGKILL and SIGTERM, it waits until the process has exited. */
void demo_agents_signal(struct demo_agents *demo, size_t which, int number);

/* Fetches the DNS answer, and the member list of each running agent. */
void demo_agents_poll(struct demo_agents *demo);

#endif
