/* The records of this member (record.h), and their digest in its member data. For the table, its publisher and its
 * views. */
#ifndef SELKIE_AGENT_INSTANCES_OWN_RECORDS_H
#define SELKIE_AGENT_INSTANCES_OWN_RECORDS_H

#include "agent/instances/own_table.h"

/* Adds or replaces the record with the instance's service and ID. An unchanged record is not written again, and a
 * change of status succeeds even if the reserved space is full. The reason for draining is left out if it does not fit.
 *
 * Returns 0, or changes nothing and describes one of these errors of the node: INVALID, KV_TOO_LARGE, KV_FULL (also at
 * the limits of one member), NO_KV, NOT_ALLOWED, REVOKED, LEAVING, NO_MEMORY. */
int own_records_write(struct own_table *table, struct own_instance *instance, struct error *error);

/* Withdraws the record that this row has written, if any, unless the node is out of memory or revoked. */
void own_records_withdraw(struct own_table *table, const struct own_instance *instance);

/* Puts the digest into member data. Only the first digest needs room. Returns an error of the node. */
int own_records_announce(const struct own_table *table);

/* Returns true if member data has the current digest. */
bool own_records_are_announced(const struct own_table *table);

/* Reads the metadata and the tagged addresses of a definition into the arrays, and has the record point to them. */
void own_records_read_pairs(struct instance_record *record, const json_t *details, struct record_meta *meta,
                            struct record_address *addresses, size_t capacity);

#endif
