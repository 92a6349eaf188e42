#include "node/leader/eligibility.h"

#include "base/minmax.h"
#include "base/panic.h"
#include "node/core/state.h"
#include "node/members/service_list.h"

#define FIRST_BACKOFF_US SELKIE_S(5) /* long enough for another candidate to win */
#define LONGEST_BACKOFF_US SELKIE_S(300)
#define FORGET_FAILURES_US SELKIE_S(600)

enum { FAILURES_MAX = 7 };

_Static_assert(FIRST_BACKOFF_US << (FAILURES_MAX - 1) >= LONGEST_BACKOFF_US, "the back-off reaches its maximum");

/* P36.31 */
enum selkie_candidacy eligibility_of(const struct election *election, uint64_t now) {
    if (!election->settings.is_voter) {
        return SELKIE_CANDIDACY_NOT_VOTER;
    }
    if (election->settings.is_suspended) {
        return SELKIE_CANDIDACY_SUSPENDED;
    }
    if (election->eligibility.by_service != SELKIE_CANDIDACY_CANDIDATE) {
        return election->eligibility.by_service;
    }
    return now < election->eligibility.backoff_until ? SELKIE_CANDIDACY_BACKING_OFF : SELKIE_CANDIDACY_CANDIDATE;
}

const char *selkie_candidacy_name(enum selkie_candidacy candidacy) {
    static const char *const names[] = {"not-voter", "suspended", "no-instance", "several-instances",
                                        "draining",  "failing",   "backing-off", "candidate"};
    return (size_t)candidacy < sizeof names / sizeof *names ? names[candidacy] : "unknown";
}

/* ---- The service ---- */

unsigned eligibility_find_instance(const struct selkie_node_member *member, const char *service,
                                   struct selkie_node_instance *found) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance instance;
    unsigned count = 0;
    while (selkie_node_next_instance(member, &cursor, &instance)) {
        if (service_compare(instance.service, service) == 0) {
            *found = instance;
            count++;
        }
    }
    return count;
}

static enum selkie_candidacy judge_service(const selkie_node *node, const char *service) {
    const struct selkie_node_member self = member_describe(node, &(struct selkie_member){.slot = SELKIE_NO_SLOT});
    struct selkie_node_instance instance;
    unsigned count = eligibility_find_instance(&self, service, &instance);
    if (count != 1) {
        return count == 0 ? SELKIE_CANDIDACY_NO_INSTANCE : SELKIE_CANDIDACY_SEVERAL_INSTANCES;
    }
    if (instance.state == SELKIE_SERVICE_DRAINING) {
        return SELKIE_CANDIDACY_DRAINING;
    }
    return instance.state == SELKIE_SERVICE_PASSING ? SELKIE_CANDIDACY_CANDIDATE : SELKIE_CANDIDACY_FAILING;
}

void eligibility_read_instances(const selkie_node *node, struct election *election) {
    const char *service = election->settings.service;
    election->eligibility.by_service = service[0] != '\0' ? judge_service(node, service) : SELKIE_CANDIDACY_CANDIDATE;
    if (node->messages.is_unavailable) { /* which is in the member data, too */
        election->eligibility.by_service = SELKIE_CANDIDACY_SUSPENDED;
    }
}

/* ---- The back-off (P36.33) ---- */

static uint64_t backoff_duration(const struct eligibility *eligibility) {
    SELKIE_ASSERT(eligibility->failures >= 1 && eligibility->failures <= FAILURES_MAX);
    uint64_t duration = (FIRST_BACKOFF_US << eligibility->failures) / 2;
    return min_u64(duration, LONGEST_BACKOFF_US);
}

void eligibility_note_failure(selkie_node *node, struct election *election) {
    struct eligibility *eligibility = &election->eligibility;
    if (eligibility->failed_term == election->campaign.led_term) {
        return;
    }
    if (node->now - eligibility->failed_at >= FORGET_FAILURES_US) {
        eligibility->failures = 0;
    }
    eligibility->failures = min_u32(eligibility->failures + 1, FAILURES_MAX);
    eligibility->failed_term = election->campaign.led_term;
    eligibility->failed_at = node->now;
    eligibility->backoff_until = NEVER;
    if (election->campaign.role != ROLE_LEADER) {
        eligibility_start_backoff(node, election);
    }
}

void eligibility_start_backoff(selkie_node *node, struct election *election) {
    struct eligibility *eligibility = &election->eligibility;
    if (eligibility->backoff_until == NEVER) {
        eligibility->backoff_until = node->now + backoff_duration(eligibility);
    }
}

uint64_t eligibility_backoff_left(const struct election *election, uint64_t now) {
    const struct eligibility *eligibility = &election->eligibility;
    if (eligibility->backoff_until == NEVER) {
        return backoff_duration(eligibility);
    }
    return now < eligibility->backoff_until ? eligibility->backoff_until - now : 0;
}
