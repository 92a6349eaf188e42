/* Makes the calls of selkie/election.h; check_leader.c checks what they do. */
#include "elections.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "world.h"

#include "common/node_calls.h"

#define RETRY_US SELKIE_MS(100)

enum { FAILURES_MAX = 4 /* for each process and election, so that the back-off ends while the cluster recovers */ };

/* One name is the beginning of the other. */
const char *elections_name(unsigned election) {
    static const char *const names[ELECTIONS_MAX] = {ELECTION, "db", "db-2"};
    return names[election];
}

static const char *service_of(unsigned election) {
    static const char *const services[ELECTIONS_MAX] = {"", "store", "store-2"};
    return services[election];
}

/* ---- The plan ---- */

static void draw_election(const struct plan *plan, struct election_plan *election, struct draw *draw) {
    uint64_t all = bit(plan->machine_count) - 1;
    uint64_t one = bit(draw_below(draw, plan->machine_count));
    election->voters = draw_chance(draw, 60) ? all : (draw_number(draw) & all) | one;
    election->quorum = draw_chance(draw, 85) ? (uint32_t)__builtin_popcountll(election->voters) / 2 + 1 : 1;
    for (unsigned i = 0; i < plan->machine_count; i++) {
        election->priorities[i] = draw_below(draw, 3);
    }
    election->has_service = draw_chance(draw, 50);
    if (draw_chance(draw, 70)) {
        election->stop_within_us = draw_chance(draw, 50) ? SELKIE_MS(300) : SELKIE_S(6);
        election->stop_timeout_us = draw_chance(draw, 50) ? SELKIE_S(2) : UINT64_MAX;
    }
}

void elections_draw(struct plan *plan) {
    struct draw draw = draw_stream(plan->seed, STREAM_ELECTIONS);
    struct elections_plan *elections = &plan->elections;
    elections->count = draw_chance(&draw, plan->focus == FOCUS_ELECTIONS ? 60 : 25) ? ELECTIONS_MAX : 1;
    elections->count = plan->focus == FOCUS_STORE ? 1 : elections->count;
    if (plan->has_leases) {
        elections->count = 2; /* these runs are long, and each election makes them more expensive */
    }
    elections->disturb_every_us = draw_chance(&draw, 50) ? SELKIE_MS(700) : SELKIE_S(3);
    elections->of[PLAIN].quorum = plan->quorum;
    for (unsigned i = 0; i < plan->machine_count; i++) {
        elections->of[PLAIN].voters |= plan->machines[i].is_candidate ? bit(i) : 0;
    }
    for (unsigned election = PLAIN + 1; election < elections->count; election++) {
        draw_election(plan, &elections->of[election], &draw);
    }
}

void elections_print(const struct plan *plan) {
    for (unsigned i = PLAIN + 1; i < plan->elections.count; i++) {
        const struct election_plan *election = &plan->elections.of[i];
        printf("  election %s: quorum %" PRIu32 "%s, stops within %.1f s%s; priorities:", elections_name(i),
               election->quorum, election->has_service ? ", with a service" : "", seconds(election->stop_within_us),
               election->stop_timeout_us % UINT64_MAX != 0 ? " or times out" : "");
        for (unsigned machine = 0; machine < plan->machine_count; machine++) {
            if ((election->voters & bit(machine)) != 0) {
                printf(" %c %" PRIu32, 'a' + machine, election->priorities[machine]);
            }
        }
        putchar('\n');
    }
}

bool elections_have_majority_quorum(const struct plan *plan, unsigned election) {
    const struct election_plan *of = &plan->elections.of[election];
    return 2 * of->quorum > (uint32_t)__builtin_popcountll(of->voters);
}

/* ---- The program ---- */

static const struct election_plan *plan_of(const struct process *process, unsigned election) {
    return &process->world->plan->elections.of[election];
}

static bool is_voter(const struct process *process, unsigned election) {
    return (plan_of(process, election)->voters & bit(process->machine->index)) != 0;
}

static int join_with_lease(struct process *process, unsigned election, uint64_t lease_us) {
    const struct election_plan *plan = plan_of(process, election);
    const struct selkie_node_election_options options = {.struct_size = sizeof options,
                                                         .name = elections_name(election),
                                                         .quorum = plan->quorum,
                                                         .priority = process->leader.part[election].priority,
                                                         .service = plan->has_service ? service_of(election) : NULL,
                                                         .stop_timeout_us = plan->stop_timeout_us,
                                                         .lease_us = lease_us};
    return selkie_node_join_election(process->node, &options);
}

static int join(struct process *process, unsigned election) {
    const struct lease_setting *setting = &process->world->leaders.of[election].leases[process->machine->index];
    return join_with_lease(process, election, setting->lease_us);
}

static int set_health(struct process *process, unsigned election, bool is_passing) {
    return offer_service(process->node, service_of(election), 5432, is_passing);
}

/* The snapshot may say that the service is draining. */
static int start_participating(struct process *process, unsigned election) {
    int error = set_health(process, election, true);
    error = error != 0 ? error : selkie_node_drain_instance(process->node, service_of(election), NULL, false);
    return error != 0 ? error : join(process, election);
}

void elections_join(struct process *process) {
    for (unsigned election = PLAIN + 1; election < process->world->plan->elections.count; election++) {
        process->leader.part[election].priority = plan_of(process, election)->priorities[process->machine->index];
        if (!is_voter(process, election)) {
            continue;
        }
        leases_before_start(process->world, election, process->machine);
        if (process->world->plan->has_leases && process->world->plan->seed % 2 == 0) {
            (void)join_with_lease(process, election, 0); /* this program sets its lease in a second call */
        }
        while (start_participating(process, election) == SELKIE_NODE_E_NO_MEMORY) {
        }
    }
}

void elections_reload(struct process *process, unsigned election) {
    const char *name = elections_name(election);
    const bool votes = is_voter(process, election);
    trace(process->world, TOPIC_LEADER, process, "[%s] reloads as %s, with the quorum %" PRIu32, name,
          votes ? "a voter" : "no voter", plan_of(process, election)->quorum);
    const int error = votes ? start_participating(process, election) : selkie_node_leave_election(process->node, name);
    if (error != 0 && error != SELKIE_NODE_E_UNKNOWN_ELECTION) {
        violate(process->world, NODE_CONTRACT, NO_SUBJECTS, "[%s] the reload of %s fails with %s", name, process->name,
                selkie_node_error_name(error));
    }
    process_after_call(process);
}

/* action.subject is the election, and action.number the term. */
static void finish_stopping(struct world *world, const struct action *action) {
    struct process *process = action->process;
    struct participation *part = &process->leader.part[action->subject];
    if (process_is_responsive(process)) {
        trace(world, TOPIC_LEADER, process, "[%s] has stopped term %" PRIu64, elections_name(action->subject),
              action->number);
        part->work_term = part->work_term == action->number ? 0 : part->work_term;
        selkie_node_confirm_stop(process->node, elections_name(action->subject), action->number);
        process_after_call(process);
    } else if (process->node != NULL) {
        world_schedule(world, process->paused_until_us, *action);
    }
}

static void stop_work(struct process *process, unsigned election) {
    struct world *world = process->world;
    struct participation *part = &process->leader.part[election];
    uint64_t within_us = plan_of(process, election)->stop_within_us;
    if (within_us == 0) {
        part->work_term = 0;
        return;
    }
    world_schedule(
        world, world->now_us + draw_between(&world->leaders.draw, 0, within_us),
        (struct action){.run = finish_stopping, .process = process, .subject = election, .number = part->work_term});
}

void elections_on_notification(struct process *process, const struct selkie_node_election *given) {
    unsigned election = PLAIN;
    while (election + 1 < ELECTIONS_MAX && strcmp(given->name, elections_name(election)) != 0) {
        election++;
    }
    const struct leadership before = process->leader.of[election].notified;
    if (before.is_self && !before.must_stop) {
        stop_work(process, election);
    }
    if (given->is_self && given->term != before.term) {
        process->leader.part[election].work_term = given->term;
        if (given->must_stop) {
            stop_work(process, election);
        }
    }
    leader_on_election(process, election, given);
}

/* ---- Operators ---- */

static int apply_hindrance(struct process *process, unsigned election, enum hindrance hindrance, bool is_on) {
    const char *name = elections_name(election);
    switch (hindrance) {
    case HINDRANCE_SUSPENDED: {
        int error = selkie_node_set_candidate(process->node, name, !is_on);
        return !is_on && error == SELKIE_NODE_E_UNKNOWN_ELECTION ? 0 : error; /* leaving has lifted it */
    }
    case HINDRANCE_LEFT:
        return is_on ? selkie_node_leave_election(process->node, name) : join(process, election);
    case HINDRANCE_FAILING:
        return set_health(process, election, !is_on);
    default:
        return selkie_node_drain_instance(process->node, service_of(election), NULL, is_on);
    }
}

/* A hindrance is recorded after the call that begins it, and removed before the call that ends it. */
static bool set_hindrance(struct process *process, unsigned election, enum hindrance hindrance, bool is_on) {
    static const char *const names[HINDRANCE_COUNT] = {"suspension", "absence", "failing service", "draining service"};
    uint64_t *hindrances = &process->leader.part[election].hindrances;
    trace(process->world, TOPIC_LEADER, process, "[%s] %s %s", elections_name(election), names[hindrance],
          is_on ? "begins" : "ends");
    *hindrances &= is_on ? UINT64_MAX : ~bit(hindrance);
    bool is_done = apply_hindrance(process, election, hindrance, is_on) == 0;
    if (is_done && is_on) {
        *hindrances =
            (*hindrances & (hindrance == HINDRANCE_LEFT ? ~bit(HINDRANCE_SUSPENDED) : UINT64_MAX)) | bit(hindrance);
    }
    process_after_call(process);
    return is_done;
}

/* action.subject is the election, and action.number the hindrance. */
static void end_hindrance(struct world *world, const struct action *action) {
    struct process *process = action->process;
    if (process->node != NULL && !process->is_leaving &&
        (!process_is_responsive(process) ||
         !set_hindrance(process, action->subject, (enum hindrance)action->number, false))) {
        world_schedule(world, world->now_us + RETRY_US, *action);
    }
}

/* The faults make the voters of the plain election leave it, so here they are only suspended. */
static void hinder(struct process *process, unsigned election) {
    struct world *world = process->world;
    struct participation *part = &process->leader.part[election];
    unsigned count = election == PLAIN ? 1 : plan_of(process, election)->has_service ? HINDRANCE_COUNT : 2;
    enum hindrance hindrance = draw_below(&world->leaders.draw, count);
    part->failures += hindrance == HINDRANCE_FAILING;
    if (!is_voter(process, election) || (hindrance == HINDRANCE_FAILING && part->failures > FAILURES_MAX) ||
        !set_hindrance(process, election, hindrance, true)) {
        return;
    }
    uint64_t end_us = world->now_us + draw_between(&world->leaders.draw, 0, SELKIE_S(4));
    world_schedule(world, end_us < world->plan->faults_until_us ? end_us : world->plan->faults_until_us,
                   (struct action){.run = end_hindrance, .process = process, .subject = election, .number = hindrance});
}

static void report_failure(struct process *process, unsigned election) {
    const struct leadership *notified = &process->leader.of[election].notified;
    if (notified->is_self && ++process->leader.part[election].failures <= FAILURES_MAX) {
        trace(process->world, TOPIC_LEADER, process, "[%s] reports a failure", elections_name(election));
        if (selkie_node_step_down(process->node, elections_name(election), notified->term) == 0) {
            count_situation(process->world, LEADER_BACKED_OFF);
        }
    }
}

/* `to` is NULL for the best other candidate. */
static int request_handover(struct process *caller, unsigned election, const struct machine *to) {
    const struct selkie_inet address = network_inet(caller->world, to != NULL ? to->address : 0);
    trace(caller->world, TOPIC_LEADER, caller, "[%s] asks for a handover to %s", elections_name(election),
          to != NULL ? to->name : "the best candidate");
    return selkie_node_transfer_leader(caller->node, elections_name(election), to != NULL ? &address : NULL);
}

/* The leader's term is at most the wall-clock time, so this keeps the precondition of leader-terms. */
static void raise_term(struct process *process, unsigned election) {
    uint64_t term = process->leader.of[election].notified.term;
    trace(process->world, TOPIC_LEADER, process, "[%s] raises the term above %" PRIu64, elections_name(election), term);
    if (term != 0 && selkie_node_raise_election_term(process->node, elections_name(election), term) == 0) {
        leader_on_raised_term(process, election, term);
    }
}

static bool can_change_options(const struct process *process, unsigned election) {
    const bool has_left = (process->leader.part[election].hindrances & bit(HINDRANCE_LEFT)) != 0;
    return election != PLAIN && is_voter(process, election) && !has_left;
}

static void change_lease(struct process *process, unsigned election) {
    struct world *world = process->world;
    const uint64_t lease_us = leases_draw(world->plan, &world->leaders.draw);
    if (can_change_options(process, election) && join_with_lease(process, election, lease_us) == 0) {
        leases_set(world, election, process->machine, lease_us);
        count_situation(world, LEASE_CHANGED);
    }
}

static void change_priority(struct process *process, unsigned election) {
    struct participation *part = &process->leader.part[election];
    if (can_change_options(process, election)) {
        part->priority = draw_below(&process->world->leaders.draw, SELKIE_NODE_PRIORITY_MAX + 1);
        (void)!join(process, election);
    }
}

static struct machine *draw_any_machine(struct world *world) {
    return &world->machines[draw_below(&world->leaders.draw, world->plan->machine_count)];
}

static void disturb_process(struct process *process, unsigned election) {
    struct world *world = process->world;
    uint32_t percentile = draw_below(&world->leaders.draw, 100);
    if (world->plan->has_leases && draw_chance(&world->leaders.draw, 40)) {
        change_lease(process, election);
    } else if (percentile < 35) {
        hinder(process, election);
    } else if (percentile < 45) {
        report_failure(process, election);
    } else if (percentile < 85) {
        (void)request_handover(process, election, percentile < 70 ? draw_any_machine(world) : NULL);
    } else if (percentile < 93) {
        raise_term(process, election);
    } else {
        change_priority(process, election);
    }
    process_after_call(process);
}

static void disturb(struct world *world, const struct action *action) {
    struct draw *draw = &world->leaders.draw;
    unsigned election = draw_below(draw, world->plan->elections.count);
    const struct process *leader = world->leaders.of[election].latest;
    struct process *process =
        (leader != NULL && draw_chance(draw, 50) ? leader->machine : draw_any_machine(world))->process;
    if (process_can_call(process)) {
        disturb_process(process, election);
    }
    uint64_t next_us = world->now_us + draw_between(draw, 0, 2 * world->plan->elections.disturb_every_us);
    if (next_us < world->plan->faults_until_us) {
        world_schedule(world, next_us, *action);
    }
}

void elections_start(struct world *world) {
    world->leaders.draw = draw_stream(world->plan->seed, STREAM_OPERATORS);
    if (world->plan->elections.count > 1) {
        world_schedule(world, world->plan->faults_from_us, (struct action){.run = disturb});
    }
}

void elections_call_calmly(struct world *world) {
    unsigned last = world->plan->elections.count - 1;
    FOR_EACH_PROCESS(world, process) {
        change_priority(process, last / 2);
        process_after_call(process);
    }
    struct process *caller = draw_any_machine(world)->process, *successor = draw_any_machine(world)->process;
    if (last == PLAIN || caller == NULL || successor == NULL || successor == world->leaders.of[last].latest) {
        return;
    }
    world->leaders.of[last].successor = successor;
    if (request_handover(caller, last, successor->machine) != 0) {
        world->leaders.of[last].successor = NULL;
    }
    process_after_call(caller);
}
