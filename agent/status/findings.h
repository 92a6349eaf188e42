/* Findings: what is wrong with the cluster as this agent sees it, in sentences for `selkie status` and the web UI.
 *
 * There is at most one finding of each kind, and it names only a few of its subjects, so the list is short in a cluster
 * of any size. All readers of the API see it: a finding must not quote a key of the store, nor the command or the
 * output of a check. */
#ifndef SELKIE_AGENT_STATUS_FINDINGS_H
#define SELKIE_AGENT_STATUS_FINDINGS_H

#include "agent/base/log.h"
#include "cli/json.h"

/* Causes come before their effects, and what clients notice comes before the rest. */
enum finding_kind {
    FINDING_HEALTHY,
    FINDING_AGENT_REVOKED,
    FINDING_AGENT_FAILED,
    FINDING_AGENT_LEAVING,
    FINDING_AGENT_STARTING,
    FINDING_INSTANCES_STARTING,
    FINDING_DISK_FULL,
    FINDING_ADDRESS,
    FINDING_JOIN_FAILS,
    FINDING_CHECKS_CANNOT_RUN,
    FINDING_SENDS_FAIL,
    FINDING_PEERS_REFUSED,
    FINDING_FOREIGN_PACKETS,
    FINDING_PLAINTEXT_PACKETS,
    FINDING_OTHER_CLUSTER,
    FINDING_DUPLICATE_ADDRESS,
    FINDING_NOT_JOINED,
    FINDING_PARTITION,
    FINDING_MEMBER_FAILED,
    FINDING_INDIRECT_PROBES,
    FINDING_UNSUPERVISED,
    FINDING_SERVICE_DOWN,
    FINDING_NO_INSTANCES,
    FINDING_NO_LEADER,
    FINDING_NO_VOTERS,
    FINDING_MEMBER_IMPAIRED,
    FINDING_INSTANCES_LOST,
    FINDING_INSTANCES_FAILING,
    FINDING_CHECKS_FLAP,
    FINDING_LEADER_FAILS,
    FINDING_NO_FAILOVER,
    FINDING_QUORUM_TOO_SMALL,
    FINDING_JOB_NOT_ALLOWED,
    FINDING_JOB_REFUSED,
    FINDING_JOB_FAILED,
    FINDING_JOB_MISSED,
    FINDING_CLOCK_SKEW,
    FINDING_JOB_OVERDUE,
    FINDING_SNAPSHOT_FAILS,
    FINDING_STORE_FILE_FAILS,
    FINDING_REVOCATIONS_NOT_STORED,
    FINDING_STORE_FILE_ASIDE,
    FINDING_STORE_FILE_DAMAGED,
    FINDING_STORE_LIMITS_DIFFER,
    FINDING_STORE_STALLED,
    FINDING_STORE_FULL,
    FINDING_STORE_WRITES_REFUSED,
    FINDING_STORE_LINK,
    FINDING_STORE_ORPHANS,
    FINDING_STORE_NOT_SYNCED,
    FINDING_STORE_INCOMPLETE,
    FINDING_STORE_DELETES_FORGOTTEN,
    FINDING_STORE_REFUSES_RECORDS,
    FINDING_CATALOG_INCOMPLETE,
    FINDING_ACTIONS_REFUSED,
    FINDING_HANDLERS_TOO_SLOW,
    FINDING_HANDLERS_FAIL,
    FINDING_KEY_FILE_DIFFERS,
    FINDING_RELOAD_FAILED,
    FINDING_MEMBER_PROBLEM,
    FINDING_DUPLICATE_NAMES,
    FINDING_MEMBERS_FLAP,
    FINDING_EVENTS_SLOW,
    FINDING_SEED_SILENT,
    FINDING_MEMBER_SUSPECT,
    FINDING_MISSING_ACKS,
    FINDING_MAINTENANCE,
    FINDING_DRAINING,
    FINDING_DEFINITIONS_SKIPPED,
    FINDING_KEY_TRUSTED,
    FINDING_MEMBER_REVOKED,
    FINDING_ERRORS_LOGGED,
    FINDING_KINDS
};

/* Warnings and critical findings are problems. */
enum severity { SEVERITY_OK, SEVERITY_NOTICE, SEVERITY_WARNING, SEVERITY_CRITICAL };

/* Start with all fields zero. */
struct findings {
    struct finding {
        enum severity severity;
        bool is_past; /* it has not happened lately, so it is less likely to be the cause of the others */
        char *text;   /* NULL: there is no finding of this kind */
        char *brief;  /* two or three words for the title of a browser tab, or NULL */
        char *advice; /* precedes the advice of its kind; or NULL */
    } items[FINDING_KINDS];
};

/* Escapes control characters. A second finding of a kind is ignored. */
[[gnu::format(printf, 4, 5)]]
void findings_add(struct findings *findings, enum finding_kind kind, enum severity severity, const char *format, ...);
[[gnu::format(printf, 3, 4)]]
void findings_set_brief(struct findings *findings, enum finding_kind kind, const char *format, ...);

/* For advice that depends on the case. The web UI would take names in it for commands, so it must have its own. */
void findings_set_advice(struct findings *findings, enum finding_kind kind, const char *advice);

bool findings_have(const struct findings *findings, enum finding_kind kind);
bool findings_have_problem(const struct findings *findings);

/* Returns the code of the first problem that other members cannot see for themselves, or 0. */
uint8_t findings_local_code(const struct findings *findings);

/* Returns the name of the kind that has this code, or "unknown" for a code of a later version. */
const char *findings_name_of_code(uint8_t code);

const char *severity_name(enum severity severity);

/* Returns the findings as a list, the likely cause first. */
json_t *findings_list(const struct findings *findings);

/* Returns the response of GET /v1/status. */
json_t *findings_describe(const struct findings *findings);

void findings_free(struct findings *findings);

#endif
