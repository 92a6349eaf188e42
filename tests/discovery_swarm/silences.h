/* Which failed members docs/protocol/rotation.md makes doubtful. This follows the rows that the node reports and the
 * answers to its probes, and never asks the catalog.
 *
 * The checker does not know when the catalog looks at the clock, or what it has stored before a restart. So each rule
 * is written twice: generously for what may be doubtful, and strictly for what must be. Times are on the clock of the
 * process. */
#ifndef DISCOVERY_SWARM_SILENCES_H
#define DISCOVERY_SWARM_SILENCES_H

#include "node_swarm/basics.h"
#include "selkie/private/members.h"

#define NOT_YET INT64_MAX

/* The time from when a member fell silent until it was back. */
struct silence {
    struct selkie_row row;          /* as last reported */
    int64_t earliest_us, latest_us; /* it fell silent between these times */
    int64_t failed_us;
    int64_t answered_us; /* when another machine was first seen to have answered since */
    int64_t ended_us;    /* when it ceased to be a sign for other members */
    uint64_t answers_at_silence, answers_at_failure;
    bool is_reported; /* to the host. Missing data (P31.46) or memory can delay that */
    bool is_delayed;  /* allocations failed when its row changed */
    bool is_current;  /* the member is not back, although the silence of a program may have ended */
};

struct silences {
    struct silence *items;
    size_t count, capacity;
    int64_t started_us;
    int64_t joined_us;     /* the latest member */
    int64_t left_us;       /* likewise */
    uint64_t answer_count; /* from other machines */
    int64_t answered_us;   /* when that count was last seen to grow */
};

enum doubt { NOT_DOUBTFUL, MAY_BE_DOUBTFUL, DOUBTFUL };

void silences_init(struct process *reader);
void silences_free(struct process *reader);

/* Call it when the agent saves its catalog. The next run inherits the silences of the members that may be doubtful,
 * also if its snapshot is newer and no longer has them. */
void silences_save(const struct process *reader);

void silences_follow(struct process *reader, const struct selkie_row_change *change);

/* Call it for each sample. */
void silences_note_answers(struct process *reader);

/* Returns NULL if the member is not silent. */
const struct silence *silences_find(const struct process *reader, const struct selkie_inet *address);

/* For a member that the catalog lists as failed. */
enum doubt silences_judge(const struct process *reader, const struct selkie_inet *address);

/* Returns true if a third machine failed at about the same time as this member, and is back. */
bool silences_has_third_returned(const struct process *reader, const struct selkie_inet *address);

#endif
