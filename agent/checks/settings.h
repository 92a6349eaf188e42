/* Connects the health checks to the agent's settings and services. */
#ifndef SELKIE_AGENT_CHECKS_SETTINGS_H
#define SELKIE_AGENT_CHECKS_SETTINGS_H

struct agent;

/* Applies the configured checks, at startup and after each reload. The services must be registered first. */
void checks_use_settings(struct agent *agent);

#endif
