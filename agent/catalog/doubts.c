/* Decides which failed members are doubtful: they may only be behind a gossip cut. One silent machine is explained by
 * its crash, so each doubt needs a third machine, beside that of the member and this one. docs/protocol/rotation.md has
 * the rules. */
#include "agent/catalog/state.h"
#include "base/minmax.h"

#include <stdlib.h>

enum { TOGETHER_MS = 30000 }; /* failures within this time can have one cause */

/* A member of another machine that has failed and is not back. It outlasts a member that is forgotten or made to leave,
 * because neither shows that the others have crashed. */
struct silence {
    struct list_link link;
    struct selkie_inet member;
    int64_t since_ms, failed_ms; /* as silent_ms and failed_ms of struct tracked_member */
    bool was_doubtful;           /* in the previous run */
};

static struct silence silence_of(const struct tracked_member *failed) {
    return (struct silence){
        .member = failed->member.address, .since_ms = failed->silent_ms, .failed_ms = failed->failed_ms};
}

int64_t doubts_unknown_since_ms(const struct catalog *catalog) {
    return (int64_t)catalog->readiness.started_ms - REALLY_GONE_MS;
}

/* ---- Silent machines ---- */

/* Returns true if the member is a program, and its agent is alive, or with `or_suspect` has not failed. A program that
 * ends beside a working agent says nothing about the network. But a wrong key or a firewall can stop just the agents. */
static bool has_agent(const struct catalog *catalog, const struct selkie_inet *address, bool or_suspect) {
    if (catalog_find_row(catalog, address).kind == SELKIE_KIND_AGENT) {
        return false;
    }
    const struct catalog_members at_ip = index_find_ip(catalog, address);
    for (size_t i = 0; i < at_ip.count; i++) {
        const struct catalog_member *other = at_ip.items[i];
        if (other->is_agent && !other->is_failed && (or_suspect || !other->is_suspect)) {
            return true;
        }
    }
    return false;
}

static bool is_machine_heard(const struct catalog *catalog, const struct selkie_inet *address) {
    return is_member_alive(catalog_find_member(catalog, address)) || has_agent(catalog, address, false);
}

static void remove_silence(struct catalog *catalog, struct silence *silence) {
    list_remove(&catalog->silences, &silence->link);
    free(silence);
}

void doubts_end_silence(struct catalog *catalog, const struct selkie_inet *address) {
    LIST_EACH_SAFE (silence, &catalog->silences, struct silence, link) {
        if (selkie_inet_same_address(&silence->member, address)) {
            remove_silence(catalog, silence);
        }
    }
}

void doubts_note_return(struct catalog *catalog, const struct selkie_inet *address) {
    LIST_EACH_SAFE (silence, &catalog->silences, struct silence, link) {
        if (rows_share_machine(catalog, &silence->member, address) && is_machine_heard(catalog, &silence->member)) {
            remove_silence(catalog, silence);
        }
    }
}

static void add_silence(struct catalog *catalog, struct silence silence) {
    doubts_end_silence(catalog, &silence.member);
    struct silence *added = memory_zeroed(1, sizeof *added);
    *added = silence;
    list_append(&catalog->silences, &added->link);
}

void doubts_review(struct catalog *catalog) {
    const int64_t oldest_ms =
        (int64_t)catalog->now_ms - (int64_t)(catalog->options.keep_failed_us / 1000) - TOGETHER_MS;
    LIST_EACH_SAFE (silence, &catalog->silences, struct silence, link) {
        const bool is_over = silence->failed_ms < oldest_ms && !find_tracked_member(catalog, &silence->member);
        if (is_over || is_machine_heard(catalog, &silence->member)) {
            remove_silence(catalog, silence);
        }
    }
}

void doubts_free(struct catalog *catalog) {
    while (!list_is_empty(&catalog->silences)) {
        free(LIST_POP(&catalog->silences, struct silence, link));
    }
}

/* ---- Signs of a cut ---- */

static bool is_third_machine(const struct catalog *catalog, const struct selkie_inet *other,
                             const struct selkie_inet *member) {
    return !rows_share_machine(catalog, other, member) && !rows_is_local(catalog, other);
}

static bool is_silent_third_machine(const struct catalog *catalog, const struct selkie_inet *other,
                                    const struct selkie_inet *member) {
    return is_third_machine(catalog, other, member) && !is_machine_heard(catalog, other);
}

static bool are_close(const struct silence *one, const struct silence *other) {
    return one->since_ms < other->failed_ms + TOGETHER_MS && other->since_ms < one->failed_ms + TOGETHER_MS;
}

/* Returns true if the agent has restarted, and still waits for a third machine. */
static bool awaits_third_machine(const struct catalog *catalog, const struct silence *own) {
    const selkie_node *node = catalog->options.node;
    struct selkie_cursor cursor = {};
    struct selkie_node_member awaited;
    while (!catalog->view.has_all_remembered && selkie_node_next_awaited(node, &cursor, &awaited)) {
        if (is_silent_third_machine(catalog, &awaited.address, &own->member)) {
            return selkie_node_census(node, nullptr).absent > 0;
        }
    }
    return false;
}

/* Returns true if a third machine fell silent at about the same time, and still is. */
static bool is_silent_with_another(const struct catalog *catalog, const struct silence *own) {
    LIST_EACH (other, &catalog->silences, const struct silence, link) {
        if (are_close(own, other) && is_silent_third_machine(catalog, &other->member, &own->member)) {
            return true;
        }
    }
    /* A later suspicion counts once it is a failure, or each false one would bring a crashed member back. That includes
     * the suspicion of an agent whose program was suspect before. */
    LIST_EACH (other, &catalog->suspects, const struct tracked_member, suspect_link) {
        if (other->silent_ms <= own->failed_ms && !has_agent(catalog, &other->member.address, true) &&
            is_third_machine(catalog, &other->member.address, &own->member)) {
            return true;
        }
    }
    return awaits_third_machine(catalog, own);
}

/* Returns when another machine last answered this agent, or INT64_MIN. A join is an answer too. But in the first
 * seconds of a cut, this machine's programs still pass on the members behind it. So a join alone ends no doubt that has
 * reached its limit. */
static int64_t find_latest_answer_ms(const struct catalog *catalog, bool is_past_limit) {
    if (catalog->probes.remote_answer_count == 0 && (is_past_limit || !catalog->readiness.has_joined)) {
        return INT64_MIN;
    }
    return (int64_t)max_u64(catalog->probes.remotely_answered_ms, catalog->readiness.self_joined_ms);
}

static bool has_third_machine_failed_since(const struct catalog *catalog, const struct silence *own, int64_t since_ms) {
    LIST_EACH (other, &catalog->silences, const struct silence, link) {
        /* A failure long before a restart is a sign only if it began the cut. */
        const bool is_sign = other->failed_ms >= doubts_unknown_since_ms(catalog) || other->was_doubtful;
        if (other->failed_ms >= since_ms && is_sign && is_silent_third_machine(catalog, &other->member, &own->member)) {
            return true;
        }
    }
    return false;
}

static bool is_third_machine_live(const struct catalog *catalog, const struct silence *own) {
    for (size_t i = 0; i < catalog->by_address.count; i++) {
        const struct catalog_member *other = catalog->by_address.items[i];
        if (!other->is_failed && is_third_machine(catalog, &other->address, &own->member)) {
            return true;
        }
    }
    return false;
}

/* ---- Doubts ---- */

static bool can_be_doubtful(const struct catalog *catalog, const struct tracked_member *tracked) {
    const struct selkie_inet *address = &tracked->member.address;
    if (tracked->has_crashed_earlier || rows_is_local(catalog, address)) {
        return false;
    }
    /* With that age, its member data comes from the snapshot and is outdated, so its instances may be wrong. */
    return rows_failure_age(catalog, address) != UINT64_MAX;
}

/* Time does not end a cut. But the operator may have chosen a short limit, and the address of a disposable machine soon
 * belongs to another. */
static bool can_outlast_limit(const struct catalog *catalog, const struct catalog_member *member) {
    return member->may_be_partitioned && catalog->options.keep_failed_us >= SELKIE_MS(REALLY_GONE_MS) &&
           catalog_find_row(catalog, &member->address).forget_after_us == 0;
}

/* Returns true if a third machine is silent in a way that suggests a cut. */
static bool has_sign_of_cut(const struct catalog *catalog, const struct silence *own, bool is_past_limit) {
    const int64_t answered_ms = find_latest_answer_ms(catalog, is_past_limit);
    if (answered_ms > own->since_ms) {
        return !is_past_limit && is_silent_with_another(catalog, own);
    }
    /* A pause of this agent can put more than TOGETHER_MS between the failures of one cut. That test is first, because
     * it ends at the first silence of a cut, however many there are. */
    return has_third_machine_failed_since(catalog, own, answered_ms) || is_silent_with_another(catalog, own);
}

bool doubts_decide(const struct catalog *catalog, struct tracked_member *tracked) {
    const int64_t keep_ms = (int64_t)(catalog->options.keep_failed_us / 1000);
    const bool is_past_limit = (int64_t)catalog->now_ms - tracked->failed_ms >= keep_ms;
    if (!tracked->member.is_failed || (is_past_limit && !can_outlast_limit(catalog, &tracked->member))) {
        return false;
    }
    if (!can_be_doubtful(catalog, tracked)) {
        return false;
    }
    const struct silence own = silence_of(tracked);
    if (has_sign_of_cut(catalog, &own, is_past_limit)) {
        /* Members return one at a time, and the last must not look like a single crash. */
        tracked->doubtful_until_ms = catalog->now_ms + RETURN_MS;
    }
    if (catalog->now_ms < tracked->doubtful_until_ms) {
        return true;
    }
    /* The members that this agent has not probed yet look alive, also if it is cut off from all of them. */
    return !is_past_limit && find_latest_answer_ms(catalog, false) <= own.since_ms &&
           is_third_machine_live(catalog, &own);
}

/* Applies what the previous run knew of a member that has been absent since. Without the saved file, a failure has only
 * the time that the snapshot gives it. */
static void recall_failure(const struct catalog *catalog, struct tracked_member *next, bool is_reported) {
    char address[SELKIE_INET_TEXT_SIZE];
    (void)selkie_inet_format(&next->member.address, address);
    if (json_flag_of(catalog->saved.partitioned, address)) {
        next->silent_ms = is_reported ? doubts_unknown_since_ms(catalog) : next->failed_ms - REALLY_GONE_MS;
        next->member.may_be_partitioned = true;
    } else if (is_reported) {
        next->silent_ms = doubts_unknown_since_ms(catalog);
    } else if (json_flag_of(catalog->saved.failed, address)) {
        next->has_crashed_earlier = next->failed_ms + TOGETHER_MS < (int64_t)catalog->readiness.started_ms;
    }
}

void doubts_note_failure(struct catalog *catalog, struct tracked_member *next, bool is_reported) {
    next->has_crashed_earlier = false;
    next->doubtful_until_ms = 0;
    if (!next->member.is_suspect) {
        next->silent_ms = next->failed_ms;
    }
    if (find_tracked_member(catalog, &next->member.address) == nullptr) {
        recall_failure(catalog, next, is_reported);
    }
    struct silence own = silence_of(next);
    if (rows_is_local(catalog, &own.member) || has_agent(catalog, &own.member, false)) {
        return; /* no cut hides it */
    }
    if (catalog_find_row(catalog, &own.member).source == SELKIE_SOURCE_CHANGED_SNAPSHOT) {
        /* It has no age of its own, but another member has seen it fail recently. */
        own.since_ms = doubts_unknown_since_ms(catalog);
        own.failed_ms = (int64_t)catalog->now_ms;
    }
    own.was_doubtful = next->member.may_be_partitioned;
    add_silence(catalog, own);
    /* Members are probed one by one, so the first behind a cut may have looked like a single crash until now. */
    LIST_EACH (earlier, &catalog->polled, struct tracked_member, polled_link) {
        const struct silence other = silence_of(earlier);
        if (earlier->member.is_failed && !earlier->member.may_be_partitioned && are_close(&own, &other)) {
            set_in_list(&catalog->unmerged, &earlier->unmerged_link, true);
        }
    }
}

/* ---- Across a restart ---- */

void doubts_restore(struct catalog *catalog) {
    struct silence silence = {.since_ms = doubts_unknown_since_ms(catalog), .failed_ms = (int64_t)catalog->now_ms};
    const char *address;
    const json_t *unused;
    json_object_foreach(catalog->saved.partitioned, address, unused) {
        if (selkie_inet_parse(&silence.member, address)) {
            add_silence(catalog, silence);
        }
    }
}

json_t *doubts_list(const struct catalog *catalog, bool are_doubtful) {
    char address[SELKIE_INET_TEXT_SIZE];
    json_t *list = json_object();
    LIST_EACH (tracked, &catalog->polled, const struct tracked_member, polled_link) {
        if (tracked->member.is_failed && tracked->member.may_be_partitioned == are_doubtful) {
            json_put(list, selkie_inet_format(&tracked->member.address, address), json_true());
        }
    }
    /* Another doubt may rest on the silence of a member that is forgotten, or disposable and past its limit. */
    const int64_t limit_ms = (int64_t)catalog->now_ms - (int64_t)(catalog->options.keep_failed_us / 1000);
    LIST_EACH (silence, &catalog->silences, const struct silence, link) {
        const bool is_disposable = catalog_find_row(catalog, &silence->member).forget_after_us != 0;
        const bool is_over =
            !find_tracked_member(catalog, &silence->member) || (is_disposable && silence->failed_ms <= limit_ms);
        const bool is_needed = are_doubtful && catalog->counts.partitioned > 0;
        if (is_needed && is_over && is_silent_with_another(catalog, silence)) {
            json_put(list, selkie_inet_format(&silence->member, address), json_true());
        }
    }
    return list;
}

bool doubts_cover_absent(const struct catalog *catalog) {
    LIST_EACH (silence, &catalog->silences, const struct silence, link) {
        if (silence->failed_ms >= doubts_unknown_since_ms(catalog)) {
            return true;
        }
    }
    return selkie_node_census(catalog->options.node, nullptr).absent >= 2;
}

/* The flag may_be_partitioned does not suffice, because it ends after keep_failed_us, which may be 0. */
bool doubts_failed_alone_earlier(const struct catalog *catalog, const struct selkie_inet *address) {
    const struct tracked_member *tracked = find_tracked_member(catalog, address);
    if (tracked == nullptr || !tracked->member.is_failed || tracked->member.may_be_partitioned ||
        tracked->failed_ms >= (int64_t)catalog->readiness.started_ms) {
        return false;
    }
    LIST_EACH (other, &catalog->silences, const struct silence, link) {
        const bool is_close = llabs(other->failed_ms - tracked->failed_ms) < TOGETHER_MS;
        if (is_close && is_third_machine(catalog, &other->member, address)) {
            return false;
        }
    }
    return true;
}
