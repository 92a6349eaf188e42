#include "node/revocations/revocations.h"

#include <stdio.h>

#include "node/core/state.h"

#define STORE_BACKOFF_MIN SELKIE_S(1)
#define STORE_BACKOFF_MAX SELKIE_S(32)

static struct authority *issuer_of(const selkie_node *node, const struct revocation_line *line) {
    return trust_find_authority(node, authority_id(line->authority));
}

/* ---- Lines from the host ---- */

/* Counts a damaged line of the stored revocations, and logs the first such line with its number. `text` is the start of
 * all lines, and `end` is where the damaged line ends, after its newline if it has one. */
static void report_damage(selkie_node *node, const char *text, const char *end) {
    char details[64];
    size_t line_number = 1;
    const bool is_logged = node->stats.revocations_ignored == 0; /* only the first one is, so only it needs a number */
    for (; is_logged && text + 1 < end; text++) {
        if (*text == '\n') {
            line_number++;
        }
    }
    snprintf(details, sizeof details, "line %zu of the stored revocations is damaged", line_number);
    problem_report(node, PROBLEM_REVOCATION, NULL, details);
}

/* A damaged line is reported and skipped: it must not keep the node from starting, or from applying the other lines.
 * Lines of authorities that we do not trust are ignored. */
int revocations_from_options(selkie_node *node, const char *text) {
    const char *const start = text;
    struct revocation_line line;
    for (enum parse_result result; (result = revocation_parse_next(&text, &line)) != PARSE_END;) {
        int added = SELKIE_NODE_E_BAD_CREDENTIAL;
        if (result == PARSE_READ) {
            struct authority *authority = issuer_of(node, &line);
            added = authority != NULL ? trust_add_revocation(node, authority, &line.revocation) : 0;
        }
        if (added == SELKIE_NODE_E_NO_MEMORY) {
            return added;
        }
        if (added < 0) {
            report_damage(node, start, text);
        }
    }
    node->revocations.stored = node->revocations.gossiped = node->revocations.added;
    return 0;
}

/* Verifies the revocations in `text` that we lack, and collects them in `staged`, by the index of their authority,
 * without applying them. Returns 0 or an error. Lines of untrusted authorities are skipped, because a file may still
 * have those of a former authority. But a text that has only such lines was meant for another cluster, and is an
 * error. */
static int stage_lines(selkie_node *node, const char *text, struct revocation_set staged[SELKIE_AUTHORITIES_MAX]) {
    struct revocation_line line;
    bool has_trusted = false, has_untrusted = false;
    for (enum parse_result result; (result = revocation_parse_next(&text, &line)) != PARSE_END;) {
        if (result != PARSE_READ) {
            return SELKIE_NODE_E_BAD_CREDENTIAL;
        }
        const struct authority *authority = issuer_of(node, &line);
        if (authority == NULL) {
            has_untrusted = true;
            continue;
        }
        has_trusted = true;
        struct revocation_set *set = &staged[authority - node->trust->authorities];
        if (!revocation_set_lacks(&authority->revocations, &line.revocation) ||
            !revocation_set_lacks(set, &line.revocation)) {
            continue;
        }
        if (!revocation_is_signed_by(&line.revocation, authority->keys->key)) {
            return SELKIE_NODE_E_BAD_CREDENTIAL;
        }
        const int error = revocation_set_add(node, set, &line.revocation);
        if (error != 0) {
            return error;
        }
    }
    return has_untrusted && !has_trusted ? SELKIE_NODE_E_BAD_CREDENTIAL : 0;
}

/* Reserves the memory for all authorities first, so that a failure changes nothing. */
static int merge_staged(selkie_node *node, struct revocation_set staged[SELKIE_AUTHORITIES_MAX]) {
    struct trust *trust = node->trust;
    for (uint32_t i = 0; i < trust->authority_count; i++) {
        const int error = revocation_set_reserve(node, &trust->authorities[i].revocations, &staged[i]);
        if (error != 0) {
            return error;
        }
    }
    for (uint32_t i = 0; i < trust->authority_count; i++) {
        revocation_set_merge(node, &trust->authorities[i].revocations, &staged[i]);
    }
    trust->revision++;
    node->needs_review = true;
    return 0;
}

/* Starts announcing the revocations of this text to every member. That includes revocations that we already had, so
 * that an operator can repeat one that a member has missed. */
static void announce_lines(selkie_node *node, const char *text) {
    struct revocation_line line;
    while (revocation_parse_next(&text, &line) == PARSE_READ) {
        const struct authority *authority = issuer_of(node, &line);
        if (authority != NULL) {
            revocations_announce(node, authority, revocation_set_find(&authority->revocations, line.revocation.name));
        }
    }
}

/* Applies all lines of the text or none, and then announces them to every member. The lines are first verified and
 * collected in `staged`. Collecting a revocation already increments the counter `added`, so we restore that counter
 * after a failure. */
int revocations_import(selkie_node *node, const char *text) {
    struct revocation_set staged[SELKIE_AUTHORITIES_MAX] = {0};
    const uint64_t added_before = node->revocations.added;
    int error = stage_lines(node, text, staged);
    if (error == 0 && node->trust != NULL) {
        error = merge_staged(node, staged);
    }
    for (unsigned i = 0; i < SELKIE_AUTHORITIES_MAX; i++) {
        revocation_set_free(node, &staged[i]);
    }
    if (error != 0) {
        node->revocations.added = added_before;
        return error;
    }
    announce_lines(node, text);
    revocations_gossip(node); /* while our sessions are open: the text may revoke this node */
    return 0;
}

/* ---- Lines for the host ---- */

bool revocation_is_stored(const selkie_node *node, const struct held_revocation *held) {
    return held->number <= node->revocations.stored;
}

struct report {
    bool includes_reported;
    uint32_t authority_index, index; /* where to continue */
};

/* Describes the next revocation that the host has not stored, and marks it as reported. One that was reported before is
 * included only with report->includes_reported. Returns false if none is left. */
static bool next_to_report(selkie_node *node, struct report *report, struct selkie_revocation *described) {
    for (; node->trust != NULL && report->authority_index < node->trust->authority_count; report->authority_index++) {
        const struct authority *authority = &node->trust->authorities[report->authority_index];
        while (report->index < authority->revocations.count) {
            struct held_revocation *held = authority->revocations.items[report->index++];
            if (!revocation_is_stored(node, held) && (report->includes_reported || !held->is_reported)) {
                *described = authority_describe_revocation(authority, &held->revocation);
                described->is_repeat = held->is_reported;
                held->is_reported = true;
                return true;
            }
        }
        report->index = 0;
    }
    return false;
}

/* Passes the host the revocations that it has not stored. Without `includes_reported`, skips those that it has been
 * passed before. We read one revocation ahead, to tell the host whether more follow. Returns true if the host has
 * stored them all. Returns false also if the callback has changed our credential or revocations (`needs_review`),
 * because the iteration may then have skipped some. */
static bool report_lines(selkie_node *node, bool includes_reported) {
    struct report report = {.includes_reported = includes_reported};
    struct selkie_revocation next;
    bool are_stored = true;
    bool has_more = next_to_report(node, &report, &next);
    while (has_more && !node->freed) {
        struct selkie_revocation current = next;
        has_more = next_to_report(node, &report, &next);
        current.has_more = has_more;
        if (!node->host.revoked(node->host.ctx, &current)) {
            are_stored = false;
        }
    }
    return are_stored && !node->needs_review;
}

/* P42.5: the host may write its file only when it gets the last line, so a failure can lose all lines. We therefore
 * report all unstored revocations again, after a growing delay: a *full attempt*. During the delay we still report each
 * new revocation at once, but only a successful full attempt marks revocations as stored. */
bool revocations_deliver(selkie_node *node) {
    struct revocations *revocations = &node->revocations;
    const bool is_full_attempt = node->now >= revocations->store_after;
    if (node->host.revoked == NULL || revocations->stored == revocations->added) {
        return false;
    }
    if (!is_full_attempt && revocations->reported == revocations->added) {
        node_lower_deadline(node, DEADLINE_REVOCATIONS, revocations->store_after);
        return false;
    }
    revocations->reported = revocations->added;
    const bool are_stored = report_lines(node, is_full_attempt);
    if (is_full_attempt && are_stored) {
        revocations->stored = revocations->reported;
        revocations->store_backoff_us = 0;
    } else if (is_full_attempt) {
        revocations->store_backoff_us =
            clamp_u64(2 * revocations->store_backoff_us, STORE_BACKOFF_MIN, STORE_BACKOFF_MAX);
        revocations->store_after = node->now + revocations->store_backoff_us;
    }
    return true;
}

/* ---- The timer ---- */

void revocations_review(selkie_node *node) {
    if (node->trust != NULL) {
        node_lower_deadline(node, DEADLINE_REVOCATIONS, node->now);
    }
}

void revocations_run(selkie_node *node) {
    if (node->trust != NULL) {
        revocations_gossip(node);
        revocations_send_digests(node);
    }
}
