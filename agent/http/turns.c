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
    if (turns->first == NULL) {
        (void)uv_idle_stop(idle);
    }
    while (turns->first != NULL && turns->spent_ns < BUDGET_NS) {
        const struct http_turn turn = *turns->first;
        (void)http_turns_cancel(turns, turns->first);
        run_work(turns, turn.work, turn.context);
    }
}

void http_turns_init(struct http_turns *turns, uv_loop_t *loop) {
    *turns = (struct http_turns){.first = NULL};
    (void)uv_idle_init(loop, &turns->next_iteration);
    turns->next_iteration.data = turns;
}

/* Returns the link to the turn, or else the end of the queue. */
static struct http_turn **find_link(struct http_turns *turns, const struct http_turn *turn) {
    struct http_turn **at = &turns->first;
    while (*at != NULL && *at != turn) {
        at = &(*at)->next;
    }
    return at;
}

void http_turns_take(struct http_turns *turns, struct http_turn *turn, void (*work)(void *context), void *context) {
    (void)uv_idle_start(&turns->next_iteration, on_next_iteration);
    if (turns->first == NULL && turns->spent_ns < BUDGET_NS) {
        run_work(turns, work, context);
    } else if (turn->work == NULL) {
        *turn = (struct http_turn){.work = work, .context = context};
        *find_link(turns, turn) = turn;
    }
}

bool http_turns_cancel(struct http_turns *turns, struct http_turn *turn) {
    if (turn->work == NULL) {
        return false;
    }
    *find_link(turns, turn) = turn->next;
    turn->work = NULL;
    return true;
}

void http_turns_stop(struct http_turns *turns) {
    uv_close((uv_handle_t *)&turns->next_iteration, NULL);
}
