/* The format of a voter record, which the snapshot and the payloads of elections share (P36.47, P36.49). Its waits
 * count from `now`. */
#ifndef SELKIE_NODE_SNAPSHOT_VOTER_RECORD_H
#define SELKIE_NODE_SNAPSHOT_VOTER_RECORD_H

#include "node/leader/voter_set.h"
#include "selkie/bytes.h"

enum {
    SEAT_SIZE = 4 + 4 + 2,
    VOTER_RECORD_SIZE_MIN = 1 + 4 + 4 + 2 + 8 + 8 + 4 + 1 + 1,
    VOTER_RECORD_SIZE_MAX = VOTER_RECORD_SIZE_MIN + 2 * SEATS_MAX * SEAT_SIZE
};

size_t voter_record_size(const struct voter_record *record);
void voter_record_put(struct selkie_writer *writer, const struct voter_record *record, uint64_t now);

/* Returns false if the record is not valid. If the reader is empty or continues with padding, the record is not
 * present. */
bool voter_record_get(struct selkie_reader *reader, struct voter_record *record, uint64_t now);

#endif
