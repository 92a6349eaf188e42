/* Gossip of new revocations. It is fast but incomplete: compare.c repairs what it misses.
 *
 * In each round, the revocations that are new to us go to a few random members in one *batch*, which is one payload.
 * The *announcement* is the batch from selkie_node_revoke, which goes to every member, a few in each round. Revocations
 * are numbered on arrival: `added` is the latest number, and `gossiped` is the number up to which gossip is done. */
#include "node/core/state.h"
#include "node/members/members.h"
#include "node/revocations/revocations.h"

#define ROUND_INTERVAL SELKIE_MS(50)

enum {
    FAN_OUT = 5,
    ANNOUNCED_PER_ROUND = 10, /* each may need a handshake, and probes need handshakes too */
    DOWN_BURST = 10           /* members that are down get the announcement so many at once, and then one per round */
};

/* Appends the authority's ID and the revocation. Returns false, and leaves the batch as it was, if they do not fit. */
bool revocation_batch_add(const selkie_node *node, struct revocation_batch *batch, const struct authority *authority,
                          const struct held_revocation *held) {
    struct selkie_writer writer = {batch->payload + batch->size, node->max_payload_size - batch->size, false};
    if (batch->size == 0) {
        selkie_put_u8(&writer, PAYLOAD_REVOCATIONS);
    }
    selkie_put_u64(&writer, authority->id);
    selkie_put(&writer, held->revocation.bytes, held->revocation.size);
    if (!writer.failed) {
        batch->size = (size_t)(writer.next - batch->payload);
    }
    return !writer.failed;
}

/* ---- Sending ---- */

/* If the announcement is full, it starts again with this revocation: of many, only the last ones are announced. */
void revocations_announce(selkie_node *node, const struct authority *authority, const struct held_revocation *held) {
    struct revocations *revocations = &node->revocations;
    if (!revocation_batch_add(node, &revocations->announcement, authority, held)) {
        revocations->announcement.size = 0;
        (void)revocation_batch_add(node, &revocations->announcement, authority, held);
    }
    revocations->audience = AUDIENCE_ACTIVE;
    revocations->announced = (struct selkie_cursor){0};
}

static enum audience audience_of(const selkie_node *node, const struct selkie_member *member) {
    if (member->state != SELKIE_DOWN) {
        return AUDIENCE_ACTIVE;
    }
    return member_is_long_down(node, member) ? AUDIENCE_LONG_DOWN : AUDIENCE_RECENTLY_DOWN;
}

/* Finds the next member of the current audience. Returns false at its end. */
static bool next_in_audience(selkie_node *node, struct selkie_member *member) {
    while (selkie_next(node->engine, &node->revocations.announced, member)) {
        if (audience_of(node, member) == node->revocations.audience) {
            return true;
        }
    }
    return false;
}

/* Moves on to the next audience, and empties the announcement after the last. */
static void end_audience(struct revocations *revocations) {
    revocations->announced = (struct selkie_cursor){0};
    if (revocations->audience == AUDIENCE_LONG_DOWN) {
        revocations->announcement.size = 0;
    } else {
        revocations->audience++;
    }
}

/* Sends the announcement to the next few members. P42.2: members that are Down get it too, because the revoked member
 * may have falsely declared them failed or left. But a datagram for a machine that is gone stays in the socket's send
 * buffer until ARP gives up, and a full buffer drops our probes. So those datagrams are paced. */
static void announce_to_next_members(selkie_node *node) {
    struct revocations *revocations = &node->revocations;
    struct selkie_member member;
    for (unsigned sent = 0; sent < ANNOUNCED_PER_ROUND && revocations->announcement.size > 0;) {
        const bool is_paced = revocations->audience != AUDIENCE_ACTIVE;
        if (is_paced && revocations->paced_until >= node->now + DOWN_BURST * ROUND_INTERVAL) {
            return;
        }
        if (!next_in_audience(node, &member)) {
            end_audience(revocations);
            continue;
        }
        const struct selkie_inet to = node_identity_of(&member);
        envelope_send(node, &to, revocations->announcement.payload, revocations->announcement.size);
        sent++;
        if (is_paced) {
            revocations->paced_until = max_u64(revocations->paced_until, node->now) + ROUND_INTERVAL;
        }
    }
}

/* Adds the revocations that have not been gossiped yet, until the batch is full. */
static void add_new_to_batch(const selkie_node *node, struct revocation_batch *batch) {
    for (uint32_t i = 0; i < node->trust->authority_count; i++) {
        const struct authority *authority = &node->trust->authorities[i];
        for (uint32_t left = authority->revocations.count; left > 0; left--) {
            const struct held_revocation *held = authority->revocations.items[left - 1];
            const bool is_new = held->number > node->revocations.gossiped;
            if (is_new && !revocation_batch_add(node, batch, authority, held)) {
                return;
            }
        }
    }
}

/* Sends the revocations that we have not gossiped yet to a few random members. P42.1: each member gets one datagram at
 * most. A new member learns all revocations at once, and would otherwise flood members that already have them. */
static void gossip_new_revocations(selkie_node *node) {
    struct revocation_batch batch = {.size = 0};
    struct selkie_inet to;
    add_new_to_batch(node, &batch);
    if (batch.size == 0) {
        return;
    }
    for (unsigned i = 0; i < FAN_OUT && node_pick_active(node, &to); i++) {
        envelope_send(node, &to, batch.payload, batch.size);
    }
}

static bool has_gossip(const struct revocations *revocations) {
    return revocations->gossiped != revocations->added || revocations->announcement.size > 0;
}

/* A round gossips the new revocations, and sends the announcement to further members. New revocations that do not fit
 * into the round's datagram are never gossiped: we leave them to repair (compare.c). */
void revocations_gossip(selkie_node *node) {
    struct revocations *revocations = &node->revocations;
    if (node->trust == NULL) {
        return;
    }
    if (has_gossip(revocations) && node->now >= revocations->round_after) {
        revocations->round_after = node->now + ROUND_INTERVAL;
        if (revocations->gossiped != revocations->added) {
            gossip_new_revocations(node);
            revocations->gossiped = revocations->added;
        }
        announce_to_next_members(node);
    }
    if (has_gossip(revocations)) {
        node_lower_deadline(node, DEADLINE_REVOCATIONS, revocations->round_after);
    }
}

/* ---- Receiving ---- */

/* Adds the revocations of a batch, except those of authorities that we do not trust. The sender does not matter,
 * because the authority has signed each revocation. */
void revocations_receive(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload, size_t size) {
    struct selkie_reader reader = {payload + 1, size - 1, false};
    struct revocation revocation;
    uint64_t id;
    while (selkie_get_u64(&reader, &id) && revocation_read(&reader, &revocation)) {
        struct authority *authority = trust_find_authority(node, id);
        const int added = authority != NULL ? trust_add_revocation(node, authority, &revocation) : 0;
        const bool is_forged = added == SELKIE_NODE_E_BAD_CREDENTIAL;
        if (added < 0) {
            problem_report(node, PROBLEM_REVOCATION, from,
                           is_forged ? "its signature is not valid" : selkie_node_strerror(added));
        }
        if (is_forged) { /* so a forged payload costs one verification */
            return;
        }
    }
}
