/* Hosts the nodes of workers, carries their datagrams, and starts and ends them with their machines. */
#include "workers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "state.h"

#define LOOPBACK_US 50
#define LEAVE_WITHIN_US SELKIE_S(2)

enum { KILL_PERCENT = 2, RELOAD_PERCENT = 1 }; /* for each machine and sample */
enum { REPLACED_BELOW = WORKERS_MAX / 8 };     /* the other numbers are kept for reboots and moves */

static void expect_success(const struct worker *worker, const char *what, int error) {
    if (error != 0) {
        violate(worker->world, NODE_CONTRACT, NO_SUBJECTS, "%s cannot %s: %s", worker->name, what,
                selkie_node_error_name(error));
    }
}

/* ---- Keys and credentials ---- */

static const char *make_credential(const struct worker *worker, char text[CREDENTIAL_TEXT_SIZE]) {
    struct machine files = {.trust = worker->trust, .rights = "tag:role=*,service:program"};
    memcpy(files.trust.signer.name, worker->name, NAME_SIZE);
    files.trust.signer.serial = 1;
    return operator_credential(&files, text);
}

static bool has_key(const uint32_t *keys, unsigned key_count, uint32_t number) {
    for (unsigned i = 0; i < key_count; i++) {
        if (keys[i] == number) {
            return true;
        }
    }
    return false;
}

static void change_key(struct worker *worker, int (*call)(selkie_node *, const unsigned char *), uint32_t number) {
    unsigned char key[SELKIE_KEY_SIZE];
    process_make_key(number, key);
    expect_success(worker, "change its keys", call(worker->node, key));
}

static void note_keys(struct worker *worker) {
    memcpy(worker->keys, worker->machine->keys, sizeof worker->keys);
    worker->key_count = worker->machine->key_count;
}

static bool has_current_keys(const struct worker *worker) {
    const struct machine *machine = worker->machine;
    return worker->key_count == machine->key_count && memcmp(worker->keys, machine->keys, sizeof worker->keys) == 0;
}

static bool has_current_credential(const struct worker *worker) {
    const struct trust_settings *trust = &worker->machine->trust;
    return worker->trust.authorities == trust->authorities && worker->trust.signer.authority == trust->signer.authority;
}

/* Each pass of a procedure includes the workers. A node always needs a key or a certificate, so keys go last. */
static void reload_files(struct worker *worker) {
    const struct machine *machine = worker->machine;
    char credential[CREDENTIAL_TEXT_SIZE];
    for (unsigned i = 0; i < machine->key_count; i++) {
        change_key(worker, selkie_node_add_key, machine->keys[i]);
    }
    if (machine->key_count > 0) {
        change_key(worker, selkie_node_use_key, machine->keys[0]);
    }
    if (!has_current_credential(worker)) {
        worker->trust = machine->trust;
        expect_success(worker, "reload", selkie_node_set_credential(worker->node, make_credential(worker, credential)));
    }
    for (unsigned i = 0; i < worker->key_count; i++) {
        if (!has_key(machine->keys, machine->key_count, worker->keys[i])) {
            change_key(worker, selkie_node_remove_key, worker->keys[i]);
        }
    }
    note_keys(worker);
}

/* Nobody can tell when a worker has reloaded before it next does something, so that is early enough. */
static void follow_files(struct worker *worker) {
    if (!worker->is_leaving && (!has_current_keys(worker) || !has_current_credential(worker))) {
        reload_files(worker);
    }
}

/* ---- Datagrams. Their ends are the numbers of members ---- */

static struct worker *worker_of(struct world *world, unsigned member) {
    return &world->guest->workers.items[member - FIRST_WORKER];
}

static unsigned address_of(struct world *world, unsigned member) {
    return member < FIRST_WORKER ? member : worker_of(world, member)->address;
}

static struct selkie_inet inet_of(struct world *world, unsigned member) {
    struct selkie_inet inet = network_inet(world, address_of(world, member));
    if (member >= FIRST_WORKER) {
        selkie_inet_set_port(&inet, (uint16_t)(FIRST_GUEST_PORT + member - FIRST_WORKER));
    }
    return inet;
}

struct selkie_inet workers_inet(const struct worker *worker) {
    return inet_of(worker->world, FIRST_WORKER + worker->number);
}

static bool is_assigned(const struct world *world, unsigned address) {
    return world->network.machine_at[address]->address == address;
}

/* Returns NEVER if the datagram is lost. */
static uint64_t draw_arrival(struct world *world, unsigned from_member, unsigned to_member, size_t size) {
    const unsigned from = address_of(world, from_member), to = address_of(world, to_member);
    if (!is_assigned(world, from) || !is_assigned(world, to)) {
        return NEVER;
    }
    return from == to ? world->now_us + LOOPBACK_US : network_draw_passage(world, from, to, size);
}

/* action.subject has sent a datagram to action.number. */
static void deliver_refusal(struct world *world, const struct action *action) {
    const struct selkie_inet closed = inet_of(world, (unsigned)action->number);
    if (action->subject >= FIRST_WORKER) {
        selkie_node *node = worker_of(world, action->subject)->node;
        if (node != NULL) {
            selkie_node_unreachable(node, &closed);
        }
        return;
    }
    struct process *agent = network_process_at(world, action->subject);
    if (process_is_responsive(agent)) {
        selkie_node_unreachable(agent->node, &closed);
        process_after_call(agent);
    }
}

static void refuse(struct world *world, const struct datagram *datagram) {
    const struct machine *machine = world->network.machine_at[address_of(world, datagram->to)];
    const bool has_power = machine->process != NULL || machine->refuses_datagrams;
    const uint64_t arrival_us = has_power ? draw_arrival(world, datagram->to, datagram->from, 0) : NEVER;
    if (arrival_us != NEVER) {
        world_schedule(world, arrival_us,
                       (struct action){.run = deliver_refusal, .subject = datagram->from, .number = datagram->to});
    }
}

static void deliver_to_worker(struct world *world, const struct action *action) {
    struct datagram *datagram = action->datagram;
    struct worker *worker = worker_of(world, datagram->to);
    const struct selkie_inet from = inet_of(world, datagram->from);
    if (worker->node != NULL) {
        follow_files(worker);
        selkie_node_receive(worker->node, &from, datagram->bytes, datagram->size);
    } else {
        refuse(world, datagram);
    }
    free(datagram);
}

static void deliver_to_agent(struct world *world, const struct action *action) {
    struct datagram *datagram = action->datagram;
    struct process *agent = network_process_at(world, datagram->to);
    const struct selkie_inet from = inet_of(world, datagram->from);
    if (agent == NULL) {
        refuse(world, datagram);
    } else if (process_is_responsive(agent)) {
        agent->buffered_datagrams = 0;
        selkie_node_receive(agent->node, &from, datagram->bytes, datagram->size);
        process_after_call(agent);
    } else if (agent->buffered_datagrams++ < SOCKET_BUFFER_DATAGRAMS) {
        world_schedule(world, agent->paused_until_us, *action);
        return;
    }
    free(datagram);
}

static void transmit(struct world *world, unsigned from, unsigned to, const void *bytes, size_t size) {
    const uint64_t arrival_us = draw_arrival(world, from, to, size);
    trace(world, TOPIC_DATAGRAMS, NULL, "%s sends %zu bytes to %s%s", aged_member_name(world, from), size,
          aged_member_name(world, to), arrival_us == NEVER ? ": dropped" : "");
    if (arrival_us == NEVER) {
        return;
    }
    struct datagram *datagram = must_resize(NULL, sizeof *datagram + size);
    *datagram = (struct datagram){.from = from, .to = to, .size = size};
    memcpy(datagram->bytes, bytes, size);
    world_schedule(
        world, arrival_us,
        (struct action){.run = to >= FIRST_WORKER ? deliver_to_worker : deliver_to_agent, .datagram = datagram});
}

void workers_receive(struct process *sender, const struct selkie_inet *to, const void *bytes, size_t size) {
    struct world *world = sender->world;
    if (size == 0 || size > world->plan->max_datagram_size || workers_number(to) >= world->guest->workers.count) {
        violate(world, NODE_CONTRACT, NO_SUBJECTS, "%s sends %zu bytes: a wrong size, or to an invented worker",
                sender->name, size);
        return;
    }
    secrecy_on_send(sender, member_number(to), bytes, size);
    transmit(world, sender->machine->address, member_number(to), bytes, size);
}

/* ---- The host ---- */

static uint64_t read_clock(void *ctx) {
    const struct worker *worker = ctx;
    return worker->world->now_us + 1;
}

static uint64_t read_wall_clock(void *ctx) {
    const struct worker *worker = ctx;
    return SELKIE_MS(WALL_CLOCK_START_MS + worker->machine->wall_clock_error_ms) + worker->world->now_us;
}

static int send_datagram(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    const struct worker *worker = ctx;
    if (!is_visitor(to)) { /* they have all gone */
        transmit(worker->world, FIRST_WORKER + worker->number, member_number(to), bytes, size);
    }
    return 0;
}

static void draw_random(void *ctx, void *bytes, size_t size) {
    const struct worker *worker = ctx;
    fill_random(&worker->world->guest->workers.draw, bytes, size);
}

static void resolve_seed(void *ctx, uint32_t lookup, const char *name) {
    const struct worker *worker = ctx;
    const struct world *world = worker->world;
    struct selkie_inet addresses[MACHINES_MAX];
    (void)name;
    for (unsigned i = 0; i < world->plan->machine_count; i++) {
        addresses[i] = network_inet(world, world->machines[i].address);
    }
    selkie_node_resolved(worker->node, lookup, addresses, world->plan->machine_count);
}

static void wake(struct world *world, const struct action *action) {
    struct worker *worker = &world->guest->workers.items[action->subject];
    if (worker->node != NULL && worker->wake_us <= world->now_us) {
        worker->wake_us = NEVER;
        follow_files(worker);
        selkie_node_wake(worker->node);
    }
}

static void set_timer(void *ctx, uint64_t at_us) {
    struct worker *worker = ctx;
    if (at_us != NEVER && at_us != worker->wake_us) {
        world_schedule(worker->world, at_us, (struct action){.run = wake, .subject = worker->number});
    }
    worker->wake_us = at_us;
}

static void free_node(struct worker *worker) {
    selkie_node *node = worker->node;
    worker->node = NULL;
    selkie_node_free(node);
}

static void on_left(void *ctx, bool heard) {
    (void)heard;
    free_node(ctx);
}

/* ---- A worker ---- */

static void create_node(struct worker *worker) {
    const struct plan *plan = worker->world->plan;
    const struct selkie_inet agent = inet_of(worker->world, worker->address);
    char credential[CREDENTIAL_TEXT_SIZE];
    unsigned char keys[COUNT_OF(worker->keys) * SELKIE_KEY_SIZE];
    for (size_t i = 0; i < worker->key_count; i++) {
        process_make_key(worker->keys[i], keys + i * SELKIE_KEY_SIZE);
    }
    const struct selkie_host host = {.struct_size = sizeof host,
                                     .ctx = worker,
                                     .now = read_clock,
                                     .wall_clock = read_wall_clock,
                                     .send = send_datagram,
                                     .wake_at = set_timer,
                                     .resolve = resolve_seed,
                                     .random = draw_random,
                                     .left = on_left};
    struct selkie_node_options options = {
        .struct_size = sizeof options,
        .host = &host,
        .address = workers_inet(worker),
        .name = worker->name,
        .keys = keys,
        .key_count = worker->key_count,
        .seed_port = selkie_inet_port(&agent),
        .max_datagram_size = plan->max_datagram_size,
        .failed_after_us = plan->failed_after_us,
        .credential = make_credential(worker, credential),
        .forget_after_us = aged_disposal(worker->world, FIRST_WORKER + worker->number)->forget_after_us};
    selkie_inet_set_generation(&options.address, read_wall_clock(worker) / 1000);
    if (selkie_node_new(&worker->node, &options) != 0) {
        selkie_panic("a worker cannot start");
    }
}

/* `number` is that of an earlier worker that returns, or else the next one. */
static void start_worker(struct world *world, struct machine *machine, enum worker_kind kind, unsigned number) {
    struct workers *workers = &world->guest->workers;
    struct worker *worker = &workers->items[number];
    workers->count = (unsigned)larger(workers->count, number + 1);
    *worker = (struct worker){.kind = kind,
                              .world = world,
                              .machine = machine,
                              .number = number,
                              .address = machine->address,
                              .wake_us = NEVER,
                              .killed_us = worker->killed_us,
                              .trust = machine->trust};
    snprintf(worker->name, sizeof worker->name, "w%u", worker->number % WORKERS_MAX);
    note_keys(worker);
    trace(world, TOPIC_FAULTS, NULL, "%s starts at %s", worker->name, network_name(world, worker->address));
    world->guest->aged.has_setting = true;
    create_node(worker);
    if (kind == WORKER_SERVER) {
        struct selkie_node_instance instance = {.struct_size = sizeof instance, .service = "program"};
        selkie_inet_set_port(&instance.address, 81);
        expect_success(worker, "offer its instance", selkie_node_set_instance(worker->node, &instance));
    }
    expect_success(worker, "join", selkie_node_join(worker->node, "cluster.test"));
}

static void end_worker(struct worker *worker, const char *how) {
    trace(worker->world, TOPIC_FAULTS, NULL, "%s %s", worker->name, how);
    worker->killed_us = worker->world->now_us;
    free_node(worker);
}

/* ---- Failures that can look like a cut ---- */

#define TOGETHER_US SELKIE_S(35) /* a little longer than the time within which failures belong together */

bool workers_may_fail_together(const struct worker *worker, uint64_t silent_us) {
    return worker->killed_us != 0 && worker->killed_us + 2 * TOGETHER_US > silent_us;
}

bool workers_was_any_left_behind(const struct world *world, uint64_t silent_us) {
    const struct workers *workers = &world->guest->workers;
    for (const struct worker *worker = workers->items; worker < workers->items + workers->count; worker++) {
        if (worker->address != worker->machine->address && workers_may_fail_together(worker, silent_us)) {
            return true;
        }
    }
    return false;
}

unsigned workers_count_left_behind(const struct world *world, uint64_t silent_us) {
    const struct workers *workers = &world->guest->workers;
    unsigned left_behind = 0;
    for (const struct worker *worker = workers->items; worker < workers->items + workers->count; worker++) {
        const bool is_at_former_address = worker->address != worker->machine->address;
        if (worker->kind == WORKER_SERVER && is_at_former_address && workers_may_fail_together(worker, silent_us)) {
            left_behind++;
        }
    }
    return left_behind;
}

/* ---- The workers of a machine ---- */

#define FOR_EACH_WORKER(world, its_machine, name)                                                                      \
    for (struct worker *name = (world)->guest->workers.items;                                                          \
         name < (world)->guest->workers.items + (world)->guest->workers.count; name++)                                 \
        if (name->node != NULL && name->machine == (its_machine))

unsigned workers_count_running(const struct world *world, const struct machine *machine) {
    unsigned running = 0;
    FOR_EACH_WORKER(world, machine, worker) {
        running += !worker->is_leaving;
    }
    return running;
}

static void end_workers_at_former_address(struct world *world, const struct machine *machine) {
    FOR_EACH_WORKER(world, machine, worker) {
        if (worker->address != machine->address) {
            end_worker(worker, "is killed, because its machine has a new address");
        }
    }
}

/* Returns the number of the machine's worker that is not disposable, or the next number if it has none yet. */
static unsigned find_lasting_worker(const struct workers *workers, const struct machine *machine) {
    unsigned number = 0;
    for (; number < workers->count; number++) {
        const struct worker *worker = &workers->items[number];
        if (worker->machine == machine && worker->address == machine->address && worker->kind != WORKER_DISPOSABLE) {
            break;
        }
    }
    return number;
}

/* Visitors cannot reach workers, so an aged run gets its workers after the past. */
void workers_start(struct process *agent) {
    struct world *world = agent->world;
    struct machine *machine = agent->machine;
    const struct workers *workers = &world->guest->workers;
    if (world->plan->ageing.is_on && !world->guest->aged.is_past_over) {
        return;
    }
    end_workers_at_former_address(world, machine);
    const enum worker_kind first_kind = workers->first_kinds[machine->index];
    unsigned wanted = workers->planned[machine->index];
    if (wanted > 0 && first_kind != WORKER_DISPOSABLE) {
        const unsigned number = find_lasting_worker(workers, machine);
        if (number < WORKERS_MAX && workers->items[number].node == NULL) {
            start_worker(world, machine, first_kind, number);
        }
        if (number < WORKERS_MAX && workers->items[number].is_leaving) {
            wanted--; /* its successor has to wait for the port */
        }
    }
    while (workers_count_running(world, machine) < wanted && workers->count < WORKERS_MAX) {
        start_worker(world, machine, WORKER_DISPOSABLE, workers->count);
    }
}

void workers_lose_power(struct world *world, const struct machine *machine) {
    FOR_EACH_WORKER(world, machine, worker) {
        end_worker(worker, "loses power");
    }
}

void workers_leave(struct world *world, const struct machine *machine) {
    FOR_EACH_WORKER(world, machine, worker) {
        if (!worker->is_leaving) {
            trace(world, TOPIC_FAULTS, NULL, "%s leaves", worker->name);
            follow_files(worker);
            worker->is_leaving = true;
            expect_success(worker, "leave", selkie_node_leave(worker->node, LEAVE_WITHIN_US));
        }
    }
}

static void disturb_workers(struct world *world, const struct machine *machine) {
    struct draw *draw = &world->guest->workers.draw;
    FOR_EACH_WORKER(world, machine, worker) {
        if (draw_chance(draw, KILL_PERCENT)) {
            count(world, DID_KILL_WORKER);
            end_worker(worker, "is killed");
        }
    }
    if (workers_count_running(world, machine) > 0 && draw_chance(draw, RELOAD_PERCENT)) {
        count(world, DID_RELOAD_WORKERS);
        workers_leave(world, machine);
    }
}

void workers_operate(struct world *world) {
    const struct workers *workers = &world->guest->workers;
    if (workers->count == 0) {
        return;
    }
    FOR_EACH_PROCESS(world, agent) {
        if (world->phase == PHASE_FAULTS && workers->count < REPLACED_BELOW) {
            disturb_workers(world, agent->machine);
        }
        if (!agent->is_leaving) {
            workers_start(agent);
        }
    }
}

/* ---- Coverage ---- */

/* This asks the catalog, so that workers which never join count for nothing. */
void workers_count_situations(const struct process *agent) {
    const struct world *world = agent->world;
    if (world->guest->workers.count == 0) {
        return;
    }
    const struct catalog_members members = catalog_view(agent->guest->catalog)->members;
    size_t local_count = 0, remote_count = 0;
    for (size_t i = 0; i < members.count; i++) {
        const struct catalog_member *member = members.items[i];
        if (!is_worker(&member->address) || member->is_failed) {
            continue;
        }
        if (network_address(&member->address) == agent->machine->address) {
            local_count++;
        } else {
            remote_count++;
        }
    }
    if (local_count == 0) {
        return;
    }
    if (remote_count > 0) {
        count(world, SAW_WORKERS);
    }
    if (!agent->trust.has_key) {
        count(world, SAW_CERTIFIED_WORKERS);
    }
    if (site_of(agent)->loss != LOSS_NONE) {
        count(world, SAW_LOSS_WITH_WORKERS);
    }
}

/* ---- The run ---- */

/* One of four consecutive seeds, but each in turn, because other remainders choose the episodes. */
static bool has_workers(const struct plan *plan) {
    return (plan->seed + plan->seed / 4 + plan->seed / 16) % 4 == 0;
}

/* Newcomers draw too. */
static struct draw plan_workers(const struct plan *plan, unsigned planned[MACHINES_MAX]) {
    struct draw draw = draw_stream(plan->seed, STREAM_GUEST_PROGRAMS);
    for (unsigned i = 0; i < MACHINES_MAX; i++) {
        planned[i] = has_workers(plan) ? DRAW_ONE_OF(&draw, 0, 0, 1, 1, 2, 3, 4) : 0;
    }
    return draw;
}

void workers_adapt_plan(struct plan *plan) {
    if (!has_workers(plan)) {
        return;
    }
    unsigned planned[MACHINES_MAX];
    struct draw draw = plan_workers(plan, planned);
    if (draw_chance(&draw, 90)) { /* fewer machines and shorter faults pay for the workers */
        const unsigned limit = episodes_are_planned(plan) ? DRAW_ONE_OF(&draw, 3, 4, 5) : 3;
        plan->machine_count = (unsigned)smaller(plan->machine_count, limit);
        plan->credentials.group &= bit(plan->machine_count) - 1;
        plan->faults_until_us = smaller(plan->faults_until_us, SELKIE_S(16));
    }
    /* A small member table leaves the same space for former members as without workers. */
    for (unsigned i = 0; i < plan->machine_count && plan->ageing.max_members != 0; i++) {
        plan->ageing.max_members += planned[i];
    }
}

void workers_init(struct world *world) {
    struct workers *workers = &world->guest->workers;
    workers->draw = plan_workers(world->plan, workers->planned);
    for (unsigned i = 0; i < MACHINES_MAX; i++) {
        workers->first_kinds[i] =
            (enum worker_kind)DRAW_ONE_OF(&workers->draw, WORKER_DISPOSABLE, WORKER_PERMANENT, WORKER_SERVER);
    }
}

void workers_free(struct world *world) {
    for (unsigned i = 0; i < world->guest->workers.count; i++) {
        free_node(&world->guest->workers.items[i]);
    }
}
