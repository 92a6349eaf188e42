/* Keeps the history of all requests, and checks it; check_requests.h states the invariants. */
#include "check_requests.h"

#include <inttypes.h>
#include <string.h>

#include "world.h"

static struct subjects about(uint32_t number) {
    return (struct subjects){number, 0};
}

struct request *requests_find(const struct world *world, uint32_t number) {
    return number >= 1 && number <= world->requests.count ? &world->requests.items[number - 1] : NULL;
}

/* ---- Asking ---- */

uint32_t requests_before_call(struct process *requester, struct request request) {
    struct request_history *history = &requester->world->requests;
    uint32_t number = (uint32_t)history->count + 1;
    request.requester = requester;
    request.deadline_local_us = process_monotonic_clock(requester) + request.timeout_us;
    trace_about(requester, TOPIC_REQUESTS, number, "makes request %" PRIu32 " to %s, for %.3f s", number,
                request.is_for_owner ? "an owner" : network_name(requester->world, request.address),
                seconds(request.timeout_us));
    history->items = grow_array(history->items, history->count, &history->capacity, sizeof request);
    history->items[history->count++] = request;
    requester->messages.has_used_requests = true;
    requester->messages.has_sent_directly |= !request.is_for_owner;
    requester->messages.destinations |= request.is_for_owner ? UINT64_MAX : bit(request.address);
    return number;
}

/* Some keys have no candidate, and the workload also asks members that have no handler. */
static void check_calm(struct process *requester, uint32_t number, int error) {
    struct world *world = requester->world;
    const struct request *request = requests_find(world, number);
    const struct process *receiver = network_process_at(world, request->address);
    if (world->phase != PHASE_CALM) {
        return;
    }
    bool can_respond = request->is_for_owner ? error != SELKIE_NODE_E_NO_OWNER
                                             : receiver != NULL && receiver->machine->plan->role == ROLE_RECEIVER;
    count_check(world, REQUEST_CALM);
    if (can_respond && error != 0) {
        violate(world, REQUEST_CALM, about(number), "request %" PRIu32 " of %s fails without any fault: %s", number,
                requester->name, selkie_node_error_name(error));
    }
}

void requests_after_call(struct process *requester, uint32_t number, int error) {
    struct request *request = requests_find(requester->world, number);
    if (error == 0) {
        return;
    }
    trace_about(requester, TOPIC_REQUESTS, number, "request %" PRIu32 " is refused: %s", number,
                selkie_node_error_name(error));
    if (request->has_ended || request->receivers != 0) {
        violate(requester->world, REQUEST_ONCE, about(number), "request %" PRIu32 " was refused, but had effects",
                number);
    }
    request->has_ended = true;
    check_calm(requester, number, error);
}

/* ---- Responding ---- */

static bool is_intact(const struct process *receiver, const struct request *made,
                      const struct selkie_node_message *request) {
    if (made == NULL || request->payload_size != made->size ||
        memcmp(request->payload, payload_of(request->number), made->size) != 0 ||
        request->timeout_us > made->timeout_us ||
        (made->requester->addresses & bit(network_address(&request->sender))) == 0) {
        return false;
    }
    return made->is_for_owner ? request->key_size == 1 && *(const unsigned char *)request->key == made->key
                              : request->key == NULL && (receiver->addresses & bit(made->address)) != 0;
}

bool requests_on_request(struct process *receiver, const struct selkie_node_message *request) {
    struct world *world = receiver->world;
    struct request_history *history = &world->requests;
    uint32_t number = request->number;
    struct request *made = requests_find(world, number);
    trace_about(receiver, TOPIC_REQUESTS, number, "gets request %" PRIu32, number);
    count_check(world, REQUEST_INTACT);
    if (!is_intact(receiver, made, request)) {
        violate(world, REQUEST_INTACT, about(number), "%s gets request %" PRIu32 ", which was not made like this",
                receiver->name, number);
        return false;
    }
    unsigned earlier = (unsigned)__builtin_popcountll(made->receivers);
    if ((made->receivers & bit(receiver->index)) != 0 ||
        earlier >= (made->is_for_owner ? world->plan->max_deliveries : 1)) {
        violate(world, REQUEST_INTACT, about(number), "%s gets request %" PRIu32 " again, or as receiver number %u",
                receiver->name, number, earlier + 1);
    }
    if (earlier > 0) {
        count_situation(world, REQUEST_FAILED_OVER);
    }
    made->receivers |= bit(receiver->index);
    receiver->messages.has_used_requests = true;
    history->held = grow_array(history->held, history->held_count, &history->held_capacity, sizeof *history->held);
    history->held[history->held_count++] = (struct held_request){.process = receiver, .id = request->id};
    return true;
}

static struct held_request *find_held(const struct process *process, uint64_t id) {
    const struct request_history *history = &process->world->requests;
    for (size_t i = history->held_count; i-- > 0;) {
        if (history->held[i].process == process && history->held[i].id == id) {
            return &history->held[i];
        }
    }
    return NULL;
}

void requests_on_cancelled(struct process *receiver, uint64_t id) {
    struct held_request *held = find_held(receiver, id);
    count_situation(receiver->world, REQUEST_CANCELLED);
    if (held == NULL || held->is_cancelled) {
        violate(receiver->world, REQUEST_INTACT, NO_SUBJECTS, "%s is told that a request is cancelled that is not open",
                receiver->name);
        return;
    }
    held->is_cancelled = true;
}

/* A response differs for each request and each responder. */
static const void *response_of(uint32_t number, unsigned responder) {
    return payload_of(number * PROCESSES_MAX + responder);
}

const void *requests_before_response(struct process *responder, uint32_t number, uint64_t id, int error) {
    struct request_history *history = &responder->world->requests;
    struct request *request = requests_find(responder->world, number);
    trace_about(responder, TOPIC_REQUESTS, number, "responds to request %" PRIu32 ": %s", number,
                selkie_node_error_name(error));
    *(error == 0 ? &request->answered : &request->rejected) |= bit(responder->index);
    struct held_request *held = find_held(responder, id);
    *held = history->held[--history->held_count];
    return response_of(number, responder->index);
}

/* ---- The end of a request ---- */

static bool was_given(const struct world *world, const struct request *request,
                      const struct selkie_node_response *response) {
    uint64_t responders = response->error == 0 ? request->answered : request->rejected;
    for (unsigned i = 0; i < world->process_count; i++) {
        if ((responders & bit(i)) != 0 &&
            (world->processes[i].addresses & bit(network_address(&response->responder))) != 0 &&
            response->payload_size == request->response_size &&
            memcmp(response->payload, response_of(response->number, i), response->payload_size) == 0) {
            return true;
        }
    }
    return false;
}

static void check_outcome(struct process *requester, const struct request *request,
                          const struct selkie_node_response *response) {
    struct world *world = requester->world;
    uint32_t number = response->number;
    bool is_from_program = response->error == 0 || response->error == SELKIE_NODE_E_REJECTED;
    count_check(world, REQUEST_MATCHES);
    if (is_from_program ? !was_given(world, request, response)
                        : response->error == SELKIE_NODE_E_CANCELLED && !request->is_cancelled) {
        violate(world, REQUEST_MATCHES, about(number), "request %" PRIu32 " of %s gets an outcome that nobody gave it",
                number, requester->name);
    }
    if (response->error == SELKIE_NODE_E_DEADLINE && process_monotonic_clock(requester) < request->deadline_local_us) {
        violate(world, REQUEST_DEADLINE, about(number), "request %" PRIu32 " of %s ends before its deadline", number,
                requester->name);
    }
}

void requests_on_response(struct process *requester, const struct selkie_node_response *response) {
    struct world *world = requester->world;
    uint32_t number = response->number;
    struct request *request = requests_find(world, number);
    trace_about(requester, TOPIC_REQUESTS, number, "is told that request %" PRIu32 " has ended: %s", number,
                selkie_node_error_name(response->error));
    if (request == NULL || request->requester != requester || (request->id != 0 && request->id != response->request)) {
        violate(world, REQUEST_MATCHES, about(number),
                "%s gets a response to request %" PRIu32 ", which it did not make", requester->name, number);
        return;
    }
    count_check(world, REQUEST_ONCE);
    if (request->has_ended) {
        violate(world, REQUEST_ONCE, about(number), "request %" PRIu32 " of %s ends twice", number, requester->name);
    }
    request->has_ended = true;
    check_outcome(requester, request, response);
    check_calm(requester, number, response->error);
}

static bool is_open(const struct request *request) {
    return !request->has_ended && request->requester->node != NULL;
}

/* The node's timer may be due at this very time, so a millisecond has to have passed. */
void requests_check_deadlines(struct world *world) {
    struct request_history *history = &world->requests;
    while (history->ended < history->count && !is_open(&history->items[history->ended])) {
        history->ended++;
    }
    for (size_t i = history->ended; i < history->count; i++) {
        const struct request *request = &history->items[i];
        const struct process *requester = request->requester;
        if (!is_open(request) || requester->paused_until_us + SELKIE_MS(1) > world->now_us) {
            continue;
        }
        count_check(world, REQUEST_DEADLINE);
        if (process_monotonic_clock(requester) > request->deadline_local_us + SELKIE_MS(1)) {
            violate(world, REQUEST_DEADLINE, about((uint32_t)i + 1), "request %zu of %s is open after its deadline",
                    i + 1, requester->name);
        }
    }
}

void requests_check_settled(struct world *world) {
    requests_check_deadlines(world);
    size_t first = world->requests.ended;
    if (first < world->requests.count) {
        report_unsettled(world, REQUEST_ONCE, about((uint32_t)first + 1), "request %zu never ends", first + 1);
    }
    FOR_EACH_PROCESS(world, process) {
        if (selkie_node_undelivered(process->node) != 0) {
            report_unsettled(world, REQUEST_ONCE, NO_SUBJECTS, "%s still has something to deliver", process->name);
        }
    }
}
