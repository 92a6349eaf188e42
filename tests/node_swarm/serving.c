/* Makes the calls that serving.h describes, and records them for check_requests.c. */
#include "serving.h"

#include <stdio.h>

#include "workload.h"
#include "world.h"

#define CALM_TIMEOUT_US SELKIE_S(10)

enum { BURST = 40, REQUESTS_MAX = 1500 };

static uint32_t draw_of_four(struct draw *draw, uint32_t a, uint32_t b, uint32_t c, uint32_t d) {
    return (const uint32_t[]){a, b, c, d}[draw_below(draw, 4)];
}

void serving_draw(struct plan *plan) {
    struct draw draw = draw_stream(plan->seed, STREAM_SERVING_PLAN);
    struct serving_plan *serving = &plan->serving;
    serving->request_every_us = plan->focus != FOCUS_MESSAGES ? 0 : SELKIE_MS(draw_of_four(&draw, 0, 80, 200, 600));
    serving->respond_within_us = SELKIE_MS(draw_of_four(&draw, 0, 20, 1000, 5000));
    serving->reject_percent = draw_of_four(&draw, 0, 0, 10, 70);
    serving->stall_percent = draw_of_four(&draw, 0, 0, 2, 6);
    serving->owner_ids = draw_of_four(&draw, 0, 0, MACHINES_MAX, 3);
    serving->filter = draw_below(&draw, WORKLOAD_FILTERS);
    const unsigned percent = serving->request_every_us != 0 ? draw_of_four(&draw, 0, 60, 80, 100) : 0;
    for (unsigned i = 0; i < plan->machine_count; i++) {
        serving->keeping_state |= draw_chance(&draw, percent) ? bit(i) : 0;
    }
}

void serving_print(const struct plan *plan) {
    const struct serving_plan *serving = &plan->serving;
    printf("requests every %.3f s, answered within %.3f s; %u%% rejections, %u%% stalls, %u owner IDs\n",
           seconds(serving->request_every_us), seconds(serving->respond_within_us), serving->reject_percent,
           serving->stall_percent, serving->owner_ids);
}

const char *serving_owns_among(const struct plan *plan, unsigned machine) {
    if ((plan->serving.keeping_state & bit(machine)) == 0 || plan->machines[machine].role != ROLE_RECEIVER) {
        return NULL;
    }
    const char *among = workload_among(plan->serving.filter);
    return among != NULL ? among : "";
}

const char *serving_owner_id(const struct world *world, const struct machine *machine) {
    unsigned ids = world->plan->serving.owner_ids;
    return ids > 0 ? world->machines[machine->index % ids].name : NULL;
}

bool serving_draw_rejection(struct world *world) {
    return world->phase != PHASE_CALM && draw_chance(&world->serving_draw, world->plan->serving.reject_percent);
}

/* Returns true if the action can run now. Otherwise it runs after the pause, unless the process has ended. */
static bool runs_now(struct world *world, const struct action *action) {
    if (action->process->node != NULL && !process_is_responsive(action->process)) {
        world_schedule(world, action->process->paused_until_us, *action);
    }
    return process_is_responsive(action->process);
}

/* ---- Responding ---- */

static void respond(struct process *process, uint32_t number, uint64_t id) {
    struct world *world = process->world;
    int outcome = serving_draw_rejection(world) ? SELKIE_NODE_E_REJECTED : 0;
    const void *payload = requests_before_response(process, number, id, outcome);
    int error = selkie_node_respond(process->node, id, outcome, payload, requests_find(world, number)->response_size);
    if (error != 0 && error != SELKIE_NODE_E_BUSY && error != SELKIE_NODE_E_NO_MEMORY) {
        violate(world, NODE_CONTRACT, NO_SUBJECTS, "%s cannot respond: %s", process->name,
                selkie_node_error_name(error));
    }
}

static void respond_later(struct world *world, const struct action *action) {
    if (runs_now(world, action)) {
        respond(action->process, action->subject, action->number);
        process_after_call(action->process);
    }
}

void serving_handle_request(struct process *process, const struct selkie_node_message *request) {
    struct world *world = process->world;
    uint64_t within_us = world->plan->serving.respond_within_us;
    if (within_us == 0) {
        respond(process, request->number, request->id);
    } else {
        world_schedule(
            world, world->now_us + draw_between(&world->serving_draw, 0, within_us),
            (struct action){
                .run = respond_later, .process = process, .number = request->id, .subject = request->number});
    }
    workload_call_from_callback(process);
}

/* ---- Asking ---- */

static struct request draw_request(struct world *world, uint32_t size_max) {
    struct draw *draw = &world->serving_draw;
    struct request request = {.is_for_owner = draw_chance(draw, 60)};
    request.key = draw_below(draw, KEY_COUNT);
    while (world->plan->serving.keeping_state != 0 && request.key % WORKLOAD_FILTERS != world->plan->serving.filter) {
        request.key = draw_below(draw, KEY_COUNT);
    }
    request.address = world->machines[draw_below(draw, world->plan->machine_count)].address;
    request.size = draw_below(draw, draw_chance(draw, 5) ? size_max : 17);
    request.response_size = draw_below(draw, draw_chance(draw, 5) ? size_max + 1 : 17);
    request.timeout_us = SELKIE_MS(draw_of_four(draw, 30, 2000, 12000, 30000));
    return request;
}

static uint32_t ask(struct process *process, struct request plan) {
    uint32_t number = requests_before_call(process, plan);
    const struct selkie_node_message request = {
        .struct_size = sizeof request, .number = number, .payload = payload_of(number), .payload_size = plan.size};
    const struct selkie_inet to = network_inet(process->world, plan.address);
    const unsigned char key = (unsigned char)plan.key;
    uint64_t id = 0;
    int error = plan.is_for_owner ? selkie_node_request_owner(process->node, &key, sizeof key, workload_among(key),
                                                              &request, plan.timeout_us, &id)
                                  : selkie_node_request(process->node, &to, &request, plan.timeout_us, &id);
    requests_find(process->world, number)->id = id;
    requests_after_call(process, number, error);
    process_after_call(process);
    return number;
}

static void cancel(struct world *world, const struct action *action) {
    if (runs_now(world, action)) {
        struct request *request = requests_find(world, action->subject);
        request->is_cancelled = true;
        selkie_node_cancel(action->process->node, request->id);
        process_after_call(action->process);
    }
}

static void ask_at_random(struct world *world, struct process *process) {
    struct draw *draw = &world->serving_draw;
    for (unsigned left = draw_chance(draw, 1) ? BURST : 1;
         left > 0 && process_can_call(process) && world->requests.count < REQUESTS_MAX; left--) {
        uint32_t number = ask(process, draw_request(world, world->plan->max_message_size));
        if (draw_chance(draw, 10)) {
            world_schedule(world, world->now_us + draw_between(draw, 0, SELKIE_MS(500)),
                           (struct action){.run = cancel, .process = process, .subject = number});
        }
    }
}

static void ask_owner_once(struct world *world, const struct action *action) {
    if (process_can_call(action->process) && world->phase != PHASE_CALM) {
        struct request request = draw_request(world, world->plan->max_message_size);
        request.is_for_owner = true;
        (void)ask(action->process, request);
    }
}

void serving_on_owners_changed(struct process *process) {
    struct world *world = process->world;
    FOR_EACH_PROCESS(world, other) {
        if (process->node != NULL && tenure_considers_failed(other, process)) {
            world_schedule(world, world->now_us, (struct action){.run = ask_owner_once, .process = other});
        }
    }
}

/* ---- Stalls ---- */

static int set_available(struct process *process, bool is_available) {
    trace(process->world, TOPIC_FAULTS, process, "%s", is_available ? "reads again" : "has stopped reading");
    process->was_unavailable = true;
    int error = selkie_node_set_available(process->node, is_available);
    process_after_call(process);
    return error;
}

static void end_stall(struct world *world, const struct action *action) {
    if (runs_now(world, action) && set_available(action->process, true) == SELKIE_NODE_E_NO_MEMORY) {
        world_schedule(world, world->now_us + SELKIE_MS(100), *action);
    }
}

static void stall(struct world *world, struct process *process) {
    uint64_t until_us = world->now_us + draw_between(&world->serving_draw, SELKIE_MS(10), SELKIE_S(8));
    until_us = until_us < world->plan->faults_until_us ? until_us : world->plan->faults_until_us;
    process->machine->slow_until_us = until_us;
    process->machine->slow_pace_us = until_us - world->now_us;
    (void)set_available(process, false);
    world_schedule(world, until_us, (struct action){.run = end_stall, .process = process});
}

/* ---- The schedule ---- */

static void continue_serving(struct world *world, const struct action *action) {
    const struct plan *plan = world->plan;
    struct draw *draw = &world->serving_draw;
    struct process *process = world->machines[draw_below(draw, plan->machine_count)].process;
    if (process_can_call(process) && draw_chance(draw, plan->serving.stall_percent)) {
        stall(world, process);
    } else {
        ask_at_random(world, process);
    }
    uint64_t next_us = world->now_us + draw_between(draw, 0, 2 * plan->serving.request_every_us);
    if (next_us < plan->faults_until_us) {
        world_schedule(world, next_us, *action);
    }
}

void serving_start(struct world *world) {
    world->serving_draw = draw_stream(world->plan->seed, STREAM_SERVING);
    if (world->plan->serving.request_every_us != 0) {
        world_schedule(world, world->now_us, (struct action){.run = continue_serving});
    }
}

void serving_call_calmly(struct world *world) {
    FOR_EACH_PROCESS(world, process) {
        for (unsigned is_for_owner = 0; is_for_owner <= 1; is_for_owner++) {
            struct request request = draw_request(world, 2000);
            request.is_for_owner = is_for_owner;
            request.timeout_us = CALM_TIMEOUT_US;
            (void)ask(process, request);
        }
    }
}
