/* Makes the calls of the simulated programs, and records each one in the history that the checks use. */
#include "workload.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "world.h"

#include "common/node_calls.h"

/* Floods stop at these totals, which keeps a run within milliseconds. */
enum { FLOOD_MESSAGES_MAX = 8000, FLOOD_BYTES_MAX = 3 << 20, FLOOD_EVENTS_MAX = 400 };

const char *workload_among(uint32_t key) {
    static const char *const among[WORKLOAD_FILTERS] = {NULL, "role=cache", "service=web"};
    return among[key % COUNT_OF(among)];
}

/* Most sizes are far below the maximum. */
static uint32_t draw_size(struct draw *draw, uint32_t most) {
    uint32_t limit = draw_chance(draw, 10) ? most : most / 16;
    return draw_chance(draw, 10) ? limit : draw_below(draw, limit + 1);
}

/* ---- Messages ---- */

static int send_message(struct process *sender, struct message plan) {
    uint32_t number = messages_before_send(sender, plan);
    const struct selkie_node_message message = {
        .struct_size = sizeof message, .number = number, .payload = payload_of(number), .payload_size = plan.size};
    const struct selkie_inet to = network_inet(sender->world, plan.address);
    const unsigned char key = (unsigned char)plan.key;
    int error;
    if (plan.kind == MESSAGE_DIRECT) {
        error = selkie_node_send(sender->node, &to, &message);
    } else if (plan.kind == MESSAGE_TO_OWNER) {
        error = selkie_node_send_to_owner(sender->node, &key, sizeof key, workload_among(key), &message);
    } else {
        error = selkie_node_send_to_all(sender->node, &message);
    }
    messages_after_send(sender, number, error);
    return error;
}

static struct message draw_message(struct world *world, enum message_kind kind) {
    struct draw *draw = &world->workload_draw;
    struct message message = {.kind = kind, .size = draw_size(draw, world->plan->max_message_size)};
    message.key = draw_below(draw, KEY_COUNT);
    message.address = draw_chance(draw, 90) ? world->machines[draw_below(draw, world->plan->machine_count)].address
                                            : draw_below(draw, world->network.address_count);
    return message;
}

static bool has_flood_budget(const struct world *world) {
    return world->messages.count < FLOOD_MESSAGES_MAX && world->messages.bytes < FLOOD_BYTES_MAX;
}

bool workload_flood_messages(struct process *sender, unsigned address) {
    static const uint32_t sizes[] = {0, 1000, 20000, 20000, 60000};
    struct world *world = sender->world;
    struct draw *draw = &world->workload_draw;
    if (!has_flood_budget(world)) {
        return false;
    }
    uint32_t size = sizes[draw_below(draw, COUNT_OF(sizes))];
    bool is_mixed = draw_chance(draw, 60);
    trace(world, TOPIC_FAULTS, sender, "floods %s with messages of %" PRIu32 " bytes",
          is_mixed ? "the cluster" : network_name(world, address), size);
    for (unsigned errors = 0; errors < 3 && has_flood_budget(world) && process_can_call(sender);) {
        struct message message = draw_message(world, is_mixed ? draw_below(draw, MESSAGE_KIND_COUNT) : MESSAGE_DIRECT);
        message.size = size;
        message.address = address;
        errors += send_message(sender, message) != 0;
    }
    process_after_call(sender);
    return true;
}

bool workload_send_poison(struct process *sender) {
    struct message message = draw_message(sender->world, MESSAGE_TO_OWNER);
    message.is_poison = true;
    int error = send_message(sender, message);
    process_after_call(sender);
    return error == 0;
}

/* `must_confirm`: the node does not do that when the handler returns. */
static void finish_message(struct process *process, uint32_t number, uint64_t id, bool must_confirm) {
    if (serving_draw_rejection(process->world)) {
        messages_on_rejected(process, number);
        selkie_node_reject(process->node, id);
        return;
    }
    messages_on_handled(process, number);
    if (must_confirm) {
        selkie_node_confirm(process->node, id);
    }
}

static void confirm_message(struct world *world, const struct action *action) {
    struct process *process = action->process;
    if (process_is_responsive(process)) {
        finish_message(process, action->subject, action->number, true);
        process_after_call(process);
    } else if (process->node != NULL) {
        world_schedule(world, process->paused_until_us, *action);
    }
}

static uint64_t draw_confirmation_time(struct world *world, struct machine *machine) {
    if (world->now_us >= machine->slow_until_us) {
        return world->now_us + draw_between(&world->workload_draw, 0, machine->plan->confirm_within_us);
    }
    uint64_t *next_us = &machine->next_confirmation_us;
    *next_us = (*next_us > world->now_us ? *next_us : world->now_us) + machine->slow_pace_us;
    *next_us = *next_us < machine->slow_until_us ? *next_us : machine->slow_until_us;
    return *next_us;
}

void workload_handle_message(struct process *process, const struct selkie_node_message *message) {
    struct world *world = process->world;
    if (messages_find(world, message->number)->is_poison && world->phase == PHASE_FAULTS &&
        faults_can_end_process(world)) {
        trace(world, TOPIC_FAULTS, process, "crashes in the handler of message %" PRIu32, message->number);
        process->machine->refuses_datagrams = true;
        process_end(process);
        faults_schedule_restart(world, process->machine);
        return;
    }
    if (process->machine->plan->confirm_within_us == 0) {
        finish_message(process, message->number, message->id, false);
    } else {
        world_schedule(
            world, draw_confirmation_time(world, process->machine),
            (struct action){
                .run = confirm_message, .process = process, .number = message->id, .subject = message->number});
    }
    workload_call_from_callback(process);
}

/* ---- Events ---- */

static void send_event(struct process *sender, uint32_t size) {
    char name[12];
    uint32_t number = events_before_send(sender, size);
    snprintf(name, sizeof name, "%" PRIu32, number);
    events_after_send(sender, number, selkie_node_send_event(sender->node, name, payload_of(number), size));
}

void workload_send_small_event(struct process *sender) {
    send_event(sender, 1);
    process_after_call(sender);
}

/* action.number events remain. They follow each other at the documented rate of 200 a second. */
static void continue_event_flood(struct world *world, const struct action *action) {
    if (action->number == 0 || world->phase != PHASE_FAULTS || !process_can_call(action->process)) {
        return;
    }
    struct action next = *action;
    next.number--;
    world_schedule(world, world->now_us + SELKIE_MS(5), next);
    send_event(action->process, world->plan->max_event_size);
    process_after_call(action->process);
}

bool workload_flood_events(struct process *sender) {
    struct world *world = sender->world;
    if (world->events.count >= FLOOD_EVENTS_MAX) {
        return false;
    }
    uint64_t count = draw_between(&world->workload_draw, 10, draw_chance(&world->workload_draw, 10) ? 600 : 80);
    trace(world, TOPIC_FAULTS, sender, "sends a storm of %" PRIu64 " events", count);
    world_schedule(world, world->now_us,
                   (struct action){.run = continue_event_flood, .process = sender, .number = count});
    return true;
}

/* ---- Tags and services ---- */

enum tag_change { SET_TAG_PAIR, SET_WEIGHT, SET_ROLE, SET_HEALTH, SET_DRAINING, SET_OTHER_SERVICE, TAG_CHANGE_COUNT };

/* Sets or removes one of a few instances with addresses of their own. */
static int change_container(selkie_node *node, uint32_t value) {
    struct selkie_node_instance instance = {.struct_size = sizeof instance,
                                            .service = "db",
                                            .tags = value % 2 ? "canary" : NULL,
                                            .weight = (uint16_t)value};
    instance.address = (struct selkie_inet){.ip = {0xfd, [15] = (uint8_t)(value % 3)}, .port = {0, 80}};
    return value == 3 ? selkie_node_remove_instance(node, "db", &instance.address)
                      : selkie_node_set_instance(node, &instance);
}

static int apply_tag_change(selkie_node *node, enum tag_change change, uint32_t value) {
    char text[12];
    snprintf(text, sizeof text, "%" PRIu32, value);
    switch (change) {
    case SET_TAG_PAIR:
        return peers_set_tag_pair(node, value);
    case SET_WEIGHT:
        return selkie_node_set_tag(node, "weight", text);
    case SET_ROLE:
        return selkie_node_set_tag(node, "role", value != 0 ? "cache" : NULL);
    case SET_HEALTH:
        return offer_service(node, "web", 80, value != 0);
    case SET_DRAINING:
        return selkie_node_drain_instance(node, "web", NULL, value == 0);
    default:
        return value == 2 ? offer_service(node, "db", 5432, true) : change_container(node, value);
    }
}

static void change_tags(struct process *process, enum tag_change change, uint32_t value) {
    static const char *const names[] = {"x and y", "weight", "role", "health", "in rotation", "other service"};
    trace(process->world, TOPIC_TAGS, process, "sets %s to %" PRIu32, names[change], value);
    (void)apply_tag_change(process->node, change, value); /* the checks compare with the node's own view */
}

void workload_change_data(struct process *process) {
    struct draw *draw = &process->world->workload_draw;
    const enum tag_change change = DRAW_ONE_OF(draw, SET_TAG_PAIR, SET_OTHER_SERVICE);
    change_tags(process, change, draw_below(draw, 100));
    process_after_call(process);
}

/* ---- The mix ---- */

/* Draws from weights in turn: returns true if *ticket falls into this one. */
static bool wins(uint32_t *ticket, unsigned weight) {
    bool has_won = *ticket < weight;
    *ticket -= weight;
    return has_won;
}

static void make_random_call(struct process *process) {
    struct world *world = process->world;
    const struct plan *plan = world->plan;
    struct draw *draw = &world->workload_draw;
    const unsigned idle_weight = 5;
    uint32_t ticket = draw_below(draw, plan->direct_weight + plan->owner_weight + plan->all_weight +
                                           plan->event_weight + plan->tag_weight + idle_weight);
    if (wins(&ticket, plan->direct_weight)) {
        (void)send_message(process, draw_message(world, MESSAGE_DIRECT));
    } else if (wins(&ticket, plan->owner_weight)) {
        (void)send_message(process, draw_message(world, MESSAGE_TO_OWNER));
    } else if (wins(&ticket, plan->all_weight)) {
        (void)send_message(process, draw_message(world, MESSAGE_TO_ALL));
    } else if (wins(&ticket, plan->event_weight)) {
        send_event(process, draw_size(draw, plan->max_event_size));
    } else if (wins(&ticket, plan->tag_weight)) {
        enum tag_change change = draw_below(draw, TAG_CHANGE_COUNT);
        change_tags(process, change, draw_below(draw, 4));
    }
}

void workload_call_from_callback(struct process *process) {
    struct world *world = process->world;
    if (world->plan->sends_from_callbacks && world->phase == PHASE_FAULTS && process_can_call(process) &&
        has_flood_budget(world) && draw_chance(&world->workload_draw, 10)) {
        make_random_call(process);
    }
}

/* action.number is the time at which the workload ends. */
static void continue_workload(struct world *world, const struct action *action) {
    struct draw *draw = &world->workload_draw;
    struct process *process = world->machines[draw_below(draw, world->plan->machine_count)].process;
    if (process_can_call(process)) {
        make_random_call(process);
        process_after_call(process);
    }
    uint64_t next_us = world->now_us + draw_between(draw, 0, 2 * world->plan->call_every_us);
    if (next_us < action->number) {
        world_schedule(world, next_us, *action);
    }
}

void workload_start(struct world *world, uint64_t until_us) {
    world_schedule(world, world->now_us, (struct action){.run = continue_workload, .number = until_us});
}

void workload_call_everything(struct world *world) {
    const uint32_t unused_value = 9;
    FOR_EACH_PROCESS(world, process) {
        for (enum message_kind kind = 0; kind < MESSAGE_KIND_COUNT; kind++) {
            struct message message = draw_message(world, kind);
            message.size %= 2000; /* these must not fill a queue */
            (void)send_message(process, message);
        }
        send_event(process, 10);
        change_tags(process, SET_TAG_PAIR, unused_value);
        change_tags(process, SET_OTHER_SERVICE, unused_value);
        process_after_call(process);
    }
}

void workload_fill_data(struct world *world) {
    FOR_EACH_PROCESS(world, process) {
        char value[SELKIE_DATA_MAX] = {0};
        size_t size = sizeof value - 1;
        memset(value, 'x', size);
        while (size > 0 && selkie_node_set_tag(process->node, "version", value) != 0) {
            value[--size] = '\0';
        }
        trace(world, TOPIC_TAGS, process, "sets version to %zu bytes", size);
        process_after_call(process);
    }
}
