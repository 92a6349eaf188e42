/* Replays and prints histories of the model. */
#include "search.h"

#include <stdio.h>

bool count_outcome(struct result *result, enum outcome outcome) {
    switch (outcome) {
    case UNEVENTFUL:
        return false;
    case SUCCESSOR_ELECTED:
        result->successors_elected++;
        return false;
    case CHANGE_COMPLETED:
        result->changes_completed++;
        return false;
    case TWO_LEADERS:
    case TERM_DOES_NOT_RISE:
        result->violation = outcome;
        return true;
    }
    unreachable();
}

struct result replay_history(const struct scenario *scenario, const struct action *actions, size_t length) {
    struct result result = {};
    struct state state = model_start(scenario);
    for (size_t i = 0; i < length; i++) {
        const struct action action = actions[i];
        if (!model_is_enabled(scenario, &state, action)) {
            continue;
        }
        result.states++;
        result.history.actions[result.history.length++] = action;
        if (count_outcome(&result, model_apply(scenario, &state, action))) {
            break;
        }
    }
    return result;
}

/* Prints a seat as "b1" for the ID of b after one stop, with "-" if it is stopped, and "*" if it is the first. */
static void print_seat(const struct list *list, id_set stopped, unsigned name) {
    printf(" %c", 'a' + name);
    bool is_held = false;
    for (unsigned stops = 0; stops < IDS_PER_VOTER; stops++) {
        const unsigned id = 1U << (stops * MAX_VOTERS + name);
        if ((list->ids & id) != 0) {
            printf("%u", stops);
            is_held = (stopped & id) == 0;
        }
    }
    if (!is_held) {
        printf("-");
    }
    if (list->first == name) {
        printf("*");
    }
}

static void print_list(const struct list *list, id_set stopped) {
    printf(" {");
    for (unsigned name = 0; name < MAX_VOTERS; name++) {
        if (has_name(list->names, name)) {
            print_seat(list, stopped, name);
        }
    }
    printf(" }");
}

static void print_action(struct action action) {
    static const char *const texts[ACTION_KINDS] = {
        [STAND] = "stands with the floor of",
        [GET_GRANT] = "gets the grant of",
        [FINISH_ROUND] = "finishes its round",
        [ADD_NEXT_LIST] = "adds a next list",
        [SWITCH_LISTS] = "switches to the next list",
        [EXPIRE_VOTE] = "is free again",
        [GET_RECORD] = "gets the record of",
        [DELAY_RECORD] = "sends a delayed record",
        [GET_OLD_RECORD] = "gets the delayed record of",
        [STOP] = "stops",
        [STORE] = "stores its record",
        [CRASH] = "crashes",
    };
    printf("%c %s", 'a' + action.voter, texts[action.kind]);
    if (model_has_peer(action.kind)) {
        printf(" %c", 'a' + action.peer);
    }
}

void print_history(const struct scenario *scenario, const struct history *history) {
    static const char *const roles[] = {[FOLLOWER] = "follower", [CANDIDATE] = "candidate", [LEADER] = "leader"};
    struct state state = model_start(scenario);
    for (size_t i = 0; i < history->length; i++) {
        const struct action action = history->actions[i];
        model_apply(scenario, &state, action);
        const struct voter *voter = &state.voters[action.voter];
        const struct voter_set *set = &voter->record.set;
        print_action(action);
        printf(": %s, term %u, floor %u, version %u.%u", roles[voter->campaign.role], voter->campaign.term,
               voter->record.floor, set->term, set->number);
        print_list(&set->current, set->stopped);
        print_list(&set->next, set->stopped);
        printf("\n");
    }
}
