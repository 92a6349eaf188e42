/* Machines with one job in their crontabs, in simulated time. Each has a real node with the store, a file and a
 * snapshot, and the agent's real state for jobs. calls.h has `selkie run`. All times are in milliseconds of
 * site_now. */
#ifndef JOBS_SITE_H
#define JOBS_SITE_H

#include "agent/jobs/job_store.h"
#include "agent/jobs/jobs.h"
#include "common/network.h"
#include "common/test.h"

#define SITE_TEST(name) TEST_WITH(name, NULL, site_free)
#define SITE_JOB "backup"
#define SITE_TAG "role=db"

enum { SITE_MACHINES = 7, SITE_CUTS = 4 };

struct site_file {
    unsigned char *bytes;
    size_t size;
};

struct machine {
    unsigned number;
    int64_t skew_ms; /* of its wall clock */
    bool has_tag;    /* SITE_TAG, from the next start of its agent */
    bool has_run;    /* so its snapshot has the other members */
    bool is_old;     /* its agent has version 0.15. Change it only while the agent is down */

    uint64_t frozen_until_ms;
    bool is_woken; /* the node has reported something that concerns the calls */

    struct site_file file, temporary;
    size_t synced_size;

    uv_loop_t loop; /* only its time is used */
    selkie_uv handle;
    struct agent_context context;
    struct kv_store store;
    struct jobs jobs;
};

extern struct site {
    struct network network;
    unsigned count;
    struct machine machines[SITE_MACHINES];

    /* Each set of machines, as a bit mask, is cut off from all other machines. */
    unsigned cuts[SITE_CUTS];
    bool (*drops)(unsigned from, unsigned to); /* for other losses; may be NULL */

    /* The flags of `selkie run`. */
    size_t quorum;
    bool no_overlap, has_filter;

    bool is_traced;
} site;

/* Starts no machine. */
void site_init(unsigned count, uint64_t seed);
int site_free(void **state); /* a teardown of cmocka */

/* Starts all machines in order, and waits until they are synced and have snapshots. */
void site_start_all(void);

uint64_t site_now(void);
void site_run(uint64_t duration_ms);

/* Runs in steps of 1 ms until the condition holds. Fails after this time. */
#define SITE_UNTIL(condition, within_ms)                                                                               \
    for (const uint64_t until_ms = site_now() + (within_ms); !(condition); site_run(1))                                \
    assert_true(site_now() < until_ms)

/* Prints a line with the time, if site.is_traced is set. */
[[gnu::format(printf, 1, 2)]]
void site_trace(const char *format, ...);

/* ---- Machines ---- */

void site_start_agent(unsigned number);

/* Both spare `selkie run` and its command. site_stop_agent leaves the cluster first, which takes a moment. */
void site_kill_agent(unsigned number);
void site_stop_agent(unsigned machine);

/* Both also end the machine's calls and runs. A crash loses what the store's file has not synced. */
void site_crash(unsigned machine);
void site_shut_down(unsigned machine);

/* Pauses the agent, but not `selkie run` and its command. */
void site_freeze(unsigned machine, uint64_t duration_ms);

bool site_has_agent(unsigned machine);
bool site_is_frozen(unsigned machine);
uint64_t site_wall_ms(unsigned machine);

/* Returns the agent's state, and makes job_clock_ms read this machine's clock until the next such call or site_run. */
struct jobs *site_enter(unsigned machine);

/* Return the job's owner, all eligible machines from the owner to its last successor, and the job's records, as this
 * machine knows them. */
unsigned site_owner(unsigned machine);
unsigned site_list_owners(unsigned machine, unsigned owners[SITE_MACHINES]);
struct job site_job(unsigned machine);

unsigned site_machine_at(const struct selkie_inet *address);

#endif
