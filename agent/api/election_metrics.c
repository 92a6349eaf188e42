#include "agent/api/election_metrics.h"

#include "agent/agent_state.h"
#include "cli/memory.h"

#include <inttypes.h>
#include <stdlib.h>

enum metric { LEADER, TERM, CANDIDATES, VOTERS, VOTER, QUORUM, STATE, FAILURES, METRIC_COUNT };

static const struct {
    const char *name, *type, *help;
} metrics[METRIC_COUNT] = {
    [LEADER] = {"election_leader", "gauge", "1 if this member leads the election"},
    [TERM] = {"election_term", "gauge", "the term of the election's leader; 0 if there is none"},
    [CANDIDATES] = {"election_candidates", "gauge", "candidates of the election that are alive"},
    [VOTERS] = {"election_voters", "gauge", "voters of the election, including suspect and failed ones"},
    [VOTER] = {"election_voter", "gauge", "1 if this member votes in the election"},
    [QUORUM] = {"election_quorum", "gauge", "the quorum configured on this member; 0 if there is none"},
    [STATE] = {"election_state", "gauge", "1 for each election, labelled with this member's state in it"},
    [FAILURES] = {"election_failures_total", "counter",
                  "terms that this member ended because its handler or command failed"},
};

/* Names are DNS labels, so they need no escapes. */
static void print_series(FILE *out, const struct agent *agent, enum metric metric,
                         const struct selkie_node_election *state) {
    const struct election *election = elections_find(&agent->elections, state->name);
    bool is_voter = state->candidacy != SELKIE_CANDIDACY_NOT_VOTER;
    const uint64_t values[METRIC_COUNT] = {[LEADER] = state->is_self,
                                           [TERM] = state->term,
                                           [CANDIDATES] = state->candidates,
                                           [VOTERS] = state->voters,
                                           [VOTER] = is_voter,
                                           [QUORUM] = is_voter ? state->quorum : 0,
                                           [STATE] = 1,
                                           [FAILURES] = election != NULL ? election->failures : 0};
    if (metric == FAILURES && !is_voter) {
        return;
    }
    fprintf(out, "selkie_%s{election=\"%s\"", metrics[metric].name, state->name);
    if (metric == STATE) {
        fprintf(out, ",state=\"%s\"", elections_state_name(agent, state));
    }
    fprintf(out, "} %" PRIu64 "\n", values[metric]);
}

bool election_metrics_read_next(struct election_metrics *elections, const selkie_node *node) {
    struct selkie_node_election state;
    if (!election_cursor_next(node, &elections->cursor, &state)) {
        return false;
    }
    if (state.name[0] != '\0') {
        elections->states =
            memory_for_one_more(elections->states, elections->count, &elections->capacity, sizeof state);
        elections->states[elections->count++] = state;
    }
    return true;
}

void election_metrics_print(FILE *out, const struct agent *agent, const struct election_metrics *elections) {
    for (unsigned metric = 0; metric < METRIC_COUNT; metric++) {
        const char *name = metrics[metric].name;
        fprintf(out, "# HELP selkie_%s %s\n# TYPE selkie_%s %s\n", name, metrics[metric].help, name,
                metrics[metric].type);
        for (size_t i = 0; i < elections->count; i++) {
            print_series(out, agent, (enum metric)metric, &elections->states[i]);
        }
    }
}

void election_metrics_free(struct election_metrics *elections) {
    free(elections->states);
}
