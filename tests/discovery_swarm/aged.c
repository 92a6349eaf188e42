/* Service discovery in a cluster with many former members: their random settings and services, and the operations
 * that must still work afterwards. aged.h explains the terms. */
#include "aged.h"

#include "operator.h"

#include "common/node_calls.h"
#include "selkie/private/agent.h"

#define REALLY_GONE_US MINUTES(61)
#define AFTER_SKIP_US SELKIE_S(10)

enum { USUAL_VISITORS_MAX = 36, MANY_VISITORS_EVERY = 10 /* seeds */ };
enum { DEPLOYS = 6, UNREACHABLE_QUORUM = 100 };

/* ---- Settings ---- */

const char *aged_member_name(const struct world *world, unsigned number) {
    if (number >= FIRST_WORKER) {
        return world->guest->workers.items[number - FIRST_WORKER].name;
    }
    return number < ADDRESSES_MAX ? network_name(world, number) : world->visitors.items[number - ADDRESSES_MAX].name;
}

const struct disposal *aged_disposal(const struct world *world, unsigned number) {
    static const struct disposal disposable = {.forget_after_us = WORKER_FORGET_AFTER_US}, lasting = {0};
    const struct aged *aged = &world->guest->aged;
    if (number >= FIRST_WORKER) {
        return world->guest->workers.items[number - FIRST_WORKER].kind == WORKER_DISPOSABLE ? &disposable : &lasting;
    }
    if (number >= ADDRESSES_MAX) {
        return &aged->visitors[number - ADDRESSES_MAX];
    }
    return &aged->machines[world->network.machine_at[number]->index];
}

/* Visitors with instances are expensive. The usual number still exceeds a small max_members. One more visitor signs. */
void aged_adapt_plan(struct plan *plan) {
    const unsigned limit = plan->seed % MANY_VISITORS_EVERY == 0 ? PAST_VISITORS_MAX - 1 : USUAL_VISITORS_MAX;
    plan->ageing.past.visitors = (unsigned)smaller(plan->ageing.past.visitors, limit);

    /* Here, each member draws its own time. */
    plan->ageing.past.forget_after_us = 0;
    plan->ageing.disposable_machines = 0;
}

/* Newcomers draw too. */
void aged_init(struct world *world) {
    struct draw *draw = &world->guest->draw;
    world->guest->aged.has_lasting_visitors = draw_chance(draw, 60);
    const unsigned percent = DRAW_ONE_OF(draw, 0, 40, 40, 100);
    for (unsigned i = 0; i < MACHINES_MAX; i++) {
        const uint64_t duration_us = SELKIE_S(DRAW_ONE_OF(draw, 1, 5, 5, 20, 20, 120));
        world->guest->aged.machines[i].forget_after_us = draw_chance(draw, percent) ? duration_us : 0;
    }
}

static void set_forget_after(struct world *world, selkie_node *node, const struct disposal *disposal) {
    if (disposal->forget_after_us == 0) {
        return;
    }
    world->guest->aged.has_setting = true;
    if (selkie_node_set_forget_after(node, disposal->forget_after_us) != 0) {
        selkie_panic("the node refuses forget-after");
    }
}

void aged_on_start(struct process *process) {
    set_forget_after(process->world, process->node, &process->world->guest->aged.machines[process->machine->index]);
}

/* ---- Visitors ---- */

static struct disposal draw_disposal(struct world *world) {
    struct draw *draw = &world->guest->draw;
    if (!world->guest->aged.has_lasting_visitors) {
        return (struct disposal){.forget_after_us = SELKIE_S(DRAW_ONE_OF(draw, 1, 5, 20))};
    }
    const uint64_t duration_us = SELKIE_S(DRAW_ONE_OF(draw, 0, 0, 0, 5, 120, 86400));
    return (struct disposal){.forget_after_us = duration_us, .is_voter = draw_chance(draw, 20)};
}

/* Takes over the description. */
static void put_instance(struct own_table *table, struct instance_spec spec) {
    struct definition definition = {.spec = spec};
    struct error error;
    if (own_table_put(table, &(struct own_request){.definition = &definition}, &error) != SERVICE_OK) {
        selkie_panic(error.text);
    }
    instance_spec_free(&definition.spec);
}

/* The node keeps what the table has published. */
static void publish_instances(const struct visitor *visitor) {
    struct draw *draw = &visitor->world->guest->draw;
    const unsigned owner = MACHINES_MAX + visitor->number;
    struct selkie_kv_status store;
    struct own_table table = {.node = visitor->node};
    struct error error;
    selkie_node_kv_get_status(visitor->node, &store);
    const bool has_store = store.limit != 0;
    put_instance(&table, slot_describe_job(visitor->name, owner, has_store));
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        const bool is_shared = (slots[slot].service == WEB || slots[slot].service == PAY) && !slots[slot].has_check;
        if (is_shared && (has_store || slots[slot].id == NULL) && draw_chance(draw, 60)) {
            put_instance(&table, slot_describe(slot, owner, draw_below(draw, VARIANT_COUNT)));
        }
    }
    if (own_table_commit(&table, &error) != SERVICE_OK) {
        selkie_panic(error.text);
    }
    own_table_free(&table);
}

void aged_start_visitor(struct visitor *visitor) {
    struct world *world = visitor->world;
    struct disposal *disposal = &world->guest->aged.visitors[visitor->number];
    *disposal = draw_disposal(world);
    trace(world, TOPIC_MEMBERS, NULL, "%s has forget-after %.0f s%s", visitor->name, seconds(disposal->forget_after_us),
          disposal->is_voter ? ", and votes" : "");
    set_forget_after(world, visitor->node, disposal);
    if (disposal->is_voter && vote_in(visitor->node, ELECTION, UNREACHABLE_QUORUM) != 0) {
        selkie_panic("the node refuses to vote");
    }
    publish_instances(visitor);
}

/* It may crash together with visitors, so it must not outlast them. */
void aged_start_signer(struct visitor *visitor) {
    struct aged *aged = &visitor->world->guest->aged;
    struct disposal *disposal = &aged->visitors[visitor->number];
    disposal->forget_after_us = aged->has_lasting_visitors ? 0 : SELKIE_S(20);
    set_forget_after(visitor->world, visitor->node, disposal);
}

static void run_for(struct world *world, uint64_t duration_us) {
    world_run_until(world, world->now_us + duration_us);
}

void aged_end_past(struct world *world) {
    if (world->guest->aged.has_lasting_visitors) {
        world_skip_until(world, world->now_us + REALLY_GONE_US);
        run_for(world, AFTER_SKIP_US);
    }
    world->guest->aged.is_past_over = true;
    FOR_EACH_PROCESS(world, process) {
        workers_start(process);
    }
}

/* ---- Drills ---- */

static void deploy_everywhere(struct world *world) {
    for (unsigned round = 0; round < DEPLOYS; round++) {
        FOR_EACH_PROCESS(world, process) {
            /* Samples use this stream too, so the twins would otherwise make different changes. */
            world->guest->draw = draw_stream(draw_number(&world->drills.draw), STREAM_GUEST);
            operator_deploy(process);
        }
        run_for(world, SELKIE_MS(500));
    }
}

/* Each start can rewrite the store's file twice, and the slack is one copy of the store for each machine. */
static void restart_half(struct world *world) {
    for (unsigned i = 1; i < world->plan->machine_count; i += 2) {
        struct machine *machine = &world->machines[i];
        const struct fault fault = {.world = world, .machine = machine, .process = machine->process};
        if (fault_end_process(&fault, "is restarted", true)) {
            process_start_at(world, machine, world->now_us + draw_between(&world->drills.draw, 1000, SELKIE_S(1)));
        }
    }
    run_for(world, SELKIE_S(2));
}

bool aged_run_drills(struct world *world) {
    static const struct drill deploy = {.name = "deploy", .run = deploy_everywhere};
    static const struct drill restart = {.name = "restart of half", .run = restart_half, .restarts = true};
    return drills_run(world, &deploy) && drills_run(world, &restart);
}
