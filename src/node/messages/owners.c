#include "node/messages/owners.h"

#include <stdlib.h>
#include <string.h>

#include "base/fnv.h"
#include "base/minmax.h"
#include "node/core/state.h"
#include "node/members/instance_list.h"
#include "node/members/tags.h"
#include "node/messages/peers.h"
#include "node/messages/scores.h"
#include "selkie/node.h"

/* ---- Candidates ---- */

struct candidate_filter {
    const char *among;   /* as in selkie_node_owners */
    bool is_job;         /* only agents are candidates */
    const char *job;     /* for the right `job:`; NULL: any job */
    bool ignores_rights; /* a member needs no right to own keys */
    bool is_for_message; /* a leaving node passes over members that are known to be leaving */
};

enum { WEIGHT_DEFAULT = 1, WEIGHT_MAX = 100, WEIGHT_DIGITS = 3 };

/* ---- Which members can own keys ---- */

/* `selector` is "NAME" or "TAG.NAME", as in DNS. */
static bool has_passing_service(const struct selkie_node_member *member, const char *selector) {
    char tag[SERVICE_NAME_MAX + 1];
    const char *name = service_split_tag(selector, tag);
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance instance;
    while (selkie_node_next_instance(member, &cursor, &instance)) {
        if (tag[0] != '\0' && !selkie_node_instance_has_tag(&instance, tag)) {
            continue;
        }
        if (instance.state == SELKIE_SERVICE_PASSING && service_compare(instance.service, name) == 0) { /* P35.6 */
            return true;
        }
    }
    return false;
}

/* The filter is NULL for all members, "service=NAME" or "service=TAG.NAME" for those with such a passing instance, or
 * else a filter by tag. */
static bool is_among(const struct selkie_node_member *member, const char *among) {
    static const char service[] = "service=";
    if (among == NULL || among[0] == '\0') {
        return true;
    }
    if (strncmp(among, service, sizeof service - 1) == 0) {
        return has_passing_service(member, among + sizeof service - 1);
    }
    return tags_match(member, among);
}

bool candidate_is_among(const selkie_node *node, const struct selkie_member *member, const char *among) {
    if (among == NULL) {
        return true;
    }
    const struct selkie_node_member described = member_describe(node, member);
    return is_among(&described, among);
}

/* Returns the tag `owner-id`, or NULL if the member has none or it is empty. */
static const char *candidate_id_of(const struct selkie_node_member *member) {
    const char *id = selkie_node_tag(member, "owner-id");
    return id != NULL && id[0] != '\0' ? id : NULL;
}

static unsigned weight_of(const struct selkie_node_member *member) {
    const char *text = selkie_node_tag(member, "weight");
    size_t digits = text != NULL ? strspn(text, "0123456789") : 0;
    if (digits == 0 || digits > WEIGHT_DIGITS || text[digits] != '\0') { /* P35.3 */
        return WEIGHT_DEFAULT;
    }
    unsigned long weight = strtoul(text, NULL, 10);
    return (unsigned)min_u64(weight, WEIGHT_MAX);
}

/* Applies `test` to the member's data. This is the data from which the member list shows the name and tags, and it may
 * be remembered from before a failure or a restart. So nodes that show the same member list find the same owners. A
 * member without any data passes the test. */
static bool passes_data_test(const selkie_node *node, const struct selkie_node_member *member,
                             bool (*test)(const void *data, size_t size)) {
    struct selkie_member found;
    if (member->is_self) {
        return test(node->tags.data, node->tags.size);
    }
    size_t size = 0;
    const void *data = selkie_find(node->engine, &member->address, &found) ? history_data(node, &found, &size) : NULL;
    return data == NULL || test(data, size);
}

static bool is_available(const selkie_node *node, const struct selkie_node_member *member) {
    return availability_of(node, &member->address) == AVAILABLE;
}

/* Returns true if this node and the member are both leaving, so that the member must not inherit our messages. */
static bool is_leaving_with_us(const selkie_node *node, const struct selkie_node_member *member) {
    struct selkie_member found;
    if (!node_is_leaving(node) || member->is_self || !selkie_find(node->engine, &member->address, &found)) {
        return false;
    }
    const struct peer *peer = peers_find(node, found.slot);
    return peer != NULL && peer->is_leaving;
}

/* Returns the rights in the member's certificate, or NULL if its data is unsigned. Returns "", that is, no rights, if
 * the certificate is no longer valid and the data has no period of grace. */
static const char *rights_of(const selkie_node *node, const struct selkie_inet *address) {
    struct signed_data data;
    if (!signed_data_find(node, address, &data)) {
        return NULL;
    }
    const bool counts = data.is_in_grace || trust_recheck(node, &data.certificate) == CERTIFICATE_VALID;
    return counts ? data.certificate.rights : "";
}

/* P41.12: a member with signed data needs the right to own keys, or for a job the right to that job. */
static bool has_right_to_own(const selkie_node *node, const struct selkie_inet *address,
                             const struct candidate_filter *filter) {
    if (node->trust == NULL || filter->ignores_rights) {
        return true;
    }
    const char *rights = rights_of(node, address);
    return rights == NULL || rights_allow(rights, filter->is_job ? RIGHT_JOB : RIGHT_OWNER, filter->job);
}

/* Returns the member's weight, or 0 if it cannot own the key: it must be alive or suspect (P35.4), and pass each part
 * of the filter. */
static unsigned eligible_weight(const selkie_node *node, const struct selkie_node_member *member,
                                const struct candidate_filter *filter) {
    if (!member_is_live(member) || !is_among(member, filter->among)) {
        return 0;
    }
    if (filter->is_job && !passes_data_test(node, member, tags_run_jobs)) {
        return 0;
    }
    if (!has_right_to_own(node, &member->address, filter)) {
        return 0;
    }
    if (filter->is_for_message && is_leaving_with_us(node, member)) {
        return 0;
    }
    return weight_of(member);
}

bool selkie_node_can_own_jobs(const selkie_node *node, const struct selkie_node_member *member, const char *among) {
    const struct candidate_filter filter = {among, .is_job = true};
    return eligible_weight(node, member, &filter) > 0;
}

/* Fills in the address, the tier and `is_alive`. For the tier, taking messages counts more than being available. Both
 * facts are read from the cached summary of the member's data if there is one, which is faster than parsing.
 *
 * Programs that have declined messages may still share out work by its keys. No agent would do its share, so for them
 * each program ranks before the agents. */
static void describe_candidate(const selkie_node *node, const struct selkie_node_member *member,
                               const struct candidate_filter *filter, struct candidate *candidate) {
    struct selkie_member found;
    bool is_other = !member->is_self && selkie_find(node->engine, &member->address, &found);
    const struct data_summary *summary = is_other ? summary_of(node, found.slot) : NULL;
    bool takes_messages = false; /* neither of these two matters for a job */
    bool counts_as_available = true;
    if (!filter->is_job && summary != NULL) {
        takes_messages = summary->accepts_messages;
        counts_as_available = summary->availability == AVAILABLE;
    } else if (!filter->is_job) {
        takes_messages = passes_data_test(node, member, tags_accept_messages);
        counts_as_available = is_available(node, member);
    }
    candidate->address = member->address;
    const bool is_fellow_program = !filter->is_job && !takes_messages && tags_have_declined_messages(node) &&
                                   passes_data_test(node, member, tags_are_of_program);
    candidate->tier = (uint8_t)(4 * takes_messages + 2 * is_fellow_program + counts_as_available); /* P35.5 */
    candidate->is_alive = member->status == SELKIE_MEMBER_ALIVE;
}

/* Iterates over the candidates, like selkie_node_next. candidate->input points into `words`, and holds the member's ID
 * if it has one, and otherwise its address. */
static bool candidates_next(const selkie_node *node, const struct candidate_filter *filter,
                            struct selkie_cursor *cursor, struct candidate *candidate,
                            uint64_t words[SCORE_WORDS_MAX]) {
    struct selkie_node_member member;
    unsigned weight = 0;
    while (weight == 0) {
        if (!selkie_node_next(node, cursor, &member)) {
            return false;
        }
        weight = eligible_weight(node, &member, filter);
    }
    const char *id = candidate_id_of(&member);
    describe_candidate(node, &member, filter, candidate);
    candidate->may_share_id = id != NULL;
    candidate->input = id != NULL ? score_input_of(id, strlen(id), weight, words)
                                  : score_input_of(&member.address, SELKIE_INET_ADDR_SIZE, weight, words); /* P35.2 */
    return true;
}

/* With equal generations the higher address wins, so that all nodes agree. */
static bool has_later_generation(const struct selkie_inet *one, const struct selkie_inet *other) {
    uint64_t generation = selkie_inet_generation(one), other_generation = selkie_inet_generation(other);
    return generation != other_generation ? generation > other_generation : memcmp(one, other, sizeof *one) > 0;
}

/* Returns true if a later candidate has the same `owner-id`. It reads the whole member list. */
static bool candidate_is_superseded(const selkie_node *node, const struct candidate *candidate,
                                    const struct candidate_filter *filter) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member, other;
    const char *id = selkie_node_find(node, &candidate->address, &member) ? candidate_id_of(&member) : NULL;
    while (id != NULL && selkie_node_next(node, &cursor, &other)) {
        const char *other_id = candidate_id_of(&other);
        if (other_id != NULL && strcmp(id, other_id) == 0 && has_later_generation(&other.address, &member.address) &&
            eligible_weight(node, &other, filter) > 0) {
            return true;
        }
    }
    return false;
}

/* ---- Noticing changes ---- */

/* Hashes everything about one member that can affect which keys it owns, so that a change can be noticed. The hash
 * covers the member's generation only if it has an ID, because the generation only decides between members with the
 * same ID. */
static uint32_t hash_candidate(const selkie_node *node, const struct selkie_node_member *member) {
    const bool flags[] = {passes_data_test(node, member, tags_accept_messages),
                          passes_data_test(node, member, tags_run_jobs), is_available(node, member)};
    size_t size = candidate_id_of(member) != NULL ? sizeof member->address : SELKIE_INET_ADDR_SIZE;
    uint32_t hash = fnv_add(fnv_add(FNV_INIT, &member->address, size), flags, sizeof flags);
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance instance;
    for (const char *tag = member->tags; *tag != '\0'; tag += strlen(tag) + 1) {
        hash = fnv_add_string(hash, tag);
    }
    while (selkie_node_next_instance(member, &cursor, &instance)) {
        if (instance.state == SELKIE_SERVICE_PASSING) {
            hash = fnv_add_string(fnv_add_string(hash, instance.service), instance.tags);
        }
    }
    const char *rights = rights_of(node, &member->address);
    return rights != NULL ? fnv_add_string(hash, rights) : hash;
}

/* Hashes all that decides the owners of keys, whatever `among` is. */
static uint64_t candidates_hash(const selkie_node *node) {
    const struct candidate_filter filter = {.ignores_rights = true};
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    uint64_t sum = 0;
    while (selkie_node_next(node, &cursor, &member)) {
        uint64_t hash = eligible_weight(node, &member, &filter) > 0 ? hash_candidate(node, &member) : 0;
        sum += hash * hash; /* FNV is nearly linear, so that plain sums would miss two members that swap a tag */
    }
    return sum;
}

/* ---- The cache of candidates ---- */

/* The candidates for the most recently used filters. Reading a member's tags and services costs far more than its
 * score, and the result only changes with the member list. */

enum { INITIAL_CANDIDATES = 8, INITIAL_WORDS = 32 };

/* ---- One list ---- */

void candidate_list_free(const selkie_node *node, struct candidate_list *list) {
    node_release(node, list->among, list->among != NULL ? strlen(list->among) + 1 : 0);
    node_release(node, list->candidates, list->capacity * sizeof *list->candidates);
    node_release(node, list->words, list->word_capacity * sizeof *list->words);
    *list = (struct candidate_list){0};
}

/* Appends a candidate, and copies the words of its input into the list. point_to_words later sets its pointer to them.
 * Returns false if out of memory. */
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

int candidate_compare_inputs(const void *one, const void *other) {
    const struct score_input *first = &((const struct candidate *)one)->input,
                             *second = &((const struct candidate *)other)->input;
    if (first->size != second->size) {
        return first->size < second->size ? -1 : 1;
    }
    return memcmp(first->words, second->words, score_word_count(first) * sizeof *first->words);
}

/* Sorts the candidates by ID, and clears `may_share_id` where the ID is unique. For those candidates, a lookup need not
 * search the member list for a later member with the same ID (P35.10). The sort also groups inputs of equal size, which
 * makes the branches of score_of predictable. */
static void find_unique_ids(struct candidate_list *list) {
    struct candidate *all = list->candidates;
    if (list->count > 1) {
        qsort(all, list->count, sizeof *all, candidate_compare_inputs);
    }
    for (uint32_t i = 0; i < list->count; i++) {
        const bool equals_previous = i > 0 && candidate_compare_inputs(&all[i - 1], &all[i]) == 0;
        const bool equals_next = i + 1 < list->count && candidate_compare_inputs(&all[i], &all[i + 1]) == 0;
        if (!equals_previous && !equals_next) {
            all[i].may_share_id = false;
        }
    }
}

/* Fills an empty list of the cache with the candidates for a filter. All jobs share one list, so the right to a
 * particular job is not checked here, but at each lookup. Returns false if out of memory; the caller then frees the
 * list. */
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
    struct candidate_filter any_job = *filter; /* all jobs share a list */
    any_job.job = NULL;
    struct selkie_cursor cursor = {0};
    struct candidate candidate;
    uint64_t words[SCORE_WORDS_MAX];
    bool has_ids = false;
    while (candidates_next(node, &any_job, &cursor, &candidate, words)) {
        if (!append_candidate(node, list, &candidate)) {
            return false;
        }
        if (candidate.may_share_id) {
            has_ids = true;
        }
    }
    point_to_words(list);
    if (has_ids) {
        find_unique_ids(list);
    }
    return true;
}

bool candidate_list_fill(const selkie_node *node, struct candidate_list *list, const char *among) {
    const struct candidate_filter filter = {among, .is_job = false};
    if (!fill_candidate_list(node, list, &filter)) {
        candidate_list_free(node, list);
        return false;
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        const struct candidate *candidate = &list->candidates[i];
        if (!candidate->may_share_id || !candidate_is_superseded(node, candidate, &filter)) {
            list->candidates[kept++] = *candidate;
        }
    }
    list->count = kept;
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
        candidate_list_free(node, &cache->lists[i]);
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
    node->candidate_cache.invalidations++;
}

/* Returns the candidates for a filter, valid until the next call. A miss replaces the least recently used list, and a
 * change of the member list clears the cache. Returns NULL if out of memory.
 *
 * It also returns NULL while this node is leaving. Members that are leaving too are then no candidates. We learn that
 * from their acks, which do not clear the cache. */
static const struct candidate_list *candidate_cache_get(const selkie_node *node,
                                                        const struct candidate_filter *filter) {
    if (node_is_leaving(node)) {
        return NULL;
    }
    struct candidate_cache *cache = node->candidate_cache.writable; /* the cache changes under a const node */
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
        if (list->last_use < oldest->last_use) {
            oldest = list;
        }
    }
    candidate_list_free(node, oldest);
    if (!fill_candidate_list(node, oldest, filter)) {
        candidate_list_free(node, oldest);
        return NULL;
    }
    oldest->last_use = ++cache->uses;
    return oldest;
}

/* ---- Ranking ---- */

struct owner {
    struct selkie_inet address;
    uint8_t tier;
    uint64_t score;
};

/* The best candidates so far, best first. */
struct ranking {
    const struct candidate_filter *filter;
    struct score_key key;
    struct owner owners[SELKIE_NODE_OWNERS_MAX];
    size_t count, capacity;
    size_t alive; /* how many of all candidates are alive */
};

static bool outranks(uint8_t tier, uint64_t score, const struct owner *other) {
    return tier != other->tier ? tier > other->tier : score > other->score;
}

static void insert_owner(struct ranking *ranking, const struct candidate *candidate, uint64_t score) {
    if (ranking->count < ranking->capacity) { /* otherwise the last owner drops out */
        ranking->count++;
    }
    size_t index = ranking->count - 1;
    for (; index > 0 && outranks(candidate->tier, score, &ranking->owners[index - 1]); index--) {
        ranking->owners[index] = ranking->owners[index - 1];
    }
    ranking->owners[index] = (struct owner){candidate->address, candidate->tier, score};
}

/* Merges candidates into the ranking of the best owners, and counts those that are alive. The check for a superseded ID
 * reads the whole member list, so it is made only for a candidate that would enter the ranking. */
static void rank_candidates(const selkie_node *node, struct ranking *ranking, const struct candidate *candidates,
                            size_t count) {
    for (size_t i = 0; i < count; i++) { /* without candidates, the array may be NULL */
        const struct candidate *candidate = &candidates[i];
        if (ranking->filter->job != NULL && !has_right_to_own(node, &candidate->address, ranking->filter)) {
            continue;
        }
        uint64_t score = score_of(&ranking->key, &candidate->input);
        bool enters_ranking =
            ranking->count < ranking->capacity ||
            (ranking->count > 0 && outranks(candidate->tier, score, &ranking->owners[ranking->count - 1]));
        if (enters_ranking && !(candidate->may_share_id && candidate_is_superseded(node, candidate, ranking->filter))) {
            insert_owner(ranking, candidate, score);
        }
        if (candidate->is_alive) {
            ranking->alive++;
        }
    }
}

static void rank_uncached(const selkie_node *node, struct ranking *ranking) {
    struct selkie_cursor cursor = {0};
    struct candidate candidate;
    uint64_t words[SCORE_WORDS_MAX];
    while (candidates_next(node, ranking->filter, &cursor, &candidate, words)) {
        rank_candidates(node, ranking, &candidate, 1);
    }
}

/* Writes the best owners of a key to `owners`, best first, and returns their number. Counts in *alive the members that
 * are alive and can own the key. */
static size_t list_owners(const selkie_node *node, const struct candidate_filter *filter, const void *key,
                          size_t key_size, struct selkie_inet *owners, size_t capacity, size_t *alive) {
    struct ranking ranking;
    ranking.filter = filter;
    ranking.key = score_key_of(key, key_size);
    ranking.capacity = min_size(capacity, SELKIE_NODE_OWNERS_MAX);
    ranking.count = ranking.alive = 0;
    const struct candidate_list *cached = candidate_cache_get(node, filter);
    if (cached != NULL) {
        rank_candidates(node, &ranking, cached->candidates, cached->count);
    } else {
        rank_uncached(node, &ranking);
    }
    for (size_t i = 0; i < ranking.count; i++) {
        owners[i] = ranking.owners[i].address;
    }
    *alive = ranking.alive;
    return ranking.count;
}

bool owners_find(const selkie_node *node, const void *key, size_t key_size, const char *among,
                 struct selkie_inet *owner) {
    const struct candidate_filter filter = {among, .is_for_message = true};
    struct selkie_inet first;
    size_t alive;
    bool found = list_owners(node, &filter, key, key_size, &first, 1, &alive) == 1 && peers_take_messages(node, &first);
    if (found) {
        *owner = first;
    }
    return found;
}

bool owners_has_moved(const selkie_node *node, const struct message *message, const struct selkie_inet *from) {
    struct selkie_inet owner;
    return owners_find(node, message_key(message), message->key_size, message_among(message), &owner) &&
           !selkie_inet_same_address(&owner, from);
}

size_t selkie_node_owners(const selkie_node *node, const void *key, size_t key_size, const char *among,
                          struct selkie_inet *owners, size_t capacity) {
    const struct candidate_filter filter = {among, .is_job = false};
    size_t alive;
    return list_owners(node, &filter, key, key_size, owners, capacity, &alive);
}

size_t selkie_node_job_owners(const selkie_node *node, const void *job, size_t job_size, const char *among,
                              struct selkie_inet *owners, size_t capacity, size_t *alive) {
    char name[RIGHTS_MAX] = ""; /* stays empty if no right could name this job; then only `job:*` allows it */
    if (job_size > 0 && job_size < sizeof name && memchr(job, '\0', job_size) == NULL) {
        memcpy(name, job, job_size);
    }
    const struct candidate_filter filter = {among, .is_job = true, .job = node->trust != NULL ? name : NULL};
    return list_owners(node, &filter, job, job_size, owners, capacity, alive);
}

/* ---- Notifying the host ---- */

void owner_changes_force(selkie_node *node) {
    node->messages.are_owners_reported = false;
}

/* The callback is due after the join, and whenever the hash of all candidates has changed. This runs in every public
 * call, so that hash is computed only if the engine's cheap digest of the members and their data has changed. */
bool owner_changes_deliver(selkie_node *node) {
    struct messages *messages = &node->messages;
    /* Our own leave or revocation also changes the owners. The engine's digest shows neither, so each adds a number. */
    uint64_t digest = selkie_view_digest(node->engine) + node_is_leaving(node) + (trust_is_revoked(node) ? 2 : 0);
    if (node_is_joining(node)) {
        messages->are_owners_reported = false;
        return false;
    }
    if (digest == messages->view_digest && messages->are_owners_reported) {
        return false;
    }
    uint64_t hash = node->host.owners_changed != NULL ? candidates_hash(node) : 0;
    const bool has_changed = hash != messages->owners_hash || !messages->are_owners_reported;
    const bool is_due = node->host.owners_changed != NULL && has_changed;
    messages->view_digest = digest;
    messages->owners_hash = hash;
    messages->are_owners_reported = true;
    if (is_due) {
        node->host.owners_changed(node->host.ctx);
    }
    return is_due;
}
