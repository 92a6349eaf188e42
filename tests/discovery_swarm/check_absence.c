/* Compares the answers of an agent with what the operator did; check_absence.h states the invariants. */
#include "check_absence.h"

#include "check_keeping.h"
#include "check_readers.h"
#include "check_truth.h"
#include "takeovers.h"

#define FAILED_AFTER_US SELKIE_S(5) /* the default */
#define OUT_US SELKIE_MS(3500)
#define SUSPECT_AT_LATEST_US SELKIE_MS(4500) /* with the exception probe-order */
#define FAILED_AT_LATEST_US SELKIE_S(10) /* plus failed-after. That exception ends then, however slow the probes are */
#define REVIEW_US SELKIE_MS(150)         /* the catalog looks at its suspects every 100 ms */
#define WITH_WORKERS_US SELKIE_S(3)      /* the probe of an agent may follow that of its worker (P45.9) */
#define CALM_US SELKIE_S(20)
#define UNANSWERED_US SELKIE_MS(2900) /* three probe periods on a fast clock */
#define DOUBT_US SELKIE_S(10)         /* after that, the agent does not trust its suspicions */
#define DEAD_US SELKIE_S(30)
#define UNTROUBLED_US SELKIE_S(60)
#define RESTARTED_US SELKIE_S(35)
#define DETECTED_US SELKIE_S(15) /* until a dead member has failed everywhere, with the longest failed-after */
#define TRUSTED_US HOURS(24)

/* ---- What the operator knows ---- */

static const struct history *history_of(const struct world *world, unsigned machine) {
    return &world->guest->episode.histories[machine];
}

static bool is_cut(const struct world *world, unsigned one, unsigned other) {
    const struct episode *episode = &world->guest->episode;
    return episode->cut_us != NEVER && ((episode->sides[0] >> one) & 1) != ((episode->sides[0] >> other) & 1);
}

static bool is_alone_in_cut(const struct process *reader) {
    const struct episode *episode = &reader->world->guest->episode;
    return episode->cut_us != NEVER && episode->sides[0] == bit(reader->machine->index);
}

static bool reaches(const struct process *reader, unsigned machine) {
    return reader->world->machines[machine].process != NULL && !is_cut(reader->world, reader->machine->index, machine);
}

/* Returns since when the reader cannot reach the machine. */
static uint64_t unreachable_since(const struct process *reader, unsigned machine) {
    const struct world *world = reader->world;
    if (is_cut(world, reader->machine->index, machine) && !world->machines[machine].is_lost) {
        return smaller(world->guest->episode.cut_us, history_of(world, machine)->first_stopped_us);
    }
    return world->guest->sites[machine].stopped_us;
}

static bool has_gone_with(const struct process *reader, unsigned machine, unsigned other) {
    return other != machine && !reaches(reader, other) &&
           unreachable_since(reader, other) == unreachable_since(reader, machine);
}

static bool has_failed_alone(const struct process *reader, unsigned machine) {
    for (unsigned i = 0; i < reader->world->plan->machine_count; i++) {
        if (has_gone_with(reader, machine, i)) {
            return false;
        }
    }
    return true;
}

/* An agent that is killed loses what it has not stored yet. */
static bool has_missed(const struct process *reader, uint64_t at_us) {
    const uint64_t stopped_us = history_of(reader->world, reader->machine->index)->first_stopped_us;
    return at_us + ABSENCE_STORED_US > stopped_us && at_us < reader->started_us;
}

/* A machine that has moved can be failed at one address, and alive at another. */
static bool is_reported_as_failed(const struct process *reader, const struct machine *machine) {
    bool has_failed = false;
    for (unsigned address = 0; address < ADDRESSES_MAX; address++) {
        const struct reported_member *member = &reader->members.reported[address];
        if (reader->world->network.machine_at[address] != machine || !member->is_listed) {
            continue;
        }
        if (member->status != SELKIE_MEMBER_FAILED) {
            return false;
        }
        has_failed = true;
    }
    return has_failed;
}

static bool may_have_replaced(const struct process *reader, unsigned machine, enum service service) {
    const struct selkie_inet address = network_inet(reader->world, reader->world->machines[machine].address);
    return takeovers_may_have_replaced(reader, &address, service);
}

/* ---- The exception failed-first ---- */

static uint64_t failed_after_us(const struct process *reader) {
    const uint64_t chosen_us = plan_failed_after_us(reader->world->plan, reader->machine->index);
    return chosen_us != 0 ? chosen_us : FAILED_AFTER_US;
}

static void note_failures(const struct process *reader) {
    struct world *world = reader->world;
    struct history *history = &world->guest->episode.histories[reader->machine->index];
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        if (!reaches(reader, i) && is_reported_as_failed(reader, &world->machines[i])) {
            history->saw_failure_us[i] = smaller(history->saw_failure_us[i], world->now_us);
        }
    }
}

/* Returns true if the reader has seen another member fail that went with this one, and cannot have lost that. */
static bool knows_of_second_failure(const struct process *reader, unsigned machine) {
    const struct history *history = history_of(reader->world, reader->machine->index);
    for (unsigned i = 0; i < reader->world->plan->machine_count; i++) {
        const uint64_t seen_us = history->saw_failure_us[i];
        if (seen_us != NEVER && has_gone_with(reader, machine, i) &&
            seen_us + ABSENCE_STORED_US <= history->first_stopped_us) {
            return true;
        }
    }
    return false;
}

/* Members are probed one by one, so one of those that went together can fail before the next is suspect. That can
 * happen to only one of them, so the first that needs the exception gets it, until the next has failed too. An
 * agent that is alone gets no answers, which is a sign of a cut without a second failure. */
static bool claim_failed_first(const struct process *reader, unsigned machine) {
    uint64_t *excused = &reader->world->guest->episode.histories[reader->machine->index].failed_first;
    if (knows_of_second_failure(reader, machine)) {
        return false;
    }
    if ((*excused & bit(machine)) != 0) {
        return true;
    }
    if (has_failed_alone(reader, machine) || is_alone_in_cut(reader)) {
        return false;
    }
    for (unsigned i = 0; i < reader->world->plan->machine_count; i++) {
        if ((*excused & bit(i)) != 0 && has_gone_with(reader, machine, i)) {
            return false;
        }
    }
    *excused |= bit(machine);
    return true;
}

/* ---- The crashed are out ---- */

bool absence_was_only_fault_since(const struct process *reader, const struct machine *crashed, uint64_t since_us) {
    struct world *world = reader->world;
    if (world->guest->sites[crashed->index].troubled_us > since_us) {
        return false;
    }
    for (const struct machine *other = world->machines; other < world->machines + world->plan->machine_count; other++) {
        if (other == crashed) {
            continue;
        }
        if (other->process == NULL || !network_was_reliable_since(world, other->address, crashed->address, since_us)) {
            return false;
        }
        FOR_EACH_PROCESS(world, peer) {
            if (!truth_has_working_path(peer, other->process, since_us)) {
                return false;
            }
        }
    }
    return true;
}

static void note_answered_probes(struct process *reader) {
    struct guest_process *agent = reader->guest;
    struct selkie_stats stats;
    selkie_get_stats(selkie_node_engine(reader->node), &stats);
    if (reader->world->now_us >= agent->answered_after_us + UNANSWERED_US) {
        agent->unanswered_us = reader->world->now_us;
    }
    if (stats.probes_acked != agent->answer_count) {
        agent->answered_after_us = agent->counted_us;
    }
    if (selkie_awareness(selkie_node_engine(reader->node)) > 0) {
        agent->slowed_us = reader->world->now_us;
    }
    agent->answer_count = stats.probes_acked;
    agent->counted_us = reader->world->now_us;
}

static bool is_pair(const struct world *world) {
    return world->plan->machine_count == 2;
}

/* The engine probes in random order. So it can be late to probe the crashed member, or another that answers. */
static bool is_probe_late(const struct process *reader, const struct selkie_inet *address) {
    struct selkie_node_member member;
    if (!selkie_node_find(reader->node, address, &member) || member.status != SELKIE_MEMBER_SUSPECT) {
        return true;
    }
    const uint64_t suspect_for_us = selkie_node_now(reader->node) - member.since_us;
    const bool has_answer_since = reader->guest->answered_after_us + suspect_for_us > reader->world->now_us;
    const bool awaits_answer = !has_answer_since && !is_pair(reader->world);
    return suspect_for_us < failed_after_us(reader) / 5 + REVIEW_US || awaits_answer;
}

/* A fault raises the local health score for up to a minute, and that agent may be the crashed member's neighbour. */
static bool has_probed_slowly_since(struct world *world, uint64_t since_us) {
    FOR_EACH_PROCESS(world, prober) {
        if (prober->guest->slowed_us + SELKIE_S(1) > since_us) {
            return true;
        }
    }
    return false;
}

static bool does_probe_order_excuse(const struct process *reader, const struct selkie_inet *address,
                                    const struct site *crashed) {
    struct world *world = reader->world;
    const uint64_t crashed_us = crashed->stopped_us;
    const uint64_t probed_from_us = crashed_us + (crashed->lost_workers > 0 ? WITH_WORKERS_US : 0);
    if (world->now_us >= probed_from_us + FAILED_AT_LATEST_US + failed_after_us(reader)) {
        return false;
    }
    if (reader->guest->unanswered_us + DOUBT_US > crashed_us && !is_pair(world)) {
        return true; /* probes that are slow, or go to the crashed member, look like a cut */
    }
    const uint64_t unresponsive_after_us = larger(failed_after_us(reader), FAILED_AFTER_US) / 5;
    const bool is_overdue = world->now_us >= probed_from_us + SUSPECT_AT_LATEST_US + unresponsive_after_us &&
                            !has_probed_slowly_since(world, crashed_us);
    return !is_overdue && is_probe_late(reader, address);
}

static void check_crashed_are_out(struct process *reader) {
    struct world *world = reader->world;
    for (const struct machine *dead = world->machines; dead < world->machines + world->plan->machine_count; dead++) {
        const uint64_t crashed_us = world->guest->sites[dead->index].stopped_us;
        const bool is_due = dead->process == NULL && crashed_us >= CALM_US && world->now_us >= crashed_us + OUT_US;
        if (!is_due || !absence_was_only_fault_since(reader, dead, crashed_us - CALM_US)) {
            continue;
        }
        const struct selkie_inet address = network_inet(world, dead->address);
        const struct catalog_member *member = catalog_find_member(reader->guest->catalog, &address);
        count_check(world, CRASHED_ARE_OUT);
        if (member == NULL || member->is_failed || member->is_unresponsive) {
            continue;
        }
        if (does_probe_order_excuse(reader, &address, &world->guest->sites[dead->index])) {
            count(world, EXCUSE_PROBE_ORDER);
        } else {
            violate(world, CRASHED_ARE_OUT, NO_SUBJECTS, "%s has %s in rotation %.2f s after its crash", reader->name,
                    dead->name, seconds(world->now_us - crashed_us));
        }
    }
}

/* ---- A strict service is never kept ---- */

static void check_strict_service(struct process *reader) {
    struct world *world = reader->world;
    for (const struct machine *other = world->machines; other < world->machines + world->plan->machine_count; other++) {
        if (other == reader->machine || !is_reported_as_failed(reader, other)) {
            continue;
        }
        count_check(world, STRICT_IS_NEVER_KEPT);
        if (readers_answer(reader, DB)->endpoints[other->index] != 0) {
            violate(world, STRICT_IS_NEVER_KEPT, NO_SUBJECTS, "%s offers db of %s, which has failed", reader->name,
                    other->name);
        }
    }
}

/* ---- The dead leave ---- */

/* Then most probes of each agent get no answer, as if it were cut off itself. */
static bool have_most_just_died(const struct world *world, uint64_t since_us) {
    unsigned died = 0, running = 0;
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        if (world->machines[i].process != NULL) {
            running++;
        } else if (world->guest->sites[i].stopped_us >= since_us) {
            died++;
        }
    }
    return died > running;
}

/* An agent that is alone cannot tell that it is not the one that is cut off. */
static bool was_untroubled_since(const struct process *reader, uint64_t since_us) {
    const struct world *world = reader->world;
    bool has_neighbour = false;
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        if (!network_was_reliable_since(world, reader->machine->address, world->machines[i].address, since_us)) {
            return false;
        }
        const struct process *other = world->machines[i].process;
        if (other != reader && truth_has_working_path(reader, other, since_us)) {
            has_neighbour = true;
        }
    }
    return has_neighbour && !have_most_just_died(world, since_us) && truth_has_working_path(reader, reader, since_us);
}

/* Returns a set of services. */
static uint64_t find_reachable_services(const struct process *reader, uint64_t since_us) {
    uint64_t services = 0;
    FOR_EACH_PROCESS(reader->world, owner) {
        if (!truth_has_working_path(reader, owner, since_us)) {
            continue;
        }
        for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
            const struct intent *intent = &site_of(owner)->intents[slot];
            if (intent->passing_since_us <= since_us && (has_store(reader) || intent->in_data_since_us <= since_us)) {
                services |= bit(slots[slot].service);
            }
        }
    }
    return services;
}

static void check_dead_member(struct process *reader, const struct machine *dead, uint64_t since_us) {
    const struct site *site = &reader->world->guest->sites[dead->index];
    const uint64_t services = find_reachable_services(reader, since_us);
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        const enum service service = slots[slot].service;
        if ((site->slots & bit(slot)) == 0 || (services & bit(service)) == 0) {
            continue;
        }
        count_check(reader->world, DEAD_LEAVE);
        if (readers_answer(reader, service)->endpoints[dead->index] != 0) {
            violate(reader->world, DEAD_LEAVE, NO_SUBJECTS, "%s offers %s of %s, which has been dead for %.0f s",
                    reader->name, service_names[service], dead->name,
                    seconds(reader->world->now_us - site->stopped_us));
        }
    }
}

static void check_dead_leave(struct process *reader) {
    const struct world *world = reader->world;
    if (world->now_us < UNTROUBLED_US) {
        return;
    }
    for (const struct machine *dead = world->machines; dead < world->machines + world->plan->machine_count; dead++) {
        const bool is_dead =
            dead->process == NULL && world->guest->sites[dead->index].stopped_us + DEAD_US <= world->now_us;
        if (is_dead && was_untroubled_since(reader, world->now_us - UNTROUBLED_US)) {
            check_dead_member(reader, dead, world->now_us - DEAD_US);
        }
    }
}

/* The visitors left, were forgotten, or failed over an hour before the faults began. */
static void check_visitors_are_gone(struct process *reader) {
    const struct catalog_members members = catalog_view(reader->guest->catalog)->members;
    for (size_t i = 0; i < members.count && reader->world->guest->aged.is_past_over; i++) {
        const struct catalog_member *member = members.items[i];
        if (is_visitor(&member->address) && member->instances.count > 0 &&
            (!member->is_failed || keeping_has_kept_instance(reader, member))) {
            violate(reader->world, DEAD_LEAVE, NO_SUBJECTS, "%s may offer the visitor %s", reader->name, member->name);
        }
    }
}

/* ---- Nothing returns ---- */

static void note_contacts(struct process *witness) {
    const struct world *world = witness->world;
    const uint64_t since_us = world->now_us - ABSENCE_SPREAD_US;
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        const struct process *owner = world->machines[i].process;
        const uint64_t left_us = history_of(world, i)->left_us;
        if (owner != NULL && witness->started_us <= since_us && truth_has_working_path(witness, owner, since_us)) {
            witness->guest->contact_us[i] = since_us;
        } else if (left_us <= since_us && witness->guest->contact_us[i] + 2 * ABSENCE_SPREAD_US >= left_us) {
            witness->guest->contact_us[i] = left_us;
        }
    }
}

/* Returns the time up to which all members that the reader reaches have seen what a machine did, or 0. */
static uint64_t find_witnessed_until(const struct process *reader, unsigned machine) {
    uint64_t until_us = NEVER;
    FOR_EACH_PROCESS(reader->world, witness) {
        if (witness != reader && reaches(reader, witness->machine->index)) {
            until_us = smaller(until_us, witness->guest->contact_us[machine]);
        }
    }
    return until_us != NEVER ? smaller(until_us, reader->started_us - ABSENCE_SPREAD_US) : 0;
}

/* The twins can share an endpoint, so it is withdrawn only when both are. */
static uint64_t find_withdrawn_since(const struct world *world, unsigned machine, unsigned slot) {
    const struct intent *intents = world->guest->sites[machine].intents;
    uint64_t since_us = 0;
    for (unsigned other = 0; other < SLOT_COUNT; other++) {
        if (slot_port(other, machine, 0) == slot_port(slot, machine, 0)) {
            since_us = larger(since_us, intents[other].withdrawn_since_us);
        }
    }
    return since_us != 0 ? smaller(since_us, history_of(world, machine)->left_us) : NEVER;
}

static void check_nothing_returns(struct process *reader, const struct machine *owner) {
    struct world *world = reader->world;
    const uint64_t witnessed_us = find_witnessed_until(reader, owner->index);
    for (unsigned slot = 0; slot < SLOT_COUNT && witnessed_us != 0; slot++) {
        if ((world->guest->sites[owner->index].slots & bit(slot)) == 0 ||
            find_withdrawn_since(world, owner->index, slot) > witnessed_us) {
            continue;
        }
        const uint64_t endpoints =
            bit(slot_endpoint(slot_port(slot, owner->index, 0))) | bit(slot_endpoint(slot_port(slot, owner->index, 1)));
        count_check(world, NOTHING_RETURNS);
        if ((readers_answer(reader, slots[slot].service)->endpoints[owner->index] & endpoints) != 0) {
            violate(world, NOTHING_RETURNS, NO_SUBJECTS, "%s offers slot %u (%s) of %s, which was withdrawn at %.3f s",
                    reader->name, slot, service_names[slots[slot].service], owner->name,
                    seconds(find_withdrawn_since(world, owner->index, slot)));
        }
    }
}

/* ---- A cut empties nothing ---- */

static void check_cut_member(struct process *reader, const struct machine *owner, enum invariant invariant) {
    struct world *world = reader->world;
    const struct history *history = history_of(world, owner->index);
    const uint64_t cut_us = world->guest->episode.cut_us;
    const bool is_disposable = aged_disposal(world, owner->address)->forget_after_us != 0;
    if (forgetting_has_forgotten(reader, owner->index) || (invariant == TIME_ENDS_NO_CUT && is_disposable)) {
        return;
    }
    const uint64_t heard_until_us = smaller(cut_us, history_of(world, reader->machine->index)->first_stopped_us);
    for (enum service service = 0; service < SERVICE_COUNT; service++) {
        if (service == DB || history->passing_us[service] > heard_until_us - ABSENCE_SPREAD_US) {
            continue;
        }
        count_check(world, invariant);
        const char *denied_by = readers_answer(reader, service)->denied_by;
        if (denied_by != NULL && has_missed(reader, history->changed_before_cut_us)) {
            count(world, EXCUSE_CHANGED);
        } else if (denied_by != NULL && may_have_replaced(reader, owner->index, service)) {
            count(world, EXCUSE_REPLACED);
        } else if (denied_by != NULL && claim_failed_first(reader, owner->index)) {
            count(world, EXCUSE_FAILED_FIRST);
        } else if (denied_by != NULL) {
            violate(world, invariant, NO_SUBJECTS, "on %s (up for %.0f s), %s denies %s of %s after %.0f s",
                    reader->name, seconds(world->now_us - reader->started_us), denied_by, service_names[service],
                    owner->name, seconds(world->now_us - cut_us));
        }
    }
}

static void check_cut(struct process *reader) {
    const struct world *world = reader->world;
    const struct episode *episode = &world->guest->episode;
    if (episode->cut_us == NEVER || !has_store(reader)) {
        return;
    }
    const bool is_long = world->now_us > episode->cut_us + ABSENCE_CUT_US;
    if (is_long && !is_alone_in_cut(reader)) {
        return;
    }
    const uint64_t far = episode->sides[(episode->sides[0] >> reader->machine->index) & 1];
    uint64_t cut_off = 0;
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        if ((far & bit(i)) != 0 && history_of(world, i)->first_stopped_us >= episode->cut_us) {
            cut_off |= bit(i);
        }
    }
    for (unsigned i = 0; i < world->plan->machine_count && __builtin_popcountll(cut_off) >= 2; i++) {
        if ((cut_off & bit(i)) != 0) {
            check_cut_member(reader, &world->machines[i], is_long ? TIME_ENDS_NO_CUT : CUT_EMPTIES_NOTHING);
        }
    }
}

/* ---- A restart changes nothing ---- */

/* A leave is lost if it was behind a cut, or if all that saw it were killed before they had stored it. */
static bool can_know_of_leave(const struct process *reader, unsigned machine) {
    const struct world *world = reader->world;
    const uint64_t left_us = history_of(world, machine)->left_us;
    if (left_us == NEVER ||
        (is_cut(world, reader->machine->index, machine) && left_us >= world->guest->episode.cut_us)) {
        return false;
    }
    FOR_EACH_PROCESS(reader->world, witness) {
        if (reaches(reader, witness->machine->index) && !has_missed(witness, left_us)) {
            return true;
        }
    }
    return false;
}

/* An agent that is alone cannot tell whether its seeds are gone or cut off. */
static bool reaches_most(const struct process *reader) {
    const struct world *world = reader->world;
    unsigned members = 0, reached = 0;
    uint64_t silent_us = NEVER;
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        members += !can_know_of_leave(reader, i);
        reached += reaches(reader, i);
        silent_us = reaches(reader, i) ? silent_us : smaller(silent_us, unreachable_since(reader, i));
    }
    return reached > 1 && 2 * reached > members + workers_count_left_behind(world, silent_us);
}

/* An agent without a store sees fewer instances. */
static struct process *find_neighbour(const struct process *reader) {
    FOR_EACH_PROCESS(reader->world, other) {
        const unsigned index = other->machine->index;
        if (history_of(reader->world, index)->first_stopped_us == NEVER && reaches(reader, index) &&
            has_store(other) == has_store(reader)) {
            return other;
        }
    }
    return NULL;
}

/* Returns the time between the failure of a machine and the nearest other one, as the agent saw them before its first
 * stop, or NEVER. */
static uint64_t gap_between_failures(const struct process *agent, unsigned machine) {
    const struct history *history = history_of(agent->world, agent->machine->index);
    uint64_t gap_us = NEVER;
    for (unsigned i = 0; i < agent->world->plan->machine_count; i++) {
        const uint64_t first_us = smaller(history->saw_failure_us[i], history->saw_failure_us[machine]);
        const uint64_t second_us = larger(history->saw_failure_us[i], history->saw_failure_us[machine]);
        if (i != machine && second_us < history->first_stopped_us) {
            gap_us = smaller(gap_us, second_us - first_us);
        }
    }
    return gap_us;
}

/* The same for the latest failure before the episode, which can begin less than 30 s after the faults. */
static uint64_t gap_to_earlier_failure(const struct process *agent, unsigned machine) {
    const uint64_t earlier_us = site_of(agent)->saw_earlier_failure_us;
    const uint64_t failure_us = history_of(agent->world, agent->machine->index)->saw_failure_us[machine];
    const bool is_of_another =
        earlier_us != 0 && site_of(agent)->failed_earlier != agent->world->machines[machine].address;
    return is_of_another && failure_us != NEVER ? failure_us - earlier_us : NEVER;
}

/* Each agent times failures itself, with its own failed-after, so two agents can differ even without a restart. */
static bool were_failures_close_only_for(const struct process *keeper, const struct process *other, unsigned machine) {
    const uint64_t together_us = SELKIE_S(30), sampling_us = SELKIE_MS(500);
    if (gap_to_earlier_failure(keeper, machine) < together_us + sampling_us &&
        gap_to_earlier_failure(other, machine) > together_us - sampling_us) {
        return true;
    }
    const uint64_t other_gap_us = gap_between_failures(other, machine);
    return gap_between_failures(keeper, machine) < together_us + sampling_us && other_gap_us != NEVER &&
           other_gap_us > together_us - sampling_us;
}

/* Returns the exception that applies to a difference about a machine, or COUNTER_COUNT. */
static enum counter find_excuse(const struct process *reader, const struct process *neighbour, unsigned machine,
                                bool offers_more) {
    const struct world *world = reader->world;
    if (reaches(reader, machine)) {
        return COUNTER_COUNT;
    }
    const uint64_t gone_us = unreachable_since(reader, machine);
    const bool failed_while_down = has_missed(reader, gone_us) || has_missed(reader, gone_us + DETECTED_US);
    const bool differed_before = offers_more ? were_failures_close_only_for(reader, neighbour, machine)
                                             : were_failures_close_only_for(neighbour, reader, machine);
    if ((failed_while_down || differed_before) && has_failed_alone(reader, machine)) {
        return EXCUSE_ONE_BY_ONE;
    }
    const struct process *lacking = offers_more ? neighbour : reader;
    if (has_failed_alone(reader, machine) && workers_was_any_left_behind(world, gone_us)) {
        return EXCUSE_PROGRAM_FAILED_TOO;
    }
    if (claim_failed_first(lacking, machine)) {
        return EXCUSE_FAILED_FIRST;
    }
    const uint64_t changed_us = world->guest->episode.cut_us != NEVER
                                    ? history_of(world, machine)->changed_before_cut_us
                                    : world->guest->sites[machine].changed_us;
    const bool is_too_old = reader->started_us - site_of(reader)->stopped_us >= TRUSTED_US;
    return !offers_more && (has_missed(reader, changed_us) || is_too_old) ? EXCUSE_CHANGED : COUNTER_COUNT;
}

static bool has_passing_instance(const struct world *world, unsigned machine, enum service service) {
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        if (slots[slot].service == service && world->guest->sites[machine].intents[slot].passing_since_us != NEVER) {
            return true;
        }
    }
    return false;
}

/* A service that fails open has its failing instances in DNS if it keeps none. So they differ under the same exception
 * as the kept ones. */
static enum counter find_fallback_excuse(const struct process *reader, const struct process *neighbour,
                                         const struct answer *ours, const struct answer *theirs) {
    for (unsigned i = 0; i < reader->world->plan->machine_count; i++) {
        const bool offers_more = (ours->endpoints[i] & ~theirs->endpoints[i]) != 0;
        if (ours->endpoints[i] != theirs->endpoints[i] && !reaches(reader, i)) {
            return find_excuse(reader, neighbour, i, offers_more);
        }
    }
    return COUNTER_COUNT;
}

/* Each agent has its own time for forgetting a member, and check_forgetting.h judges it. */
static bool differs_in_forgotten_member(const struct process *reader, const struct process *neighbour, unsigned machine,
                                        const struct answer *ours, const struct answer *theirs) {
    const bool we_offer_more = (ours->endpoints[machine] & ~theirs->endpoints[machine]) != 0;
    return ours->endpoints[machine] != theirs->endpoints[machine] && !reaches(reader, machine) &&
           forgetting_has_forgotten(we_offer_more ? neighbour : reader, machine);
}

/* A difference is a violation only if it outlasts the time that a change takes to reach both agents. */
static bool check_same_answer(struct process *reader, struct process *neighbour, enum service service) {
    struct world *world = reader->world;
    const struct answer *ours = readers_answer(reader, service), *theirs = readers_answer(neighbour, service);
    uint64_t forgotten = 0;
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        forgotten |= differs_in_forgotten_member(reader, neighbour, i, ours, theirs) ? bit(i) : 0;
    }
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        const bool offers_more = (ours->endpoints[i] & ~theirs->endpoints[i]) != 0;
        const bool is_fallback = reaches(reader, i) && !has_passing_instance(world, i, service);
        const bool follows_forgetting = is_fallback ? forgotten != 0 : (forgotten & bit(i)) != 0;
        if (ours->endpoints[i] == theirs->endpoints[i] || follows_forgetting) {
            continue;
        }
        if (may_have_replaced(offers_more ? neighbour : reader, i, service)) {
            count(world, EXCUSE_REPLACED);
            continue;
        }
        const enum counter excuse = is_fallback ? find_fallback_excuse(reader, neighbour, ours, theirs)
                                                : find_excuse(reader, neighbour, i, offers_more);
        if (excuse != COUNTER_COUNT) {
            count(world, excuse);
            continue;
        }
        if (world->now_us >= reader->guest->agreed_us + ABSENCE_SPREAD_US) {
            violate(world, RESTART_CHANGES_NOTHING, NO_SUBJECTS, "%s offers %s %s of %s than %s", reader->name,
                    offers_more ? "more" : "less", service_names[service], world->machines[i].name, neighbour->name);
        }
        return false;
    }
    return true;
}

static void check_restart(struct process *reader) {
    struct world *world = reader->world;
    const uint64_t quiet_us = world->now_us - world->guest->episode.disturbed_us;
    bool agrees = true;
    if (quiet_us + ABSENCE_SPREAD_US >= RESTARTED_US && reaches_most(reader)) {
        struct process *neighbour = find_neighbour(reader);
        count_check(world, RESTART_CHANGES_NOTHING);
        for (enum service service = 0; service < SERVICE_COUNT; service++) {
            if (quiet_us >= RESTARTED_US && readers_answer(reader, service)->is_refused) {
                violate(world, RESTART_CHANGES_NOTHING, NO_SUBJECTS, "%s refuses %s: %s", reader->name,
                        service_names[service], catalog_unavailable(reader->guest->catalog, service_names[service]));
            }
            if (neighbour != NULL && !check_same_answer(reader, neighbour, service)) {
                agrees = false;
            }
        }
    }
    if (agrees) {
        reader->guest->agreed_us = world->now_us;
    }
}

void absence_check_process(struct process *process) {
    const struct world *world = process->world;
    check_crashed_are_out(process);
    note_answered_probes(process); /* only now, because the catalog may not have seen the latest answer yet */
    check_strict_service(process);
    check_dead_leave(process);
    check_visitors_are_gone(process);
    if (world->phase != PHASE_GUEST || process->is_leaving) {
        return;
    }
    note_contacts(process);
    note_failures(process);
    check_cut(process);
    if (history_of(world, process->machine->index)->first_stopped_us == NEVER) {
        return;
    }
    check_restart(process);
    for (const struct machine *owner = world->machines; owner < world->machines + world->plan->machine_count; owner++) {
        if (owner != process->machine) {
            check_nothing_returns(process, owner);
        }
    }
}
