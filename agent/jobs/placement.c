#include "agent/jobs/placement.h"

#include "agent/base/alone.h"
#include "agent/base/own_member.h"
#include "agent/base/rights.h"
#include "agent/jobs/job_store.h"
#include "agent/jobs/jobs.h"
#include "base/minmax.h"

#include <string.h>

/* ---- Eligible machines ---- */

bool job_is_eligible(const struct jobs *jobs, const struct job_filter *job, const struct selkie_node_member *member) {
    struct selkie_credential_info info;
    struct error ignored;
    if (!selkie_node_can_own_jobs(jobs_node(jobs), member, job->among)) {
        return false;
    }
    const bool has_certificate =
        selkie_node_find_credential(jobs_node(jobs), &member->address, &info) && info.name[0] != '\0';
    return !has_certificate || rights_require(info.rights, "job:", job->name, &ignored);
}

/* A member whose data never arrived may pass any filter, like a silent seed. */
static bool may_be_eligible(const struct jobs *jobs, const struct job_filter *job,
                            const struct selkie_node_member *member) {
    struct selkie_node_member alive = *member;
    alive.status = SELKIE_MEMBER_ALIVE;
    return member->name[0] == '\0' || job_is_eligible(jobs, job, &alive);
}

struct census_question {
    const struct jobs *jobs;
    const struct job_filter *job;
    struct job_reach reach;
};

static bool is_awaited(const void *context, const struct selkie_node_member *member) {
    const struct census_question *question = context;
    return may_be_eligible(question->jobs, question->job, member);
}

static bool is_reached(const void *context, const struct selkie_inet *address) {
    const struct job_reach *reach = &((const struct census_question *)context)->reach;
    return reach->has == NULL || reach->has(reach->context, address);
}

struct selkie_census job_placement_census(const struct jobs *jobs, const struct job_filter *job,
                                          struct job_reach reach) {
    const struct census_question question = {jobs, job, reach};
    const struct selkie_census_filter filter = {
        .scope = SELKIE_CENSUS_JOBS, .awaits = is_awaited, .reaches = is_reached, .ctx = &question};
    return selkie_node_census(jobs_node(jobs), &filter);
}

bool job_has_silent_seeds(const struct jobs *jobs) {
    if (selkie_node_is_in_contact(jobs_node(jobs))) {
        return false; /* which spares the pass over all members */
    }
    const struct selkie_census census = selkie_node_census(jobs_node(jobs), NULL);
    return census.expects_machine && !census.has_met_machine;
}

/* ---- The owner ---- */

static enum job_owner classify_owner(const struct jobs *jobs, const struct selkie_inet *owner) {
    const struct selkie_inet self = own_address(jobs_node(jobs));
    if (selkie_inet_same_address(owner, &self)) {
        return JOB_OWNER_SELF;
    }
    return job_owner_lacks_data(jobs, owner) ? JOB_OWNER_PROVISIONAL : JOB_OWNER_OTHER;
}

/* If the node has a name for the member, then it has the data of the member's previous run, and decides by that. */
bool job_owner_lacks_data(const struct jobs *jobs, const struct selkie_inet *owner) {
    const struct selkie_row row = selkie_node_row(jobs_node(jobs), owner);
    return row.is_listed && !row.has_name && !row.has_data;
}

static void view_owner(const struct jobs *jobs, const struct job_filter *job, struct job_view *view) {
    const selkie_node *node = jobs_node(jobs);
    const struct selkie_node_member self = own_member(node);
    view->is_eligible = job_is_eligible(jobs, job, &self);
    if (selkie_node_get_state(node) == SELKIE_NODE_STATE_JOINING || jobs->context->is_leaving) {
        view->owner = JOB_OWNER_UNKNOWN; /* an agent that knows no other would own every job */
        return;
    }
    const size_t count = selkie_node_job_owners(node, job->key, strlen(job->key), job->among, &view->owner_identity, 1,
                                                &view->eligible_count);
    view->owner = count > 0 ? classify_owner(jobs, &view->owner_identity) : JOB_OWNER_NONE;
}

/* ---- The store ---- */

/* A store that only waits for its seeds has the runs of all live machines. An agent that is alone is synced only after a
 * long wait, and has nobody to learn from. */
static enum job_store_state find_store_state(const struct jobs *jobs) {
    struct error ignored;
    if (!kv_is_on(jobs->store) || !kv_can_confirm(jobs->store, &ignored)) {
        return JOB_STORE_OFF;
    }
    if (selkie_node_kv_is_synced(jobs_node(jobs)) || agent_has_nobody_to_await(jobs->context)) {
        return JOB_STORE_READY;
    }
    const struct selkie_kv_status status = kv_status_of(jobs->store);
    return status.waits_for_seeds && status.links > 0 ? JOB_STORE_READY : JOB_STORE_CATCHING_UP;
}

/* Sets *member, unless the machine is gone. A machine without a store cannot stand in. */
static enum last_machine find_machine(const struct jobs *jobs, const struct job_filter *job,
                                      const struct selkie_inet *address, struct selkie_node_member *member) {
    if (!selkie_node_find(jobs_node(jobs), address, member) || !job_is_eligible(jobs, job, member) ||
        selkie_node_kv_is_off_at(jobs_node(jobs), address)) {
        return LAST_MACHINE_GONE;
    }
    return member->is_self ? LAST_MACHINE_SELF : LAST_MACHINE_OTHER;
}

static void view_last_run(const struct jobs *jobs, const struct job_filter *job, struct job_view *view) {
    const struct selkie_inet self = own_address(jobs_node(jobs));
    const struct selkie_inet *address = &view->history.last.address;
    struct selkie_node_member member = {.struct_size = sizeof member};
    view->history.machine = find_machine(jobs, job, address, &member);
    view->last_identity = member.address;
    view->is_last_run_ours = selkie_inet_same_address(address, &self);
    view->is_last_run_foreign = view->history.last.filter != job_filter_hash(job->among);
}

static void view_history(const struct jobs *jobs, const struct job_filter *job, struct job_view *view) {
    struct selkie_node_member ignored;
    struct job stored;
    const bool has_owner = view->owner == JOB_OWNER_SELF || view->owner == JOB_OWNER_OTHER;
    const bool is_known = job_store_find(jobs, job->name, &stored);
    view->is_unrecorded =
        view->owner == JOB_OWNER_OTHER && selkie_node_kv_is_off_at(jobs_node(jobs), &view->owner_identity);
    view->has_history = is_known && view->store != JOB_STORE_OFF && !view->is_unrecorded;
    view->history = (struct job_history){.last = stored.latest,
                                         .is_running = stored.claim_count > 0 || stored.last.state == JOB_RUNNING,
                                         .is_owner = view->owner == JOB_OWNER_SELF,
                                         .stored_count = (unsigned)min_u64(stored.caller.calls, JOB_MISS_CALLS),
                                         .steady_ms = view->steady_ms,
                                         .wall_ms = view->wall_ms};
    if (stored.latest.state != JOB_NEVER_RAN) {
        view_last_run(jobs, job, view);
    }
    if (stored.caller.calls > 0) {
        const struct job_filter any_machine = {.key = job->key, .name = job->name};
        view->history.stored_by = find_machine(jobs, &any_machine, &stored.caller.address, &ignored);
        view->history.is_stored_by_owner =
            has_owner && selkie_inet_same_address(&view->owner_identity, &stored.caller.address);
    }
}

struct job_view job_placement_view(const struct jobs *jobs, const struct job_filter *job) {
    struct job_view view = {.steady_ms = selkie_node_now(jobs_node(jobs)) / 1000,
                            .wall_ms = job_clock_ms(),
                            .store = find_store_state(jobs)};
    view_owner(jobs, job, &view);
    view_history(jobs, job, &view);
    return view;
}
