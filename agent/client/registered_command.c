#include "agent/client/registered_command.h"

#include "agent/client/child.h"
#include "agent/client/member_list.h"
#include "agent/client/rotation.h"
#include "selkie/schedule.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Requests block the wrapper, and supervisors such as Docker send SIGKILL 10 s after SIGTERM. So timeouts are short. */
#define PROPAGATION_US 3000000
#define RETRY_US 200000
enum { RESPONSE_SECONDS = 2 };

enum wrapper_state {
    WRAPPER_RETRYING,   /* not registered; tries again at `due_us` */
    WRAPPER_REGISTERED, /* the stream is open */
    WRAPPER_DRAINING,   /* passes `stop_signal` on at `due_us` */
    WRAPPER_PASSIVE     /* the command is stopping, or the instance was deregistered: it is not registered again */
};

struct wrapper {
    struct client_options options;
    struct definition definition;
    char id[INSTANCE_ID_SIZE];
    uint64_t drain_delay_us;
    struct child child;
    enum wrapper_state state;
    int stream; /* -1: none */
    uint64_t due_us;
    int stop_signal;
    struct error reported; /* why the instance is not registered, as last printed */
};

/* ---- Registering ---- */

/* Returns an exit status. */
static int try_to_register(struct wrapper *wrapper, struct error *error) {
    int code;
    wrapper->stream = client_stream_open(&wrapper->options, "POST", "/v1/register",
                                         definition_describe(&wrapper->definition), &code, error);
    wrapper->state = wrapper->stream >= 0 ? WRAPPER_REGISTERED : WRAPPER_RETRYING;
    wrapper->due_us = selkie_clock_us() + RETRY_US;
    wrapper->definition.is_resumed |= wrapper->stream >= 0;
    return wrapper->stream >= 0 ? EXIT_SUCCESS : code;
}

static void report_problem(struct wrapper *wrapper, const struct error *problem) {
    if (strcmp(problem->text, wrapper->reported.text) != 0) {
        fprintf(stderr, "selkie register: %s is not registered, retrying: %s\n", wrapper->id, problem->text);
        wrapper->reported = *problem;
    }
}

static void retry(struct wrapper *wrapper) {
    struct error problem;
    if (try_to_register(wrapper, &problem) != EXIT_SUCCESS) {
        report_problem(wrapper, &problem);
    } else if (wrapper->reported.text[0] != '\0') {
        fprintf(stderr, "selkie register: %s is registered now\n", wrapper->id);
        wrapper->reported.text[0] = '\0';
    }
}

static void read_stream(struct wrapper *wrapper) {
    json_t *line = client_stream_read(wrapper->stream);
    if (line == NULL) {
        close(wrapper->stream);
        wrapper->stream = -1;
    }
    if (wrapper->state == WRAPPER_REGISTERED && line == NULL) {
        wrapper->state = WRAPPER_RETRYING;
        wrapper->due_us = selkie_clock_us() + RETRY_US;
    } else if (wrapper->state == WRAPPER_REGISTERED && strcmp(member_text(line, "event"), "deregistered") == 0) {
        fprintf(stderr, "selkie register: %s was deregistered; the command keeps running\n", wrapper->id);
        wrapper->state = WRAPPER_PASSIVE;
    }
    json_decref(line);
}

/* ---- Stopping ---- */

/* Failures are only reported: the command must stop in any case. */
static void drain(const struct wrapper *wrapper) {
    struct error error;
    int code;
    json_t *body = json_object();
    json_put(body, "service", json_text(wrapper->id));
    json_t *answer = client_request(&wrapper->options, "POST", "/v1/drain", body, &code, &error);
    if (answer == NULL ||
        rotation_wait_until_known(&wrapper->options, selkie_clock_us() + PROPAGATION_US, &error) != EXIT_SUCCESS) {
        fprintf(stderr, "selkie register: warning: draining %s: %s\n", wrapper->id, error.text);
    }
    json_decref(answer);
}

/* A second signal to stop skips the rest of the delay. */
static void handle_signal(struct wrapper *wrapper, int number) {
    if (!child_is_stop_signal(number)) {
        child_forward(&wrapper->child, number);
    } else if (wrapper->state == WRAPPER_REGISTERED) {
        drain(wrapper);
        wrapper->state = WRAPPER_DRAINING;
        wrapper->stop_signal = number;
        wrapper->due_us = selkie_clock_us() + wrapper->drain_delay_us;
    } else {
        wrapper->state = WRAPPER_PASSIVE;
        child_forward(&wrapper->child, number);
    }
}

/* ---- The loop ---- */

static int timeout_ms(const struct wrapper *wrapper) {
    uint64_t now_us = selkie_clock_us();
    if (wrapper->state != WRAPPER_RETRYING && wrapper->state != WRAPPER_DRAINING) {
        return -1;
    }
    return wrapper->due_us > now_us ? (int)((wrapper->due_us - now_us + 999) / 1000) : 0;
}

static void handle_timeout(struct wrapper *wrapper) {
    if (wrapper->state == WRAPPER_DRAINING) {
        wrapper->state = WRAPPER_PASSIVE;
        child_forward(&wrapper->child, wrapper->stop_signal);
    } else {
        retry(wrapper);
    }
}

static void supervise(struct wrapper *wrapper) {
    enum child_event event;
    int number;
    while ((event = child_wait(&wrapper->child, wrapper->stream, timeout_ms(wrapper), &number)) != CHILD_EXITED) {
        if (event == CHILD_SIGNAL) {
            handle_signal(wrapper, number);
        } else if (event == CHILD_READABLE) {
            read_stream(wrapper);
        } else {
            handle_timeout(wrapper);
        }
    }
}

int registered_command_run(const struct client_options *options, const struct definition *definition,
                           uint64_t drain_delay_us, const struct arguments *arguments, struct error *error) {
    struct wrapper wrapper = {.options = *options, .definition = *definition, .drain_delay_us = drain_delay_us};
    struct error problem;
    wrapper.options.wait_s = RESPONSE_SECONDS;
    wrapper.options.will_retry = true;
    instance_id_format(&definition->spec.id, wrapper.id);
    child_catch_signals();
    int code = try_to_register(&wrapper, &problem);
    if (code == EXIT_NO_AGENT) {
        report_problem(&wrapper, &problem);
    } else if (code != EXIT_SUCCESS) { /* a refusal, which a retry would not change */
        *error = problem;
        return code;
    }
    if (child_start(&wrapper.child, arguments, arguments->word_count - arguments->literal_count, NULL, error)) {
        supervise(&wrapper);
    }
    if (wrapper.stream >= 0) {
        close(wrapper.stream);
    }
    return wrapper.child.exit_status;
}
