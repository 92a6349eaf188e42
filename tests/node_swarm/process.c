/* Starts, moves and ends processes, and implements struct selkie_host for their nodes. */
#include "process.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/keys/keys.h"
#include "node_swarm/routine/scale_down.h"
#include "workload.h"
#include "world.h"

#include "common/node_calls.h"
#include "selkie/private/agent.h"

#define START_RETRY_US SELKIE_MS(300)
#define SEED_NAME "cluster.test" /* resolves to the current address of every machine */

/* ---- What the machine gives the node ---- */

uint64_t process_monotonic_clock(const struct process *process) {
    return clock_local_time(&process->machine->clock, process->world->now_us);
}

static uint64_t read_clock(void *ctx) {
    return process_monotonic_clock(ctx);
}

static uint64_t machine_wall_clock(const struct process *process) {
    return SELKIE_MS(WALL_CLOCK_START_MS + process->machine->wall_clock_error_ms) + process->world->now_us;
}

uint64_t process_wall_clock(const struct process *process) {
    if (process->machine->plan->has_wall_clock) {
        return machine_wall_clock(process);
    }
    return process->wall_clock_offset + process_monotonic_clock(process);
}

static uint64_t read_wall_clock(void *ctx) {
    return machine_wall_clock(ctx);
}

static int send_datagram(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    struct process *process = ctx;
    process->datagrams_sent++;
    process->bytes_sent += size;
    process->world->drills.work.of[WORK_DATAGRAMS]++;
    process->world->drills.work.of[WORK_SENT_BYTES] += size;
    if (is_visitor(to)) {
        visitors_receive(process, to, bytes, size);
        return 0;
    }
    if (guest != NULL && network_has_guest_port(to)) {
        guest->send(process, to, bytes, size);
        return 0;
    }
    const bool is_gated = size > 0 && *(const unsigned char *)bytes == SEALED_GATED; /* P40.2: it has no payload */
    process->gated_to_intruders += is_gated && intruder_at(process->world, network_address(to)) != NULL;
    network_send(process, to, bytes, size);
    return 0;
}

static void set_timer(void *ctx, uint64_t local_us) {
    struct process *process = ctx;
    process->wake_at_local_us = local_us;
}

static void resolve_seed(void *ctx, uint32_t lookup, const char *name) {
    const struct process *process = ctx;
    const struct world *world = process->world;
    struct selkie_inet addresses[MACHINES_MAX];
    (void)name;
    if (selkie_inet_port(&process->machine->only_seed) != 0) {
        selkie_node_resolved(process->node, lookup, &process->machine->only_seed, 1);
        return;
    }
    const unsigned count = world->plan->seed_count != 0 ? world->plan->seed_count : world->plan->machine_count;
    for (unsigned i = 0; i < count; i++) {
        addresses[i] = network_inet(world, world->machines[i].address);
    }
    selkie_node_resolved(process->node, lookup, addresses, count);
}

static void draw_random(void *ctx, void *bytes, size_t size) {
    const struct process *process = ctx;
    fill_random(&process->world->host_draw, bytes, size);
}

static void write_snapshot(struct world *world, struct machine *machine) {
    snapshot_set(&machine->snapshot, machine->unwritten.bytes, machine->unwritten.size);
    if (draw_chance(&world->host_draw, 20)) {
        snapshot_set(&machine->backup, machine->unwritten.bytes, machine->unwritten.size);
    }
}

/* A process that ends first loses the snapshot, which the node has to allow for. */
static void finish_store(struct world *world, const struct action *action) {
    struct process *process = action->process;
    if (process_is_responsive(process)) {
        write_snapshot(world, process->machine);
        process->is_storing = false;
        selkie_node_stored(process->node);
        process_after_call(process);
    } else if (process->node != NULL) {
        world_schedule(world, process->paused_until_us, *action);
    }
}

static void store_snapshot(void *ctx, const void *bytes, size_t size) {
    struct process *process = ctx;
    struct world *world = process->world;
    uint64_t within_us = process->machine->plan->store_within_us;
    process->notifications++;
    world->drills.work.of[WORK_SNAPSHOT_BYTES] += size;
    snapshot_set(&process->machine->unwritten, bytes, size);
    if (within_us == 0) {
        write_snapshot(world, process->machine);
    } else if (!process->is_storing) {
        process->is_storing = true;
        world_schedule(world, world->now_us + draw_between(&world->host_draw, 1, within_us),
                       (struct action){.run = finish_store, .process = process});
    }
}

static void write_store_file(void *ctx, const struct selkie_kv_write *write) {
    kv_disk_write(ctx, write);
}

static void write_log(void *ctx, enum selkie_log_level level, const char *line) {
    struct process *process = ctx;
    if (level == SELKIE_LOG_WARNING && strstr(line, "no member that stays has confirmed") != NULL) {
        process->has_warned_of_writes = true;
    }
    trace(process->world, TOPIC_LOG, process, "logs: %s", line);
}

/* ---- What the node tells the program ---- */

static void on_changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    struct process *process = ctx;
    process->notifications++;
    if (is_numbered(&member->address)) {
        members_on_change(process, change, member);
        peers_on_change(process, change, member);
        rights_on_change(process, member);
        events_on_change(process, change, member);
        kv_ephemeral_on_member_change(process, change, member);
    }
    if (guest != NULL) {
        guest->on_change(process, change, member);
    }
}

static void on_election(void *ctx, const struct selkie_node_election *election) {
    struct process *process = ctx;
    process->notifications++;
    elections_on_notification(process, election);
}

static void on_event(void *ctx, const struct selkie_node_event *event) {
    struct process *process = ctx;
    process->notifications++;
    if (!rights_on_event(process, event)) {
        events_on_event(process, event);
    }
}

static void on_message(void *ctx, const struct selkie_node_message *message) {
    struct process *process = ctx;
    process->notifications++;
    if (!rights_on_message(process, message) && messages_on_message(process, message)) {
        workload_handle_message(process, message);
    }
}

static void on_lost(void *ctx, const struct selkie_inet *receiver, int why, const struct selkie_node_message *message) {
    struct process *process = ctx;
    process->notifications++;
    messages_on_lost(process, network_address(receiver), why, message);
    workload_call_from_callback(process);
}

static void on_request(void *ctx, const struct selkie_node_message *request) {
    struct process *process = ctx;
    process->notifications++;
    if (!rights_on_message(process, request) && requests_on_request(process, request)) {
        tenure_on_request(process, request);
        serving_handle_request(process, request);
    }
}

static void on_response(void *ctx, const struct selkie_node_response *response) {
    struct process *process = ctx;
    process->notifications++;
    requests_on_response(process, response);
    workload_call_from_callback(process);
}

static void on_cancelled(void *ctx, uint64_t request) {
    requests_on_cancelled(ctx, request);
}

static void on_state_changed(void *ctx, enum selkie_node_state state) {
    messages_on_state(ctx, state);
}

static void on_owners_changed(void *ctx) {
    tenure_check_process(ctx);
    serving_on_owners_changed(ctx);
}

static void on_kv_changed(void *ctx, const struct selkie_kv_entry *entry) {
    struct process *process = ctx;
    process->notifications++;
    if (guest != NULL && guest->on_entry(process, entry)) {
        return;
    }
    if (!rights_on_entry(process, entry)) {
        kv_on_change(process, entry);
    }
    kv_workload_call_from_callback(process);
}

static void on_kv_synced(void *ctx) {
    struct process *process = ctx;
    process->notifications++;
    kv_on_synced(process);
}

static void on_kv_waited(void *ctx, const struct selkie_kv_wait_result *result) {
    struct process *process = ctx;
    process->notifications++;
    kv_on_waited(process, result);
}

static bool on_revoked(void *ctx, const struct selkie_revocation *revocation) {
    struct process *process = ctx;
    process->notifications++;
    process_before_distrust(process);
    revocations_on_revoked(process, revocation);
    return true;
}

static void on_left(void *ctx, bool heard) {
    struct process *process = ctx;
    trace(process->world, TOPIC_FAULTS, process, "has left%s", heard ? "" : ", but nobody confirmed it");
    scale_down_on_left(process);
    process->machine->refuses_datagrams = true;
    process_end(process);
    if (!process->machine->stays_off) {
        faults_schedule_restart(process->world, process->machine);
    }
}

static struct selkie_host host_of(struct process *process) {
    const struct machine_plan *plan = process->machine->plan;
    const bool keeps_state = serving_owns_among(process->world->plan, process->machine->index) != NULL;
    return (struct selkie_host){.struct_size = sizeof(struct selkie_host),
                                .ctx = process,
                                .now = read_clock,
                                .send = send_datagram,
                                .wake_at = set_timer,
                                .resolve = resolve_seed,
                                .random = draw_random,
                                .write_snapshot = store_snapshot,
                                .confirms_stores = plan->store_within_us != 0,
                                .log = write_log,
                                .changed = on_changed,
                                .wants_moves = plan->wants_moves,
                                .election = on_election,
                                .event = on_event,
                                .message = plan->role == ROLE_RECEIVER ? on_message : NULL,
                                .confirms_messages = plan->confirm_within_us != 0,
                                .lost = on_lost,
                                .request = plan->role == ROLE_RECEIVER ? on_request : NULL,
                                .response = on_response,
                                .cancelled = on_cancelled,
                                .state_changed = on_state_changed,
                                .owners_changed = keeps_state ? on_owners_changed : NULL,
                                .left = on_left,
                                .query = rights_on_query,
                                .replied = rights_on_reply,
                                .store_keys = rights_on_key_change,
                                .revoked = on_revoked,
                                .kv_changed = on_kv_changed,
                                .kv_synced = on_kv_synced,
                                .kv_write = plan->has_store_file ? write_store_file : NULL,
                                .kv_waited = on_kv_waited,
                                .wall_clock = plan->has_wall_clock ? read_wall_clock : NULL};
}

/* ---- Starting ---- */

void process_make_key(uint32_t number, unsigned char key[SELKIE_KEY_SIZE]) {
    struct draw draw = draw_stream(number, 0);
    fill_random(&draw, key, SELKIE_KEY_SIZE);
}

/* The generation is the machine's wall clock. */
static struct selkie_inet identity_of(const struct process *process) {
    struct selkie_inet identity = network_inet(process->world, process->machine->address);
    selkie_inet_set_generation(&identity, machine_wall_clock(process) / 1000);
    return identity;
}

static int create_node(struct process *process) {
    const struct plan *plan = process->world->plan;
    const struct machine *machine = process->machine;
    const struct selkie_host host = host_of(process);
    const struct selkie_allocator allocator = memory_allocator(process);
    char name[NAME_SIZE], credential[CREDENTIAL_TEXT_SIZE];
    unsigned char keys[COUNT_OF(machine->keys) * SELKIE_KEY_SIZE];
    for (size_t i = 0; i < machine->key_count; i++) {
        process_make_key(machine->keys[i], keys + i * SELKIE_KEY_SIZE);
    }
    const struct selkie_node_options options = {
        .struct_size = sizeof options,
        .host = &host,
        .address = identity_of(process),
        .name = operator_member_name(machine, name),
        .snapshot = machine->snapshot.bytes,
        .snapshot_size = machine->snapshot.size,
        .keys = keys,
        .key_count = machine->key_count,
        .trusted_network = true,
        .max_datagram_size = plan->max_datagram_size,
        .max_members = plan->ageing.max_members,
        .allocator = &allocator,
        .failed_after_us = plan_failed_after_us(plan, machine->index),
        .max_outgoing_bytes = plan->max_outgoing_bytes,
        .max_incoming_bytes = plan->max_incoming_bytes,
        .message_timeout_us = plan->message_timeout_us,
        .max_deliveries = plan->max_deliveries,
        .runs_jobs = machine->plan->role == ROLE_AGENT,
        .owns_among = serving_owns_among(plan, machine->index),
        .kv_size = machine->plan->kv_size,
        .credential = operator_credential(machine, credential),
        .revocations = machine->trust.authorities != 0 ? revocations_file(process->world, machine) : NULL};
    revocations_on_start(process);
    kv_before_start(process);
    int error = selkie_node_new(&process->node, &options);
    if (error == 0 && (error = kv_after_start(process)) != 0) {
        selkie_node_free(process->node);
    }
    if (error != 0) {
        kv_on_failed_start(process);
        return error;
    }
    mirror_start(process, NULL, NULL);
    return 0;
}

/* Repeats a call until the node has memory for it. */
#define UNTIL_MEMORY_SUFFICES(process, call)                                                                           \
    for (int error_ = SELKIE_NODE_E_NO_MEMORY; error_ == SELKIE_NODE_E_NO_MEMORY && (process)->node != NULL;)          \
    expect_success(process, #call, error_ = (call))

static void expect_success(struct process *process, const char *call, int error) {
    if (error != 0 && error != SELKIE_NODE_E_NO_MEMORY) {
        violate(process->world, NODE_CONTRACT, NO_SUBJECTS, "%s: %s fails with %s", process->name, call,
                selkie_node_error_name(error));
    }
}

static void join_cluster(struct process *process) {
    selkie_node *node = process->node;
    UNTIL_MEMORY_SUFFICES(process, selkie_node_set_tag(node, "role", "cache"));
    UNTIL_MEMORY_SUFFICES(process,
                          selkie_node_set_tag(node, "owner-id", serving_owner_id(process->world, process->machine)));
    if (process->world->plan->has_churn) {
        UNTIL_MEMORY_SUFFICES(process, peers_tag_name(process));
    }
    if (guest == NULL) {
        UNTIL_MEMORY_SUFFICES(process, offer_service(node, "web", 80, true));
    }
    if (process->machine->plan->is_candidate) {
        UNTIL_MEMORY_SUFFICES(process, vote_in(node, ELECTION, process->world->plan->quorum));
    }
    const struct ageing_plan *ageing = &process->world->plan->ageing;
    if ((ageing->disposable_machines & bit(process->machine->index)) != 0) {
        UNTIL_MEMORY_SUFFICES(process, selkie_node_set_forget_after(node, ageing->forget_after_us));
    }
    elections_join(process);
    UNTIL_MEMORY_SUFFICES(process, selkie_node_join(node, SEED_NAME));
    if (guest != NULL) {
        guest->start(process);
    }
    process_after_call(process);
}

static void start_process(struct world *world, const struct action *action) {
    struct machine *machine = action->machine;
    struct process *process = &world->processes[world->process_count];
    *process = (struct process){.world = world,
                                .machine = machine,
                                .index = world->process_count,
                                .addresses = bit(machine->address),
                                .started_us = world->now_us,
                                .trust = machine->trust,
                                .wake_at_local_us = NEVER};
    snprintf(process->name, sizeof process->name, "%s%u", machine->name, (unsigned char)(machine->start_count + 1));

    /* The monotonic clock starts anew, as after a reboot: near zero, or anywhere. */
    uint64_t highest_base_us = draw_chance(&world->host_draw, 30) ? SELKIE_S(2) : SELKIE_S(1000000);
    machine->clock.base_us = draw_between(&world->host_draw, 1, highest_base_us);
    machine->clock.since_us = world->now_us;
    process->wall_clock_offset = machine_wall_clock(process) - machine->clock.base_us;

    int error = create_node(process);
    if (error != 0) {
        expect_success(process, "selkie_node_new", error);
        memory_check_freed(process);
        process_start_at(world, machine, world->now_us + START_RETRY_US);
        return;
    }
    world->process_count++;
    machine->start_count++;
    machine->process = process;
    trace(world, TOPIC_FAULTS, process, "starts at %s %s a snapshot", network_name(world, machine->address),
          machine->snapshot.size > 0 ? "with" : "without");
    rights_note_entries(process);
    join_cluster(process);
}

void process_start_at(struct world *world, struct machine *machine, uint64_t at_us) {
    world_schedule(world, at_us, (struct action){.run = start_process, .machine = machine});
}

/* ---- Running ---- */

bool process_is_responsive(const struct process *process) {
    return process != NULL && process->node != NULL && process->world->now_us >= process->paused_until_us;
}

bool process_can_call(const struct process *process) {
    return process_is_responsive(process) && !process->is_leaving;
}

uint64_t process_wake_time(const struct process *process) {
    uint64_t due_us = clock_real_time(&process->machine->clock, process->wake_at_local_us);
    uint64_t earliest_us = process_is_responsive(process) ? process->world->now_us : process->paused_until_us;
    return due_us > earliest_us ? due_us : earliest_us;
}

void process_wake(struct process *process) {
    process->wake_at_local_us = NEVER;
    selkie_node_wake(process->node);
    process_after_call(process);
}

void process_after_call(struct process *process) {
    if (process->node != NULL) {
        mirror_check_call(process);
        members_check_failures(process);
    }
    if (process->node != NULL && process->world->plan->focus != FOCUS_STORE) {
        leader_check_process(process);
    }
}

void process_before_distrust(struct process *process) {
    process->distrusted_us = process->world->now_us;
    rights_note_entries(process);
    intruders_sample(process->world);
}

void process_move(struct process *process) {
    network_assign_address(process->world, process->machine);
    process->addresses |= bit(process->machine->address);
    process->started_us = process->world->now_us;
    messages_on_move(process);
    trace(process->world, TOPIC_FAULTS, process, "moves to %s",
          network_name(process->world, process->machine->address));
    const struct selkie_inet identity = identity_of(process);
    UNTIL_MEMORY_SUFFICES(process, selkie_node_move(process->node, &identity));
    process_after_call(process);
}

/* ---- Ending ---- */

void process_leave(struct process *process, uint64_t timeout_us) {
    process->is_leaving = process->was_unavailable = true;
    expect_success(process, "selkie_node_leave", selkie_node_leave(process->node, timeout_us));
    process_after_call(process);
}

void process_end(struct process *process) {
    selkie_node *node = process->node;
    intruders_sample(process->world);
    if (guest != NULL) {
        guest->stop(process);
    }
    events_on_end(process);
    kv_on_end(process);
    vm_drop_snapshot(process);
    process->node = NULL;
    process->machine->process = NULL;
    selkie_node_free(node);
    mirror_free(process);
}
