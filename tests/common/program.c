#include "program.h"

#include "test.h"

enum { STEPS_MAX = 9000 /* of about 10 ms */, STEPS_PER_PROVOCATION = 10 };

static struct {
    const struct program_host *host;
    enum callback callback; /* in which the run ends */
    enum program_ending ending;
    bool is_armed;     /* false: the run goes on after that callback */
    bool has_callback; /* that callback has come in this run */
    bool is_running;   /* false: there must be no callback */
    unsigned mark;     /* the latest that the subject has written */
} program;

/* ---- The subject's callbacks ---- */

static void stop_subject(void) {
    program.is_running = false;
    program.host->stop();
}

static void end_run(void) {
    program.is_armed = false;
    if (program.ending == PROGRAM_STOPS || program.callback == CALLBACK_LEFT) {
        stop_subject();
    } else {
        assert_int_equal(selkie_node_leave(program.host->subject(), CALLBACK_TIMEOUT), 0);
    }
}

void program_notice(enum callback callback) {
    if (!program.is_running) {
        fail_msg("%s was called after the stop", callback_rows[callback].name);
    }
    if (callback == program.callback) {
        program.has_callback = true;
    }
    if (callback == program.callback && program.is_armed) {
        end_run();
    } else if (callback == CALLBACK_LEFT) {
        stop_subject();
    }
}

static void on_changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    (void)ctx, (void)change, (void)member;
    program_notice(CALLBACK_CHANGED);
}

static void on_state_changed(void *ctx, enum selkie_node_state state) {
    (void)ctx, (void)state;
    program_notice(CALLBACK_STATE_CHANGED);
}

static void on_owners_changed(void *ctx) {
    (void)ctx;
    program_notice(CALLBACK_OWNERS_CHANGED);
}

static void on_left(void *ctx, bool heard) {
    (void)ctx, (void)heard;
    program_notice(CALLBACK_LEFT);
}

static void on_ping_reply(void *ctx, const struct selkie_inet *address, uint64_t round_trip_us) {
    (void)ctx, (void)address, (void)round_trip_us;
    program_notice(CALLBACK_PING_REPLY);
}

static void on_full_size_reply(void *ctx, const struct selkie_inet *address) {
    (void)ctx, (void)address;
    program_notice(CALLBACK_FULL_SIZE_REPLY);
}

static void on_event(void *ctx, const struct selkie_node_event *event) {
    (void)ctx, (void)event;
    program_notice(CALLBACK_EVENT);
}

static void on_query(void *ctx, const struct selkie_node_incoming_query *query) {
    (void)ctx, (void)query;
    program_notice(CALLBACK_QUERY);
}

static void on_replied(void *ctx, const struct selkie_node_reply *reply) {
    (void)ctx, (void)reply;
    program_notice(CALLBACK_REPLIED);
}

static void on_message(void *ctx, const struct selkie_node_message *message) {
    (void)ctx, (void)message;
    program_notice(CALLBACK_MESSAGE);
}

static void on_lost(void *ctx, const struct selkie_inet *receiver, int why, const struct selkie_node_message *message) {
    (void)ctx, (void)receiver, (void)why, (void)message;
    program_notice(CALLBACK_LOST);
}

static void on_request(void *ctx, const struct selkie_node_message *request) {
    (void)ctx, (void)request;
    program_notice(CALLBACK_REQUEST);
}

static void on_response(void *ctx, const struct selkie_node_response *response) {
    (void)ctx, (void)response;
    program_notice(CALLBACK_RESPONSE);
}

static void on_cancelled(void *ctx, uint64_t request) {
    (void)ctx, (void)request;
    program_notice(CALLBACK_CANCELLED);
}

static void on_election(void *ctx, const struct selkie_node_election *election) {
    (void)ctx, (void)election;
    program_notice(CALLBACK_ELECTION);
}

static void on_kv_changed(void *ctx, const struct selkie_kv_entry *entry) {
    (void)ctx, (void)entry;
    program_notice(CALLBACK_KV_CHANGED);
}

static void on_kv_synced(void *ctx) {
    (void)ctx;
    program_notice(CALLBACK_KV_SYNCED);
}

static void on_kv_waited(void *ctx, const struct selkie_kv_wait_result *result) {
    (void)ctx, (void)result;
    program_notice(CALLBACK_KV_WAITED);
}

void program_fill_host(struct selkie_host *host) {
    host->changed = on_changed;
    host->state_changed = on_state_changed;
    host->owners_changed = on_owners_changed;
    host->left = on_left;
    host->ping_reply = on_ping_reply;
    host->full_size_reply = on_full_size_reply;
    host->event = on_event;
    host->query = on_query;
    host->replied = on_replied;
    host->message = on_message;
    host->lost = on_lost;
    host->request = on_request;
    host->response = on_response;
    host->cancelled = on_cancelled;
    host->election = on_election;
    host->kv_changed = on_kv_changed;
    host->kv_synced = on_kv_synced;
    host->kv_waited = on_kv_waited;
}

/* ---- The peer's callbacks ---- */

static void reject_message(void *ctx, const struct selkie_node_message *message) {
    (void)ctx;
    selkie_node_reject(program.host->peer(), message->id);
}

static void respond_to_request(void *ctx, const struct selkie_node_message *request) {
    (void)ctx;
    (void)selkie_node_respond(program.host->peer(), request->id, 0, "", 0);
}

static void ignore_response(void *ctx, const struct selkie_node_response *response) {
    (void)ctx, (void)response;
}

void program_fill_peer(struct selkie_host *host) {
    host->message = reject_message;
    host->request = respond_to_request;
    host->response = ignore_response;
}

/* ---- Runs ---- */

static struct selkie_inet identity_of(const selkie_node *node) {
    const struct selkie_inet *identity = selkie_identity(selkie_node_engine(node));
    return *identity;
}

/* Twice, so that another callback is due when the first one ends the run. */
static void provoke(void) {
    const struct callback_row *row = &callback_rows[program.callback];
    for (unsigned i = 0; i < 2 && row->provoke != NULL && program.is_running; i++) {
        selkie_node *subject = program.host->subject(), *peer = program.host->peer();
        const struct selkie_inet other = identity_of(row->is_by_peer ? subject : peer);
        (void)row->provoke(row->is_by_peer ? peer : subject, &other);
    }
}

static void run_step(unsigned step, const char *awaited) {
    if (step == STEPS_MAX) {
        fail_msg("%s: no %s", callback_rows[program.callback].name, awaited);
    }
    program.host->run();
}

static bool has_joined(void) {
    const struct selkie_inet subject = identity_of(program.host->subject()), peer = identity_of(program.host->peer());
    return callbacks_knows_run(program.host->peer(), &subject) && callbacks_knows_run(program.host->subject(), &peer);
}

static void start_subject(bool is_armed) {
    program.is_armed = is_armed;
    program.has_callback = false;
    program.is_running = true;
    program.host->start();
}

/* No datagram has arrived yet, so the mark comes from the file. The write may end the run. */
static void advance_mark(void) {
    if (program.is_running && selkie_node_get_state(program.host->subject()) != SELKIE_NODE_STATE_LEAVING) {
        assert_int_equal(callbacks_read_mark(program.host->subject()), program.mark);
        assert_int_equal(callbacks_write_mark(program.host->subject(), ++program.mark), 0);
    }
}

static void await_join(void) {
    for (unsigned step = 0; program.is_running && !has_joined(); step++) {
        run_step(step, "join");
    }
}

static void await_callback(void) {
    for (unsigned step = 0; !program.has_callback; step++) {
        if (step % STEPS_PER_PROVOCATION == 0) {
            provoke();
        }
        run_step(step, "callback");
    }
}

static void await_stop(void) {
    for (unsigned step = 0; !program.host->is_stopped(); step++) {
        run_step(step, "stop");
    }
}

void program_run_twice(const struct program_host *host, enum callback callback, enum program_ending ending) {
    program.host = host;
    program.callback = callback;
    program.ending = ending;
    program.mark = 0;

    start_subject(true);
    advance_mark();
    await_join();
    await_callback();
    await_stop();

    /* Whatever the first run has left undone, the second one joins, and gets the callback again. */
    start_subject(false);
    advance_mark();
    await_join();
    await_callback();
    if (program.is_running) {
        stop_subject();
    }
    await_stop();
}
