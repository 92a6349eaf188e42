/* Starts, hosts and revokes intruders. */
#include "intruder.h"

#include <stdio.h>
#include <string.h>

#include "common/authority.h"
#include "node_swarm/world.h"

#include "common/node_calls.h"

#define ATTACK_EVERY_US SELKIE_MS(400)
#define IDLE_ATTACK_EVERY_US SELKIE_S(2) /* of a revoked one after the faults, which would only cost time */

enum { OTHER_CLUSTER = 63 }; /* its authority */

struct intruder *intruder_at(struct world *world, unsigned address) {
    for (struct intruder *intruder = world->intruders; intruder < world->intruders + INTRUDERS_MAX; intruder++) {
        if (intruder->machine != NULL && intruder->machine->address == address) {
            return intruder;
        }
    }
    return NULL;
}

struct intruder *intruder_of_mark(struct world *world, const void *bytes, size_t size) {
    struct mark mark;
    if (bytes == NULL || size != sizeof mark) {
        return NULL;
    }
    memcpy(&mark, bytes, sizeof mark);
    return mark.first == MARK_FIRST && mark.intruder < INTRUDERS_MAX ? &world->intruders[mark.intruder] : NULL;
}

struct intruder *intruder_of_member(struct world *world, const struct selkie_node_member *member) {
    struct intruder *occupier = &world->intruders[0], *resident = intruder_at(world, network_address(&member->address));
    bool is_occupier = occupier->occupied != 0 && member->certified_name != NULL &&
                       strcmp(member->certified_name, occupier->signer.name) == 0;
    return resident == NULL && is_occupier ? occupier : resident;
}

struct mark intruder_new_mark(struct intruder *intruder) {
    struct world *world = intruder->world;
    return (struct mark){MARK_FIRST, (unsigned char)(intruder - world->intruders), ++world->marks};
}

static bool can_relay_now(const struct world *world) {
    for (const struct intruder *intruder = world->intruders; intruder < world->intruders + INTRUDERS_MAX; intruder++) {
        for (unsigned i = 0; intruder->node != NULL && intruder->plan->may_read_store && i < world->plan->machine_count;
             i++) {
            const struct process *process = world->machines[i].process;
            if (process != NULL && !revocations_exclude(process, &intruder->signer)) {
                return true;
            }
        }
    }
    return false;
}

void intruders_sample(struct world *world) {
    world->intruder_relayed_us = can_relay_now(world) ? world->now_us : world->intruder_relayed_us;
}

bool intruders_could_relay_since(const struct world *world, uint64_t since_us) {
    return can_relay_now(world) || (world->intruder_relayed_us != 0 && world->intruder_relayed_us >= since_us);
}

uint64_t intruders_delete_after(const struct world *world, uint64_t wall_clock) {
    const uint64_t since_us = wall_clock - smaller(wall_clock, SELKIE_MS(WALL_CLOCK_START_MS));
    uint64_t earliest_us = NEVER;
    for (unsigned i = 0; i < INTRUDERS_MAX; i++) {
        if (world->intruders[i].last_delete_us > since_us) {
            earliest_us = smaller(earliest_us, larger(world->intruders[i].first_delete_us, since_us));
        }
    }
    return earliest_us;
}

bool intruders_can_accuse(const struct world *world) {
    return world->intruders[INTRUDERS_MAX - 1].plan != NULL;
}

/* ---- The host ---- */

static uint64_t read_clock(void *ctx) {
    const struct intruder *intruder = ctx;
    return intruder->world->now_us + 1;
}

static uint64_t read_wall_clock(void *ctx) {
    const struct intruder *intruder = ctx;
    return SELKIE_MS(WALL_CLOCK_START_MS) + intruder->world->now_us + (uint64_t)intruder->wall_clock_error_us;
}

static int send_datagram(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    const struct intruder *intruder = ctx;
    if (!is_visitor(to)) { /* they have all gone */
        network_inject(intruder->world, intruder->machine->address, network_address(to), bytes, size, NEVER);
    }
    return 0;
}

static void wake(struct world *world, const struct action *action) {
    struct intruder *intruder = &world->intruders[action->subject];
    if (intruder->node != NULL && intruder->wake_at_us == action->number) {
        intruder->wake_at_us = NEVER;
        checks_are_off = true;
        selkie_node_wake(intruder->node);
        checks_are_off = false;
    }
}

static void set_timer(void *ctx, uint64_t local_us) {
    struct intruder *intruder = ctx;
    struct world *world = intruder->world;
    intruder->wake_at_us = local_us;
    if (local_us != NEVER) {
        const struct action action = {
            .run = wake, .subject = (uint32_t)(intruder - world->intruders), .number = local_us};
        world_schedule(world, larger(local_us, world->now_us), action);
    }
}

static void resolve_seed(void *ctx, uint32_t lookup, const char *name) {
    const struct intruder *intruder = ctx;
    const struct world *world = intruder->world;
    const struct intruder *partner = &world->intruders[(intruder - world->intruders) ^ 1];
    struct selkie_inet addresses[MACHINES_MAX + 1];
    size_t count = 0;
    (void)name;
    for (; count < world->plan->machine_count; count++) {
        addresses[count] = network_inet(world, world->machines[count].address);
    }
    if (partner->machine != NULL) {
        addresses[count++] = network_inet(world, partner->machine->address);
    }
    selkie_node_resolved(intruder->node, lookup, addresses, count);
}

static void draw_random(void *ctx, void *bytes, size_t size) {
    const struct intruder *intruder = ctx;
    fill_random(&intruder->world->intruder_draw, bytes, size);
}

static void write_log(void *ctx, enum selkie_log_level level, const char *line) {
    const struct intruder *intruder = ctx;
    (void)level;
    trace(intruder->world, TOPIC_LOG, NULL, "%s logs: %s", intruder->machine->name, line);
}

static void on_changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    (void)change;
    secrecy_on_member(ctx, member);
}

static void on_message(void *ctx, const struct selkie_node_message *message) {
    secrecy_on_message(ctx, message);
}

static void on_query(void *ctx, const struct selkie_node_incoming_query *query) {
    struct intruder *intruder = ctx;
    const struct mark mark = intruder_new_mark(intruder);
    (void)selkie_node_answer(intruder->node, query->query, &mark, sizeof mark);
}

static void on_kv_changed(void *ctx, const struct selkie_kv_entry *entry) {
    secrecy_on_entry(ctx, entry);
}

void intruder_receive(struct intruder *intruder, const struct datagram *datagram) {
    const struct selkie_inet from = network_inet(intruder->world, datagram->from);
    if (intruder->node != NULL) {
        checks_are_off = true;
        selkie_node_receive(intruder->node, &from, datagram->bytes, datagram->size);
        checks_are_off = false;
    }
}

/* ---- Credentials ---- */

static const char *restricted_credential(struct intruder *intruder, char text[CREDENTIAL_TEXT_SIZE]) {
    struct world *world = intruder->world;
    const struct intruder_plan *plan = intruder->plan;
    struct signer *signer = &intruder->signer;
    char rights[100];
    snprintf(rights, sizeof rights, "service:web,tag:" INTRUDER_TAG "=*%s%s%s",
             plan->may_send_events ? ",event:" INTRUDER_EVENTS "*" : "", plan->may_read_store ? ",store-read" : "",
             plan->may_write_store ? ",store:" INTRUDER_KEYS "*" : "");
    *signer = (struct signer){operator_oldest_authority(world), operator_next_serial(world), ""};
    snprintf(signer->name, NAME_SIZE, "%s", plan->is_in_group ? "*.dmz" : intruder->machine->name);
    snprintf(intruder->name, NAME_SIZE, "%s%s", intruder->machine->name, plan->is_in_group ? ".dmz" : "");
    trace(world, TOPIC_FAULTS, NULL, "%s has the rights %s", intruder->machine->name, rights);
    int length = snprintf(text, CREDENTIAL_TEXT_SIZE, "%s",
                          authority_credential(signer->authority, signer->name, rights, signer->serial));
    if (world->operator_state.latest_authority != signer->authority) {
        snprintf(text + length, CREDENTIAL_TEXT_SIZE - (size_t)length, "%s",
                 authority_line(world->operator_state.latest_authority));
    }
    return text;
}

static const char *make_credential(struct intruder *intruder, const struct machine *victim,
                                   char text[CREDENTIAL_TEXT_SIZE]) {
    const struct signer *signer = &victim->trust.signer;
    if (intruder->plan->kind == INTRUDER_RESTRICTED) {
        return restricted_credential(intruder, text);
    }
    if (intruder->plan->kind == INTRUDER_IMPOSTOR) {
        return operator_credential(victim, text); /* start_intruder takes its secrets away */
    }
    snprintf(text, CREDENTIAL_TEXT_SIZE, "%s", authority_credential(OTHER_CLUSTER, signer->name, "all", 1));
    if (intruder->plan->kind == INTRUDER_UNCERTIFIED) {
        char *line = strstr(text, "\nauthority ") + 1;
        snprintf(line, CREDENTIAL_TEXT_SIZE - (size_t)(line - text), "%s", authority_line(signer->authority));
    }
    return intruder->plan->kind != INTRUDER_KEY_HOLDER ? text : NULL;
}

/* ---- Life ---- */

static int create_node(struct intruder *intruder, const struct machine *victim) {
    const struct world *world = intruder->world;
    const struct intruder_plan *plan = intruder->plan;
    const struct selkie_host host = {.struct_size = sizeof host,
                                     .ctx = intruder,
                                     .now = read_clock,
                                     .wall_clock = read_wall_clock,
                                     .send = send_datagram,
                                     .wake_at = set_timer,
                                     .resolve = resolve_seed,
                                     .random = draw_random,
                                     .log = write_log,
                                     .changed = on_changed,
                                     .message = plan->takes_messages ? on_message : NULL,
                                     .query = on_query,
                                     .kv_changed = on_kv_changed};
    char credential[CREDENTIAL_TEXT_SIZE], other_name[NAME_SIZE];
    unsigned char key[SELKIE_KEY_SIZE];
    process_make_key(victim->keys[0], key);
    struct selkie_node_options options = {
        .struct_size = sizeof options,
        .host = &host,
        .address = network_inet(world, intruder->machine->address),
        .name = plan->takes_other_name ? operator_member_name(victim, other_name) : intruder->name,
        .credential = make_credential(intruder, victim, credential),
        .keys = key,
        .key_count = intruder->intrusion->principal.kind == INTRUDER_KEY_HOLDER ? 1 : 0,
        .max_datagram_size = world->plan->max_datagram_size,
        .runs_jobs = plan->runs_jobs,
        .kv_size = world->plan->kv.key_count != 0 ? SELKIE_KV_SIZE_DEFAULT : 0};
    selkie_inet_set_generation(&options.address, read_wall_clock(intruder) / 1000);
    return selkie_node_new(&intruder->node, &options);
}

static void continue_attacks(struct world *world, const struct action *action) {
    struct intruder *intruder = &world->intruders[action->subject];
    if (intruder->node == NULL) {
        return;
    }
    checks_are_off = true;
    intruder_attack(intruder);
    checks_are_off = false;
    bool is_idle = intruder->is_revoked && world->phase == PHASE_RECOVERY;
    uint64_t gap_us = draw_between(&world->intruder_draw, 0, 2 * (is_idle ? IDLE_ATTACK_EVERY_US : ATTACK_EVERY_US));
    world_schedule(world, world->now_us + gap_us, *action);
}

static void start_intruder(struct world *world, unsigned index, const struct intrusion_plan *intrusion) {
    struct intruder *intruder = &world->intruders[index];
    const struct machine *victim = &world->machines[draw_below(&world->intruder_draw, world->plan->machine_count)];
    if (intruder->machine == NULL) {
        return;
    }
    intruder->intrusion = intrusion;
    intruder->plan = index % 2 == 0 ? &intrusion->principal : &intrusion->accomplice;
    trace(world, TOPIC_FAULTS, NULL, "an intruder starts at %s: %s%s%s",
          network_name(world, intruder->machine->address), intruder_kind_name(intruder->plan->kind),
          intruder->plan->takes_other_name ? ", named like " : "",
          intruder->plan->takes_other_name ? victim->name : "");
    checks_are_off = true;
    int error = create_node(intruder, victim);
    if (error == 0 && intruder->plan->kind == INTRUDER_IMPOSTOR) {
        switches_spoil_secrets(intruder->node);
    }
    error = error != 0 ? error : offer_service(intruder->node, "web", 80, true);
    error = error != 0 ? error : selkie_node_join(intruder->node, "cluster.test");
    checks_are_off = false;
    if (error != 0) {
        violate(world, NODE_CONTRACT, NO_SUBJECTS, "an intruder cannot start: %s", selkie_node_error_name(error));
    }
    world_schedule(world, world->now_us + ATTACK_EVERY_US, (struct action){.run = continue_attacks, .subject = index});
}

static void revoke_intruder(struct intruder *intruder, struct process *through) {
    if (intruder->node != NULL && intruder->plan->kind == INTRUDER_RESTRICTED && !intruder->is_revoked) {
        intruder->is_revoked = true;
        const uint64_t before = operator_next_serial(intruder->world) - 1; /* it keeps no certificate */
        revocations_issue(intruder->world, through, &intruder->signer, before);
    }
}

void intruders_revoke(struct world *world, struct process *through) {
    for (unsigned i = 0; i < INTRUDERS_MAX; i++) {
        revoke_intruder(&world->intruders[i], through);
    }
}

static void revoke_amid_faults(struct world *world, const struct action *action) {
    revoke_intruder(&world->intruders[action->subject],
                    world->machines[draw_below(&world->intruder_draw, world->plan->machine_count)].process);
}

/* The accomplice is revoked later than the principal, and both before the faults end. */
static void start_amid_faults(struct world *world, const struct action *action) {
    uint64_t revoke_us = world->now_us;
    (void)action;
    for (unsigned i = 0; i < 2; i++) {
        start_intruder(world, i, &world->plan->credentials.amid_faults);
        revoke_us = draw_between(&world->intruder_draw, revoke_us, world->plan->faults_until_us);
        world_schedule(world, revoke_us, (struct action){.run = revoke_amid_faults, .subject = i});
    }
}

void intruders_start_when_settled(struct world *world) {
    for (unsigned i = 2; i < INTRUDERS_MAX; i++) {
        start_intruder(world, i, &world->plan->credentials.when_settled);
    }
}

void intruders_init(struct world *world) {
    const struct credentials_plan *plan = &world->plan->credentials;
    const enum intruder_kind kinds[INTRUDERS_MAX] = {
        plan->amid_faults.principal.kind, plan->amid_faults.accomplice.kind, plan->when_settled.principal.kind,
        plan->when_settled.accomplice.kind};
    world->intruder_draw = draw_stream(world->plan->seed, STREAM_INTRUDERS);
    for (unsigned i = 0; i < INTRUDERS_MAX; i++) {
        world->intruders[i].world = world;
        if (kinds[i] != INTRUDER_NONE) {
            world->intruders[i].machine = world_add_hostile_machine(world, i % 2 == 0 ? 'x' : 'y');
        }
    }
    if (kinds[0] != INTRUDER_NONE) {
        world_schedule(world, draw_between(&world->intruder_draw, world->now_us, world->plan->faults_from_us),
                       (struct action){.run = start_amid_faults});
    }
}

void intruders_stop(struct world *world) {
    for (struct intruder *intruder = world->intruders; intruder < world->intruders + INTRUDERS_MAX; intruder++) {
        selkie_node_free(intruder->node);
        intruder->node = NULL;
    }
}
