/* Has one function for each operation, and their schedule. */
#include "operator.h"

#include "agent.h"
#include "agent/base/own_member.h"
#include "check_durable.h"

/* ---- The oracle ---- */

bool operator_may_offer(const struct site *site, unsigned slot) {
    const bool may_offer_pay = site->demoted_us == 0 && site->loss != LOSS_OF_PAY;
    return !site->lies && (may_offer_pay || slots[slot].service != PAY);
}

enum instance_health operator_expected_health(const struct site *site, unsigned slot) {
    const struct intent *intent = &site->intents[slot];
    if (intent->is_drained || site->is_in_maintenance) {
        return INSTANCE_DRAINING;
    }
    if (!slots[slot].has_check || intent->reported < STATUS_STARTING) {
        return INSTANCE_PASSING;
    }
    return intent->reported == STATUS_STARTING ? INSTANCE_STARTING : INSTANCE_FAILING;
}

static void note_change_at(struct site *site, unsigned slot, uint64_t now_us) {
    struct intent *intent = &site->intents[slot];
    const bool passes = intent->is_registered && operator_expected_health(site, slot) == INSTANCE_PASSING;
    intent->changed_us = now_us;
    intent->passing_since_us = passes ? smaller(intent->passing_since_us, intent->changed_us) : NEVER;
    const bool is_withdrawn = !intent->is_registered || operator_expected_health(site, slot) == INSTANCE_DRAINING;
    intent->withdrawn_since_us = is_withdrawn ? smaller(intent->withdrawn_since_us, intent->changed_us) : NEVER;
    site->changed_us = intent->changed_us;
    durable_on_change(intent);
}

static void note_change(struct process *process, unsigned slot) {
    note_change_at(site_of(process), slot, process->world->now_us);
}

void operator_switch_store(struct world *world, struct site *site, bool is_on) {
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        struct intent *intent = &site->intents[slot];
        if (slots[slot].id != NULL && (intent->is_registered || intent->awaits_store)) {
            intent->is_registered = is_on;
            intent->awaits_store = !is_on;
            note_change_at(site, slot, world->now_us);
        }
    }
    durable_on_write(site);
    durable_on_acknowledged(site);
}

/* Only a machine that is broken itself may refuse a change. */
static bool check_accepted(struct process *process, unsigned slot, const char *what, enum service_result result) {
    struct world *world = process->world;
    trace(world, TOPIC_INSTANCES, process, "slot %u (%s) %s: %d", slot, service_names[slots[slot].service], what,
          result);
    if (result == SERVICE_OK) {
        return true;
    }
    count(world, SAW_REFUSAL);
    if (kv_undisturbed_since(process) <= world->now_us && process->machine->plan->kv_size != SELKIE_KV_SIZE_MIN) {
        violate(world, HURTS_ONLY_ITSELF, NO_SUBJECTS, "%s refuses with %d that slot %u %s", process->name, result,
                slot, what);
    }
    return false;
}

/* ---- Operations ---- */

static bool can_register(const struct process *process, unsigned slot) {
    const bool needs_store = slots[slot].id != NULL || slots[slot].service == BULK;
    return (site_of(process)->slots & bit(slot)) != 0 && operator_may_offer(site_of(process), slot) &&
           !slots[slot].is_setting && (has_store(process) || !needs_store);
}

static void register_slot(struct process *process, unsigned slot) {
    struct intent *intent = &site_of(process)->intents[slot];
    const unsigned variant = draw_below(&process->world->guest->draw, VARIANT_COUNT);
    if (can_register(process, slot) &&
        check_accepted(process, slot, "is registered", agent_register(process, slot, variant))) {
        count(process->world, DID_REGISTER);
        intent->reported = intent->is_registered ? intent->reported : STATUS_STARTING;
        if (slot_port(slot, 0, variant) != slot_port(slot, 0, intent->variant)) {
            intent->passing_since_us = NEVER; /* readers wait for the record of a new endpoint */
        }
        intent->is_registered = true;
        intent->variant = variant;
        note_change(process, slot);
    }
}

void operator_offer(struct process *process, enum service service, enum check_status server) {
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        if (slots[slot].service == service) {
            site_of(process)->slots |= bit(slot);
            site_of(process)->intents[slot].server = server;
            register_slot(process, slot);
        }
    }
    agent_store_changes(process);
}

static void end_slot(struct process *process, unsigned slot) {
    struct intent *intent = &site_of(process)->intents[slot];
    if (check_accepted(process, slot, "is deregistered", agent_deregister(process, slot))) {
        count(process->world, DID_DEREGISTER);
        intent->is_registered = intent->is_drained = intent->awaits_store = false;
        note_change(process, slot);
    }
}

static void deregister_slot(struct process *process, unsigned slot) {
    if (!slots[slot].is_setting) {
        end_slot(process, slot);
    }
}

void operator_end_instances(struct process *process, uint64_t set) {
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        const struct intent *intent = &site_of(process)->intents[slot];
        if ((set & bit(slot)) == 0 || (!intent->is_registered && !intent->awaits_store)) {
            continue;
        }
        if (intent->awaits_store) {
            count(process->world, DID_END_INACTIVE);
        } else if (slots[slot].is_setting) {
            count(process->world, DID_REMOVE_SETTING);
        }
        end_slot(process, slot);
    }
    agent_store_changes(process);
}

/* A drain stays in the table even if the node cannot publish it now. Its end starts the checks anew. */
static void toggle_drain(struct process *process, unsigned slot) {
    struct intent *intent = &site_of(process)->intents[slot];
    count(process->world, DID_DRAIN);
    intent->is_drained = !intent->is_drained;
    intent->reported = intent->is_drained ? intent->reported : STATUS_STARTING;
    (void)check_accepted(process, slot, intent->is_drained ? "is drained" : "is undrained",
                         agent_drain(process, slot, intent->is_drained));
    note_change(process, slot);
}

static void change_server(struct process *process, unsigned slot) {
    struct intent *intent = &site_of(process)->intents[slot];
    const bool warns = slots[slot].id != NULL && draw_chance(&process->world->guest->draw, 30);
    intent->server = intent->server != STATUS_PASSING ? STATUS_PASSING : warns ? STATUS_WARNING : STATUS_CRITICAL;
}

static void toggle_maintenance(struct process *process) {
    struct site *site = site_of(process);
    int error;
    do {
        error = selkie_node_set_maintenance(process->node, site->is_in_maintenance ? NULL : "kernel");
    } while (error == SELKIE_NODE_E_TOO_LARGE && own_table_displace_entry(&process->guest->table));
    if (error != 0) {
        return;
    }
    count(process->world, DID_MAINTENANCE);
    site->is_in_maintenance = !site->is_in_maintenance;
    trace(process->world, TOPIC_INSTANCES, process, "%s maintenance", site->is_in_maintenance ? "begins" : "ends");
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        if (site->intents[slot].is_registered) {
            note_change(process, slot);
        }
    }
}

void operator_run_checks(struct process *process) {
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        struct intent *intent = &site_of(process)->intents[slot];
        if (intent->is_registered && slots[slot].has_check && intent->reported != intent->server) {
            count(process->world, DID_CHECK);
            intent->reported = intent->server;
            (void)check_accepted(process, slot, record_status_name(intent->server),
                                 agent_report_check(process, slot, intent->server));
            note_change(process, slot);
        }
    }
}

/* Maintenance is only in the node's snapshot, which a fault may have replaced. */
void operator_on_start(struct process *process) {
    struct site *site = site_of(process);
    const struct selkie_node_member self = own_member(process->node);
    site->is_in_maintenance = selkie_node_maintenance(&self) != NULL;
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        site->intents[slot].reported = STATUS_STARTING;
        site->intents[slot].passing_since_us = NEVER;
        if (site->intents[slot].is_registered) {
            note_change(process, slot);
        } else if (process->machine->start_count == 1 && draw_chance(&process->world->guest->draw, 80)) {
            register_slot(process, slot);
        }
    }
    agent_store_changes(process);
}

/* ---- Restarts ---- */

static bool restart_soon(struct process *process, const char *how) {
    struct world *world = process->world;
    const struct fault fault = {world, &world->guest->draw, process->machine, process, 0};
    if (process->node == NULL || world->phase != PHASE_FAULTS || !fault_end_process(&fault, how, true)) {
        return false;
    }
    process_start_at(world, fault.machine, world->now_us + draw_between(fault.draw, 1000, SELKIE_S(2)));
    return true;
}

static void crash_after_change(struct world *world, const struct action *action) {
    if (restart_soon(action->process, "is killed just after a change")) {
        count(world, DID_CRASH);
    }
}

static bool has_record_of_pay(const struct site *site) {
    bool offers = false;
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        offers |= slots[slot].service == PAY && slots[slot].id != NULL && site->intents[slot].is_registered;
    }
    return offers;
}

/* New machines get the rights of the first one. A shared key would allow everything. The store's oracle needs
 * the rights to keys to stay as planned. */
static bool can_demote(const struct process *process) {
    const struct world *world = process->world;
    return !operator_has_key(world) && !world->plan->credentials.starts_with_key &&
           !faults_include(world->plan, "rollback") && world->operator_state.pass == NULL &&
           process->machine->index != 0 && !process->machine->has_group_suffix &&
           !world->plan->credentials.lists_key_prefix && site_of(process)->demoted_us == 0 &&
           has_record_of_pay(site_of(process));
}

/* The machine restarts with a credential that lacks a right. Often the old credential is then revoked. */
static void demote_machine(struct process *process) {
    struct world *world = process->world;
    struct machine *machine = process->machine;
    struct site *site = site_of(process);
    if (!can_demote(process) || !restart_soon(process, "is killed, and loses the right to pay")) {
        return;
    }
    count(world, DID_DEMOTE);
    site->demoted_us = world->now_us;
    site->lies = !world->guest->has_liar && draw_chance(&world->guest->draw, 70);
    world->guest->has_liar |= site->lies;
    machine->rights = RIGHTS_WITHOUT_PAY;
    machine->trust.signer.serial = operator_next_serial(world);
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        if (!operator_may_offer(site, slot)) {
            site->intents[slot].is_registered = false;
            note_change(process, slot);
        }
    }
    if (draw_chance(&world->guest->draw, 50)) {
        (void)inject_reissue(&(struct fault){.world = world, .machine = machine});
    }
}

/* ---- Impairment ---- */

#define PAUSE_US SELKIE_MS(4000)
#define SECOND_PAUSE_AFTER_US SELKIE_MS(4500)

static void pause_process(struct world *world, const struct action *action) {
    struct process *process = action->process;
    (void)inject_pause(
        &(struct fault){world, &world->guest->draw, process->machine, process, world->now_us + PAUSE_US});
}

/* The faults of the node swarm rarely impair a member early enough for the operator to change much meanwhile. */
static void pause_twice(struct process *process) {
    struct world *world = process->world;
    const struct action action = {.run = pause_process, .process = process};
    if (world->now_us + SECOND_PAUSE_AFTER_US + PAUSE_US < world->plan->faults_until_us) {
        count(world, DID_STUTTER);
        world_schedule(world, world->now_us, action);
        world_schedule(world, world->now_us + SECOND_PAUSE_AFTER_US, action);
    }
}

/* ---- The schedule ---- */

static unsigned draw_slot(const struct process *process) {
    for (;;) {
        const unsigned slot = draw_below(&process->world->guest->draw, SLOT_COUNT);
        if ((site_of(process)->slots & bit(slot)) != 0) {
            return slot;
        }
    }
}

static void change_any_instance(struct process *process) {
    static void (*const operations[])(struct process *, unsigned) = {register_slot, deregister_slot, toggle_drain,
                                                                     change_server};
    struct draw *draw = &process->world->guest->draw;
    const unsigned slot = draw_slot(process);
    if (draw_chance(draw, site_of(process)->is_in_maintenance ? 50 : 4)) {
        toggle_maintenance(process);
    } else if (!site_of(process)->intents[slot].is_registered) {
        register_slot(process, slot);
    } else {
        operations[draw_below(draw, COUNT_OF(operations))](process, slot);
    }
    agent_store_changes(process);
}

void operator_deploy(struct process *process) {
    register_slot(process, draw_slot(process));
    change_any_instance(process);
}

void operator_withdraw(struct process *process) {
    struct draw *draw = &process->world->guest->draw;
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        if (site_of(process)->intents[slot].passing_since_us == NEVER || draw_chance(draw, 40)) {
            continue;
        }
        if (draw_chance(draw, 50)) {
            toggle_drain(process, slot);
        } else {
            deregister_slot(process, slot);
        }
    }
    agent_store_changes(process);
}

static void continue_operations(struct world *world, const struct action *action) {
    struct draw *draw = &world->guest->draw;
    struct process *process = world->machines[draw_below(draw, world->plan->machine_count)].process;
    if (world->phase == PHASE_AGEING) {
        world_schedule(world, world->now_us + SELKIE_S(1), *action);
    }
    if (world->phase != PHASE_FAULTS) {
        return;
    }
    world_schedule(world, world->now_us + draw_between(draw, 0, 2 * world->guest->operate_every_us), *action);
    if (!process_can_call(process) || site_of(process)->lies) {
        return;
    }
    change_any_instance(process);
    if (draw_chance(draw, 3)) {
        world_schedule(world, world->now_us + draw_between(draw, 0, 2 * site_of(process)->write_within_us),
                       (struct action){.run = crash_after_change, .process = process});
    } else if (draw_chance(draw, 15)) {
        demote_machine(process);
    } else if (draw_chance(draw, world->guest->stutter_percent)) {
        world->guest->stutter_percent /= 4; /* many impaired members would blame the network */
        pause_twice(process);
    }
}

/* A first credential takes space in member data, so the node would refuse it if that were full. */
static void plan_site(struct world *world, struct site *site, unsigned slot_percent) {
    struct draw *draw = &world->guest->draw;
    const struct plan *plan = world->plan;
    site->is_bulky = draw_chance(draw, 12) && !plan->credentials.starts_with_key && !faults_include(plan, "rollback");
    site->write_within_us = SELKIE_MS(DRAW_ONE_OF(draw, 1, 20, 500));
    while (site->slots == 0) {
        for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
            site->slots |=
                (slots[slot].service == BULK ? site->is_bulky : draw_chance(draw, slot_percent)) ? bit(slot) : 0;
        }
    }
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        struct intent *intent = &site->intents[slot];
        site->slots |= plan->credentials.is_on && slots[slot].service == PAY && slots[slot].id != NULL ? bit(slot) : 0;
        intent->is_registered = slots[slot].is_setting && (site->slots & bit(slot)) != 0;
        intent->passing_since_us = intent->in_data_since_us = NEVER;
        durable_on_change(intent);
    }
}

void operator_plan_sites(struct world *world) {
    struct draw *draw = &world->guest->draw;
    const unsigned slot_percent = DRAW_ONE_OF(draw, 15, 30, 30, 60);
    for (unsigned i = 0; i < MACHINES_MAX; i++) {
        plan_site(world, &world->guest->sites[i], slot_percent);
    }
    world->guest->operate_every_us = SELKIE_MS(DRAW_ONE_OF(draw, 400, 1500, 1500, 5000));
    world->guest->stutter_percent = DRAW_ONE_OF(draw, 0, 40);
    world_schedule(world, SELKIE_S(1), (struct action){.run = continue_operations});
}
