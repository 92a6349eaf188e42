#include "node/messages/candidate_cache.h"

#include <stdlib.h>
#include <string.h>

#include "node/core/state.h"
#include "node/messages/candidates.h"

enum { INITIAL_CANDIDATES = 8, INITIAL_WORDS = 32 };

/* ---- One list ---- */

static void free_candidate_list(const selkie_node *node, struct candidate_list *list) {
    node_release(node, list->among, list->among != NULL ? strlen(list->among) + 1 : 0);
    node_release(node, list->candidates, list->capacity * sizeof *list->candidates);
    node_release(node, list->words, list->word_capacity * sizeof *list->words);
    *list = (struct candidate_list){0};
}

static bool append_candidate(const selkie_node *node, struct candidate_list *list, const struct candidate *candidate) {
    uint32_t word_count = (uint32_t)score_word_count(&candidate->input);
    struct candidate *candidates =
        node_grow_array(node, list->candidates, &list->capacity, sizeof *candidates, list->count, INITIAL_CANDIDATES);
    if (candidates == NULL) {
        return false;
    }
    list->candidates = candidates;
    uint64_t *words = node_grow_array(node, list->words, &list->word_capacity, sizeof *words,
                                      list->word_count + word_count - 1, INITIAL_WORDS);
    if (words == NULL) {
        return false;
    }
    list->words = words;
    candidates[list->count++] = *candidate;
    memcpy(words + list->word_count, candidate->input.words, word_count * sizeof *words);
    list->word_count += word_count;
    return true;
}

/* The words move while their array grows, so the candidates point to them only at the end. */
static void point_to_words(struct candidate_list *list) {
    const uint64_t *words = list->words;
    for (uint32_t i = 0; i < list->count; i++) {
        list->candidates[i].input.words = words;
        words += score_word_count(&list->candidates[i].input);
    }
}

static int compare_score_inputs(const void *one, const void *other) {
    const struct score_input *first = &((const struct candidate *)one)->input,
                             *second = &((const struct candidate *)other)->input;
    if (first->size != second->size) {
        return first->size < second->size ? -1 : 1;
    }
    return memcmp(first->words, second->words, score_word_count(first) * sizeof *first->words);
}

/* Spares lookups the search for a later member with the same ID (P35.10). Sorting by size also makes the branches of
 * score_of predictable. */
static void find_unique_ids(struct candidate_list *list) {
    struct candidate *all = list->candidates;
    if (list->count > 1) {
        qsort(all, list->count, sizeof *all, compare_score_inputs);
    }
    for (uint32_t i = 0; i < list->count; i++) {
        all[i].may_share_id &= (i > 0 && compare_score_inputs(&all[i - 1], &all[i]) == 0) ||
                               (i + 1 < list->count && compare_score_inputs(&all[i], &all[i + 1]) == 0);
    }
}

static bool fill_candidate_list(const selkie_node *node, struct candidate_list *list,
                                const struct candidate_filter *filter) {
    if (filter->among != NULL) {
        size_t size = strlen(filter->among) + 1;
        list->among = node_allocate(node, size);
        if (list->among == NULL) {
            return false;
        }
        memcpy(list->among, filter->among, size);
    }
    list->is_job = filter->is_job;
    struct selkie_cursor cursor = {0};
    struct candidate candidate;
    uint64_t words[SCORE_WORDS_MAX];
    bool has_ids = false;
    while (candidates_next(node, filter, &cursor, &candidate, words)) {
        if (!append_candidate(node, list, &candidate)) {
            return false;
        }
        has_ids |= candidate.may_share_id;
    }
    point_to_words(list);
    if (has_ids) {
        find_unique_ids(list);
    }
    return true;
}

static bool is_list_for(const struct candidate_list *list, const struct candidate_filter *filter) {
    bool is_same_among = list->among != NULL && filter->among != NULL ? strcmp(list->among, filter->among) == 0
                                                                      : list->among == filter->among;
    return list->last_use != 0 && list->is_job == filter->is_job && is_same_among;
}

/* ---- The cache ---- */

static void clear_candidate_cache(const selkie_node *node, struct candidate_cache *cache) {
    for (unsigned i = 0; i < CANDIDATE_LISTS; i++) {
        free_candidate_list(node, &cache->lists[i]);
    }
}

void candidate_cache_init(selkie_node *node) {
    node->candidate_cache.writable = &node->candidate_cache;
}

void candidate_cache_free(selkie_node *node) {
    clear_candidate_cache(node, &node->candidate_cache);
}

void candidate_cache_invalidate(selkie_node *node) {
    node->candidate_cache.is_stale = true;
}

const struct candidate_list *candidate_cache_get(const selkie_node *node, const struct candidate_filter *filter) {
    if (node_is_leaving(node)) { /* then acks change the candidates, too: see is_for_message */
        return NULL;
    }
    struct candidate_cache *cache = node->candidate_cache.writable;
    uint64_t digest = selkie_view_digest(node->engine);
    if (cache->is_stale || cache->view_digest != digest) { /* P35.8 */
        clear_candidate_cache(node, cache);
        cache->view_digest = digest;
        cache->is_stale = false;
    }
    struct candidate_list *oldest = cache->lists;
    for (struct candidate_list *list = cache->lists; list < cache->lists + CANDIDATE_LISTS; list++) {
        if (is_list_for(list, filter)) {
            list->last_use = ++cache->uses;
            return list;
        }
        oldest = list->last_use < oldest->last_use ? list : oldest;
    }
    free_candidate_list(node, oldest);
    if (!fill_candidate_list(node, oldest, filter)) {
        free_candidate_list(node, oldest);
        return NULL;
    }
    oldest->last_use = ++cache->uses;
    return oldest;
}
