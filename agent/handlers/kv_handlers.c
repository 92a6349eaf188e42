#include "agent/handlers/kv_handlers.h"

#include "agent/handlers/run.h"
#include "agent/kv/feed.h"
#include "agent/kv/lines.h"
#include "agent/settings/options.h"
#include "base/minmax.h"
#include "base/panic.h"
#include "cli/memory.h"
#include "cli/platform/processes.h"

#include <stdlib.h>
#include <string.h>

enum { RETRY_MIN_MS = 1000, RETRY_MAX_MS = 60000 };

enum kv_handler_state {
    KV_HANDLER_IDLE,      /* there is nothing to deliver, or the handler may not start yet */
    KV_HANDLER_SCHEDULED, /* the timer starts the next run */
    KV_HANDLER_RUNNING,
    KV_HANDLER_SETTLING, /* a run has succeeded, and its changes are removed step by step */
    KV_HANDLER_RETIRED   /* removed from the settings while it was running. It is freed when that run ends */
};

struct kv_run {
    struct program_run *program;
    struct invocation invocation;
    struct environment environment;
    struct json_writer chunk; /* the part of the input that is being written */
    bool is_full;
    uint64_t last_number;                /* of the latest change before the start */
    const struct kv_change *next_change; /* invalid once the feed is lost */
    size_t changes_left;                 /* to read */
    size_t unsettled;                    /* the first changes of the feed, which were there at the start */
};

struct kv_handler {
    struct list_link link;
    struct handlers *handlers;
    char *text; /* the value of --on */
    enum kv_handler_state state;
    struct kv_walk walk;
    struct kv_feed feed;
    bool has_all_entries; /* a full run has succeeded */
    uint64_t retry_ms;    /* the latest delay; 0: the latest run succeeded */
    uv_timer_t timer;
    uv_idle_t next_step; /* removes the changes that a run has delivered */
    struct kv_run run;
};

/* ---- Input ---- */

static void add_changes(struct kv_handler *handler) {
    struct kv_run *run = &handler->run;
    while (run->changes_left > 0 && handler->feed.state == KV_FEED_RECORDING && !kv_chunk_is_full(&run->chunk)) {
        kv_chunk_add_change(&run->chunk, run->next_change, handler->handlers->store);
        run->next_change = LIST_AFTER(run->next_change, struct kv_change, link);
        run->changes_left--;
    }
}

/* A full run gets all entries even if the feed is lost meanwhile: the handler takes what is missing for deleted. */
static const char *next_input(void *context) {
    struct kv_handler *handler = context;
    struct kv_run *run = &handler->run;
    run->chunk.size = 0;
    if (run->is_full) {
        kv_chunk_add_walk(&run->chunk, &handler->walk, handler->handlers->store);
    } else {
        add_changes(handler);
    }
    return run->chunk.size > 0 ? json_writer_text(&run->chunk) : NULL;
}

static struct environment make_kv_environment(const struct kv_handler *handler) {
    struct environment environment = environment_make(handler->handlers->context->options->socket);
    environment_put(&environment, "SELKIE_EVENT", "kv");
    environment_put(&environment, "SELKIE_KV_PREFIX", handler->walk.prefix);
    environment_put(&environment, "SELKIE_KV_FULL", handler->run.is_full ? "yes" : "no");
    handler_input_put_self(&environment, handler->handlers->context);
    return environment;
}

/* ---- Scheduling ---- */

static void on_time_to_run(uv_timer_t *timer);

static bool needs_full_run(const struct kv_handler *handler) {
    return !handler->has_all_entries || handler->feed.state != KV_FEED_RECORDING;
}

/* A reload may have changed only the arguments of a handler, and its old and new runs must not overlap. */
static bool waits_for_predecessor(const struct kv_handler *handler) {
    LIST_EACH (other, &handler->handlers->kv_handlers, const struct kv_handler, link) {
        if (other->state == KV_HANDLER_RETIRED) {
            return handler->feed.state == KV_FEED_WAITING;
        }
    }
    return false;
}

/* Even without a delay the run starts later, so that it gets all changes that arrive together. */
static void schedule_run(void *context) {
    struct kv_handler *handler = context;
    bool has_work = needs_full_run(handler) || !list_is_empty(&handler->feed.changes.queue);
    if (handler->state == KV_HANDLER_IDLE && has_work &&
        selkie_node_kv_is_synced(handler->handlers->context->member->node) && !waits_for_predecessor(handler)) {
        handler->state = KV_HANDLER_SCHEDULED;
        (void)uv_timer_start(&handler->timer, on_time_to_run, handler->retry_ms, 0);
    }
}

static void schedule_runs(const struct handlers *handlers) {
    LIST_EACH (handler, &handlers->kv_handlers, struct kv_handler, link) {
        schedule_run(handler);
    }
}

/* ---- Life cycle ---- */

void kv_handlers_warn_if_unprotected(const struct log *log) {
    if (!process_control_is_complete()) {
        log_write(log, SELKIE_LOG_WARNING,
                  "on this system, a running kv handler survives if the agent is killed, and can undo the full run of "
                  "the next start");
    }
}

static struct kv_handler *new_kv_handler(struct handlers *handlers, const char *text) {
    struct kv_handler *handler = memory_zeroed(1, sizeof *handler);
    handler->handlers = handlers;
    handler->text = memory_copy(text);
    (void)handler_kv_prefix(text, handler->walk.prefix);
    handler->feed = (struct kv_feed){.prefix = handler->walk.prefix, .notify = schedule_run, .context = handler};
    kv_feed_open(handlers->store, &handler->feed);
    (void)uv_timer_init(handlers->context->loop, &handler->timer);
    (void)uv_idle_init(handlers->context->loop, &handler->next_step);
    handler->timer.data = handler->next_step.data = handler;
    kv_handlers_warn_if_unprotected(handlers->context->log);
    return handler;
}

static void free_kv_handler(uv_handle_t *timer) {
    struct kv_handler *handler = timer->data;
    free(handler->text);
    free(handler);
}

static void close_kv_handler_timer(uv_handle_t *next_step) {
    struct kv_handler *handler = next_step->data;
    uv_close((uv_handle_t *)&handler->timer, free_kv_handler);
}

static void remove_kv_handler(struct kv_handler *handler) {
    list_remove(&handler->handlers->kv_handlers, &handler->link);
    kv_feed_close(handler->handlers->store, &handler->feed);
    (void)uv_timer_stop(&handler->timer);
    uv_close((uv_handle_t *)&handler->next_step, close_kv_handler_timer);
}

/* Empties `list`. Handlers that are running go back to the agent's list until their run ends. */
static void retire_kv_handlers(struct list *list) {
    for (struct kv_handler *handler; (handler = LIST_POP(list, struct kv_handler, link)) != NULL;) {
        list_append(&handler->handlers->kv_handlers, &handler->link);
        if (handler->state != KV_HANDLER_RUNNING && handler->state != KV_HANDLER_RETIRED) {
            remove_kv_handler(handler);
        } else {
            handler->state = KV_HANDLER_RETIRED;
        }
    }
}

/* ---- Runs ---- */

#define OUTPUT_WITHHELD ". Its output is withheld, since it may quote values of the store: redirect it to a file"

static void record_result(struct kv_handler *handler, const struct program_end *end) {
    if (end->outcome == PROGRAM_SUCCEEDED) {
        handler->has_all_entries = true;
        handler->retry_ms = 0;
        return;
    }
    handler->run.unsettled = 0; /* the next run gets them again */
    uint64_t retry_ms = handler->retry_ms > 0 ? 2 * handler->retry_ms : RETRY_MIN_MS;
    handler->retry_ms = min_u64(retry_ms, RETRY_MAX_MS);
    handler->handlers->counts.failed++;
    const char *suffix = end->output->last_size > 0 ? OUTPUT_WITHHELD : "";
    run_log_end(handler->handlers->context->log, &handler->run.invocation, end, suffix);
}

/* Removes what the run has delivered. An entry that has changed again since the start of the run stays. */
static void settle_changes(uv_idle_t *next_step) {
    struct kv_handler *handler = next_step->data;
    struct kv_change_set *changes = &handler->feed.changes;
    struct kv_run *run = &handler->run;
    SELKIE_ASSERT(handler->state == KV_HANDLER_SETTLING);
    run->unsettled = handler->feed.state == KV_FEED_RECORDING ? run->unsettled : 0;
    for (unsigned i = 0; i < KV_CHANGES_PER_STEP && run->unsettled > 0; i++, run->unsettled--) {
        if (kv_change_set_first(changes)->number <= run->last_number) {
            kv_change_set_remove_first(changes);
        } else {
            kv_change_set_rotate(changes);
        }
    }
    if (run->unsettled > 0) {
        (void)uv_idle_start(next_step, settle_changes);
    } else {
        (void)uv_idle_stop(next_step);
        handler->state = KV_HANDLER_IDLE;
        schedule_run(handler);
    }
}

static void on_run_ended(void *context, const struct program_end *end) {
    struct kv_handler *handler = context;
    struct handlers *handlers = handler->handlers;
    SELKIE_ASSERT(handler->state == KV_HANDLER_RUNNING || handler->state == KV_HANDLER_RETIRED);
    if (!handlers->has_stopped) {
        record_result(handler, end);
    }
    invocation_free(&handler->run.invocation);
    environment_free(&handler->run.environment);
    free(handler->run.chunk.bytes);
    if (handler->state == KV_HANDLER_RETIRED) {
        remove_kv_handler(handler);
        schedule_runs(handlers);
    } else {
        handler->state = KV_HANDLER_SETTLING;
        settle_changes(&handler->next_step);
    }
}

static void begin_full_run(struct kv_handler *handler) {
    if (handler->feed.state == KV_FEED_LOST) {
        log_write(handler->handlers->context->log, SELKIE_LOG_WARNING,
                  "the handler %s fell too far behind the store, and gets all entries again",
                  handler->run.invocation.name);
    }
    handler->has_all_entries = false;
    handler->walk.position = KV_WALK_AT_START;
    kv_feed_restart(handler->handlers->store, &handler->feed);
}

static void on_time_to_run(uv_timer_t *timer) {
    struct kv_handler *handler = timer->data;
    struct handlers *handlers = handler->handlers;
    struct kv_run *run = &handler->run;
    SELKIE_ASSERT(handler->state == KV_HANDLER_SCHEDULED);
    handler->state = KV_HANDLER_RUNNING;
    *run = (struct kv_run){
        .invocation = invocation_make(handler_program(handler->text), handlers->context->options->serf_handlers),
        .is_full = needs_full_run(handler)};
    if (run->is_full) {
        begin_full_run(handler);
    }
    run->environment = make_kv_environment(handler);
    run->last_number = handler->feed.changes.number;
    run->next_change = kv_change_set_first(&handler->feed.changes);
    run->changes_left = handler->feed.changes.table.count;
    run->unsettled = run->changes_left;
    const struct program program = {.arguments = run->invocation.words,
                                    .environment = run->environment.variables,
                                    .input = "",
                                    .more_input = next_input,
                                    .timeout_ms = handlers_timeout_ms(handlers, run->invocation.uses_shell),
                                    .dies_with_agent = true, /* or it could undo the next start's full run */
                                    .ended = on_run_ended,
                                    .context = handler};
    run->program = program_start(handlers->context->loop, &program);
}

/* ---- Settings ---- */

/* Removes the handler with this text from a list, or creates it. */
static struct kv_handler *claim_kv_handler(struct handlers *handlers, struct list *list, const char *text) {
    LIST_EACH (handler, list, struct kv_handler, link) {
        if (handler->state != KV_HANDLER_RETIRED && strcmp(handler->text, text) == 0) {
            list_remove(list, &handler->link);
            return handler;
        }
    }
    return new_kv_handler(handlers, text);
}

void kv_handlers_use_settings(struct handlers *handlers) {
    struct list unclaimed = {0};
    char prefix[KV_KEY_SIZE];
    list_append_all(&unclaimed, &handlers->kv_handlers);
    TEXT_LIST_EACH (text, &handlers->context->options->handlers) {
        if (handler_kv_prefix(text, prefix)) {
            list_append(&handlers->kv_handlers, &claim_kv_handler(handlers, &unclaimed, text)->link);
        }
    }
    retire_kv_handlers(&unclaimed);
    schedule_runs(handlers);
}

void kv_handlers_stop(struct handlers *handlers) {
    struct list all = {0};
    list_append_all(&all, &handlers->kv_handlers);
    retire_kv_handlers(&all);
    LIST_EACH (handler, &handlers->kv_handlers, const struct kv_handler, link) {
        program_stop(handler->run.program);
    }
}
