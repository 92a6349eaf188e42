/* Where reads get their data, and whether they should wait for a source that is unavailable. */
#ifndef SELKIE_AGENT_CONSUL_SOURCES_H
#define SELKIE_AGENT_CONSUL_SOURCES_H

#include "agent/consul/call.h"

enum consul_source {
    CONSUL_FROM_AGENT,   /* always answers, and never blocks */
    CONSUL_FROM_CATALOG, /* 503 while the catalog may be incomplete */
    CONSUL_FROM_STORE    /* 503 while the store is stalled or not synced. Depends on the prefix `name` */
};

/* Returns why the store may lack entries, or NULL. Before it returns NULL, it forgets the failed reads. */
const char *consul_store_unavailable(struct consul *consul);

/* Returns true if the agent has or expects other members, and has not received their entries yet. */
bool consul_store_awaits_cluster(const struct consul *consul);

/* For a source that is unavailable. Returns false for a fault, which clients should learn of immediately. */
bool consul_source_is_starting(const struct consul *consul, enum consul_source source);

/* Returns true if blocking reads wait for it: it is the catalog, which is not ready but can become so by itself. */
bool consul_source_is_awaited(const struct consul *consul, enum consul_source source);

#endif
