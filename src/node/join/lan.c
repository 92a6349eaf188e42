#include "node/join/lan.h"

#include <string.h>

#include "node/core/state.h"
#include "node/transport/handshake.h"

/* What a question says. Other bits are ignored. */
enum { HAS_OTHERS = 1 };

/* The members that are nearest to the one that asks answer, and about as many others. All their bytes fit into a question
 * of 500, the least size of datagrams. */
enum { NEAREST = 3, OTHERS = 3 };

#define HEARD_FOR SELKIE_S(1)
#define NEAREST_ANSWER 20u /* questions in that time, because each takes a look at all members */

/* ---- Asking ---- */

const char *lan_ask(selkie_node *node) {
    struct lan *lan = &node->seeds.lan;
    unsigned char question[PAYLOAD_MAX] = {0}, datagram[DATAGRAM_MAX];
    size_t size = node->payload_most + SEALED_OVERHEAD;
    struct nonce nonce = sent_next_nonce(node);
    question[0] = selkie_active_count(node->engine) > 0 ? HAS_OTHERS : 0;
    lan->questions[lan->asked++ % LAN_QUESTIONS] = nonce.counter;
    lan->session = nonce.session;
    lan->answers = 0;
    keys_seal_for_all(&node->keys, datagram, &nonce, question, node->payload_most);
    node->stats.datagrams_sent++;
    node->stats.bytes_sent += size;
    int error = node->host.search(node->host.ctx, datagram, size);
    return error == 0 ? NULL
           : selkie_inet_is_loopback(node_self(node))
               ? "this node has a loopback address, which other machines cannot reach"
               : strerror(error);
}

void lan_note_answer(selkie_node *node, const struct opened *opened) {
    struct lan *lan = &node->seeds.lan;
    uint64_t missed = handshake_missed(node, opened);
    const struct session *sender = missed != 0 ? sessions_find(&node->sessions, opened->nonce.session) : NULL;
    bool is_old = lan->session != node->sent.session || (sender != NULL && session_has(sender, opened->nonce.counter));
    for (unsigned i = 0; i < LAN_QUESTIONS && missed != 0 && !is_old; i++) {
        if (lan->questions[i] == missed && lan->answers < LAN_ANSWERS) {
            lan->answered[lan->answers++] = opened->nonce.session;
            return;
        }
    }
}

bool lan_has_met(selkie_node *node, const struct selkie_inet *from, const struct opened *opened) {
    struct lan *lan = &node->seeds.lan;
    for (uint32_t i = 0; i < lan->answers; i++) {
        const struct session *there = sessions_at(&node->sessions, from);
        if (lan->answered[i] == opened->nonce.session && there != NULL && there->id == opened->nonce.session) {
            lan->answered[i] = 0;
            return true;
        }
    }
    return false;
}

/* ---- Answering ---- */

/* Members of one cluster ask to find others. But one that is alone may have restarted, and all still know it. */
static bool is_for_others(const selkie_node *node, const struct selkie_inet *from, const struct opened *question) {
    struct selkie_member member;
    return question->nonce.session == node->sent.session ||
           ((question->payload[0] & HAS_OTHERS) != 0 && selkie_find(node->engine, from, &member) &&
            member.state != SELKIE_DOWN);
}

/* Returns how many nodes may hear the question. When many start at once, none knows the others, but hears them ask. */
static uint32_t count_hearers(selkie_node *node) {
    struct lan *lan = &node->seeds.lan;
    uint32_t active = selkie_active_count(node->engine) + 1;
    if (node->now - lan->heard_since > HEARD_FOR) {
        lan->heard_since = node->now;
        lan->heard = 0;
    }
    lan->heard++;
    return lan->heard > active ? lan->heard : active;
}

static int compare_distance(const struct selkie_inet *to, const struct selkie_inet *a, const struct selkie_inet *b) {
    int difference = 0;
    for (size_t i = 0; i < sizeof to->ip && difference == 0; i++) {
        difference = (a->ip[i] ^ to->ip[i]) - (b->ip[i] ^ to->ip[i]);
    }
    return difference != 0 ? difference : memcmp(a->port, b->port, sizeof a->port);
}

/* Addresses of one network begin alike. So these members hear the question even if most of the cluster is elsewhere. */
static bool is_near(const selkie_node *node, const struct selkie_inet *from) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    unsigned nearer = 0;
    while (nearer < NEAREST && selkie_next(node->engine, &cursor, &member)) {
        nearer += member.state != SELKIE_DOWN && compare_distance(from, member.identity, node_self(node)) < 0;
    }
    return nearer < NEAREST;
}

void lan_receive(selkie_node *node, const struct selkie_inet *from, const struct opened *question) {
    uint64_t random;
    if (!node->seeds.lan.is_on || node_is_leaving(node) || selkie_inet_is_placeholder(node_self(node)) ||
        is_for_others(node, from, question)) {
        return;
    }
    uint32_t hearers = count_hearers(node), known = selkie_active_count(node->engine) + 1;
    node_random(node, &random, sizeof random);
    if (random % hearers < OTHERS ||
        (hearers == known && node->seeds.lan.heard <= NEAREST_ANSWER && is_near(node, from))) {
        handshake_challenge(node, from, question);
    }
}
