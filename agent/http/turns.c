#include "agent/http/turns.h"

#define BUDGET_NS UINT64_C(1000000)

static void run_work(struct http_turns *turns, void (*work)(void *context), void *context) {
    const uint64_t began_ns = uv_hrtime();
    work(context);
    turns->spent_ns += uv_hrtime() - began_ns;
}

static void on_next_iteration(uv_idle_t *idle) {
    struct http_turns *turns = idle->data;
    turns->spent_ns = 0;
    if (list_is_empty(&turns->queue)) {
        (void)uv_idle_stop(idle);
    }
    while (!list_is_empty(&turns->queue) && turns->spent_ns < BUDGET_NS) {
        struct http_turn *turn = LIST_POP(&turns->queue, struct http_turn, link);
        void (*work)(void *context) = turn->work;
        turn->work = NULL;
        run_work(turns, work, turn->context);
    }
}

void http_turns_init(struct http_turns *turns, uv_loop_t *loop) {
    *turns = (struct http_turns){.spent_ns = 0};
    (void)uv_idle_init(loop, &turns->next_iteration);
    turns->next_iteration.data = turns;
}

void http_turns_queue(struct http_turns *turns, struct http_turn *turn, void (*work)(void *context), void *context) {
    (void)uv_idle_start(&turns->next_iteration, on_next_iteration);
    if (turn->work == NULL) {
        *turn = (struct http_turn){.work = work, .context = context};
        list_append(&turns->queue, &turn->link);
    }
}

void http_turns_take(struct http_turns *turns, struct http_turn *turn, void (*work)(void *context), void *context) {
    if (list_is_empty(&turns->queue) && turns->spent_ns < BUDGET_NS) {
        (void)uv_idle_start(&turns->next_iteration, on_next_iteration);
        run_work(turns, work, context);
    } else {
        http_turns_queue(turns, turn, work, context);
    }
}

bool http_turns_cancel(struct http_turns *turns, struct http_turn *turn) {
    if (turn->work == NULL) {
        return false;
    }
    list_remove(&turns->queue, &turn->link);
    turn->work = NULL;
    return true;
}

void http_turns_stop(struct http_turns *turns) {
    uv_close((uv_handle_t *)&turns->next_iteration, NULL);
}
