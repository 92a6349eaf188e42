/* Which machines answer now.
 *
 * The member list cannot tell that. A member that is cut off suspects the others one at a time, and so counts a majority
 * for minutes. So a *poll* counts only the answers to pings that were sent after it began, and each of those only for
 * JOB_ANSWER_LIFETIME_MS. A ping takes the direct path in both directions, and members of all versions answer it.
 * Concurrent polls share their pings. */
#ifndef SELKIE_AGENT_JOBS_PINGS_H
#define SELKIE_AGENT_JOBS_PINGS_H

#include "agent/jobs/placement.h"
#include "selkie/selkie.h"

enum { JOB_QUORUM_MAX = 16384 };

/* A burst is small enough that its answers fit into the socket's buffer. */
enum { JOB_PINGS_PER_BURST = 64, JOB_BURST_MS = 2 };

struct job_poll {
    const struct job_filter *job;
    size_t quorum; /* of eligible machines, including this one; 0: the majority of the census */
    uint64_t began_us;
    struct selkie_cursor cursor; /* the next member to ping */
    bool has_pinged;
};

struct job_poll job_poll_begin(const struct jobs *jobs, const struct job_filter *job, size_t quorum);

/* Sends the pings that are due, and returns true if the quorum has answered. Call it often. */
bool job_poll_continue(struct jobs *jobs, struct job_poll *poll);

/* Returns true if the latest burst was full, so that further pings may be due in JOB_BURST_MS. */
bool job_pings_are_backlogged(const struct jobs *jobs);

/* Counts the eligible machines that have answered, including this one, up to the quorum. */
size_t job_poll_count(const struct jobs *jobs, const struct job_poll *poll);

/* Pings one member, unless it has answered or has just got a ping. */
void job_poll_ping(struct jobs *jobs, const struct job_poll *poll, const struct selkie_inet *address);

bool job_poll_has_answer(const struct jobs *jobs, const struct job_poll *poll, const struct selkie_inet *address);

/* Takes the census in which only the machines that have answered are live. */
struct selkie_census job_poll_census(const struct jobs *jobs, const struct job_poll *poll);

/* Call this for host.ping_reply. */
void job_pings_answered(struct jobs *jobs, const struct selkie_inet *address, uint64_t round_trip_us);

void job_pings_stop(struct jobs *jobs);

#endif
