/* `selkie leader`: the member that leads the cluster. */
#include "agent/client/member_list.h"
#include "agent/commands.h"
#include "cli/table.h"
#include "selkie/node.h"

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

enum { ELECTION_WAIT_S = 15, POLL_NS = 100000000 };

struct leader_options {
    struct client_options common;
    uint64_t raise_term; /* 0: not asked for */
};

static const struct setting leader_settings[] = {
    {"raise-term", "TERM", "make all future terms higher than this one, and wait for a leader with such a term",
     SETTING_FIELD(struct leader_options, raise_term, SETTING_COUNT, 1, SELKIE_NODE_RAISED_TERM_MAX)},
    SETTING_END};

static void print_leader(const json_t *leader) {
    struct table table;
    char term[24];
    snprintf(term, sizeof term, "%" JSON_INTEGER_FORMAT, json_integer_value(json_object_get(leader, "term")));
    table_begin(&table, 3, 3);
    table_add(&table, member_text(leader, "name"));
    table_add(&table, member_text(leader, "address"));
    table_add(&table, term);
    table_end(&table, stdout);
}

/* Only members with a quorum of their own know it. */
static void explain(const json_t *answer, struct error *error) {
    uint64_t can_lead = (uint64_t)json_integer_value(json_object_get(answer, "can_lead")),
             quorum = (uint64_t)json_integer_value(json_object_get(answer, "quorum"));
    uint64_t voters = (uint64_t)json_integer_value(json_object_get(answer, "voters"));
    if (can_lead == 0 && voters > 0) {
        error_set(error, "there is no leader: no voter is reachable (%" PRIu64 " failed or suspect)", voters);
    } else if (can_lead == 0) {
        error_set(error, "there is no leader, and no candidate is alive: start agents with --lead");
    } else if (can_lead < quorum) {
        error_set(error, "there is no leader: %" PRIu64 " %s alive, and the quorum is %" PRIu64, can_lead,
                  can_lead == 1 ? "candidate is" : "candidates are", quorum);
    } else {
        error_set(error, "there is no leader yet: %" PRIu64 " %s alive%s", can_lead,
                  can_lead == 1 ? "candidate is" : "candidates are",
                  quorum == 0 ? ", which may be fewer than the candidates' --quorum" : "");
    }
}

static uint64_t term_of(const json_t *answer) {
    return (uint64_t)json_integer_value(json_object_get(json_object_get(answer, "leader"), "term"));
}

/* Returns the first answer with a leader in a higher term, or NULL after an error. */
static json_t *raise_term(const struct leader_options *options, int *code, struct error *error) {
    static const struct timespec pause = {.tv_nsec = POLL_NS};
    uint64_t deadline = selkie_clock_us() + SELKIE_S(ELECTION_WAIT_S);
    json_t *body = json_object();
    json_put(body, "term", json_count(options->raise_term));
    json_t *answer = client_request(&options->common, "POST", "/v1/raise-term", body, code, error);
    while (answer != NULL && term_of(answer) <= options->raise_term) {
        json_decref(answer);
        if (selkie_clock_us() >= deadline) {
            *code = EXIT_FAILURE;
            error_set(
                error,
                "the term was raised on this agent, but there is no leader with a higher term after %d s: a quorum "
                "may be missing, or the leader has version 0.2",
                ELECTION_WAIT_S);
            return NULL;
        }
        (void)nanosleep(&pause, NULL);
        answer = client_request(&options->common, "GET", "/v1/leader", NULL, code, error);
    }
    return answer;
}

static int show_leader(void *values, const struct arguments *arguments, struct error *error) {
    const struct leader_options *all = values;
    const struct client_options *options = &all->common;
    int code;
    (void)arguments;
    json_t *answer = all->raise_term != 0 ? raise_term(all, &code, error)
                                          : client_request(options, "GET", "/v1/leader", NULL, &code, error);
    if (answer == NULL) {
        return code;
    }
    const json_t *leader = json_object_get(answer, "leader");
    bool is_there = json_is_object(leader);
    if (!is_there) {
        explain(answer, error);
    } else if (!options->json) {
        print_leader(leader);
    }
    if (options->json) {
        json_print(stdout, answer);
    } else {
        json_decref(answer);
    }
    return is_there ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* ---- The command ---- */

const struct command leader_command = {
    .name = "leader",
    .summary = "print the leader of the cluster",
    .main = client_main,
    .description =
        "Prints the name, the address and the term of the leader. The agents with --lead elect the leader. With a\n"
        "quorum, each new leader has a higher term, which serves as a fencing token.\n",
    .flags = {.title = "Repairing terms", .settings = leader_settings},
    .options = &(struct leader_options){.raise_term = 0},
    .run = show_leader};
