/* Compares whom an agent has forgotten with the settings; check_forgetting.h states the invariants. */
#include "check_forgetting.h"

#include <string.h>

#include "check_truth.h"
#include "node_swarm/inside.h"
#include "selkie/private/members.h"

#define PROVEN_US SELKIE_MS(2600) /* by an answer: two probe periods on a slow clock, and the time between samples */
#define SAMPLE_US SELKIE_MS(500)
#define LATE_US SELKIE_S(10)
#define CATALOG_LAG_US SELKIE_S(3) /* it waits 2 s for newly signed data */

enum { DRIFT_DIVISOR = 30 };
enum { SAMPLES_PER_VISITOR = 10 }; /* there are many former visitors, and they hardly change */

/* A member as the engine and the node show it. */
struct subject {
    struct selkie_inet address;
    unsigned number;
    bool is_active, is_marked_as_left, is_revoked;
    bool is_listed;
    struct selkie_node_member listed;
};

static bool next_subject(const struct process *process, struct selkie_cursor *cursor, struct subject *subject) {
    struct selkie_member member = {.struct_size = sizeof member};
    const bool skips_former_visitors = process->guest->forgetting.sample_count % SAMPLES_PER_VISITOR != 0;
    do {
        if (!selkie_next(selkie_node_engine(process->node), cursor, &member)) {
            return false;
        }
        memcpy(&subject->address, member.identity, sizeof subject->address);
        subject->is_active = member.state != SELKIE_DOWN;
    } while (skips_former_visitors && !subject->is_active && is_visitor(&subject->address));
    subject->number = member_number(&subject->address);
    subject->is_marked_as_left = !subject->is_active && (member.flags & SELKIE_LEFT) != 0;
    subject->is_revoked = inside_is_revoked(process->node, member.slot);
    subject->is_listed =
        selkie_node_find(process->node, &subject->address, &subject->listed) && !subject->listed.is_self;
    return true;
}

static bool has_data(const struct subject *subject) {
    return subject->is_listed && subject->listed.name[0] != '\0';
}

static bool is_forgotten(const struct subject *subject) {
    return subject->is_listed && subject->listed.status == SELKIE_MEMBER_LEFT && !subject->is_marked_as_left &&
           !subject->is_revoked;
}

/* Returns 0 if the settings of the member do not let it be forgotten. */
static uint64_t setting_of(const struct world *world, unsigned number) {
    const struct disposal *disposal = aged_disposal(world, number);
    return disposal->is_voter ? 0 : disposal->forget_after_us;
}

/* ---- Contact ---- */

static bool has_peer_just_left(const struct process *process) {
    const struct forgetting_view *view = &process->guest->forgetting;
    struct subject subject;
    for (struct selkie_cursor cursor = {0}; next_subject(process, &cursor, &subject);) {
        const struct observed *observed = &view->members[subject.number];
        if (subject.is_marked_as_left && observed->was_active && observed->active_us == view->sampled_us) {
            return true;
        }
    }
    return false;
}

static void note_contact(struct process *process) {
    struct forgetting_view *view = &process->guest->forgetting;
    const uint64_t now_us = process->world->now_us;
    struct selkie_stats stats;
    selkie_get_stats(selkie_node_engine(process->node), &stats);
    const uint64_t answer_count = stats.probes_acked + stats.probes_forwarded;
    const uint64_t remote_answer_count = selkie_node_remote_answer_count(process->node);
    const bool is_alone = !selkie_node_is_in_contact(process->node);
    const bool was_left_alone = view->is_left_alone;
    view->is_left_alone = is_alone && (was_left_alone || has_peer_just_left(process));

    /* The last peer may have answered and then left since the previous sample. That answer counts too (P31.63). */
    if (!was_left_alone && answer_count != view->answer_count) {
        view->unconfirmed_us += smaller(now_us - view->answered_us, PROVEN_US);
        view->answered_us = now_us;
    } else if (was_left_alone || view->is_left_alone) {
        view->contact_us += now_us - view->sampled_us;
    }
    if (remote_answer_count != view->remote_answer_count) {
        view->contact_us += view->unconfirmed_us;
    }
    if (remote_answer_count != view->remote_answer_count || is_alone) {
        view->unconfirmed_us = 0;
    }
    view->remote_answer_count = remote_answer_count;
    view->answer_count = answer_count;
    view->sampled_us = now_us;
}

static void note_subject(struct process *process, const struct subject *subject) {
    struct world *world = process->world;
    struct forgetting_view *view = &process->guest->forgetting;
    struct observed *observed = &view->members[subject->number];
    if (!has_data(subject) || members_is_live(subject->listed.status)) {
        observed->down_since_us = 0;
    } else if (observed->down_since_us == 0) {
        observed->down_since_us = world->now_us;
    }
    if (!subject->is_active) {
        return;
    }
    observed->was_active = true;
    observed->gone_since_us = 0;
    observed->active_us = world->now_us;
    observed->contact_us = view->contact_us;
    if (has_data(subject)) {
        view->longest_us = larger(view->longest_us, setting_of(world, subject->number));
    }
    bool *has_forgotten = &site_of(process)->has_forgotten[subject->number];
    if (*has_forgotten && has_data(subject) && subject->listed.status == SELKIE_MEMBER_ALIVE) {
        count(world, SAW_FORGOTTEN_RETURN);
        *has_forgotten = false;
    }
}

/* ---- Who is forgotten ---- */

/* Without data, the node may still have the member's own time from its snapshot. The samples miss some visitors, so the
 * node may have seen a longer time, or the only one. Returns 0 if the member must not be forgotten. */
static uint64_t find_shortest_time(const struct process *process, const struct subject *subject) {
    const uint64_t own_us = setting_of(process->world, subject->number);
    if (has_data(subject) || !process->world->guest->aged.has_setting) {
        return own_us;
    }
    const uint64_t longest_us = larger(process->guest->forgetting.earlier_longest_us, 1);
    return own_us != 0 ? smaller(own_us, longest_us) : longest_us;
}

static void check_forgotten(struct process *process, const struct subject *subject, uint64_t time_us) {
    struct world *world = process->world;
    const struct forgetting_view *view = &process->guest->forgetting;
    const struct observed *observed = &view->members[subject->number];
    const char *name = aged_member_name(world, subject->number);
    count_check(world, ONLY_DISPOSABLE_FORGOTTEN);
    if (time_us == 0) {
        violate(world, ONLY_DISPOSABLE_FORGOTTEN, NO_SUBJECTS, "%s has forgotten %s", process->name, name);
    }

    const uint64_t contact_us = view->contact_us - observed->contact_us + SAMPLE_US;
    const bool is_local =
        is_worker(&subject->address) && network_address(&subject->address) == process->machine->address;
    const uint64_t down_us = is_local ? world->now_us - observed->active_us : contact_us;
    const uint64_t age_us = smaller(down_us, world->now_us - process->kv.created_us); /* no contact before that */
    count_check(world, NEVER_FORGOTTEN_EARLY);
    if (age_us + age_us / DRIFT_DIVISOR < time_us) {
        violate(world, NEVER_FORGOTTEN_EARLY, NO_SUBJECTS, "%s has forgotten %s after %.1f s of contact, not %.0f s",
                process->name, name, seconds(age_us), seconds(time_us));
    }
    if (is_worker(&subject->address)) {
        count(world, SAW_FORGOTTEN_WORKER);
        return;
    }
    count(world, has_data(subject) ? SAW_FORGOTTEN : SAW_FORGOTTEN_WITHOUT_DATA);
    site_of(process)->has_forgotten[subject->number] = true;
}

static void check_if_newly_forgotten(struct process *process, const struct subject *subject) {
    struct observed *observed = &process->guest->forgetting.members[subject->number];
    if (is_forgotten(subject) && !observed->is_forgotten) {
        check_forgotten(process, subject, find_shortest_time(process, subject));
    }
    observed->is_forgotten = is_forgotten(subject);
}

void forgetting_check_last_moment(struct process *process) {
    struct subject subject;
    if (process->guest->forgetting.sample_count == 0) {
        return; /* the run is not aged, its past is not over, or the process has only just started */
    }
    note_contact(process);
    process->guest->forgetting.sample_count = SAMPLES_PER_VISITOR; /* so that this includes the former visitors */
    for (struct selkie_cursor cursor = {0}; next_subject(process, &cursor, &subject);) {
        check_if_newly_forgotten(process, &subject);
    }
}

bool forgetting_has_forgotten(const struct process *reader, unsigned machine) {
    return site_of(reader)->has_forgotten[reader->world->machines[machine].address];
}

/* ---- Who is not ---- */

/* A probe that gets no answer raises the local health score. */
static bool had_contact_since(struct process *process, uint64_t since_us) {
    FOR_EACH_PROCESS(process->world, other) {
        if (other != process && truth_has_working_path(process, other, since_us)) {
            return process->guest->slowed_us < since_us && process->guest->unanswered_us < since_us;
        }
    }
    return false;
}

static void check_remembered(struct process *process, const struct subject *subject) {
    struct world *world = process->world;
    const uint64_t down_us = process->guest->forgetting.members[subject->number].down_since_us;
    const uint64_t time_us = setting_of(world, subject->number);
    const uint64_t due_after_us = time_us + time_us / DRIFT_DIVISOR + LATE_US;
    if (time_us == 0 || down_us == 0 || world->now_us < down_us + due_after_us ||
        !had_contact_since(process, world->now_us - due_after_us)) {
        return;
    }
    count_check(world, FORGOTTEN_IN_TIME);
    if (subject->listed.status == SELKIE_MEMBER_FAILED ||
        selkie_node_is_expected_back(process->node, &subject->address, NULL)) {
        violate(world, FORGOTTEN_IN_TIME, NO_SUBJECTS, "%s has not forgotten %s, which has been down for %.0f s",
                process->name, aged_member_name(world, subject->number), seconds(world->now_us - down_us));
    }
}

static void check_catalog(struct process *process) {
    struct world *world = process->world;
    const struct catalog_members members = catalog_view(process->guest->catalog)->members;
    for (size_t i = 0; i < members.count && !process->is_leaving; i++) {
        const struct catalog_member *member = members.items[i];
        struct observed *observed = &process->guest->forgetting.members[member_number(&member->address)];
        struct selkie_node_member listed;
        const bool is_left =
            selkie_node_find(process->node, &member->address, &listed) && listed.status == SELKIE_MEMBER_LEFT;
        if (!is_left) {
            observed->gone_since_us = 0;
        } else if (observed->gone_since_us == 0) {
            observed->gone_since_us = world->now_us;
        } else if (world->now_us > larger(observed->gone_since_us, kv_undisturbed_since(process)) + CATALOG_LAG_US) {
            violate(world, FORGOTTEN_IN_TIME, NO_SUBJECTS, "the catalog of %s still has %s", process->name,
                    member->name);
        }
    }
}

/* ---- The protocol ---- */

static void check_local(struct process *process, const struct subject *subject) {
    struct world *world = process->world;
    const struct machine *machine = world->network.machine_at[subject->number];
    const bool has_left = world->guest->sites[machine->index].has_left || machine->declared_left_us != 0 ||
                          (machine->process != NULL && machine->process->is_leaving);
    if (has_left || machine->address != subject->number || subject->is_revoked) {
        return;
    }
    const struct reported_member *reported = &process->members.reported[subject->number];
    const bool may_have_been_revoked = process->distrusted_us != 0;
    const bool is_reported = reported->is_listed && reported->status == SELKIE_MEMBER_LEFT && !may_have_been_revoked;
    count_check(world, FORGETTING_IS_LOCAL);
    if (subject->is_marked_as_left || is_reported) {
        violate(world, FORGETTING_IS_LOCAL, NO_SUBJECTS, "%s %s %s as left, which has never left", process->name,
                subject->is_marked_as_left ? "marks" : "reports", machine->name);
    }
}

void forgetting_check_process(struct process *process) {
    struct subject subject;
    struct forgetting_view *view = &process->guest->forgetting;
    view->sample_count++;
    note_contact(process);
    for (struct selkie_cursor cursor = {0}; next_subject(process, &cursor, &subject);) {
        note_subject(process, &subject);
        check_if_newly_forgotten(process, &subject);
        check_remembered(process, &subject);
        if (!subject.is_active && subject.number < ADDRESSES_MAX) {
            check_local(process, &subject);
        }
    }
    check_catalog(process);
    if (view->sample_count % SAMPLES_PER_VISITOR == 0) {
        view->earlier_longest_us = view->longest_us;
    }
}
