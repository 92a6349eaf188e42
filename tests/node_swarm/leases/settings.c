/* Draws and records the leases of the machines; elections.c passes them to the nodes. */
#include "settings.h"

#include "node_swarm/world.h"

/* Each restart delays elections by a lease. So the faults begin after the first election, and are rarer than in other
 * seeds for elections, or else hardly any lease would run. */
void leases_adapt_plan(struct plan *plan) {
    struct draw draw = draw_stream(plan->seed, STREAM_LEASES_PLAN);
    plan->longest_lease_us = SELKIE_S(DRAW_ONE_OF(&draw, 5, 8, 8, 15, 15, 15, 15, 30, 30, 60));
    plan->failed_after_us = SELKIE_S(DRAW_ONE_OF(&draw, 0, 1, 1));
    plan->fault_every_us = SELKIE_MS(DRAW_ONE_OF(&draw, 700, 1500, 3000));
    plan->faults_from_us += plan->longest_lease_us;
    plan->faults_until_us += plan->longest_lease_us;
    for (unsigned i = PLAIN + 1; i < plan->elections.count; i++) {
        const unsigned voters = DRAW_ONE_OF(&draw, 1, 3, 3, 3, 3, 5);
        plan->elections.of[i].voters = bit(voters) - 1;
        plan->elections.of[i].quorum = voters / 2 + 1;
    }
}

uint64_t leases_draw(const struct plan *plan, struct draw *draw) {
    if (draw_chance(draw, 50)) {
        return plan->longest_lease_us;
    }
    return draw_chance(draw, 50) ? 0 : draw_between(draw, SELKIE_NODE_LEASE_MIN, plan->longest_lease_us);
}

void leases_init(struct world *world) {
    const struct plan *plan = world->plan;
    struct draw draw = draw_stream(plan->seed, STREAM_LEASES);
    for (unsigned election = PLAIN + 1; election < plan->elections.count; election++) {
        const bool is_mixed = draw_chance(&draw, 50);
        for (unsigned i = 0; i < plan->machine_count; i++) {
            const uint64_t lease_us = is_mixed ? leases_draw(plan, &draw) : plan->longest_lease_us;
            leases_set(world, election, &world->machines[i], lease_us);
        }
    }
}

static uint64_t longest_of(const struct world *world, const struct lease_setting *setting) {
    return larger(setting->lease_us, world->now_us < setting->former_until_us ? setting->former_us : 0);
}

void leases_set(struct world *world, unsigned election, const struct machine *machine, uint64_t lease_us) {
    struct lease_setting *setting = &world->leaders.of[election].leases[machine->index];
    if (lease_us == setting->lease_us) {
        return;
    }
    trace(world, TOPIC_LEADER, NULL, "[%s] the lease of %s is %.3f s", elections_name(election), machine->name,
          seconds(larger(lease_us, SELKIE_NODE_LEASE_MIN)));
    setting->former_us = longest_of(world, setting);
    setting->former_until_us = larger(setting->former_until_us, world->now_us + setting->lease_us);
    setting->lease_us = lease_us;
}

/* A machine that has had a short lease for long enough restarts with it, whatever the others have set. */
void leases_before_start(struct world *world, unsigned election, const struct machine *machine) {
    leases_set(world, election, machine, longest_of(world, &world->leaders.of[election].leases[machine->index]));
}

uint64_t leases_longest(const struct world *world, unsigned election) {
    uint64_t longest_us = 0;
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        longest_us = larger(longest_us, longest_of(world, &world->leaders.of[election].leases[i]));
    }
    return longest_us;
}
