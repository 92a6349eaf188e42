#include "agent/status/findings.h"

#include "cli/manual.h"
#include "cli/printable.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define SEE "See docs/troubleshooting.md#"
#define SEE_FULL_DISK SEE "the-stores-file-is-damaged-or-the-disk-is-full"
#define SEE_LIMITS SEE "the-store-is-stalled-or-the-limits-differ"
#define CHECK_FILE "Check the free space and the directory's permissions. `journalctl -u selkie -p warning` has more."

enum { TEXT_SIZE = 1000 };

/* The advice is constant, so that no member can put a command into it. */
static const struct {
    const char *name, *advice;
} kinds[FINDING_KINDS] = {
    [FINDING_HEALTHY] = {"healthy", NULL},
    [FINDING_AGENT_REVOKED] = {"agent-revoked", "Install one with `selkie credential install`."},
    [FINDING_AGENT_FAILED] = {"agent-failed", SEE "the-other-members-consider-this-agent-failed"},
    [FINDING_AGENT_LEAVING] = {"agent-leaving", "Start it again to rejoin."},
    [FINDING_AGENT_STARTING] = {"agent-starting", "Ask again in a few seconds."},
    [FINDING_INSTANCES_STARTING] = {"instances-starting", "`selkie services --state starting` lists the instances."},
    [FINDING_DISK_FULL] = {"disk-full", "Free some space. " SEE_FULL_DISK},
    [FINDING_ADDRESS] = {"address", "See docs/configuration.md#the-advertised-address"},
    [FINDING_CHECKS_CANNOT_RUN] = {"checks-cannot-run", "Check the agent's limits. " SEE "a-health-check-cannot-run"},
    [FINDING_SENDS_FAIL] = {"sends-fail", "Check this machine's firewall, routes and network link."},
    [FINDING_PEERS_REFUSED] = {"peers-refused", SEE "a-peer-is-refused"},
    [FINDING_FOREIGN_PACKETS] = {"foreign-packets", "Compare `selkie info` and the key files on both machines."},
    [FINDING_PLAINTEXT_PACKETS] =
        {"plaintext-packets",
         "If that agent belongs to this cluster, give it the key or a credential. Otherwise stop it."},
    [FINDING_OTHER_CLUSTER] = {"other-cluster", "Compare the cluster names in `selkie info` on both machines."},
    [FINDING_DUPLICATE_ADDRESS] = {"duplicate-address", SEE "two-machines-have-one-address"},
    [FINDING_JOIN_FAILS] = {"join-fails", "Check `advertise` and the firewall. " SEE "an-agent-does-not-join"},
    [FINDING_NOT_JOINED] = {"not-joined", "Check `join`, that the UDP port is open, and that the cluster name and the "
                                          "key or authority are those of the seeds. " SEE "an-agent-does-not-join"},
    [FINDING_PARTITION] = {"partition",
                           "Run `selkie status` on the other side. If agents run there, check that the UDP "
                           "port is open in both directions. " SEE "the-cluster-is-split-in-two"},
    [FINDING_MEMBER_FAILED] = {"member-failed", "Run `selkie status` there: the member is down, or a firewall or "
                                                "a network partition is in the way. " SEE "a-member-has-failed"},
    [FINDING_INDIRECT_PROBES] = {"indirect-probes", "`selkie reachability --all` names the broken paths."},
    [FINDING_UNSUPERVISED] = {"unsupervised", "Start `selkie run --leader` on this machine. See docs/failover.md"},
    [FINDING_SERVICE_DOWN] = {"service-down", "`selkie services` has the reasons. " SEE "a-service-is-down"},
    [FINDING_NO_INSTANCES] = {"no-instances", "Start that agent again, unless the service is retired. " SEE
                                              "a-service-or-an-election-has-left-with-its-agent"},
    [FINDING_NO_LEADER] = {"no-leader",
                           "Run `selkie leader --all` on the voters. " SEE "there-is-no-leader-or-there-are-two"},
    [FINDING_NO_VOTERS] = {"no-voters", "Start the voters again, unless the election is retired. " SEE
                                        "a-service-or-an-election-has-left-with-its-agent"},
    [FINDING_MEMBER_IMPAIRED] = {"member-impaired",
                                 "`journalctl -u selkie -p warning` there has the reason. " SEE "a-member-is-impaired"},
    [FINDING_INSTANCES_LOST] = {"instances-lost", "`selkie services --state lost` has the causes. A loss ends with its "
                                                  "replacement, with `selkie deregister --lost NAME`, or after a day."},
    [FINDING_INSTANCES_FAILING] = {"instances-failing", "`selkie services --state failing` has the reasons."},
    [FINDING_CHECKS_FLAP] = {"checks-flap", "`selkie monitor --last 100 log:warning` has the reasons."},
    [FINDING_LEADER_FAILS] = {"leader-fails", "`selkie monitor --last 100 log:warning` has the reason."},
    [FINDING_NO_FAILOVER] = {"no-failover", "Repair another voter, or add one. " SEE "an-election-cannot-fail-over"},
    [FINDING_QUORUM_TOO_SMALL] = {"quorum-too-small", NULL}, /* only members of version 0.15 publish it */
    [FINDING_JOB_NOT_ALLOWED] = {"job-not-allowed", "Add the right to the credentials of the job's machines, or run "
                                                    "`selkie jobs forget`. " SEE "a-right-is-missing"},
    [FINDING_JOB_REFUSED] = {"job-refused", "`selkie credentials` lists the rights. " SEE "a-right-is-missing"},
    [FINDING_JOB_FAILED] =
        {"job-failed",
         "`selkie jobs` has the machine and the exit status. This ends with the job's next successful run."},
    [FINDING_JOB_MISSED] = {"job-missed", "If that cause remains, remove it. This ends with the job's next run."},
    [FINDING_JOB_OVERDUE] =
        {"job-overdue",
         "Check the crontab and `selkie status` on the machine that `selkie owner --job "
         "NAME` prints, and compare `date` there and here. This ends with the job's next successful run."},
    [FINDING_SNAPSHOT_FAILS] = {"snapshot-fails", CHECK_FILE},
    [FINDING_STORE_FILE_FAILS] = {"store-file-fails", CHECK_FILE},
    [FINDING_REVOCATIONS_NOT_STORED] = {"revocations-not-stored", CHECK_FILE},
    [FINDING_STORE_FILE_ASIDE] = {"store-file-aside", SEE "the-stores-file-is-kept-aside"},
    [FINDING_STORE_FILE_DAMAGED] =
        {"store-file-damaged",
         "Check `selkie kv list` before the next backup, then remove the damaged copy. " SEE_FULL_DISK},
    [FINDING_STORE_LIMITS_DIFFER] = {"store-limits-differ", "Set the same `kv-size` everywhere. " SEE_LIMITS},
    [FINDING_STORE_STALLED] = {"store-stalled", "Raise its `kv-size`. " SEE_LIMITS},
    [FINDING_STORE_FULL] = {"store-full", "Remove entries, or raise `kv-size` on all agents. See docs/kv.md#limits"},
    [FINDING_STORE_WRITES_REFUSED] = {"store-writes-refused", "Remove entries, or raise `kv-size` on all agents."},
    [FINDING_STORE_LINK] = {"store-link", "Run `selkie reachability --all`. " SEE "large-packets-are-lost"},
    [FINDING_STORE_ORPHANS] = {"store-orphans", "Review `selkie kv list --orphans`. " SEE "the-store-has-orphans"},
    [FINDING_STORE_NOT_SYNCED] = {"store-not-synced", "`selkie info` has the reason. " SEE "the-store-is-not-synced"},
    [FINDING_STORE_INCOMPLETE] = {"store-incomplete", SEE "a-catch-up-was-cut-short"},
    [FINDING_STORE_DELETES_FORGOTTEN] = {"store-deletes-forgotten", SEE "a-deleted-value-has-returned"},
    [FINDING_STORE_REFUSES_RECORDS] = {"store-refuses-records",
                                       "Check the clocks. " SEE "the-store-refuses-old-records"},
    [FINDING_CATALOG_INCOMPLETE] = {"catalog-incomplete", "If that lasts, run `selkie reachability`."},
    [FINDING_ACTIONS_REFUSED] = {"actions-refused", "That member may be compromised. " SEE "a-right-is-missing"},
    [FINDING_HANDLERS_TOO_SLOW] = {"handlers-too-slow", SEE "a-handler-fails-or-is-too-slow"},
    [FINDING_HANDLERS_FAIL] = {"handlers-fail", "`selkie monitor --last 100 log:warning` has more. " SEE
                                                "a-handler-fails-or-is-too-slow"},
    [FINDING_KEY_FILE_DIFFERS] =
        {"key-file-differs",
         "Run `selkie reload` if the change is intended. Otherwise copy the key file of another member."},
    [FINDING_RELOAD_FAILED] = {"reload-failed", "Run `selkie reload` for the reason, and again after the correction."},
    [FINDING_MEMBER_PROBLEM] = {"member-problem", "Run `selkie status` there."},
    [FINDING_DUPLICATE_NAMES] = {"duplicate-names", "`selkie members` lists them. " SEE "two-members-have-one-name"},
    [FINDING_MEMBERS_FLAP] = {"members-flap", "Check their load and their network. " SEE "members-are-flapping"},
    [FINDING_EVENTS_SLOW] = {"events-slow", "Check `selkie rtt` and the load on the machines."},
    [FINDING_SEED_SILENT] = {"seed-silent", "Start its agent, or remove it from `join`. " SEE "an-agent-does-not-join"},
    [FINDING_MEMBER_SUSPECT] = {"member-suspect", "If that recurs, run `selkie reachability --all`."},
    [FINDING_MISSING_ACKS] = {"missing-acks", "If that lasts, run `selkie reachability`."},
    [FINDING_CLOCK_SKEW] = {"clock-skew",
                            "Compare `date` on the machines. " SEE "a-write-has-no-effect-or-a-ttl-is-wrong"},
    [FINDING_MAINTENANCE] = {"maintenance", "`selkie undrain --all` there ends it."},
    [FINDING_DRAINING] = {"draining", "`selkie undrain` there ends it."},
    [FINDING_DEFINITIONS_SKIPPED] = {"definitions-skipped", "The log has the reasons. See docs/from-consul.md"},
    [FINDING_KEY_TRUSTED] = {"key-trusted", "See docs/credentials.md#migrate-from-a-shared-key"},
    [FINDING_MEMBER_REVOKED] = {"member-revoked", "`selkie credentials` lists the revocations."},
    [FINDING_ERRORS_LOGGED] = {"errors-logged", "`selkie monitor --last 100 log:error` shows them."},
};

/* The kinds that other members cannot see for themselves, by their code in member data (P31.60). The codes are a
 * format: append new ones, and never reuse one. */
static const enum finding_kind local_kinds[] = {
    [1] = FINDING_DISK_FULL,
    [2] = FINDING_CHECKS_CANNOT_RUN,
    [3] = FINDING_PEERS_REFUSED,
    [4] = FINDING_FOREIGN_PACKETS,
    [5] = FINDING_DUPLICATE_ADDRESS,
    [6] = FINDING_INDIRECT_PROBES,
    [7] = FINDING_UNSUPERVISED,
    [8] = FINDING_CHECKS_FLAP,
    [9] = FINDING_LEADER_FAILS,
    [10] = FINDING_SNAPSHOT_FAILS,
    [11] = FINDING_STORE_FILE_FAILS,
    [12] = FINDING_REVOCATIONS_NOT_STORED,
    [13] = FINDING_STORE_FILE_ASIDE,
    [14] = FINDING_STORE_FILE_DAMAGED,
    [15] = FINDING_STORE_LIMITS_DIFFER,
    [16] = FINDING_STORE_STALLED,
    [17] = FINDING_STORE_LINK,
    [18] = FINDING_STORE_NOT_SYNCED,
    [19] = FINDING_STORE_INCOMPLETE,
    [20] = FINDING_STORE_DELETES_FORGOTTEN,
    [21] = FINDING_STORE_REFUSES_RECORDS,
    [22] = FINDING_CATALOG_INCOMPLETE,
    [23] = FINDING_ACTIONS_REFUSED,
    [24] = FINDING_HANDLERS_TOO_SLOW,
    [25] = FINDING_HANDLERS_FAIL,
    [26] = FINDING_RELOAD_FAILED,
    [27] = FINDING_SEED_SILENT,
    [28] = FINDING_QUORUM_TOO_SMALL,
};

enum { CODE_COUNT = sizeof local_kinds / sizeof *local_kinds };

void findings_add(struct findings *findings, enum finding_kind kind, enum severity severity, const char *format, ...) {
    if (findings_have(findings, kind)) {
        return;
    }
    char text[TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    findings->items[kind] = (struct finding){.severity = severity, .text = printable_copy(text)};
}

void findings_set_brief(struct findings *findings, enum finding_kind kind, const char *format, ...) {
    char text[TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    free(findings->items[kind].brief);
    findings->items[kind].brief = printable_copy(text);
}

void findings_set_advice(struct findings *findings, enum finding_kind kind, const char *advice) {
    free(findings->items[kind].advice);
    findings->items[kind].advice = printable_copy(advice);
}

bool findings_have(const struct findings *findings, enum finding_kind kind) {
    return findings->items[kind].text != NULL;
}

static bool is_problem(const struct finding *finding) {
    return finding->severity >= SEVERITY_WARNING;
}

bool findings_have_problem(const struct findings *findings) {
    for (size_t kind = 0; kind < FINDING_KINDS; kind++) {
        if (is_problem(&findings->items[kind])) {
            return true;
        }
    }
    return false;
}

enum rank { PRESENT_PROBLEM, PAST_PROBLEM, NO_PROBLEM };

static enum rank rank_of(const struct finding *finding) {
    if (!is_problem(finding)) {
        return NO_PROBLEM;
    }
    return finding->is_past ? PAST_PROBLEM : PRESENT_PROBLEM;
}

static bool is_listed_before(const struct findings *findings, enum finding_kind kind, enum finding_kind other) {
    const enum rank rank = rank_of(&findings->items[kind]), other_rank = rank_of(&findings->items[other]);
    return rank != other_rank ? rank < other_rank : kind < other;
}

uint8_t findings_local_code(const struct findings *findings) {
    unsigned first = 0;
    for (unsigned code = 1; code < CODE_COUNT; code++) {
        if (!is_problem(&findings->items[local_kinds[code]])) {
            continue;
        }
        if (first == 0 || is_listed_before(findings, local_kinds[code], local_kinds[first])) {
            first = code;
        }
    }
    return (uint8_t)first;
}

const char *findings_name_of_code(uint8_t code) {
    return code != 0 && code < CODE_COUNT ? kinds[local_kinds[code]].name : "unknown";
}

static json_t *describe_advice(const char *own_advice, const char *advice) {
    if (advice == NULL) {
        return json_null();
    }
    char *located = manual_locate(advice);
    char joined[2 * TEXT_SIZE];
    if (own_advice != nullptr) {
        snprintf(joined, sizeof joined, "%s %s", own_advice, located);
    }
    json_t *text = json_text(own_advice != nullptr ? joined : located);
    free(located);
    return text;
}

const char *severity_name(enum severity severity) {
    static const char *const names[] = {"ok", "notice", "warning", "critical"};
    return names[severity];
}

static void list_findings(json_t *list, const struct findings *findings, enum rank rank) {
    for (size_t kind = 0; kind < FINDING_KINDS; kind++) {
        const struct finding *finding = &findings->items[kind];
        if (finding->text == NULL || rank_of(finding) != rank) {
            continue;
        }
        json_t *object = json_object();
        json_put(object, "kind", json_string(kinds[kind].name));
        json_put(object, "severity", json_string(severity_name(finding->severity)));
        json_put(object, "text", json_text(finding->text));
        json_put(object, "advice", describe_advice(finding->advice, kinds[kind].advice));
        json_put(object, "brief", json_text_or_null(finding->brief));
        json_append(list, object);
    }
}

json_t *findings_list(const struct findings *findings) {
    json_t *list = json_array();
    list_findings(list, findings, PRESENT_PROBLEM);
    list_findings(list, findings, PAST_PROBLEM);
    list_findings(list, findings, NO_PROBLEM);
    return list;
}

json_t *findings_describe(const struct findings *findings) {
    json_t *object = json_object();
    json_put(object, "healthy", json_boolean(!findings_have_problem(findings)));
    json_put(object, "findings", findings_list(findings));
    return object;
}

void findings_free(struct findings *findings) {
    for (size_t kind = 0; kind < FINDING_KINDS; kind++) {
        struct finding *finding = &findings->items[kind];
        if (finding->text != NULL || finding->brief != NULL) { /* an idle agent frees empty findings all day */
            free(finding->text);
            free(finding->brief);
            free(finding->advice);
            *finding = (struct finding){0};
        }
    }
}
