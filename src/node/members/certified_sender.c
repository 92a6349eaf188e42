#include "node/members/certified_sender.h"

#include <stdio.h>
#include <string.h>

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/members/signed_data.h"

/* Returns the name under which the host sees a sender. That is the name of the member at the claimed address, if that
 * member's data is signed under the same certified name. Otherwise the address may be forged, and this returns the
 * certified name. */
static const char *member_name_of(const selkie_node *node, const struct certificate *certificate,
                                  const struct selkie_inet *address) {
    struct signed_data data;
    if (selkie_inet_same_address(address, node_self(node))) {
        const bool is_our_certified_name =
            trust_own(node) != NULL && strcmp(trust_own(node)->name, certificate->name) == 0;
        return is_our_certified_name ? tags_own_name(node) : certificate->name;
    }
    const bool has_same_certified_name =
        signed_data_find(node, address, &data) && strcmp(data.certificate.name, certificate->name) == 0;
    return has_same_certified_name ? data.name : certificate->name;
}

struct certified_sender certified_sender_of(const selkie_node *node, const struct certificate *certificate,
                                            const struct selkie_inet *address) {
    struct certified_sender sender = {0};
    if (certificate != NULL) {
        sender.authority = certificate->authority;
        sender.serial = certificate->serial;
        snprintf(sender.certificate_name, sizeof sender.certificate_name, "%s", certificate->name);
        snprintf(sender.name, sizeof sender.name, "%s", member_name_of(node, certificate, address));
    }
    return sender;
}

const char *certified_sender_name(const struct certified_sender *sender) {
    return sender->name[0] != '\0' ? sender->name : NULL;
}

bool certified_sender_is_revoked(const selkie_node *node, const struct certified_sender *sender) {
    const struct certificate certificate = {
        .authority = sender->authority, .serial = sender->serial, .name = sender->certificate_name};
    const enum validity validity = sender->name[0] != '\0' ? trust_recheck(node, &certificate) : CERTIFICATE_VALID;
    return validity == CERTIFICATE_REVOKED || (validity == CERTIFICATE_UNTRUSTED && !trust_accepts_unsigned(node));
}

uint64_t certified_name_hash(const char *name) {
    return name != NULL ? codec_hash(0, name, strlen(name)) | 1 : 0;
}

/* A sender with a certificate must have the certified name of the member that we asked (P42.21). A sender without one
 * has no name to compare, and passes. `name_hash` is 0 if the member had no certificate when we asked it. */
bool certified_sender_was_asked(const selkie_node *node, const struct certified_sender *sender, uint64_t name_hash) {
    if (certified_sender_name(sender) == NULL) {
        return true;
    }
    if (name_hash == 0) {
        /* While a shared key is in use, the member may have got its first certificate since we asked it. */
        return trust_accepts_unsigned(node);
    }
    return name_hash == certified_name_hash(sender->certificate_name);
}

bool is_from_other_peer(const selkie_node *node, const struct selkie_inet *address) {
    return node->peer != NULL && !selkie_inet_same_address(&node->peer->address, address);
}
