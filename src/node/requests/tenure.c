#include "node/requests/tenure.h"

#include <stdlib.h>

#include "node/core/state.h"
#include "node/messages/scores.h"

#define REFUSE_AFTER_BREAK_US SELKIE_MS(500)

enum { FORMERS_INITIAL = 8 };
enum { FORMERS_MAX = 1024 }; /* the oldest loses, which can change the tenures of keys that never moved */

struct former_candidate {
    struct candidate candidate;
    uint64_t *words; /* of the candidate's input */
    uint64_t tenure; /* that began when the candidate went */
};

/* Whether the program has got requests while this node knew no other active member. */
enum lone_service { NOT_SERVED_ALONE, SERVED_WITHOUT_SEEDS, SERVED_WITH_SILENT_SEEDS };

struct tenure {
    /* The candidates at the last review, and the member list from which they were made. */
    struct candidate_list candidates; /* sorted by compare_ranks */
    uint64_t view_digest, invalidations;
    enum { LIST_NOT_MADE, LIST_MADE, LIST_LACKS_MEMORY } list_state;

    struct former_candidate *formers; /* oldest first */
    uint32_t former_count, former_capacity;
    uint64_t base; /* the tenure of the keys for which no former candidate outranks us */

    /* The members that have changed their rank or stopped being candidates while we could own no key, since the last
     * break. They may still be handing over, but the list of candidates need not show their crash. */
    struct selkie_inet *retiring;
    uint32_t retiring_count, retiring_capacity;

    /* This node's highest rank since the last break, to compare with former candidates. Weight 0: it has none. */
    struct candidate own;
    uint64_t own_words[SCORE_WORDS_MAX];

    uint64_t admits_from;
    enum lone_service lone_service;
    char among[]; /* the option */
};

static size_t words_size(const struct candidate *candidate) {
    return score_word_count(&candidate->input) * sizeof *candidate->input.words;
}

/* Returns the option as a filter for owners.h. */
static const char *among_of(const struct tenure *tenure) {
    return tenure->among[0] != '\0' ? tenure->among : NULL;
}

static uint64_t new_tenure(selkie_node *node) {
    return ++node->requests.last_tenure;
}

/* Orders candidates by all that decides which keys they own. */
static int compare_ranks(const void *one, const void *other) {
    const struct candidate *first = one, *second = other;
    const int order = candidate_compare_inputs(first, second);
    if (order != 0) {
        return order;
    }
    if (first->tier != second->tier) {
        return first->tier - second->tier;
    }
    return first->input.weight - second->input.weight;
}

/* ---- Former candidates ---- */

static void remove_former(const selkie_node *node, struct tenure *tenure, uint32_t index) {
    struct former_candidate *former = &tenure->formers[index];
    node_release(node, former->words, words_size(&former->candidate));
    tenure->former_count--;
    memmove(former, former + 1, (tenure->former_count - index) * sizeof *former);
}

static void remove_all_formers(const selkie_node *node, struct tenure *tenure) {
    while (tenure->former_count > 0) {
        remove_former(node, tenure, tenure->former_count - 1);
    }
}

/* An earlier entry with the same rank is replaced, so members that keep restarting do not fill the array. */
static void make_room_for_former(const selkie_node *node, struct tenure *tenure, const struct candidate *candidate) {
    for (uint32_t i = 0; i < tenure->former_count; i++) {
        if (compare_ranks(&tenure->formers[i].candidate, candidate) == 0) {
            remove_former(node, tenure, i);
            return;
        }
    }
    if (tenure->former_count == FORMERS_MAX) { /* the oldest then counts as having outranked us for every key */
        tenure->base = tenure->formers[0].tenure;
        remove_former(node, tenure, 0);
    }
}

/* Returns false if out of memory. */
static bool add_former(selkie_node *node, struct tenure *tenure, const struct candidate *candidate) {
    make_room_for_former(node, tenure, candidate);
    struct former_candidate *formers = node_grow_array(node, tenure->formers, &tenure->former_capacity, sizeof *formers,
                                                       tenure->former_count, FORMERS_INITIAL);
    if (formers == NULL) {
        return false;
    }
    tenure->formers = formers;
    uint64_t *words = node_allocate(node, words_size(candidate));
    if (words == NULL) {
        return false;
    }
    struct former_candidate *former = &formers[tenure->former_count++];
    *former = (struct former_candidate){*candidate, words, new_tenure(node)};
    former->candidate.input.words = memcpy(words, candidate->input.words, words_size(candidate));
    return true;
}

/* ---- Members that hand over at the same time as we do ---- */

/* Returns false if out of memory. */
static bool add_retiring(selkie_node *node, struct tenure *tenure, const struct selkie_inet *identity) {
    for (uint32_t i = 0; i < tenure->retiring_count; i++) {
        if (node_same_identity(&tenure->retiring[i], identity)) {
            return true;
        }
    }
    struct selkie_inet *retiring = node_grow_array(node, tenure->retiring, &tenure->retiring_capacity, sizeof *retiring,
                                                   tenure->retiring_count, FORMERS_INITIAL);
    if (retiring == NULL) {
        return false;
    }
    tenure->retiring = retiring;
    retiring[tenure->retiring_count++] = *identity;
    return true;
}

/* Forgets the members that have left. Returns false if a member may have crashed: it has not handed over its state,
 * which may be newer than ours. */
static bool follow_retiring(const selkie_node *node, struct tenure *tenure) {
    for (uint32_t i = tenure->retiring_count; i > 0; i--) {
        struct selkie_inet *identity = &tenure->retiring[i - 1];
        struct selkie_node_member member;
        if (!selkie_node_find(node, identity, &member)) {
            return false;
        }
        const bool has_restarted = !node_same_identity(&member.address, identity);
        if (has_restarted || member.status == SELKIE_MEMBER_FAILED) {
            return false;
        }
        if (member.status == SELKIE_MEMBER_LEFT) {
            *identity = tenure->retiring[--tenure->retiring_count];
        }
    }
    return true;
}

/* ---- Breaks ---- */

/* Requests that have waited in the socket may have been answered by the next owner, and overtaken by later ones. So all
 * requests are sent back for a moment, and only those that are still open come again. */
void tenure_break(selkie_node *node) {
    struct tenure *tenure = node->requests.tenure;
    if (tenure == NULL) {
        return;
    }
    remove_all_formers(node, tenure);
    tenure->retiring_count = 0;
    tenure->base = new_tenure(node);
    tenure->admits_from = node->now + REFUSE_AFTER_BREAK_US;
    owner_changes_force(node);
}

static bool is_long_enough_to_fail(const selkie_node *node, uint64_t duration_us) {
    return duration_us >= node_failed_after(node) / 2;
}

void tenure_paused(selkie_node *node, uint64_t duration_us) {
    if (is_long_enough_to_fail(node, duration_us)) { /* P38.15 */
        tenure_break(node);
    }
}

/* A program may join long after it has created its node, and a seed may answer late. */
static uint64_t time_since_join_us(const selkie_node *node) {
    return node->leader.joined_at != NEVER ? node->now - node->leader.joined_at : 0;
}

/* P38.16: after a restart, each member sends a notice when it hears of us, and would discard what faster members have
 * handed over. So a process that has joined too recently to have failed counts as a new member, which gets none. */
void tenure_receive_notice(selkie_node *node) {
    if (is_long_enough_to_fail(node, time_since_join_us(node))) {
        tenure_break(node);
    }
}

/* ---- Following the candidates ---- */

static const struct candidate *find_own_candidate(const selkie_node *node, const struct candidate_list *list) {
    for (uint32_t i = 0; i < list->count; i++) {
        if (selkie_inet_same_address(&list->candidates[i].address, node_self(node))) {
            return &list->candidates[i];
        }
    }
    return NULL;
}

/* Returns true if our own change can have brought us keys. NULL: we are no candidate. */
static bool has_risen(const struct candidate *before, const struct candidate *now) {
    if (before == NULL || now == NULL) {
        return now != NULL;
    }
    return candidate_compare_inputs(before, now) != 0 || now->tier > before->tier ||
           now->input.weight > before->input.weight;
}

static bool has_same_rank_in(const struct candidate_list *list, const struct candidate *candidate) {
    return list->count > 0 &&
           bsearch(candidate, list->candidates, list->count, sizeof *candidate, compare_ranks) != NULL;
}

/* A candidate of a higher tier outranks us for every key. `own` is NULL if we are no candidate. */
static bool can_own_keys(const struct candidate *own, const struct candidate_list *list) {
    if (own == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < list->count; i++) {
        if (list->candidates[i].tier > own->tier) {
            return false;
        }
    }
    return true;
}

/* Remembers the candidates that have gone or changed. Returns false if only a break can account for them. */
static bool add_formers(selkie_node *node, struct tenure *tenure, const struct candidate_list *current) {
    const struct candidate *own = find_own_candidate(node, current);
    const bool is_lowered = own == NULL || tenure->own.input.weight == 0 || compare_ranks(own, &tenure->own) != 0;
    const bool owns_nothing = !can_own_keys(own, current);
    for (uint32_t i = 0; i < tenure->candidates.count; i++) {
        const struct candidate *former = &tenure->candidates.candidates[i];
        if (selkie_inet_same_address(&former->address, node_self(node)) || has_same_rank_in(current, former)) {
            continue;
        }
        /* P38.15: we may both be handing over, and need our tenures for that. No key returns to us now, and the change
         * that lets us own keys again starts a new tenure of all keys. */
        if (owns_nothing) {
            if (!add_retiring(node, tenure, &former->address)) {
                return false;
            }
            continue;
        }
        if (is_lowered) { /* it may have outranked us for more keys than a comparison with tenure->own shows */
            return false;
        }
        if (former->tier >= own->tier && !add_former(node, tenure, former)) { /* P38.14 */
            return false;
        }
    }
    return follow_retiring(node, tenure);
}

static void set_own_rank(struct tenure *tenure, const struct candidate *own) {
    if (own == NULL) {
        tenure->own = (struct candidate){0};
        return;
    }
    tenure->own = *own;
    tenure->own.input.words = memcpy(tenure->own_words, own->input.words, words_size(own));
}

/* Without the list, we admit nothing. The next list that can be made counts as a rise of our rank. */
static void give_up_candidates(selkie_node *node, struct tenure *tenure) {
    if (tenure->list_state != LIST_LACKS_MEMORY) {
        tenure->list_state = LIST_LACKS_MEMORY;
        candidate_list_free(node, &tenure->candidates);
        tenure_break(node);
    }
}

static void follow_candidates(selkie_node *node, struct tenure *tenure) {
    struct candidate_list current = {0};
    if (!candidate_list_fill(node, &current, among_of(tenure))) {
        notices_enable(node); /* we may be a candidate */
        give_up_candidates(node, tenure);
        return;
    }
    if (current.count > 1) {
        qsort(current.candidates, current.count, sizeof *current.candidates, compare_ranks);
    }
    const struct candidate *own = find_own_candidate(node, &current);
    if (own != NULL) {
        notices_enable(node);
    }
    if (has_risen(find_own_candidate(node, &tenure->candidates), own) || !add_formers(node, tenure, &current)) {
        tenure_break(node);
        set_own_rank(tenure, own);
    }
    candidate_list_free(node, &tenure->candidates);
    tenure->candidates = current;
    tenure->list_state = LIST_MADE;
}

/* ---- A lone member meets the cluster ---- */

static bool knows_older_member(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    while (selkie_next(node->engine, &cursor, &member)) {
        const bool is_older = selkie_inet_generation(member.identity) < selkie_inet_generation(node_self(node));
        if (member.state != SELKIE_DOWN && is_older) {
            return true;
        }
    }
    return false;
}

/* P38.18: both sides may have served all keys, as in a network partition. But a member without seeds that is joined by
 * younger members has been the whole cluster, and keeps its tenures. */
static void end_lone_service(selkie_node *node, struct tenure *tenure) {
    if (tenure->lone_service == SERVED_WITH_SILENT_SEEDS || knows_older_member(node)) {
        notices_add_all(node);
        tenure_break(node);
    }
    tenure->lone_service = NOT_SERVED_ALONE;
}

void tenure_review(selkie_node *node) {
    struct tenure *tenure = node->requests.tenure;
    if (tenure == NULL) {
        return;
    }
    const uint64_t digest = selkie_view_digest(node->engine), invalidations = node->candidate_cache.invalidations;
    if (tenure->list_state != LIST_MADE || digest != tenure->view_digest || invalidations != tenure->invalidations) {
        tenure->view_digest = digest;
        tenure->invalidations = invalidations;
        follow_candidates(node, tenure);
    }
    const bool has_met_cluster = node->joining.state == SELKIE_NODE_STATE_JOINED && !node_awaits_members(node);
    if (tenure->lone_service != NOT_SERVED_ALONE && has_met_cluster) {
        end_lone_service(node, tenure);
    }
}

/* ---- Keys ---- */

uint64_t tenure_of(selkie_node *node, const void *key, size_t key_size) {
    const struct tenure *tenure = node->requests.tenure;
    tenure_review(node);
    if (tenure == NULL || tenure->list_state != LIST_MADE) { /* P38.11: no state can be trusted */
        return new_tenure(node);
    }
    if (tenure->former_count == 0) {
        return tenure->base;
    }
    const struct score_key hashed = score_key_of(key, key_size);
    const uint64_t own_score = score_of(&hashed, &tenure->own.input);
    for (uint32_t i = tenure->former_count; i > 0; i--) {
        const struct former_candidate *former = &tenure->formers[i - 1];
        if (former->candidate.tier > tenure->own.tier || score_of(&hashed, &former->candidate.input) >= own_score) {
            return former->tenure;
        }
    }
    return tenure->base;
}

bool tenure_admit(selkie_node *node, const void *key, size_t key_size) {
    struct tenure *tenure = node->requests.tenure;
    if (tenure == NULL) {
        return true;
    }
    tenure_review(node);
    if (tenure->list_state != LIST_MADE || node->now < tenure->admits_from || node_is_joining(node)) {
        return false;
    }
    const bool is_alone = selkie_active_count(node->engine) == 0;
    if (node_awaits_members(node) && !is_alone) { /* a late seed has answered, and member data is on its way */
        return false;
    }
    struct selkie_inet owner;
    if (!owners_find(node, key, key_size, among_of(tenure), &owner) ||
        !selkie_inet_same_address(&owner, node_self(node))) {
        return false;
    }
    if (is_alone) {
        tenure->lone_service = node_awaits_members(node) ? SERVED_WITH_SILENT_SEEDS : SERVED_WITHOUT_SEEDS;
    }
    return true;
}

/* ---- Life cycle ---- */

const char *tenure_filter(const selkie_node *node) {
    return node->requests.tenure->among;
}

int tenure_init(selkie_node *node, const char *among) {
    /* P38.14: the program may have kept state from an earlier node, whose tenures have risen slower than the clock. */
    node->requests.last_tenure = node->created_at;
    if (among == NULL) {
        return 0;
    }
    const size_t among_size = strlen(among) + 1;
    struct tenure *tenure = node_allocate(node, sizeof *tenure + among_size);
    if (tenure == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    *tenure = (struct tenure){.list_state = LIST_NOT_MADE, .base = new_tenure(node)};
    memcpy(tenure->among, among, among_size);
    node->requests.tenure = tenure;
    return 0;
}

void tenure_free(selkie_node *node) {
    struct tenure *tenure = node->requests.tenure;
    if (tenure == NULL) {
        return;
    }
    remove_all_formers(node, tenure);
    node_release(node, tenure->formers, tenure->former_capacity * sizeof *tenure->formers);
    node_release(node, tenure->retiring, tenure->retiring_capacity * sizeof *tenure->retiring);
    candidate_list_free(node, &tenure->candidates);
    node_release(node, tenure, sizeof *tenure + strlen(tenure->among) + 1);
}
