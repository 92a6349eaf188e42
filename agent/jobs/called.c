#include "agent/jobs/called.h"

#include "agent/jobs/job_store.h"
#include "agent/jobs/jobs.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

enum { CALLED_JOBS_MAX = 2 * JOBS_MAX };

struct called_job {
    char stem[JOB_KEY_SIZE]; /* of the job's keys, which is shorter than most names may be */
    struct job_calls calls;
    char *refusal; /* NULL: none */
    char refused_after[JOB_RUN_ID_SIZE];
};

static struct called_job *find_job(const struct jobs *jobs, const char *name) {
    char stem[JOB_KEY_SIZE];
    job_key(stem, name, "");
    for (size_t i = 0; i < jobs->called_count; i++) {
        if (strcmp(jobs->called[i].stem, stem) == 0) {
            return &jobs->called[i];
        }
    }
    return NULL;
}

static struct called_job *find_least_recently_called(const struct jobs *jobs) {
    struct called_job *oldest = &jobs->called[0];
    for (size_t i = 1; i < jobs->called_count; i++) {
        if (jobs->called[i].calls.previous_ms < oldest->calls.previous_ms) {
            oldest = &jobs->called[i];
        }
    }
    return oldest;
}

static void forget_refusal(struct jobs *jobs, struct called_job *called) {
    if (called->refusal != NULL) {
        free(called->refusal);
        called->refusal = NULL;
        jobs->refusal_count--;
    }
}

static struct called_job *find_or_add_job(struct jobs *jobs, const char *name) {
    struct called_job *called = find_job(jobs, name);
    if (called != NULL) {
        return called;
    }
    if (jobs->called_count == CALLED_JOBS_MAX) {
        called = find_least_recently_called(jobs);
        forget_refusal(jobs, called);
    } else {
        jobs->called = memory_for_one_more(jobs->called, jobs->called_count, &jobs->called_capacity, sizeof *called);
        called = &jobs->called[jobs->called_count++];
    }
    *called = (struct called_job){};
    job_key(called->stem, name, "");
    return called;
}

const struct job_calls *job_called_find(const struct jobs *jobs, const char *name) {
    static const struct job_calls no_calls;
    const struct called_job *called = find_job(jobs, name);
    return called != NULL ? &called->calls : &no_calls;
}

struct job_calls *job_called_find_or_add(struct jobs *jobs, const char *name) {
    return &find_or_add_job(jobs, name)->calls;
}

void job_called_set_refusal(struct jobs *jobs, const char *name, const char *last_id, const char *cause) {
    struct called_job *called = find_or_add_job(jobs, name);
    forget_refusal(jobs, called);
    called->refusal = memory_copy(cause);
    snprintf(called->refused_after, sizeof called->refused_after, "%s", last_id);
    jobs->refusal_count++;
}

/* A list of all jobs asks for each, so the usual answer takes no search. */
const char *job_called_find_refusal(const struct jobs *jobs, const char *name, const char *last_id) {
    const struct called_job *called = jobs->refusal_count > 0 ? find_job(jobs, name) : NULL;
    return called != NULL && strcmp(called->refused_after, last_id) == 0 ? called->refusal : NULL;
}

/* A time in the entry would be of its writer's clock, and a wrong clock is one reason why an owner calls late. */
void job_called_follow_entry(struct jobs *jobs, const struct selkie_kv_entry *entry) {
    if (!job_store_is_definition(entry)) {
        return;
    }
    for (size_t i = 0; i < jobs->called_count; i++) {
        if (strncmp(jobs->called[i].stem, entry->key, JOB_KEY_STEM_LENGTH) == 0) {
            jobs->called[i].calls.stored_ms = job_clock_ms();
        }
    }
}

void job_called_stop(struct jobs *jobs) {
    for (size_t i = 0; i < jobs->called_count; i++) {
        forget_refusal(jobs, &jobs->called[i]);
    }
    free(jobs->called);
    jobs->called = NULL;
    jobs->called_count = 0;
    jobs->called_capacity = 0;
}
