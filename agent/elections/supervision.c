#include "agent/elections/supervision.h"

#include "base/panic.h"

#define SILENCE_US SELKIE_S(2) /* after which a supervisor counts as disconnected */

bool supervision_is_connected(const struct supervision *supervision, uint64_t now) {
    return now < supervision->connected_until;
}

bool supervision_has_grant(const struct supervision *supervision, uint64_t now) {
    return now < supervision->granted_until;
}

bool supervision_receive(struct supervision *supervision, const struct supervisor_report *report, uint64_t now) {
    if (report->supervisor != supervision->supervisor &&
        (supervision_is_connected(supervision, now) || supervision_has_grant(supervision, now))) {
        return false;
    }
    supervision->supervisor = report->supervisor;
    supervision->connected_until = report->is_exiting ? 0 : now + SILENCE_US;
    if (report->term == 0) {
        supervision->granted_until = 0;
    }
    return true;
}

bool supervision_grant(struct supervision *supervision, const struct supervisor_report *report,
                       const struct selkie_node_election *election, uint64_t now) {
    bool may_run = report->term == 0 ? !election->must_stop : report->term == election->term;
    if (!election->is_self || election->quorum == 0 || !may_run || report->is_exiting) {
        return false;
    }
    SELKIE_ASSERT(report->supervisor == supervision->supervisor);
    uint64_t until = now + election->lease_us;
    supervision->granted_until = until > supervision->granted_until ? until : supervision->granted_until;
    return true;
}
