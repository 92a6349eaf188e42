#include "agent/base/rights.h"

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

/* The tag `port` needs the right for any service, which the node checks. */
bool rights_require_tag(const char *rights, const char *tag, struct error *error) {
    return has_key(tag, "weight") || has_key(tag, "port") || rights_require(rights, "tag:", tag, error);
}

struct rights own_rights(const selkie_node *node) {
    struct selkie_credential_info info;
    struct rights rights = {"all"};
    if (selkie_node_find_credential(node, NULL, &info) && info.name[0] != '\0') {
        memcpy(rights.text, info.rights, sizeof rights.text);
    }
    return rights;
}

bool own_find_credential(const selkie_node *node, struct selkie_credential_info *info) {
    return selkie_node_find_credential(node, NULL, info);
}

bool own_is_revoked(const selkie_node *node) {
    struct selkie_credential_info info;
    return selkie_node_find_credential(node, NULL, &info) && info.is_revoked;
}

const char *own_revocation_header(const selkie_node *node) {
    return own_is_revoked(node) ? "Warning: 110 - \"the agent is revoked\"\r\n" : NULL;
}

bool own_rights_allow(const selkie_node *node, const char *right, const char *subject) {
    struct error ignored;
    return rights_require(own_rights(node).text, right, subject, &ignored);
}

/* Watchers need this for each change, so it spares a member without a certificate the parsing of its rights. */
bool own_has_store(const selkie_node *node) {
    const struct selkie_inet self = own_address(node);
    struct selkie_credential_info info;
    const bool has_certificate = own_find_credential(node, &info) && info.name[0] != '\0';
    return !selkie_node_kv_is_off_at(node, &self) &&
           (!has_certificate || selkie_rights_allow(info.rights, "store-read"));
}

bool own_rights_require(const selkie_node *node, const char *right, const char *subject, struct error *error) {
    return own_is_revoked(node) ? error_set(error, REVOKED_TEXT)
                                : rights_require(own_rights(node).text, right, subject, error);
}

const char *own_strerror(const selkie_node *node, int failed) {
    static struct error error;
    if (failed == SELKIE_NODE_E_NOT_ALLOWED) {
        error_set(&error, LACKS_RIGHT, selkie_node_missing_right(node));
        return error.text;
    }
    if (failed == SELKIE_NODE_E_TOO_LARGE) {
        error_set(&error, "name, tags and services take more than %s bytes together", own_data_limit_text(node));
        return error.text;
    }
    return failed == SELKIE_NODE_E_REVOKED ? REVOKED_TEXT : own_member_strerror(failed);
}
