/* The quorum of a job: the eligible members that answer now.
 *
 * The member list cannot tell that. A member that is cut off suspects the others one at a time, and so counts a majority
 * for minutes. So a check counts only the answers to pings that were sent after it began. A ping takes the direct path
 * in both directions, and members of all versions answer it.
 *
 * Concurrent checks share their pings. A round pings each member that any check still lacks, and rounds repeat until
 * each check has its quorum, or has lasted JOB_QUORUM_MS. */
#ifndef SELKIE_AGENT_JOBS_QUORUM_H
#define SELKIE_AGENT_JOBS_QUORUM_H

#include "selkie/inet.h"

struct jobs;

enum { JOB_QUORUM_MS = 3000, JOB_QUORUM_MAX = 16384, JOB_QUORUM_CHECKS_MAX = 1024 };

/* `answering` includes this member, if it is eligible. Counting stops at the quorum. */
typedef void job_quorum_cb(void *context, size_t answering);

/* Calls `done` once, later. `among` is as for selkie_node_job_owners, and must be valid until then. Returns false if
 * there are too many checks. */
bool job_quorum_check(struct jobs *jobs, const char *among, size_t quorum, job_quorum_cb *done, void *context);

/* Call this for host.ping_reply. */
void job_quorum_answered(struct jobs *jobs, const struct selkie_inet *address, uint64_t round_trip_us);

/* Ends all checks. */
void job_quorum_stop(struct jobs *jobs);

#endif
