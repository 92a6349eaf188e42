#include "node/core/problems.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/fnv.h"
#include "node/core/state.h"

#define BACKOFF_INITIAL SELKIE_S(1) /* also the minimum between two lines of one kind */
#define BACKOFF_MAX SELKIE_S(300)

enum { LINE_SIZE = 400, SUFFIX_SIZE = 40 };

static const struct {
    size_t counter; /* offset in struct selkie_node_stats */
    enum selkie_log_level level;
    const char *text;
} kinds[PROBLEM_COUNT] = {
#define SELKIE_X(name, counter, level, text) {offsetof(struct selkie_node_stats, counter), SELKIE_LOG_##level, text},
    PROBLEMS(SELKIE_X)
#undef SELKIE_X
};

/* Returns true if a line may be logged now, and then starts its next quiet interval. `reason` is the text by which
 * repeats of the line are recognized. The interval doubles with each repeat, and starts over after a long time without
 * one. Reasons whose hashes collide share an interval, which bounds the number of lines. */
static bool should_log(selkie_node *node, enum problem problem, const char *reason) {
    uint32_t hash = FNV_INIT;
    for (const char *c = reason; *c != '\0'; c++) {
        /* A line about a pause contains its duration, which differs each time. So hash all digits alike: durations with
         * equally many digits then count as repeats. */
        bool is_masked = problem == PROBLEM_PAUSE && *c >= '0' && *c <= '9';
        hash = fnv_add(hash, is_masked ? "0" : c, 1);
    }
    struct backoff *backoff = &node->problems.lines[problem].backoff[(hash >> 16) % PROBLEM_REASONS];
    if (node->now < backoff->quiet_until) {
        return false;
    }
    bool is_new = backoff->interval_us == 0 || node->now - backoff->quiet_until >= BACKOFF_MAX;
    backoff->interval_us = is_new ? BACKOFF_INITIAL : min_u64(2 * backoff->interval_us, BACKOFF_MAX);
    backoff->quiet_until = node->now + backoff->interval_us;
    return true;
}

/* Formats a problem, and logs it unless the same line is still backing off. Returns true if it was logged.
 * `suppressed`: how many occurrences were not logged since the last line. */
static bool write_line(selkie_node *node, enum problem problem, const struct selkie_inet *address, const char *details,
                       uint64_t suppressed) {
    char line[LINE_SIZE];
    char at[SELKIE_INET_TEXT_SIZE + sizeof " from "] = "";
    char text[SELKIE_INET_TEXT_SIZE];
    if (address != NULL) {
        /* These problems are also logged without an address, so their texts do not end with "from". */
        const bool needs_from =
            problem == PROBLEM_NOT_ALLOWED || problem == PROBLEM_UNAUTHENTIC || problem == PROBLEM_REVOCATION;
        snprintf(at, sizeof at, "%s %s", needs_from ? " from" : "", selkie_inet_format(address, text));
    }
    if (details != NULL) {
        snprintf(line, sizeof line - SUFFIX_SIZE, "%s%s: %s", kinds[problem].text, at, details);
    } else {
        snprintf(line, sizeof line - SUFFIX_SIZE, "%s%s", kinds[problem].text, at);
    }
    /* If the network is down, sending to every member fails with the same error. So these lines count as repeats if the
     * error is the same, whatever the address. */
    const char *reason = problem == PROBLEM_SEND && details != NULL ? details : line;
    if (!should_log(node, problem, reason)) {
        return false;
    }
    if (suppressed > 0) {
        snprintf(line + strlen(line), SUFFIX_SIZE, " (and %" PRIu64 " more before)", suppressed);
    }
    node->host.log(node->host.ctx, kinds[problem].level, line);
    return true;
}

void problem_postpone(selkie_node *node, enum problem problem, uint64_t duration_us) {
    node->problems.lines[problem].quiet_until = node->now + duration_us;
}

/* Returns true if the address belongs to a member that is down, and not revoked. This reads the flag in the member's
 * row, which stays set even if we no longer trust the authority that revoked the member. */
static bool is_down_and_not_revoked(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_member member = {.struct_size = sizeof member};
    if (!selkie_find(node->engine, address, &member) || member.state != SELKIE_DOWN) {
        return false;
    }
    const struct member_row *row = rows_at(node, member.slot);
    const bool is_revoked = row != NULL && row->signer.is_revoked;
    return !is_revoked;
}

/* Returns the entry with this address, or else the oldest entry. */
static struct refusal *choose_refusal(struct refusal refusals[REFUSALS_PER_KIND], const struct selkie_inet *address) {
    struct refusal *oldest = &refusals[0];
    for (size_t i = 0; i < REFUSALS_PER_KIND; i++) {
        if (selkie_inet_same_address(&refusals[i].address, address)) {
            return &refusals[i];
        }
        if (refusals[i].expires_at < oldest->expires_at) {
            oldest = &refusals[i];
        }
    }
    return oldest;
}

/* Records a sender that we could not authenticate (P42.6). Members that are down have the first half of the table, so
 * that strangers and revoked members cannot displace them. */
static void record_refusal(selkie_node *node, const struct selkie_inet *address) {
    const size_t first = is_down_and_not_revoked(node, address) ? 0 : REFUSALS_PER_KIND;
    struct refusal *chosen = choose_refusal(&node->problems.refusals[first], address);
    *chosen = (struct refusal){.address = *address, .expires_at = node->now + REFUSAL_LIFETIME};
}

void problem_report(selkie_node *node, enum problem problem, const struct selkie_inet *address, const char *details) {
    uint64_t *counter = (uint64_t *)(void *)((char *)&node->stats + kinds[problem].counter);
    const uint64_t count = ++*counter;
    const bool is_refusal = problem == PROBLEM_NO_KEY || problem == PROBLEM_CLEAR || problem == PROBLEM_PEER;
    if (is_refusal && address != NULL) {
        record_refusal(node, address);
    }
    if (node->host.log == NULL || node->now < node->problems.lines[problem].quiet_until) {
        return;
    }
    node->problems.lines[problem].quiet_until = node->now + BACKOFF_INITIAL;
    if (write_line(node, problem, address, details, count - node->problems.lines[problem].counted - 1)) {
        node->problems.lines[problem].counted = count;
    }
}
