#include "agent/base/rights.h"

#include "agent/agent_state.h"
#include "agent/base/own_member.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

#define LACKS_RIGHT "the credential of this member lacks the right %s"

bool rights_require(const char *rights, const char *right, const char *subject, struct error *error) {
    char *wanted = memory_copy(right);
    memory_append(&wanted, "", subject);
    const bool is_allowed = selkie_rights_allow(rights, wanted) || error_set(error, LACKS_RIGHT, wanted);
    free(wanted);
    return is_allowed;
}

static bool has_key(const char *tag, const char *key) {
    return strncmp(tag, key, strlen(key)) == 0 && tag[strlen(key)] == '=';
}

/* The right for `port` depends on the other tags, so the node decides. */
bool rights_require_tag(const char *rights, const char *tag, struct error *error) {
    if (has_key(tag, "service")) {
        return rights_require(rights, "service:", strchr(tag, '=') + 1, error);
    }
    return has_key(tag, "weight") || has_key(tag, "port") || rights_require(rights, "tag:", tag, error);
}

const char *agent_rights(const struct agent *agent) {
    const struct selkie_credential_info *info = &agent->credential.info;
    return credential_has_certificate(info) ? info->rights : "all";
}

bool agent_is_revoked(const struct agent *agent) {
    struct selkie_credential_info info;
    return selkie_node_find_credential(agent->member.node, NULL, &info) && info.is_revoked;
}

const char *agent_revocation_header(const struct agent *agent) {
    return agent_is_revoked(agent) ? "Warning: 110 - \"the agent is revoked\"\r\n" : NULL;
}

bool agent_allows(const struct agent *agent, const char *right, const char *subject) {
    struct error ignored;
    return rights_require(agent_rights(agent), right, subject, &ignored);
}

bool agent_require(const struct agent *agent, const char *right, const char *subject, struct error *error) {
    return agent_is_revoked(agent) ? error_set(error, REVOKED_TEXT)
                                   : rights_require(agent_rights(agent), right, subject, error);
}

const char *agent_strerror(const struct agent *agent, int failed) {
    static struct error error;
    if (failed == SELKIE_NODE_E_NOT_ALLOWED) {
        error_set(&error, LACKS_RIGHT, selkie_node_missing_right(agent->member.node));
        return error.text;
    }
    return failed == SELKIE_NODE_E_REVOKED ? REVOKED_TEXT : own_member_strerror(failed);
}
