/* Has one function for each kind of transition, and the steps that they share. */
#include "transitions.h"

#include <string.h>

#include "agent.h"
#include "check_truth.h"
#include "operator.h"

#define DEADLINE_US SELKIE_S(30)
#define WRITTEN_US SELKIE_S(1) /* until the file of registrations has a change */
#define RIGHTS_WITHOUT_STORE "service:*,tag:*,tag:owner-id=*,operate,owner"

enum { TRANSITION_COUNT = 3, MACHINES_MIN = 3, STORES_MIN = 2 };

/* ---- Steps ---- */

static void run_for(struct world *world, uint64_t duration_us) {
    world_run_until(world, world->now_us + duration_us);
}

/* Often the next step comes before the other members know of the last one. */
static void hesitate(struct world *world) {
    run_for(world, SELKIE_MS(DRAW_ONE_OF(&world->guest->draw, 0, 20, 1000, 5000)));
}

/* Some losses last longer than the store keeps the ephemeral entries of a member without a link. */
static void end_instances_meanwhile(struct world *world) {
    struct draw *draw = &world->guest->draw;
    hesitate(world);
    FOR_EACH_PROCESS(world, process) {
        operator_end_instances(process, draw_number(draw));
        if (!is_revoked(process)) {
            operator_deploy(process);
        }
    }
    if (draw_chance(draw, 75)) {
        truth_await_catalogs(world, DEADLINE_US);
        run_for(world, SELKIE_S(DRAW_ONE_OF(draw, 0, 0, 10, 40, 130)));
    }
    hesitate(world);
}

/* ---- The transitions ---- */

static void restart_with(struct machine *machine, const struct machine_plan *plan) {
    struct world *world = machine->process->world;
    struct site *site = site_of(machine->process);
    run_for(world, WRITTEN_US);
    episodes_stop_somehow(world, bit(machine->index));
    trace(world, TOPIC_FAULTS, NULL, "%s gets `kv %s`", machine->name, plan->kv_size != 0 ? "on" : "off");
    machine->plan = plan;
    site->loss = plan->kv_size != 0 ? LOSS_NONE : LOSS_OF_STORE;
    operator_switch_store(world, site, plan->kv_size != 0);
    episodes_start_machines(world, bit(machine->index));
    run_for(world, 1);
}

static void restart_without_store(struct machine *machine) {
    struct world *world = machine->process->world;
    const struct machine_plan *with_store = machine->plan;
    struct machine_plan *without_store = &site_of(machine->process)->plan_without_store;
    *without_store = *with_store;
    without_store->kv_size = 0;
    without_store->has_store_file = false;
    count(world, DID_STORE_OFF);
    restart_with(machine, without_store);
    end_instances_meanwhile(world);
    restart_with(machine, with_store);
}

/* The agent refuses a credential that lacks a right which its instances use, so the operator ends those first. */
static void end_dependent_instances(struct process *process, enum loss loss) {
    uint64_t set = 0;
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        const struct own_instance *row = agent_find_row(process, slot);
        const bool depends = loss == LOSS_OF_PAY ? slots[slot].service == PAY : row != NULL && row->has_record;
        set |= depends ? bit(slot) : 0;
    }
    operator_end_instances(process, set);
}

static void reload_with_fewer_rights(struct process *process, enum loss loss) {
    struct world *world = process->world;
    const char *rights = process->machine->rights;
    count(world, loss == LOSS_OF_PAY ? DID_TAKE_PAY : DID_TAKE_STORE_READ);
    end_dependent_instances(process, loss);
    hesitate(world);
    site_of(process)->loss = loss;
    agent_reload_credential(process, loss == LOSS_OF_PAY ? RIGHTS_WITHOUT_PAY : RIGHTS_WITHOUT_STORE);
    end_instances_meanwhile(world);
    site_of(process)->loss = LOSS_NONE;
    agent_reload_credential(process, rights);
}

static void revoke_then_reissue(struct process *process) {
    struct world *world = process->world;
    struct site *site = site_of(process);
    struct process *through = world->machines[draw_below(&world->guest->draw, world->plan->machine_count)].process;
    count(world, DID_REVOKE);
    site->loss = LOSS_OF_CREDENTIAL;
    site->revoked_until_us = NEVER;
    operator_revoke_machine(process->machine, through);
    end_instances_meanwhile(world);
    site->loss = LOSS_NONE;
    site->revoked_until_us = world->now_us;
    agent_reload_credential(process, process->machine->rights);
}

/* ---- The phase ---- */

/* Short faults pay for the transitions. Each machine needs a certificate of its own, from the start to the end. */
void transitions_adapt_plan(struct plan *plan) {
    if (!plan->has_transitions) {
        return;
    }
    for (; plan->machine_count < MACHINES_MIN; plan->machine_count++) {
        plan->machines[plan->machine_count] = plan->machines[0];
    }
    for (unsigned i = 0; i < STORES_MIN; i++) {
        if (plan->machines[i].kv_size == 0) {
            plan->machines[i].kv_size = SELKIE_KV_SIZE_DEFAULT;
        }
    }
    plan->faults_until_us = smaller(plan->faults_until_us, SELKIE_S(16));
    plan->credentials.group = 0;
    plan->credentials.starts_with_key = plan->credentials.renames_group = plan->credentials.lists_key_prefix = false;
    for (unsigned kind = 0; kind < FAULT_KIND_COUNT; kind++) {
        if (strcmp(fault_name(kind), "rollback") == 0) {
            plan->fault_kinds &= ~bit(kind);
        }
    }
}

/* Only the node knows which instances of a bulky machine fit into member data, and so can do without the store. */
static struct process *draw_subject(struct world *world) {
    struct process *candidates[MACHINES_MAX];
    unsigned size = 0;
    FOR_EACH_PROCESS(world, process) {
        if (has_store(process) && !site_of(process)->is_bulky) {
            candidates[size++] = process;
        }
    }
    return size > 0 ? candidates[draw_below(&world->guest->draw, size)] : NULL;
}

static void run_transition(struct process *subject) {
    struct world *world = subject->world;
    FOR_EACH_PROCESS(world, process) {
        operator_deploy(process);
        operator_deploy(process);
    }
    episodes_begin(world);
    enum loss loss = LOSS_OF_STORE;
    if (world->plan->credentials.is_on && revocations_can_issue(world)) {
        loss = (enum loss)draw_between(&world->guest->draw, LOSS_OF_STORE, LOSS_OF_CREDENTIAL);
    }
    if (loss == LOSS_OF_STORE) {
        restart_without_store(subject->machine);
    } else if (loss == LOSS_OF_CREDENTIAL) {
        revoke_then_reissue(subject);
    } else {
        reload_with_fewer_rights(subject, loss);
    }
}

bool transitions_run(struct world *world) {
    for (unsigned i = 0; i < TRANSITION_COUNT; i++) {
        struct process *subject = draw_subject(world);
        if (subject == NULL || !episodes_are_possible(world)) {
            return i > 0;
        }
        run_transition(subject);
        if (!run_recovery(world)) {
            break;
        }
    }
    return true;
}
