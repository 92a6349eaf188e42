/* A program follows the maintenance of the agent at its IP address (P45.10). This file decides whether the machine is
 * drained, and services.c publishes that. The drain then also holds for the owners of keys, and for readers that never
 * knew the agent. */
#ifndef SELKIE_NODE_MEMBERS_MACHINE_DRAIN_H
#define SELKIE_NODE_MEMBERS_MACHINE_DRAIN_H

#include "selkie/node.h"

void machine_drain_notify(selkie_node *node, const struct selkie_notification *notification);

/* Schedules machine_drain_run, because our member data cannot change inside a callback of the engine. */
void machine_drain_review_soon(selkie_node *node);

/* The handler of DEADLINE_MACHINE_DRAIN. */
void machine_drain_run(selkie_node *node);

#endif
