/* Runs the procedures of docs/credentials.md. */
#include "operator.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/authority.h"
#include "node_swarm/world.h"

#define GROUP_NAME "*.web"
#define WORKLOAD_RIGHTS "service:*,tag:*,tag:owner-id=*,event:*,vote:*,operate,owner,job:*"

/* ---- Files ---- */

static bool is_in_group(const struct world *world, const struct machine *machine) {
    return (world->plan->credentials.group & bit(machine->index)) != 0;
}

const char *operator_certified_name(const struct world *world, const struct machine *machine) {
    return is_in_group(world, machine) ? GROUP_NAME : machine->name;
}

const char *operator_member_name(const struct machine *machine, char name[NAME_SIZE]) {
    const char *suffix = machine->has_group_suffix ? &GROUP_NAME[1] : "";
    if (machine->alias != 0) {
        snprintf(name, NAME_SIZE, "n%u%s", (unsigned char)machine->alias, suffix);
        return name;
    }
    snprintf(name, NAME_SIZE, "%s%s", machine->name, suffix);
    return name;
}

const char *operator_credential(const struct machine *machine, char text[CREDENTIAL_TEXT_SIZE]) {
    const struct trust_settings *settings = &machine->trust;
    const struct signer *signer = &settings->signer;
    int length = 0;
    if (signer->authority != 0) {
        length = snprintf(text, CREDENTIAL_TEXT_SIZE, "%s",
                          authority_credential(signer->authority, signer->name, machine->rights, signer->serial));
    }
    for (unsigned authority = 1; authority <= AUTHORITIES_MAX; authority++) {
        if ((settings->authorities & bit(authority)) != 0 && authority != signer->authority) {
            length += snprintf(text + length, CREDENTIAL_TEXT_SIZE - (size_t)length, "%s", authority_line(authority));
        }
    }
    return length > 0 ? text : NULL;
}

static void install(const struct world *world, struct machine *machine, unsigned authority, uint64_t serial) {
    machine->trust.signer = (struct signer){.authority = authority, .serial = serial};
    snprintf(machine->trust.signer.name, NAME_SIZE, "%s", operator_certified_name(world, machine));
    machine->has_group_suffix = is_in_group(world, machine);
}

void operator_init(struct world *world) {
    const struct credentials_plan *plan = &world->plan->credentials;
    struct operator_state *state = &world->operator_state;
    const char *list = plan->lists_key_prefix ? WORKLOAD_RIGHTS ",store:k/*" : WORKLOAD_RIGHTS ",store:*";
    state->draw = draw_stream(world->plan->seed, STREAM_CREDENTIALS);
    state->latest_authority = plan->of_second != 0 ? 2 : 1;
    for (struct machine *machine = world->machines; machine < world->machines + world->plan->machine_count; machine++) {
        machine->rights = (plan->listed & bit(machine->index)) != 0 ? list : "all";
        machine->has_group_suffix = is_in_group(world, machine) && !plan->renames_group;
        machine->trust.has_key = !plan->is_on || plan->starts_with_key;
        if (!machine->trust.has_key) {
            machine->trust.has_key = plan->keeps_key;
            machine->key_count = plan->keeps_key ? 1 : 0;
            machine->trust.authorities = bit(1) | bit(state->latest_authority);
            install(world, machine, (plan->of_second & bit(machine->index)) != 0 ? 2 : 1, 1);
        }
    }
}

void operator_equip_newcomer(struct world *world, struct machine *machine) {
    const struct machine *model = &world->machines[0];
    memcpy(machine->keys, model->keys, sizeof machine->keys);
    machine->key_count = model->key_count;
    machine->rights = model->rights;
    machine->trust = model->trust;
    if (model->trust.signer.authority != 0) {
        install(world, machine, model->trust.signer.authority, operator_next_serial(world));
    }
}

uint64_t operator_next_serial(struct world *world) {
    uint64_t *latest = &world->operator_state.latest_serial;
    const uint64_t now_us = SELKIE_MS(WALL_CLOCK_START_MS) + world->now_us;
    return *latest = (larger(*latest, now_us) / SELKIE_SERIAL_STEP + 1) * SELKIE_SERIAL_STEP;
}

bool operator_has_key(const struct world *world) {
    return world->machines[0].trust.has_key;
}

unsigned operator_oldest_authority(const struct world *world) {
    return (unsigned)__builtin_ctzll(world->machines[0].trust.authorities);
}

static void change_files(struct world *world, struct machine *machine, enum pass pass) {
    const struct operator_state *state = &world->operator_state;
    switch (pass) {
    case PASS_TRUST:
        machine->trust.authorities |= bit(state->authority);
        break;
    case PASS_INSTALL:
        install(world, machine, state->authority, state->serial);
        break;
    case PASS_DISTRUST:
        machine->trust.authorities = bit(state->authority);
        break;
    case PASS_REMOVE_CREDENTIAL:
        machine->trust = (struct trust_settings){.has_key = true};
        break;
    default:
        machine->trust.has_key = pass == PASS_ADD_KEY;
        machine->key_count = pass == PASS_ADD_KEY ? 1 : 0;
    }
}

/* ---- Reloads ---- */

static int load_files(struct process *process, enum pass pass) {
    char text[CREDENTIAL_TEXT_SIZE];
    unsigned char key[SELKIE_KEY_SIZE];
    process_make_key(process->machine->keys[0], key);
    if (pass == PASS_ADD_KEY || pass == PASS_REMOVE_KEY) {
        return (pass == PASS_ADD_KEY ? selkie_node_add_key : selkie_node_remove_key)(process->node, key);
    }
    return selkie_node_set_credential(process->node, operator_credential(process->machine, text));
}

/* The new settings hold from the beginning of the call, because it may notify the program. */
static bool reload(struct process *process, enum pass pass) {
    const struct trust_settings before = process->trust;
    process_before_distrust(process);
    process->trust = process->machine->trust;
    process->had_key |= before.has_key;
    process->reloaded_us = process->world->now_us;
    vm_drop_snapshot(process); /* it lacks the credential, which has its own memory */
    int error = load_files(process, pass);
    if (error == SELKIE_NODE_E_NO_MEMORY) {
        process->trust = before;
    } else if (error != 0) {
        violate(process->world, NODE_CONTRACT, NO_SUBJECTS, "%s cannot reload: %s", process->name,
                selkie_node_error_name(error));
    }
    process_after_call(process);
    return error != SELKIE_NODE_E_NO_MEMORY;
}

void operator_reload_credential(struct process *process, const char *rights) {
    struct machine *machine = process->machine;
    trace(process->world, TOPIC_FAULTS, process, "gets a new credential with the rights %s", rights);
    machine->rights = rights;
    machine->trust.signer.serial = operator_next_serial(process->world);
    (void)reload(process, PASS_INSTALL);
}

/* Returns false if it has to be tried again. */
static bool change_machine(struct world *world, struct machine *machine, enum pass pass) {
    static const char *const texts[] = {[PASS_TRUST] = "trusts the new authority",
                                        [PASS_INSTALL] = "gets a new credential",
                                        [PASS_DISTRUST] = "stops trusting the old authorities",
                                        [PASS_REMOVE_KEY] = "loses the shared key",
                                        [PASS_ADD_KEY] = "gets the shared key",
                                        [PASS_REMOVE_CREDENTIAL] = "loses its credential"};
    struct draw *draw = &world->operator_state.draw;
    struct process *process = machine->process;
    if (process != NULL && !process_can_call(process)) {
        return false;
    }
    trace(world, TOPIC_FAULTS, process, "machine %s %s", machine->name, texts[pass]);
    change_files(world, machine, pass);
    const struct fault fault = {world, draw, machine, process, 0};
    if (world->phase == PHASE_FAULTS && draw_chance(draw, world->plan->credentials.restart_percent) &&
        fault_end_process(&fault, "is restarted for that", true)) {
        count_situation(world, CHANGED_BY_RESTART);
        process_start_at(world, machine, world->now_us + draw_between(draw, 1, SELKIE_MS(300)));
        return true;
    }
    return process == NULL || reload(process, pass);
}

/* ---- Endorsing and revoking ---- */

static bool endorse(struct process *process) {
    trace(process->world, TOPIC_FAULTS, process, "endorses");
    int error = kv_endorse_all(process);
    process_after_call(process);
    return error != SELKIE_NODE_E_NO_MEMORY;
}

void operator_endorse_orphans(struct world *world) {
    FOR_EACH_PROCESS(world, process) {
        if (world->operator_state.pass == NULL && process_can_call(process) && kv_has_orphans(process)) {
            count_situation(world, KV_ORPHANS_ENDORSED);
            (void)endorse(process);
            return;
        }
    }
}

static const struct machine *first_of(const struct world *world, uint64_t machines) {
    return &world->machines[__builtin_ctzll(machines)];
}

bool operator_retires(const struct world *world, const struct signer *signer) {
    const struct signer *kept = &first_of(world, world->operator_state.machines)->trust.signer;
    if (*world->operator_state.pass != PASS_REVOKE) {
        return signer->authority != kept->authority;
    }
    return signer->authority == kept->authority && strcmp(signer->name, kept->name) == 0 &&
           signer->serial < world->operator_state.serial;
}

/* Returns false if it has to be tried again. */
static bool run_on_one_machine(struct world *world, enum pass pass) {
    struct operator_state *state = &world->operator_state;
    struct process *process = world->machines[draw_below(&state->draw, world->plan->machine_count)].process;
    if (!process_can_call(process)) {
        return false;
    }
    if (pass == PASS_REVOKE) {
        revocations_issue(world, process, &first_of(world, state->machines)->trust.signer, state->serial);
    }
    return process->node == NULL || process->kv.keys == NULL || endorse(process) || pass == PASS_REVOKE;
}

/* ---- Procedures ---- */

static void begin_pass(struct world *world, const enum pass *pass) {
    struct operator_state *state = &world->operator_state;
    state->pass = *pass != PASS_END ? pass : NULL;
    state->remaining = state->machines;
    if (*pass == PASS_REVOKE || *pass == PASS_DISTRUST || *pass == PASS_REMOVE_KEY) {
        events_on_retirement(world);
        kv_history_on_retirement(world, *pass == PASS_REVOKE ? state->serial : NEVER);
    }
    if (*pass == PASS_END) {
        trace(world, TOPIC_FAULTS, NULL, "the procedure is complete");
    }
}

static void continue_procedure(struct world *world, const struct action *action) {
    struct operator_state *state = &world->operator_state;
    unsigned index;
    do {
        index = draw_below(&state->draw, world->plan->machine_count);
    } while ((state->remaining & bit(index)) == 0);
    if (*state->pass == PASS_ENDORSE || *state->pass == PASS_REVOKE) {
        state->remaining = run_on_one_machine(world, *state->pass) ? 0 : state->remaining;
    } else if (change_machine(world, &world->machines[index], *state->pass)) {
        state->remaining &= ~bit(index);
    }
    uint64_t pause_us = draw_between(&state->draw, 1, SELKIE_MS(400));
    if (state->remaining == 0) {
        begin_pass(world, state->pass + 1);
        pause_us += world->phase == PHASE_CALM ? SELKIE_S(1) + 8 * world->plan->latency_us : 0;
    }
    if (state->pass != NULL) {
        world_schedule(world, world->now_us + pause_us, *action);
    }
}

static bool can_begin(const struct world *world) {
    return world->operator_state.pass == NULL && !world->is_rotating &&
           world->operator_state.latest_authority < AUTHORITIES_MAX && revocations_can_issue(world);
}

static bool begin_procedure(struct world *world, const char *name, const enum pass *passes, uint64_t machines) {
    struct operator_state *state = &world->operator_state;
    state->machines = machines;
    state->serial = operator_next_serial(world);
    trace(world, TOPIC_FAULTS, NULL, "%s begins: authority %u, serial %" PRIu64, name, state->authority, state->serial);
    begin_pass(world, passes);
    world_schedule(world, world->now_us, (struct action){.run = continue_procedure});
    return true;
}

static uint64_t all_machines(const struct world *world) {
    return bit(world->plan->machine_count) - 1;
}

bool inject_migration(const struct fault *fault) {
    static const enum pass complete[] = {PASS_TRUST, PASS_INSTALL, PASS_ENDORSE, PASS_REMOVE_KEY, PASS_END};
    static const enum pass abandoned[] = {PASS_TRUST, PASS_INSTALL, PASS_REMOVE_CREDENTIAL, PASS_END};
    struct world *world = fault->world;
    if (!can_begin(world) || !operator_has_key(world)) {
        return false;
    }
    world->operator_state.authority = ++world->operator_state.latest_authority;
    return draw_chance(fault->draw, 85) ? begin_procedure(world, "a migration", complete, all_machines(world))
                                        : begin_procedure(world, "half a migration", abandoned, all_machines(world));
}

/* Nothing is guaranteed against an intruder while a member has the key. */
bool inject_rollback(const struct fault *fault) {
    static const enum pass passes[] = {PASS_ADD_KEY, PASS_REMOVE_CREDENTIAL, PASS_END};
    struct world *world = fault->world;
    return can_begin(world) && !operator_has_key(world) &&
           world->plan->credentials.amid_faults.principal.kind == INTRUDER_NONE &&
           begin_procedure(world, "a rollback", passes, all_machines(world));
}

bool inject_reissue(const struct fault *fault) {
    static const enum pass passes[] = {PASS_INSTALL, PASS_REVOKE, PASS_END};
    struct world *world = fault->world;
    if (!can_begin(world) || operator_has_key(world)) {
        return false;
    }
    uint64_t machines =
        is_in_group(world, fault->machine) ? world->plan->credentials.group : bit(fault->machine->index);
    world->operator_state.authority = fault->machine->trust.signer.authority;
    return begin_procedure(world, "a reissue", passes, machines);
}

void operator_revoke_machine(const struct machine *machine, struct process *through) {
    static const enum pass passes[] = {PASS_REVOKE, PASS_END};
    struct world *world = through->world;
    struct operator_state *state = &world->operator_state;
    state->machines = bit(machine->index);
    state->serial = operator_next_serial(world) + 1; /* no certificate has it, so none is spared (P41.9) */
    begin_pass(world, passes);
    revocations_issue(world, through, &machine->trust.signer, state->serial);
    state->pass = NULL;
}

bool inject_new_authority(const struct fault *fault) {
    static const enum pass complete[] = {PASS_TRUST, PASS_INSTALL, PASS_ENDORSE, PASS_DISTRUST, PASS_END};
    static const enum pass unfinished[] = {PASS_TRUST, PASS_INSTALL, PASS_ENDORSE, PASS_END};
    struct world *world = fault->world;
    if (!can_begin(world) || operator_has_key(world)) {
        return false;
    }
    bool may_keep_old = __builtin_popcountll(fault->machine->trust.authorities) + 1 < (int)SELKIE_AUTHORITIES_MAX;
    world->operator_state.authority = ++world->operator_state.latest_authority;
    return begin_procedure(world, "a change of authority",
                           may_keep_old && draw_chance(fault->draw, 30) ? unfinished : complete, all_machines(world));
}

void operator_begin_any_procedure(struct world *world) {
    static bool (*const procedures[])(const struct fault *) = {inject_reissue, inject_reissue, inject_new_authority,
                                                               inject_rollback};
    struct draw *draw = &world->operator_state.draw;
    const struct fault fault = {world, draw, &world->machines[draw_below(draw, world->plan->machine_count)], NULL, 0};
    count_situation(world, CHANGED_WHEN_SETTLED);
    (void)(inject_migration(&fault) || procedures[draw_below(draw, COUNT_OF(procedures))](&fault));
}
