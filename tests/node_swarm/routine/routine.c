/* The plan and the phases of a run with --routine. */
#include "routine.h"

#include "node_swarm/world.h"
#include "outages.h"
#include "scale_down.h"

static void adapt_stores(struct plan *plan) {
    plan->kv.key_count = SCALE_DOWN_KEYS;
    plan->kv.lasting_tombstone_us = plan->kv.brief_tombstone_us = 0;
    for (unsigned i = 0; i < plan->machine_count; i++) {
        if (plan->machines[i].kv_size != 0) {
            plan->machines[i].kv_size = SELKIE_KV_SIZE_DEFAULT;
        }
    }
}

void routine_adapt_plan(struct plan *plan) {
    struct draw draw = draw_stream(plan->seed, STREAM_ROUTINE_PLAN);
    plan->failed_after_us = 0;
    plan->hasty_machine = MACHINES_MAX;
    plan->latency_us = DRAW_ONE_OF(&draw, 100, 300, 1000);
    plan->fault_kinds = 0;
    plan->faults_from_us = plan->faults_until_us = 0;
    adapt_stores(plan);

    /* Heavy traffic would only make a seed expensive. */
    plan->max_message_size = (uint32_t)smaller(plan->max_message_size, 3000);
    plan->call_every_us = SELKIE_MS(400);
    plan->kv.call_every_us = larger(plan->kv.call_every_us, SELKIE_MS(600));
    plan->serving.request_every_us = SELKIE_MS(600);

    /* These calls move keys on purpose. outages.c changes other tags instead. */
    plan->tag_weight = 0;
    plan->serving.stall_percent = 0;
    plan->serving.keeping_state = bit(plan->machine_count) - 1;

    const struct credentials_plan drawn = plan->credentials;
    plan->credentials = (struct credentials_plan){
        .is_on = drawn.is_on, .group = drawn.group, .of_second = drawn.of_second, .listed = drawn.listed};
}

void routine_run(struct world *world, struct plan *plan) {
    if (!run_recovery(world)) {
        return;
    }
    outages_run(world, plan);
    if (run_recovery(world)) {
        scale_down_run(world, plan);
    }
}
