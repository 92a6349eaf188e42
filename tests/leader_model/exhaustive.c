/* Visits all states of the model within the bounds of a scenario.
 *
 * To save memory, the search keeps no states. It recognises a state by a hash of 64 bits, and rebuilds a state from the
 * actions that led to it. Among ten million states, two have the same hash with a probability of 3 in a million. */
#include "common/test.h"
#include "search.h"

#include <stdlib.h>
#include <string.h>

enum { MAX_STATES = 1 << 23, HASH_SLOTS = 2 * MAX_STATES, START_NODE = 0 };

/* How the search first reached a state. */
struct node {
    uint32_t parent;
    struct action action;
};

struct search {
    const struct scenario *scenario;
    struct result result;
    struct node *nodes; /* in the order of discovery, so they are also the queue */
    uint64_t *hashes;   /* a hash table with linear probing. 0 is a free slot */
    uint32_t node;      /* whose successors are being visited */
    struct state state; /* of that node */
};

static uint64_t mix_word(uint64_t hash, uint64_t word) {
    const uint64_t product = (hash ^ word) * 0x9e3779b97f4a7c15;
    return product ^ (product >> 29);
}

static uint64_t hash_state(const struct state *state, size_t size) {
    const unsigned char *bytes = (const unsigned char *)state;
    uint64_t hash = 0;
    uint64_t word;
    for (size_t offset = 0; offset + sizeof word < size; offset += sizeof word) {
        memcpy(&word, bytes + offset, sizeof word);
        hash = mix_word(hash, word);
    }
    memcpy(&word, bytes + size - sizeof word, sizeof word); /* may overlap the previous word */
    return mix_word(mix_word(hash, word), 0);
}

/* Appends the state to the queue unless it is known. */
static void add_state(struct search *search, const struct state *state, struct action action) {
    const uint64_t hash = hash_state(state, model_state_size(search->scenario)) | 1;
    size_t slot = (hash >> 1) % HASH_SLOTS;
    while (search->hashes[slot] != 0) {
        if (search->hashes[slot] == hash) {
            return;
        }
        slot = (slot + 1) % HASH_SLOTS;
    }
    if (search->result.states == MAX_STATES) {
        fail_msg("the scenario has more than %d states", MAX_STATES);
    }
    search->hashes[slot] = hash;
    search->nodes[search->result.states++] = (struct node){.parent = search->node, .action = action};
}

/* Sets the history and the state to those of the current node. */
static void rebuild_state(struct search *search) {
    struct history *history = &search->result.history;
    history->length = 0;
    for (uint32_t node = search->node; node != START_NODE; node = search->nodes[node].parent) {
        history->length++;
    }
    assert_true(history->length < MAX_HISTORY);
    size_t index = history->length;
    for (uint32_t node = search->node; node != START_NODE; node = search->nodes[node].parent) {
        history->actions[--index] = search->nodes[node].action;
    }
    search->state = model_start(search->scenario);
    for (size_t i = 0; i < history->length; i++) {
        model_apply(search->scenario, &search->state, history->actions[i]);
    }
}

static void visit_successor(struct search *search, struct action action) {
    struct result *result = &search->result;
    if (result->violation != UNEVENTFUL) {
        return;
    }
    struct state successor = search->state;
    if (count_outcome(result, model_apply(search->scenario, &successor, action))) {
        result->history.actions[result->history.length++] = action;
        return;
    }
    /* Many actions change nothing, and this comparison is cheaper than the hash table. */
    if (memcmp(&successor, &search->state, model_state_size(search->scenario)) != 0) {
        add_state(search, &successor, action);
    }
}

/* Visits the action's list with each choice of the first seat. In an odd list that choice has no effect. */
static void visit_first_seats(struct search *search, struct action action) {
    for (uint8_t name = 0; name < search->scenario->voters; name++) {
        if (!has_name(action.list.names, name)) {
            continue;
        }
        action.list.first = name;
        visit_successor(search, action);
        if (count_names(action.list.names) % 2 == 1) {
            return;
        }
    }
}

/* Visits each way to complete the action's list with seats for this voter and those after it. A voter gets no seat, a
 * stopped seat, or a seat with any ID that it has had, because the leader may have missed its stops. */
static void visit_lists(struct search *search, struct action action, unsigned name) {
    if (name == search->scenario->voters) {
        visit_first_seats(search, action);
        return;
    }
    visit_lists(search, action, name + 1);
    action.list.names |= (name_set)(1U << name);
    visit_lists(search, action, name + 1);
    for (id_set id = search->state.voters[name].id; id != 0; id >>= MAX_VOTERS) {
        struct action with_id = action;
        with_id.list.ids |= id;
        visit_lists(search, with_id, name + 1);
    }
}

static void visit_actions(struct search *search, enum action_kind kind) {
    const unsigned voters = search->scenario->voters;
    const unsigned peers = model_has_peer(kind) ? voters : 1;
    for (uint8_t voter = 0; voter < voters; voter++) {
        for (uint8_t peer = 0; peer < peers; peer++) {
            const struct action action = {.kind = kind, .voter = voter, .peer = peer};
            if (!model_is_enabled(search->scenario, &search->state, action)) {
                continue;
            }
            if (kind == ADD_NEXT_LIST) {
                visit_lists(search, action, A);
            } else {
                visit_successor(search, action);
            }
        }
    }
}

struct result search_all_states(const struct scenario *scenario) {
    struct search search = {
        .scenario = scenario,
        .nodes = calloc(MAX_STATES, sizeof *search.nodes),
        .hashes = calloc(HASH_SLOTS, sizeof *search.hashes),
        .state = model_start(scenario),
    };
    assert_non_null(search.nodes);
    assert_non_null(search.hashes);
    add_state(&search, &search.state, (struct action){});
    while (search.node < search.result.states && search.result.violation == UNEVENTFUL) {
        rebuild_state(&search);
        for (unsigned kind = 0; kind < ACTION_KINDS; kind++) {
            visit_actions(&search, (enum action_kind)kind);
        }
        search.node++;
    }
    free(search.nodes);
    free(search.hashes);
    return search.result;
}
