/* The terms of elections in the snapshot. A vote counts only once its term is on disk. */
#ifndef SELKIE_NODE_SNAPSHOT_STORED_TERMS_H
#define SELKIE_NODE_SNAPSHOT_STORED_TERMS_H

#include "node/leader/table.h"

/* The name of the record that has the floor of all elections that the node has dropped. */
#define FORGOTTEN_ELECTIONS "*"

struct terms_record {
    char name[ELECTION_NAME_SIZE];
    uint64_t floor, highest;
};

/* Returns the size of the records; 0: there are none. */
size_t stored_terms_size(selkie_node *node);

/* Writes the records into a snapshot that the host is about to get. */
void stored_terms_put(selkie_node *node, struct selkie_writer *writer);

/* Reads the next record. Returns false at the end, or at a record that is not valid. */
bool stored_terms_next(struct selkie_reader *reader, struct terms_record *record);

/* The host has stored the latest snapshot. */
void stored_terms_confirm(selkie_node *node);

/* Makes sure that a snapshot with a floor of at least this term is being stored. */
void stored_terms_request(selkie_node *node, const struct election *election, uint64_t term);

/* Returns true once such a snapshot is stored, or if the host keeps no snapshots. */
bool stored_terms_has(const selkie_node *node, const struct election *election, uint64_t term);

#endif
