#include "node/join/source_check.h"

#include <stdio.h>
#include <string.h>

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/transport/data_push.h"

#define DISPUTE_INTERVAL_US SELKIE_S(1)

enum { DATA_ASKS_MAX = 16 };

void source_check_ask_for_new_data(selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    struct signed_data data;
    for (unsigned asks = 0; asks < DATA_ASKS_MAX && selkie_next(node->engine, &cursor, &member);) {
        const struct selkie_inet identity = node_identity_of(&member);
        if (signed_data_find(node, &identity, &data) && data.is_in_grace) {
            data_push_held(node, &member, data.version);
            asks++;
        }
    }
}

/* The *peer* is the sender of the current packet, and claims to be this member. Returns false if our data of the member
 * has another certified name than the peer has (P41.6). Then either the peer impersonates the member, or the peer is
 * the real member, and somebody else has signed data for its identity. So we send the peer that data, at most once a
 * second. If the peer is the real member, it then takes a new identity. */
static bool has_name_of_peer(selkie_node *node, const struct selkie_member *member) {
    const char *name = signed_data_certified_name(node, member);
    const struct selkie_inet identity = node_identity_of(member);
    struct signed_data data;
    if (name == NULL || strcmp(name, node->peer->certificate.name) == 0) {
        return true;
    }
    char details[2 * CERTIFIED_NAME_MAX + 48];
    snprintf(details, sizeof details, "%s sent a packet with the identity of %s", node->peer->certificate.name, name);
    problem_report(node, PROBLEM_UNAUTHENTIC, NULL, details);
    if (node->now >= node->peer->dispute_after && signed_data_find(node, &identity, &data)) {
        node->peer->dispute_after = node->now + DISPUTE_INTERVAL_US;
        data_push_held(node, member, data.version);
    }
    return false;
}

/* P41.7: forgets a failed member whose generation is so high that no later process can exceed it. The member would
 * otherwise block its address for as long as we remember it. */
static void forget_if_implausible(selkie_node *node, const struct selkie_member *member) {
    const struct selkie_inet identity = node_identity_of(member);
    if (member->state == SELKIE_DOWN && !signed_data_can_outbid(node, &identity)) {
        node_check(node, selkie_forget(node->engine, &identity));
    }
}

/* The *source* is the identity that a packet of the engine claims, and `origin` is the address that it came from. Other
 * payloads claim no identity, and always pass. */
bool source_check_admit(selkie_node *node, const struct selkie_inet *origin, const unsigned char *payload,
                        size_t size) {
    struct selkie_inet source;
    struct selkie_member held;
    if (!codec_read_source(payload, size, &source)) {
        return true;
    }
    const bool is_known = selkie_find(node->engine, &source, &held);
    if (is_known && node_same_identity(held.identity, &source)) {
        /* A packet from an identity that is down for good passes without the check of the name, so that the engine can
         * tell the sender that it is down. */
        const bool is_final = held.state == SELKIE_DOWN && held.incarnation == UINT16_MAX;
        return is_final || trust_accepts_unsigned(node) || has_name_of_peer(node, &held);
    }
    /* A new identity. Only a packet from that identity's own address may have an implausibly high generation. */
    if (!selkie_inet_same_address(origin, &source)) {
        return signed_data_can_outbid(node, &source); /* P41.7 */
    }
    if (is_known) {
        forget_if_implausible(node, &held);
    }
    return true;
}
