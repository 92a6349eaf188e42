#include "node/messages/candidates.h"

#include <stdlib.h>
#include <string.h>

#include "base/fnv.h"
#include "node/core/state.h"
#include "node/members/instance_list.h"
#include "node/members/services.h"
#include "node/members/tags.h"
#include "node/messages/availability.h"

enum { WEIGHT_DEFAULT = 1, WEIGHT_MAX = 100, WEIGHT_DIGITS = 3 };

/* ---- Which members can own keys ---- */

static bool has_passing_service(const struct selkie_node_member *member, const char *name) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance instance;
    while (selkie_node_next_instance(member, &cursor, &instance)) {
        if (instance.state == SELKIE_SERVICE_PASSING && service_compare(instance.service, name) == 0) { /* P35.6 */
            return true;
        }
    }
    return false;
}

static bool is_among(const struct selkie_node_member *member, const char *among) {
    static const char service[] = "service=";
    if (among == NULL) {
        return true;
    }
    return strncmp(among, service, sizeof service - 1) == 0 ? has_passing_service(member, among + sizeof service - 1)
                                                            : tags_match(member, among);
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

/* The flags come from the same bytes as the name and tags in the member list, which may be remembered from before a
 * failure or a restart. So members with the same list find the same owners. A member of which nothing is known yet is
 * assumed to have the flag. */
static bool has_flag(const selkie_node *node, const struct selkie_node_member *member,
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

static bool is_passed_over(const selkie_node *node, const struct selkie_node_member *member) {
    struct selkie_member found;
    if (!node_is_leaving(node) || member->is_self || !selkie_find(node->engine, &member->address, &found)) {
        return false;
    }
    const struct peer *peer = peers_find(node, found.slot);
    return peer != NULL && peer->is_leaving;
}

/* Returns the member's weight, or 0 if it cannot own the key (P35.4). */
static unsigned eligible_weight(const selkie_node *node, const struct selkie_node_member *member,
                                const struct candidate_filter *filter) {
    bool can_own = member_is_live(member) && is_among(member, filter->among) &&
                   (!filter->is_job || has_flag(node, member, tags_run_jobs));
    return can_own && !(filter->is_for_message && is_passed_over(node, member)) ? weight_of(member) : 0;
}

bool selkie_node_can_own_jobs(const selkie_node *node, const struct selkie_node_member *member, const char *among) {
    const struct candidate_filter filter = {among, .is_job = true};
    return eligible_weight(node, member, &filter) > 0;
}

static void describe_candidate(const selkie_node *node, const struct selkie_node_member *member,
                               const struct candidate_filter *filter, struct candidate *candidate) {
    struct selkie_member found;
    bool is_other = !member->is_self && selkie_find(node->engine, &member->address, &found);
    const struct data_summary *summary = is_other ? summary_of(node, found.slot) : NULL;
    bool takes_messages =
        !filter->is_job && (summary != NULL ? summary->accepts_messages : has_flag(node, member, tags_accept_messages));
    bool is_ready = filter->is_job || (summary != NULL && !summary->has_availability) || is_available(node, member);
    candidate->address = member->address;
    candidate->tier = (uint8_t)(2 * takes_messages + is_ready); /* P35.5 */
    candidate->is_alive = member->status == SELKIE_MEMBER_ALIVE;
}

bool candidates_next(const selkie_node *node, const struct candidate_filter *filter, struct selkie_cursor *cursor,
                     struct candidate *candidate, uint64_t words[SCORE_WORDS_MAX]) {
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

static bool is_later(const struct selkie_inet *one, const struct selkie_inet *other) {
    uint64_t generation = selkie_inet_generation(one), other_generation = selkie_inet_generation(other);
    return generation != other_generation ? generation > other_generation : memcmp(one, other, sizeof *one) > 0;
}

bool candidate_is_superseded(const selkie_node *node, const struct candidate *candidate,
                             const struct candidate_filter *filter) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member, other;
    const char *id = selkie_node_find(node, &candidate->address, &member) ? candidate_id_of(&member) : NULL;
    while (id != NULL && selkie_node_next(node, &cursor, &other)) {
        const char *other_id = candidate_id_of(&other);
        if (other_id != NULL && strcmp(id, other_id) == 0 && is_later(&other.address, &member.address) &&
            eligible_weight(node, &other, filter) > 0) {
            return true;
        }
    }
    return false;
}

/* ---- Noticing changes ---- */

static uint32_t hash_candidate(const selkie_node *node, const struct selkie_node_member *member) {
    const bool flags[] = {has_flag(node, member, tags_accept_messages), has_flag(node, member, tags_run_jobs),
                          is_available(node, member)};
    size_t size = candidate_id_of(member) != NULL ? sizeof member->address : SELKIE_INET_ADDR_SIZE;
    uint32_t hash = fnv_add(fnv_add(FNV_INIT, &member->address, size), flags, sizeof flags);
    struct selkie_cursor cursor = {0};
    struct service service;
    for (const char *tag = member->tags; *tag != '\0'; tag += strlen(tag) + 1) {
        hash = fnv_add_string(hash, tag);
    }
    while (services_next(member, &cursor, &service)) {
        if (services_state(member, service.flags) == SELKIE_SERVICE_PASSING) {
            hash = fnv_add_string(hash, service.name);
        }
    }
    return hash;
}

uint64_t candidates_hash(const selkie_node *node) {
    const struct candidate_filter filter = {0};
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    uint64_t sum = 0;
    while (selkie_node_next(node, &cursor, &member)) {
        uint64_t hash = eligible_weight(node, &member, &filter) > 0 ? hash_candidate(node, &member) : 0;
        sum += hash * hash; /* FNV is nearly linear, so that plain sums would miss two members that swap a tag */
    }
    return sum;
}
