#include "agent/base/after_poll.h"

void after_poll_init(struct after_poll *call, uv_loop_t *loop, void (*callback)(void *context), void *context) {
    *call = (struct after_poll){.callback = callback, .context = context};
    (void)uv_idle_init(loop, &call->idle);
    call->idle.data = call;
}

static void on_polled(uv_idle_t *idle) {
    const struct after_poll *call = idle->data;
    (void)uv_idle_stop(idle);
    call->callback(call->context);
}

static void on_about_to_poll(uv_idle_t *idle) {
    (void)uv_idle_stop(idle); /* an active handle would keep its callback */
    (void)uv_idle_start(idle, on_polled);
}

void after_poll_start(struct after_poll *call) {
    if (!after_poll_is_pending(call) && !uv_is_closing((uv_handle_t *)&call->idle)) {
        (void)uv_idle_start(&call->idle, on_about_to_poll);
    }
}

void after_poll_stop(struct after_poll *call) {
    (void)uv_idle_stop(&call->idle);
}

bool after_poll_is_pending(const struct after_poll *call) {
    return uv_is_active((const uv_handle_t *)&call->idle) != 0;
}

void after_poll_close(struct after_poll *call) {
    uv_close((uv_handle_t *)&call->idle, NULL);
}
