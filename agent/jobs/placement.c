#include "agent/jobs/placement.h"

#include "agent/base/own_member.h"
#include "agent/base/rights.h"
#include "agent/jobs/job_store.h"
#include "agent/jobs/jobs.h"
#include "agent/jobs/stand_in.h"
#include "base/minmax.h"
#include "cli/memory.h"
#include "selkie/private/census.h"

#include <stdlib.h>
#include <string.h>

enum { CALLED_JOBS_MAX = 2 * JOBS_MAX };

struct called_job {
    char stem[JOB_KEY_SIZE]; /* of the job's keys, which is shorter than most names may be */
    struct job_calls calls;
};

/* ---- Eligible machines ---- */

struct job_filter {
    const selkie_node *node;
    const char *name, *among;
};

static bool is_eligible(const struct job_filter *filter, const struct selkie_node_member *member) {
    struct selkie_credential_info info;
    struct error ignored;
    if (!selkie_node_can_own_jobs(filter->node, member, filter->among)) {
        return false;
    }
    const bool has_certificate =
        selkie_node_find_credential(filter->node, &member->address, &info) && info.name[0] != '\0';
    return !has_certificate || rights_require(info.rights, "job:", filter->name, &ignored);
}

/* A member whose data never arrived has no tags, so it counts only for jobs without a filter, like a silent seed. */
static bool would_be_eligible(const void *filter, const struct selkie_node_member *member) {
    struct selkie_node_member alive = *member;
    alive.status = SELKIE_MEMBER_ALIVE;
    return is_eligible(filter, &alive);
}

bool job_placement_is_cut_off(const struct jobs *jobs, const char *name, const char *among) {
    const struct job_filter job = {jobs->context->member->node, name, among};
    const struct selkie_census_filter filter = {.scope = SELKIE_CENSUS_JOBS, .awaits = would_be_eligible, .ctx = &job};
    if (selkie_node_is_in_contact(job.node)) {
        return false; /* which spares the pass over all members */
    }
    const struct selkie_census census = selkie_node_census(job.node, &filter);
    if (among != NULL && among[0] != '\0' && census.has_only_silent_seeds) {
        return false; /* the census then counts seeds, and nothing says that they pass the filter */
    }
    return census.contact == SELKIE_CUT_OFF;
}

/* ---- This machine's calls ---- */

static struct called_job *find_called_job(const struct jobs *jobs, const char *name) {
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

static struct job_calls *find_or_add_calls(struct jobs *jobs, const char *name) {
    struct called_job *called = find_called_job(jobs, name);
    if (called != NULL) {
        return &called->calls;
    }
    if (jobs->called_count == CALLED_JOBS_MAX) {
        called = find_least_recently_called(jobs);
    } else {
        jobs->called = memory_for_one_more(jobs->called, jobs->called_count, &jobs->called_capacity, sizeof *called);
        called = &jobs->called[jobs->called_count++];
    }
    *called = (struct called_job){.calls.count = 0};
    job_key(called->stem, name, "");
    return &called->calls;
}

/* A time in the entry would be of its writer's clock, and a wrong clock is one reason why an owner calls late. */
void job_placement_follow_entry(struct jobs *jobs, const struct selkie_kv_entry *entry) {
    if (!job_store_is_definition(entry)) {
        return;
    }
    for (size_t i = 0; i < jobs->called_count; i++) {
        if (strncmp(jobs->called[i].stem, entry->key, JOB_KEY_STEM_LENGTH) == 0) {
            jobs->called[i].calls.stored_ms = job_clock_ms();
        }
    }
}

void job_placement_stop(struct jobs *jobs) {
    free(jobs->called);
    jobs->called = NULL;
    jobs->called_count = 0;
    jobs->called_capacity = 0;
}

/* ---- Stand-ins ---- */

static enum last_machine find_machine(const struct job_filter *filter, const struct selkie_inet *address) {
    struct selkie_node_member member;
    if (!selkie_node_find(filter->node, address, &member) || !is_eligible(filter, &member)) {
        return LAST_MACHINE_GONE;
    }
    return member.is_self ? LAST_MACHINE_SELF : LAST_MACHINE_OTHER;
}

/* `owner` may be NULL. Returns false if the store cannot tell whether the job runs: it is off or not synced, or has no
 * room for the job. */
static bool describe_call(const struct jobs *jobs, const char *name, const struct selkie_inet *owner,
                          struct job_call *call) {
    const struct job_filter filter = {jobs->context->member->node, name, NULL};
    struct job job;
    if (!job_store_find(jobs, name, &job) || !selkie_node_kv_is_synced(filter.node)) {
        return false;
    }
    const struct job_run last = job_store_find_latest(jobs, name, &job.last);
    *call = (struct job_call){.last = last,
                              .is_running = job.claim_count > 0 || job.last.state == JOB_RUNNING,
                              .stored_count = (unsigned)min_u64(job.caller.calls, JOB_MISS_CALLS),
                              .steady_ms = uv_now(jobs->context->loop),
                              .wall_ms = job_clock_ms()};
    call->machine = last.state != JOB_NEVER_RAN ? find_machine(&filter, &last.address) : LAST_MACHINE_NONE;
    call->stored_by = job.caller.calls > 0 ? find_machine(&filter, &job.caller.address) : LAST_MACHINE_NONE;
    if (owner != NULL) {
        const struct selkie_node_member self = own_member(filter.node);
        call->is_owner = selkie_inet_same_address(owner, &self.address);
        call->is_stored_by_owner = job.caller.calls > 0 && selkie_inet_same_address(owner, &job.caller.address);
    }
    return true;
}

bool job_placement_defers(const struct jobs *jobs, const char *name) {
    static const struct job_calls no_calls;
    const struct selkie_node_member self = own_member(jobs->context->member->node);
    struct job_call call;
    if (!describe_call(jobs, name, &self.address, &call)) {
        return false;
    }
    const struct called_job *called = find_called_job(jobs, name);
    return stand_in_keeps_job(called != NULL ? &called->calls : &no_calls, &call);
}

bool job_placement_note_call(struct jobs *jobs, const char *name, const struct selkie_inet *owner,
                             struct job_stand_in *stand_in) {
    struct job_call call;
    const bool is_unrecorded = owner != NULL && selkie_node_kv_is_off_at(jobs->context->member->node, owner);
    if (is_unrecorded || !describe_call(jobs, name, owner, &call)) {
        return false;
    }
    const struct job_filter filter = {jobs->context->member->node, name, NULL};
    const struct selkie_node_member self = own_member(filter.node);
    const bool may_stand_in = owner != NULL && !call.is_owner && is_eligible(&filter, &self);
    struct job_calls *calls = find_or_add_calls(jobs, name);
    const bool stands_in = may_stand_in && stand_in_is_needed(calls, &call);
    if (stands_in) {
        memcpy(stand_in->last_id, call.last.id, sizeof stand_in->last_id);
        stand_in->wait_ms = stand_in_wait_ms(calls, &call);
    }
    if (job_calls_add(calls, &call)) {
        struct job_caller caller = {.address = self.address, .calls = calls->count};
        memcpy(caller.last_id, calls->run_id, sizeof caller.last_id);
        job_store_set_caller(jobs, name, &caller);
    }
    return stands_in;
}
