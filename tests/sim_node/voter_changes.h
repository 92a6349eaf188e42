/* Ordinary operations and accidents of an election's voters, and what each may cost. */
#ifndef VOTER_CHANGES_H
#define VOTER_CHANGES_H

#include <stdbool.h>

/* The limits of the time without a leader were recorded for so many seeds, without packet loss. */
enum { RECORDED_SEEDS = 30 };

/* Plays each operation with the seeds from 1 on, and prints a line for each. Returns false if one has cost more than it
 * may. */
bool voter_changes_play_all(unsigned seeds, unsigned loss_percent);

#endif
