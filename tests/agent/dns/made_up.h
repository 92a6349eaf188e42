/* A catalog without a cluster, for the tests and the fuzzer of DNS. They pass its members to made_up_report. */
#ifndef MADE_UP_H
#define MADE_UP_H

#include "agent/catalog/catalog.h"

extern uint64_t made_up_now_us;

/* A node that sends nothing, and whose clock is made_up_now_us. */
selkie_node *made_up_node(const char *name, const char *address);

struct catalog *made_up_catalog(const selkie_node *node);

/* Adds a record as if the member had written it to the store. */
void made_up_record(struct catalog *catalog, const struct selkie_inet *member, const struct instance_record *record);

#endif
