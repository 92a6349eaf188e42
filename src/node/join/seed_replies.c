#include "node/join/seed_replies.h"

#include <stdio.h>

#include "node/core/state.h"
#include "node/join/seed_targets.h"
#include "node/transport/who.h"

#define SEND_ERROR_DELAY SELKIE_S(10) /* longer than the interval between two requests to a seed */

static struct target *find_target(struct seeds *seeds, uint64_t token) {
    for (uint32_t i = 0; i < seeds->target_count; i++) {
        if (seeds->targets[i].token == token) {
            return &seeds->targets[i];
        }
    }
    return NULL;
}

/* ---- A seed that replies, but does not become a member (P31.58) ---- */

/* The token of a Who to the address that the target's member advertises. */
static uint64_t invert_token(uint64_t token) {
    return ~token;
}

static bool is_advertised_address_reached(const struct target *target) {
    return target->is_member_reached || selkie_inet_same_address(&target->member, &target->address);
}

/* Names the machine that needs `advertise`: both, the seed, or this one. */
static void report_failed_join(selkie_node *node, const struct target *target) {
    char details[200 + 2 * SELKIE_INET_TEXT_SIZE];
    char theirs[SELKIE_INET_TEXT_SIZE], ours[SELKIE_INET_TEXT_SIZE], asked[SELKIE_INET_TEXT_SIZE];
    selkie_inet_format(&target->member, theirs);
    if (target->has_our_address) {
        snprintf(details, sizeof details, "it advertises %s, as this node does: set `advertise` on both machines",
                 theirs);
    } else if (!is_advertised_address_reached(target)) {
        snprintf(details, sizeof details,
                 "it advertises %s, and does not answer there: set `advertise` on that machine. If all members reach "
                 "it at %s, and an interface has that address, use `advertise interface:NAME`",
                 theirs, selkie_inet_format(&target->address, asked));
    } else {
        snprintf(
            details, sizeof details,
            "it answers, but perhaps cannot reach this node at %s: behind NAT or a published port, set `advertise`",
            selkie_inet_format(node_self(node), ours));
    }
    problem_report(node, PROBLEM_UNREACHED, &target->address, details);
}

/* Counts a reply from a target that is still missing. If that keeps happening, one of us advertises an address that the
 * other cannot reach. To tell which, we also ask at the address that the member advertises. The cause is logged after a
 * few replies, and then rarely. */
static void count_unjoined_answer(selkie_node *node, struct target *target) {
    const uint32_t earlier_count = target->unjoined_answers++;
    if (earlier_count < ASKED_UNTIL_REPORT && !selkie_inet_same_address(&target->member, &target->address)) {
        /* If we have no route to the member's address, that error would be the first warning, and name no cause. */
        problem_postpone(node, PROBLEM_SEND, SEND_ERROR_DELAY);
    }
    if (earlier_count == 0) {
        target->is_member_reached = false;
        return; /* every join begins with such a reply */
    }
    if (earlier_count == 1) {
        seeds_reset_backoff(node); /* after a long silence of the seed, the report would otherwise take a minute */
    }
    if (!target->has_our_address && !is_advertised_address_reached(target)) {
        who_ask(node, &target->member, invert_token(target->token), NULL);
    }
    if (earlier_count % ASKED_UNTIL_REMINDER == ASKED_UNTIL_REPORT) {
        report_failed_join(node, target);
    } else if (earlier_count > ASKED_UNTIL_REPORT) {
        node->stats.seeds_in_vain++; /* shows that the problem lasts */
    }
}

/* Returns false unless the token is that of a Who to the address that a target's member advertises. */
static bool receive_at_advertised_address(selkie_node *node, uint64_t token, const struct selkie_inet *member) {
    struct target *target = find_target(&node->seeds, invert_token(token));
    if (target == NULL) {
        return false;
    }
    /* In another private network, another machine may have that address. */
    target->is_member_reached = node_same_identity(member, &target->member);
    return true;
}

/* ---- Joining ---- */

/* Passes the identities from the replies to the engine: at most SEED_ANNOUNCED_MAX, and always that of the target
 * `latest`. The engine sends each of them an Announce, the request to join, until we are in the cluster (P31.55). */
static void announce_to_seeds(selkie_node *node, const struct target *latest) {
    struct selkie_inet members[SEED_ANNOUNCED_MAX];
    size_t count = 0;
    size_t others = 0;
    for (uint32_t i = 0; i < node->seeds.target_count; i++) {
        const struct target *target = &node->seeds.targets[i];
        if (target == latest) {
            members[count++] = target->member;
        } else if (target->has_answered && others < SEED_ANNOUNCED_MAX - 1) { /* one slot is reserved for `latest` */
            members[count++] = target->member;
            others++;
        }
    }
    node_check(node, selkie_join(node->engine, members, count));
}

void seed_replies_record(selkie_node *node, uint64_t token, const struct selkie_inet *member) {
    struct target *target = find_target(&node->seeds, token);
    if (target == NULL || node_has_stopped_joining(node)) {
        return;
    }
    if (target->seed != SEED_SNAPSHOT) {
        node->seeds.list[target->seed].silent_since = 0;
    }
    target->has_answered = true;
    target->has_left = target->is_silent = false;
    target->member = *member;
    /* Containers on two hosts often have the same address. The generation tells the other one from this node. */
    target->has_our_address = targets_is_own_address(node, member) && !node_same_identity(member, node_self(node));
}

bool seed_replies_receive(selkie_node *node, uint64_t token, const struct selkie_inet *member) {
    struct target *target = find_target(&node->seeds, token);
    if (target == NULL) {
        return receive_at_advertised_address(node, token, member);
    }
    if (node_has_stopped_joining(node)) {
        return true;
    }
    const bool is_first_since_request = target->unanswered_count > 0;
    target->unanswered_count = 0;
    if (!target_is_missing(node, target)) {
        return true;
    }
    if (is_first_since_request) {
        count_unjoined_answer(node, target);
    }
    if (!target->has_our_address) {
        announce_to_seeds(node, target);
    }
    return true;
}
