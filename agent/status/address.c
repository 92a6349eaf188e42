#include "agent/status/address.h"

#include "agent/base/own_member.h"
#include "agent/runtime/agent_state.h"

static void report_missing_address(const char *advertise, const char *warning, struct findings *findings) {
    if (warning != NULL) {
        findings_add(findings, FINDING_ADDRESS, SEVERITY_CRITICAL, "This agent waits for an address: %s.", warning);
    } else if (advertise[0] == '\0' || advertise[0] == ':') {
        findings_add(findings, FINDING_ADDRESS, SEVERITY_CRITICAL,
                     "This agent waits for the network: no interface has an address that others can reach.");
    } else {
        findings_add(findings, FINDING_ADDRESS, SEVERITY_CRITICAL,
                     "This agent waits for an address: none of this machine matches `advertise %s`.", advertise);
    }
}

static bool has_broken_paths(const struct findings *findings) {
    return findings_have(findings, FINDING_PARTITION) || findings_have(findings, FINDING_MEMBER_FAILED) ||
           findings_have(findings, FINDING_JOIN_FAILS) || findings_have(findings, FINDING_INDIRECT_PROBES) ||
           findings_have(findings, FINDING_STORE_LINK);
}

void status_report_address(const struct agent *agent, struct findings *findings) {
    const struct selkie_node_member self = own_member(agent->member.node);
    const char *warning = selkie_uv_address_warning(&agent->member);
    if (selkie_inet_is_placeholder(&self.address)) {
        report_missing_address(agent->options.advertise, warning, findings);
    } else if (warning != NULL) {
        findings_add(findings, FINDING_ADDRESS, has_broken_paths(findings) ? SEVERITY_WARNING : SEVERITY_NOTICE,
                     "Other members may be unable to reach this agent: %s.", warning);
    }
}
