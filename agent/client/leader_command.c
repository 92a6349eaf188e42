#include "agent/client/leader_command.h"

#include "agent/client/child.h"
#include "agent/client/containment.h"
#include "agent/settings/elections.h"
#include "selkie/schedule.h"

#include <assert.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#define ASK_EVERY_US SELKIE_MS(100)
#define GOODBYE_MS 1000 /* how long an exiting supervisor waits for the agent */

/* What is left of the lease at each step. A healthy leader always has more than 1.5 s. */
#define START_MARGIN_US SELKIE_MS(1500)
#define TERM_MARGIN_US SELKIE_MS(1100)
#define KILL_MARGIN_US SELKIE_MS(500)
#define SELF_KILL_MARGIN_US SELKIE_MS(100) /* the supervisor has not run, so the kernel kills it and the command */

enum state { STATE_WAITING, STATE_RUNNING, STATE_STOPPING, STATE_KILLING, STATE_DONE };

struct supervisor {
    const struct client_options *options;
    const char *election;
    const struct arguments *arguments;
    uint64_t id;
    enum state state;
    bool is_exiting; /* a signal has asked the supervisor to exit */
    int exit_status;
    struct child child;
    struct containment containment;
    uint64_t term;        /* in which the command runs; 0 unless there is a command */
    uint64_t lease_ends;  /* of that term */
    bool is_lease_final;  /* the command was stopped for lack of a renewal, so a late renewal must not keep it alive */
    uint64_t failed_term; /* in which the command exited by itself */
    int request;          /* the connection of the unanswered request; -1: none */
    uint64_t asked_at, asked_term;
    struct error problem; /* the last one that was printed; "": the agent answers */
};

/* The clock of the lease, which also runs while the machine is suspended. */
static uint64_t now_us(void) {
    return selkie_clock_with_sleep_us(NULL);
}

static void report_problem(struct supervisor *supervisor, const struct error *problem) {
    if (problem->text[0] != '\0' && strcmp(problem->text, supervisor->problem.text) != 0) {
        fprintf(stderr, "selkie run: waiting: %s\n", problem->text);
    }
    supervisor->problem = *problem;
}

/* ---- The command ---- */

static void extend_lease(struct supervisor *supervisor, uint64_t lease_ends) {
    if (lease_ends > supervisor->lease_ends && !supervisor->is_lease_final) {
        supervisor->lease_ends = lease_ends;
        containment_set_deadline(&supervisor->containment, lease_ends - SELF_KILL_MARGIN_US);
    }
}

static void forget_term(struct supervisor *supervisor, enum state next) {
    containment_set_deadline(&supervisor->containment, 0);
    supervisor->term = supervisor->lease_ends = 0;
    supervisor->is_lease_final = false;
    supervisor->state = next;
}

static void start_command(struct supervisor *supervisor, uint64_t term, uint64_t lease_ends, struct error *error) {
    char term_variable[48], election_variable[96];
    char *const environment[] = {term_variable, election_variable, NULL};
    assert(supervisor->state == STATE_WAITING);
    snprintf(term_variable, sizeof term_variable, "SELKIE_LEADER_TERM=%" PRIu64, term);
    snprintf(election_variable, sizeof election_variable, "SELKIE_ELECTION=%s", supervisor->election);
    extend_lease(supervisor, lease_ends); /* first, since this process can be frozen at any point */
    supervisor->term = term;
    supervisor->state = STATE_RUNNING;
    if (!child_start(&supervisor->child, supervisor->arguments, 0, environment, error)) {
        supervisor->failed_term = term;
        supervisor->exit_status = supervisor->child.exit_status;
        forget_term(supervisor, STATE_DONE);
    }
}

/* The signal goes first, since printing can block. `why`: NULL if the user asked for it. */
static void stop_command(struct supervisor *supervisor, const char *why) {
    if (supervisor->state == STATE_RUNNING) {
        supervisor->state = STATE_STOPPING;
        child_signal_group(&supervisor->child, SIGTERM);
        if (why != NULL) {
            fprintf(stderr, "selkie run: stopping the command: %s\n", why);
        }
    }
}

static void kill_command(struct supervisor *supervisor) {
    supervisor->state = STATE_KILLING;
    child_signal_group(&supervisor->child, SIGKILL);
}

static void on_command_exit(struct supervisor *supervisor) {
    bool is_by_itself = supervisor->state == STATE_RUNNING;
    containment_kill_descendants(&supervisor->containment);
    supervisor->failed_term = is_by_itself ? supervisor->term : 0;
    supervisor->exit_status = is_by_itself || supervisor->is_exiting ? supervisor->child.exit_status : EXIT_SUCCESS;
    forget_term(supervisor, is_by_itself || supervisor->is_exiting ? STATE_DONE : STATE_WAITING);
}

static void on_signal(struct supervisor *supervisor, int number) {
    if (!child_is_stop_signal(number)) {
        child_forward(&supervisor->child, number);
    } else if (supervisor->state == STATE_WAITING) {
        supervisor->state = STATE_DONE;
    } else if (supervisor->is_exiting) {
        kill_command(supervisor);
    } else {
        supervisor->is_exiting = true;
        stop_command(supervisor, NULL);
    }
}

/* Returns when the command has to get its next signal. */
static uint64_t next_deadline(const struct supervisor *supervisor) {
    return supervisor->state == STATE_RUNNING    ? supervisor->lease_ends - TERM_MARGIN_US
           : supervisor->state == STATE_STOPPING ? supervisor->lease_ends - KILL_MARGIN_US
                                                 : UINT64_MAX;
}

static void enforce_deadlines(struct supervisor *supervisor) {
    while (now_us() >= next_deadline(supervisor)) {
        if (supervisor->state == STATE_RUNNING) {
            supervisor->is_lease_final = true;
            stop_command(supervisor, "the lease was not renewed");
        } else {
            kill_command(supervisor);
        }
    }
}

/* ---- The agent ---- */

/* Returns false if the agent cannot be reached, and sets *code. */
static bool send_report(struct supervisor *supervisor, int *code, struct error *error) {
    json_t *body = json_object();
    json_put(body, "election", json_string(supervisor->election));
    json_put(body, "supervisor", json_count(supervisor->id));
    json_put(body, "term", json_count(supervisor->term));
    json_put(body, "failed_term", json_count(supervisor->failed_term));
    json_put(body, "exiting", json_boolean(supervisor->state == STATE_DONE));
    supervisor->asked_at = now_us();
    supervisor->asked_term = supervisor->term;
    supervisor->request = client_request_send(supervisor->options, "POST", "/v1/supervise", body, code, error);
    return supervisor->request >= 0;
}

static json_t *receive_answer(struct supervisor *supervisor, struct error *error) {
    json_t *answer = client_request_receive(supervisor->request, error);
    supervisor->request = -1;
    return answer;
}

/* The lease counts from when the request was sent, so an answer that was delayed grants less. */
static void apply_answer(struct supervisor *supervisor, const json_t *answer, struct error *error) {
    uint64_t term = (uint64_t)json_integer_value(json_object_get(answer, "term"));
    uint64_t lease_ends = supervisor->asked_at + (uint64_t)json_integer_value(json_object_get(answer, "lease_us"));
    bool must_stop = !json_is_false(json_object_get(answer, "stop"));
    if (supervisor->asked_term != supervisor->term) {
        return; /* the command has exited since, and the next request reports that */
    }
    if (supervisor->state == STATE_WAITING) {
        if (term != 0 && !must_stop && lease_ends > now_us() + START_MARGIN_US) {
            start_command(supervisor, term, lease_ends, error);
        }
        return;
    }
    if (term == supervisor->term) {
        extend_lease(supervisor, lease_ends);
    }
    if (term != supervisor->term || must_stop) {
        stop_command(supervisor, "the term is ending");
    }
}

/* Frees the answer. */
static void use_answer(struct supervisor *supervisor, json_t *answer, struct error *error) {
    struct error problem = {""};
    if (json_is_true(json_object_get(answer, "standby"))) {
        error_set(&problem, "another supervisor of %s is connected to this agent", supervisor->election);
    }
    apply_answer(supervisor, answer, error);
    json_decref(answer);
    report_problem(supervisor, &problem);
}

/* After other errors the lease still holds, and the next request may succeed. */
static void ask_agent(struct supervisor *supervisor) {
    struct error problem;
    int code;
    if (!send_report(supervisor, &code, &problem)) {
        if (code == EXIT_NO_AGENT) {
            stop_command(supervisor, "the agent has exited");
        }
        report_problem(supervisor, &problem);
    }
}

/* Lets the agent release its votes now. Without this, it waits until the lease that it granted has expired. */
static void say_goodbye(struct supervisor *supervisor) {
    struct error ignored;
    int code;
    for (bool has_reported = false; !has_reported || supervisor->request >= 0;) {
        if (supervisor->request < 0) {
            has_reported = true;
            (void)send_report(supervisor, &code, &ignored);
        } else if (poll(&(struct pollfd){.fd = supervisor->request, .events = POLLIN}, 1, GOODBYE_MS) > 0) {
            json_decref(receive_answer(supervisor, &ignored));
        } else {
            close(supervisor->request);
            return;
        }
    }
}

/* ---- The loop ---- */

static int timeout_ms(const struct supervisor *supervisor) {
    uint64_t now = now_us(), deadline = next_deadline(supervisor);
    uint64_t ask_at = (supervisor->request < 0 ? supervisor->asked_at : now) + ASK_EVERY_US;
    uint64_t wake_at = deadline < ask_at ? deadline : ask_at;
    return wake_at > now ? (int)((wake_at - now + 999) / 1000) : 0;
}

static void step(struct supervisor *supervisor, struct error *error) {
    struct error problem;
    json_t *answer;
    int number;
    enforce_deadlines(supervisor);
    if (supervisor->request < 0 &&
        (now_us() >= supervisor->asked_at + ASK_EVERY_US || supervisor->term < supervisor->asked_term)) {
        ask_agent(supervisor);
    }
    switch (child_wait(&supervisor->child, supervisor->request, timeout_ms(supervisor), &number)) {
    case CHILD_EXITED:
        on_command_exit(supervisor);
        break;
    case CHILD_SIGNAL:
        on_signal(supervisor, number);
        break;
    case CHILD_READABLE:
        if ((answer = receive_answer(supervisor, &problem)) != NULL) {
            use_answer(supervisor, answer, error);
        } else {
            report_problem(supervisor, &problem);
        }
        break;
    case CHILD_TIMEOUT:
        break;
    }
}

/* At first, a missing agent or election is an error. Later the supervisor waits, since agents restart and reload. */
static int supervise(struct supervisor *supervisor, struct error *error) {
    int code = EXIT_FAILURE;
    json_t *answer = send_report(supervisor, &code, error) ? receive_answer(supervisor, error) : NULL;
    if (answer == NULL) {
        return code;
    }
    signal(SIGPIPE, SIG_IGN); /* a closed log must not end the command */
    child_catch_signals();
    use_answer(supervisor, answer, error);
    while (supervisor->state != STATE_DONE) {
        step(supervisor, error);
    }
    say_goodbye(supervisor);
    return supervisor->exit_status;
}

int leader_command_run(const struct client_options *options, const char *election, const struct arguments *arguments,
                       struct error *error) {
    struct supervisor supervisor = {.options = options, .election = election, .arguments = arguments, .request = -1};
    if (!election_name_check(election, strlen(election), error)) {
        return EXIT_USAGE;
    }
    /* Process ids repeat in containers. 53 bits are exact in any JSON parser. */
    if (uv_random(NULL, NULL, &supervisor.id, sizeof supervisor.id, 0, NULL) != 0) {
        error_set(error, "the system has no random numbers");
        return EXIT_FAILURE;
    }
    supervisor.id = supervisor.id >> 11 | 1;
    if (!containment_init(&supervisor.containment, error)) {
        return EXIT_FAILURE;
    }
    int code = supervise(&supervisor, error);
    containment_free(&supervisor.containment);
    return code;
}
