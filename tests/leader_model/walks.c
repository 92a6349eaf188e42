/* Random walks through the model, for scenarios that have too many states to visit them all.
 *
 * With uniform choices, leaders would rarely last long enough to change a list, and all voters would soon have the same
 * set. So a walk prefers the actions of a campaign, and keeps a network partition for a while. */
#include "search.h"

enum {
    STEPS_PER_PARTITION = 60, /* on average */
    MAX_IDLE_STEPS = 500,     /* without a successful round, as when all holders have stopped */
    ATTEMPTS_PER_STEP = 8,    /* to find voters for which a kind of action is enabled */
    LEASE_EXPIRY_ODDS = 12,   /* a vote on which a lease rests expires this many times less often */
    MAX_WEIGHT_DOUBLINGS = 3,
};

static const unsigned base_weights[ACTION_KINDS] = {
    [STAND] = 12,         [GET_GRANT] = 80,   [FINISH_ROUND] = 50, [ADD_NEXT_LIST] = 16,
    [SWITCH_LISTS] = 24,  [EXPIRE_VOTE] = 24, [GET_RECORD] = 8,    [DELAY_RECORD] = 1,
    [GET_OLD_RECORD] = 2, [STOP] = 3,         [STORE] = 24,        [CRASH] = 1,
};

struct walk {
    const struct scenario *scenario;
    uint64_t random;
    struct state state;
    unsigned weights[ACTION_KINDS];
    unsigned total_weight;
    name_set side; /* these voters do not reach the others */
};

/* A linear congruential generator, of which only the upper bits are random enough. */
static unsigned random_below(struct walk *walk, unsigned limit) {
    walk->random = walk->random * 6364136223846793005U + 1442695040888963407U;
    return (unsigned)(((walk->random >> 32) * limit) >> 32);
}

static bool one_in(struct walk *walk, unsigned odds) {
    return random_below(walk, odds) == 0;
}

static uint8_t draw_voter(struct walk *walk) {
    return (uint8_t)random_below(walk, walk->scenario->voters);
}

/* Each walk has its own mix of actions. Some violations need many stops, and others a long time without any. */
static void draw_weights(struct walk *walk) {
    walk->total_weight = 0;
    for (unsigned kind = 0; kind < ACTION_KINDS; kind++) {
        walk->weights[kind] = base_weights[kind] << random_below(walk, MAX_WEIGHT_DOUBLINGS + 1);
        walk->total_weight += walk->weights[kind];
    }
}

static enum action_kind draw_kind(struct walk *walk) {
    unsigned rest = random_below(walk, walk->total_weight);
    unsigned kind = 0;
    while (rest >= walk->weights[kind]) {
        rest -= walk->weights[kind];
        kind++;
    }
    return (enum action_kind)kind;
}

/* Returns the ID for a seat of this voter: usually its current ID, and otherwise its stopped ID or none. */
static id_set draw_seat_id(struct walk *walk, unsigned name) {
    const struct voter *voter = &walk->state.voters[name];
    if (!one_in(walk, 4)) {
        return voter->id;
    }
    return one_in(walk, 2) ? voter->record.stopped_id : 0;
}

static struct list draw_list(struct walk *walk) {
    struct list list = {.first = draw_voter(walk)};
    for (unsigned name = 0; name < walk->scenario->voters; name++) {
        if (name == list.first || one_in(walk, 2)) {
            list.names |= (name_set)(1U << name);
            list.ids |= draw_seat_id(walk, name);
        }
    }
    return list;
}

static bool crosses_partition(const struct walk *walk, struct action action) {
    if (!model_has_peer(action.kind) || action.kind == GET_OLD_RECORD) {
        return false;
    }
    return has_name(walk->side, action.voter) != has_name(walk->side, action.peer);
}

static bool ends_lease(const struct walk *walk, struct action action) {
    const uint8_t candidate = walk->state.voters[action.voter].vote.candidate;
    if (action.kind != EXPIRE_VOTE || candidate == NOBODY) {
        return false;
    }
    return has_name(walk->state.voters[candidate].campaign.lease, action.voter);
}

/* Draws a kind of action, and returns false if it finds no voters for which that kind is enabled. */
static bool draw_action(struct walk *walk, struct action *action) {
    *action = (struct action){.kind = draw_kind(walk)};
    for (unsigned attempt = 0; attempt < ATTEMPTS_PER_STEP; attempt++) {
        action->voter = draw_voter(walk);
        action->peer = draw_voter(walk);
        if (crosses_partition(walk, *action) || !model_is_enabled(walk->scenario, &walk->state, *action)) {
            continue;
        }
        if (ends_lease(walk, *action) && !one_in(walk, LEASE_EXPIRY_ODDS)) {
            continue;
        }
        if (action->kind == ADD_NEXT_LIST) {
            action->list = draw_list(walk);
        }
        return true;
    }
    return false;
}

static void take_walk(struct walk *walk, struct result *result) {
    walk->state = model_start(walk->scenario);
    walk->side = 0;
    draw_weights(walk);
    result->history.length = 0;
    unsigned idle_steps = 0;
    while (result->history.length < MAX_HISTORY && idle_steps < MAX_IDLE_STEPS) {
        idle_steps++;
        if (one_in(walk, STEPS_PER_PARTITION)) {
            const bool heals = one_in(walk, 2);
            walk->side = heals ? 0 : (name_set)random_below(walk, 1U << walk->scenario->voters);
        }
        struct action action;
        if (!draw_action(walk, &action)) {
            continue;
        }
        if (action.kind == FINISH_ROUND) {
            idle_steps = 0;
        }
        result->states++;
        result->history.actions[result->history.length++] = action;
        if (count_outcome(result, model_apply(walk->scenario, &walk->state, action))) {
            return;
        }
    }
}

struct result search_random_walks(const struct scenario *scenario, uint64_t seed, unsigned walks) {
    struct result result = {};
    struct walk walk = {.scenario = scenario, .random = seed};
    for (unsigned i = 0; i < walks && result.violation == UNEVENTFUL; i++) {
        take_walk(&walk, &result);
    }
    return result;
}
