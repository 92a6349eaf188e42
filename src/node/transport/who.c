#include "node/transport/who.h"

#include <string.h>

#include "base/minmax.h"
#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/transport/envelope.h"

enum { WHO_PADS_REPLY = 1, ME_V6 = 1, TOKEN_AT = 2, ME_MAX = TOKEN_AT + 8 + 24, PACKET_MAX = ME_MAX + 1 + 24 };

void who_ask(selkie_node *node, const struct selkie_inet *to, uint64_t token, const struct selkie_inet *absent) {
    unsigned char who[PACKET_MAX] = {0}; /* P31.7: as large as any reply: no amplification */
    struct selkie_writer writer = {who, sizeof who, false};
    selkie_put_u8(&writer, PAYLOAD_WHO);
    selkie_put_u8(&writer, 0);
    selkie_put_u64(&writer, token);
    if (absent != NULL) {
        codec_put_marked_identity(&writer, absent);
    }
    envelope_send(node, to, who, absent != NULL ? PACKET_MAX : ME_MAX);
}

void who_ask_full_size(selkie_node *node, const struct selkie_inet *to, uint64_t token, bool pads_reply) {
    unsigned char who[PAYLOAD_MAX] = {PAYLOAD_WHO, pads_reply ? WHO_PADS_REPLY : 0};
    selkie_put_u64(&(struct selkie_writer){who + TOKEN_AT, sizeof token, false}, token);
    envelope_send(node, to, who, node->max_payload_size);
}

/* P31.8: if the member that the request names has left, writes its identity, which is newer if it restarted before
 * leaving. */
static void put_left(const selkie_node *node, struct selkie_writer *writer, struct selkie_reader *request) {
    struct selkie_inet absent;
    struct selkie_member member;
    if (!codec_get_marked_identity(request, &absent) || !selkie_find(node->engine, &absent, &member) ||
        member.state != SELKIE_DOWN || !(member.flags & SELKIE_LEFT)) {
        return;
    }
    memcpy(&absent, member.identity, sizeof absent);
    codec_put_marked_identity(writer, &absent);
}

void who_receive_request(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload, size_t size) {
    struct selkie_reader reader = {payload, size, false};
    unsigned char head[TOKEN_AT], me[PAYLOAD_MAX] = {0};
    struct selkie_writer writer = {me, sizeof me, false};
    uint64_t token;
    if (!selkie_get(&reader, head, sizeof head) || !selkie_get_u64(&reader, &token) || node_is_leaving(node) ||
        selkie_inet_is_placeholder(node_self(node))) {
        return;
    }
    selkie_put_u8(&writer, PAYLOAD_ME);
    selkie_put_u8(&writer, selkie_inet_is_v4(node_self(node)) ? 0 : ME_V6);
    selkie_put_u64(&writer, token);
    codec_put_identity(&writer, node_self(node));
    put_left(node, &writer, &reader);
    const size_t padded_size = head[1] & WHO_PADS_REPLY ? min_size(size, node->max_payload_size) : 0; /* P31.7 */
    envelope_send(node, from, me, max_size(sizeof me - writer.left, padded_size));
}

bool who_read(struct who_answer *answer, const void *payload, size_t size) {
    struct selkie_reader reader = {payload, size, false};
    unsigned char head[TOKEN_AT];
    if (!selkie_get(&reader, head, sizeof head) || !selkie_get_u64(&reader, &answer->token) ||
        !codec_get_identity(&reader, &answer->member, (head[1] & ME_V6) != 0)) {
        return false;
    }
    answer->has_left = codec_get_marked_identity(&reader, &answer->left);
    return selkie_inet_member_validate(&answer->member) == NULL;
}

/* ---- selkie_node_ping ---- */

#define PING_TIMEOUT SELKIE_S(60) /* later replies are ignored */

/* The token is the send time, masked with a secret, so a ping needs no state. A full-size ping has the complement. */
int who_ping(selkie_node *node, const struct selkie_inet *address, bool is_full_size) {
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    if (selkie_inet_member_validate(address) != NULL) {
        return SELKIE_NODE_E_INVALID;
    }
    const uint64_t token = node->now ^ node->ping_secret;
    if (is_full_size) {
        who_ask_full_size(node, address, ~token, true);
    } else {
        who_ask(node, address, token, NULL);
    }
    return 0;
}

static bool is_recent_ping(const selkie_node *node, uint64_t token) {
    const uint64_t sent_at = token ^ node->ping_secret;
    return sent_at <= node->now && node->now - sent_at <= PING_TIMEOUT;
}

void who_receive_ping_reply(selkie_node *node, uint64_t token, const struct selkie_inet *member) {
    uint64_t rtt_us = node->now - (token ^ node->ping_secret);
    if (is_recent_ping(node, token) && node->host.ping_reply != NULL) {
        node->host.ping_reply(node->host.ctx, member, rtt_us);
    } else if (is_recent_ping(node, ~token) && node->host.full_size_reply != NULL) {
        node->host.full_size_reply(node->host.ctx, member);
    }
}
