#include "agent/client/registered_command.h"

#include "agent/client/member_list.h"
#include "agent/client/rotation.h"
#include "agent/supervisor/wrapper.h"
#include "selkie/schedule.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Requests block the wrapper, and supervisors such as Docker send SIGKILL 10 s after SIGTERM. So timeouts are short. */
#define PROPAGATION_US 3000000
#define RETRY_US 200000
enum { RESPONSE_SECONDS = 2 };

enum registration_state {
    STATE_RETRYING,   /* not registered; tries again at `due_us` */
    STATE_REGISTERED, /* the stream is open */
    STATE_DRAINING,   /* forwards the stop request at `due_us` */
    STATE_PASSIVE     /* the command is stopping, or the instance was deregistered: it is not registered again */
};

struct service_wrapper {
    struct client_options options;
    struct definition definition;
    char id[INSTANCE_ID_SIZE];
    uint64_t drain_delay_us;
    struct wrapper command;
    enum registration_state state;
    int stream; /* -1: none */
    bool was_asked_to_stop, was_deregistered;
    uint64_t due_us;
    struct error reported; /* why the instance is not registered, as last printed */
};

/* ---- Registering ---- */

static void open_stream(struct service_wrapper *wrapper, bool reports_loss, int *code, struct error *error) {
    wrapper->definition.reports_loss = reports_loss;
    wrapper->stream = client_stream_open(&wrapper->options, "POST", "/v1/register",
                                         definition_describe(&wrapper->definition), code, error);
}

/* Returns an exit status. */
static int try_to_register(struct service_wrapper *wrapper, struct error *error) {
    struct error refusal;
    int code;
    open_stream(wrapper, true, &code, &refusal);
    if (wrapper->stream < 0 && code != EXIT_NO_AGENT) { /* perhaps an agent of version 0.3 */
        open_stream(wrapper, false, &code, &refusal);
    }
    if (wrapper->stream < 0) {
        *error = refusal;
    }
    wrapper->state = wrapper->stream >= 0 ? STATE_REGISTERED : STATE_RETRYING;
    wrapper->due_us = selkie_clock_us() + RETRY_US;
    wrapper->definition.is_resumed |= wrapper->stream >= 0;
    return wrapper->stream >= 0 ? EXIT_SUCCESS : code;
}

static void report_problem(struct service_wrapper *wrapper, const struct error *problem) {
    if (strcmp(problem->text, wrapper->reported.text) != 0) {
        fprintf(stderr, "selkie register: %s is not registered, retrying: %s\n", wrapper->id, problem->text);
        wrapper->reported = *problem;
    }
}

static void retry(struct service_wrapper *wrapper) {
    struct error problem;
    if (try_to_register(wrapper, &problem) != EXIT_SUCCESS) {
        report_problem(wrapper, &problem);
    } else if (wrapper->reported.text[0] != '\0') {
        fprintf(stderr, "selkie register: %s is registered now\n", wrapper->id);
        wrapper->reported.text[0] = '\0';
    }
}

static void read_stream(struct service_wrapper *wrapper) {
    json_t *line = client_stream_read(wrapper->stream);
    if (line == NULL) {
        close(wrapper->stream);
        wrapper->stream = -1;
    }
    wrapper->was_deregistered |= strcmp(member_text(line, "event"), "deregistered") == 0;
    if (wrapper->state == STATE_REGISTERED && line == NULL) {
        wrapper->state = STATE_RETRYING;
        wrapper->due_us = selkie_clock_us() + RETRY_US;
    } else if (wrapper->state == STATE_REGISTERED && wrapper->was_deregistered) {
        fprintf(stderr, "selkie register: %s was deregistered; the command keeps running\n", wrapper->id);
        wrapper->state = STATE_PASSIVE;
    }
    json_decref(line);
}

/* ---- Stopping ---- */

/* Failures are only reported: the command must stop in any case. */
static void drain(const struct service_wrapper *wrapper) {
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

static void forward_stop(struct service_wrapper *wrapper) {
    wrapper->state = STATE_PASSIVE;
    wrapper_forward_stop(&wrapper->command);
}

/* A second request skips the rest of the delay, or kills what the command has left behind. */
static void handle_stop_request(struct service_wrapper *wrapper) {
    wrapper->was_asked_to_stop = true;
    if (wrapper->state == STATE_REGISTERED) {
        drain(wrapper);
        wrapper->state = STATE_DRAINING;
        wrapper->due_us = selkie_clock_us() + wrapper->drain_delay_us;
    } else if (wrapper->command.supervisor.state == SUPERVISOR_LINGERING) {
        supervisor_kill(&wrapper->command.supervisor);
    } else {
        forward_stop(wrapper);
    }
}

/* The agent takes a stream that just closes for a crash, so that it also reports a wrapper that was killed. Ctrl-C in a
 * terminal can end the command before the wrapper has seen the signal. */
static void close_stream(const struct service_wrapper *wrapper) {
    const bool is_planned = wrapper->was_asked_to_stop || wrapper_exit_status(&wrapper->command) == EXIT_SUCCESS ||
                            wrapper_fatal_signal(&wrapper->command) == SIGINT;
    if (is_planned && wrapper->definition.reports_loss && !wrapper->was_deregistered) {
        struct error ignored;
        int code;
        json_t *body = json_object();
        json_put(body, "service", json_text(wrapper->id));
        json_decref(client_request(&wrapper->options, "POST", "/v1/deregister", body, &code, &ignored));
    }
    close(wrapper->stream);
}

/* ---- The loop ---- */

static int timeout_ms(const struct service_wrapper *wrapper) {
    uint64_t now_us = selkie_clock_us();
    if (wrapper->state != STATE_RETRYING && wrapper->state != STATE_DRAINING) {
        return -1;
    }
    return wrapper->due_us > now_us ? (int)((wrapper->due_us - now_us + 999) / 1000) : 0;
}

static void handle_timeout(struct service_wrapper *wrapper) {
    if (wrapper->state == STATE_DRAINING) {
        forward_stop(wrapper);
    } else {
        retry(wrapper);
    }
}

static void supervise(struct service_wrapper *wrapper) {
    enum wrapper_event event;
    while ((event = wrapper_wait(&wrapper->command, wrapper->stream, timeout_ms(wrapper))) != WRAPPER_EXITED) {
        if (event == WRAPPER_STOP_REQUEST) {
            handle_stop_request(wrapper);
        } else if (event == WRAPPER_READABLE) {
            read_stream(wrapper);
        } else {
            handle_timeout(wrapper);
        }
    }
}

int registered_command_run(const struct client_options *options, const struct definition *definition,
                           uint64_t drain_delay_us, const struct arguments *arguments, struct error *error) {
    struct service_wrapper wrapper = {.options = *options, .definition = *definition, .drain_delay_us = drain_delay_us};
    struct error problem;
    wrapper.options.wait_s = RESPONSE_SECONDS;
    wrapper.options.will_retry = true;
    instance_id_format(&definition->spec.id, wrapper.id);
    wrapper_init(&wrapper.command, WRAPPER_SERVICE, arguments, arguments->word_count - arguments->literal_count);
    int code = try_to_register(&wrapper, &problem);
    if (code == EXIT_NO_AGENT) {
        report_problem(&wrapper, &problem);
    } else if (code != EXIT_SUCCESS) { /* a refusal, which a retry would not change */
        *error = problem;
        wrapper_free(&wrapper.command);
        return code;
    }
    if (wrapper_start(&wrapper.command, error)) {
        supervise(&wrapper);
    }
    if (wrapper.stream >= 0) {
        close_stream(&wrapper);
    }
    wrapper_free(&wrapper.command);
    wrapper_die_like_command(&wrapper.command);
    return wrapper_exit_status(&wrapper.command);
}
