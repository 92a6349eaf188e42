#include "exchange.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

struct exchange exchange;

static struct exchange_process *process_of(const struct member *member) {
    return &exchange.processes[member - ledger.network.members];
}

static void record_request(void *ctx, const struct selkie_node_message *request) {
    const struct member *member = ctx;
    struct exchange_process *process = process_of(member);
    assert_in_range(request->number, 1, EXCHANGE_REQUESTS);
    assert_int_equal(process->received[request->number].id, 0);
    assert_int_equal(((const char *)request->payload)[request->payload_size], 0);
    process->received[request->number] = *request;
    process->count++;
    if (!process->is_slow) {
        assert_int_equal(selkie_node_respond(member->node, request->id, 0, request->payload, request->payload_size), 0);
    }
}

static void record_response(void *ctx, const struct selkie_node_response *response) {
    const struct member *member = ctx;
    assert_in_range(response->number, 1, exchange.count);
    struct exchange_request *request = &exchange.requests[response->number];
    assert_int_equal(response->request, request->id);
    assert_int_equal(request->error, STILL_OPEN);
    assert_true(ledger.network.now <= request->deadline || ledger.network.now == member->paused_until);
    assert_int_equal(((const char *)response->payload)[response->payload_size], 0);
    request->error = response->error;
    request->responder = response->responder;
    request->size = response->payload_size;
    snprintf(request->text, sizeof request->text, "%s", (const char *)response->payload);
    if (exchange.on_response != NULL) {
        exchange.on_response(response);
    }
}

static void record_cancellation(void *ctx, uint64_t request) {
    assert_int_not_equal(request, 0);
    process_of(ctx)->cancelled++;
}

static void add_callbacks(struct member *member, struct selkie_host *host) {
    host->request = process_of(member)->is_absent ? NULL : record_request;
    host->response = record_response;
    host->cancelled = record_cancellation;
}

void exchange_init(unsigned members) {
    memset(&exchange, 0, sizeof exchange);
    ledger_init(members);
    ledger.network.on_host = add_callbacks;
}

void exchange_restart(unsigned member) {
    memset(&exchange.processes[member], 0, sizeof exchange.processes[member]);
    ledger_restart(member);
}

static struct exchange_request *next_request(uint64_t timeout_us) {
    assert_true(exchange.count < EXCHANGE_REQUESTS);
    struct exchange_request *request = &exchange.requests[++exchange.count];
    *request = (struct exchange_request){.error = STILL_OPEN,
                                         .deadline = ledger.network.now + (timeout_us != 0 ? timeout_us : SELKIE_S(5))};
    return request;
}

int exchange_ask(unsigned to, const void *payload, size_t size, uint64_t timeout_us) {
    struct exchange_request *request = next_request(timeout_us);
    const struct selkie_node_message message = {
        .struct_size = sizeof message, .payload = payload, .payload_size = size, .number = exchange.count};
    int error =
        selkie_node_request(ledger_node(0), &ledger.network.members[to].address, &message, timeout_us, &request->id);
    exchange.count -= error != 0;
    return error;
}

int exchange_ask_owner(uint32_t key, uint64_t timeout_us) {
    struct exchange_request *request = next_request(timeout_us);
    const struct selkie_node_message message = {
        .struct_size = sizeof message, .name = "get", .payload = "echo", .payload_size = 4, .number = exchange.count};
    int error = selkie_node_request_owner(ledger_node(0), &key, sizeof key, NULL, &message, timeout_us, &request->id);
    exchange.count -= error != 0;
    return error;
}

int exchange_respond(unsigned member, uint32_t number, int error, const char *text) {
    uint64_t id = exchange.processes[member].received[number].id;
    return selkie_node_respond(ledger_node(member), id, error, text, strlen(text));
}
