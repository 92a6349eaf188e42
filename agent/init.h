/* Connects the modules of an agent. */
#ifndef SELKIE_AGENT_INIT_H
#define SELKIE_AGENT_INIT_H

struct agent;

/* Gives each module what it uses. Call this before the node starts. It allocates nothing. */
void agent_init(struct agent *agent);

#endif
