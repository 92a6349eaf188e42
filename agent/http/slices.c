#include "agent/http/slices.h"

#include <stdlib.h>

#define SLICE_NS UINT64_C(1000000)

/* A response that is being produced. */
struct http_production {
    struct list_link link; /* in the server's queue */
    struct http_request *request;
    const char *type;
    struct http_producer producer;
    struct http_body body;
};

static const char out_of_memory[] = "out of memory: try again later";
static const char stopping[] = "the agent is stopping";

/* `refusal`: NULL if the body is complete. */
static void finish_production(struct http_production *production, const char *refusal) {
    const struct http_producer *producer = &production->producer;
    if (refusal != NULL) {
        producer->release(producer->context);
        http_body_free(&production->body);
        http_refuse(production->request, 503, refusal);
    } else if (producer->respond != NULL) {
        http_body_free(&production->body);
        producer->respond(producer->context);
    } else {
        producer->release(producer->context);
        http_respond_with_body(production->request, production->type, production->body);
    }
    free(production);
}

static void on_idle(uv_idle_t *idle);

static void enqueue(struct http_server *server, struct http_production *production) {
    list_append(&server->productions, &production->link);
    (void)uv_idle_start(&server->next_slice, on_idle);
}

static struct http_production *dequeue(struct http_server *server) {
    struct http_production *production = LIST_POP(&server->productions, struct http_production, link);
    if (list_is_empty(&server->productions) && server->has_stopped) {
        uv_close((uv_handle_t *)&server->next_slice, NULL);
    } else if (list_is_empty(&server->productions)) {
        (void)uv_idle_stop(&server->next_slice);
    }
    return production;
}

static void run_slice(struct http_production *production) {
    struct http_server *server = http_request_server(production->request);
    const bool is_useless = !production->producer.outlives_client && http_request_is_abandoned(production->request);
    if (server->has_stopped || is_useless) {
        finish_production(production, stopping); /* an abandoned request is only released */
        return;
    }
    uint64_t ends_ns = uv_hrtime() + SLICE_NS;
    bool has_more;
    do {
        has_more = production->producer.step(production->producer.context, &production->body);
    } while (has_more && !production->body.is_out_of_memory && uv_hrtime() < ends_ns);
    if (production->body.is_out_of_memory) {
        finish_production(production, out_of_memory);
    } else if (has_more) {
        enqueue(server, production);
    } else {
        finish_production(production, NULL);
    }
}

static void on_idle(uv_idle_t *idle) {
    run_slice(dequeue(idle->data));
}

void http_respond_in_slices(struct http_request *request, const char *type, struct http_producer producer) {
    struct http_server *server = http_request_server(request);
    struct http_production *production = malloc(sizeof *production);
    if (production == NULL) {
        producer.release(producer.context);
        http_refuse(request, 503, out_of_memory);
        return;
    }
    *production = (struct http_production){.request = request, .type = type, .producer = producer};
    /* Many requests can arrive in one iteration of the loop, and their first slices must not add up. */
    if (!list_is_empty(&server->productions)) {
        enqueue(server, production);
    } else {
        run_slice(production);
    }
}
