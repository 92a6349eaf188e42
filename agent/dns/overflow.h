/* The instances that did not fit into their member's data, and that DNS serves from their records. */
#ifndef SELKIE_AGENT_DNS_OVERFLOW_H
#define SELKIE_AGENT_DNS_OVERFLOW_H

#include "agent/dns/directory.h"

/* For directory.list_overflow. The context is the agent. */
overflow_lister overflow_list;

#endif
