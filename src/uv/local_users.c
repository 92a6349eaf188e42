#define _GNU_SOURCE /* for the platform layer */

#include "uv/local_users.h"

#include <inttypes.h>

#include "platform/errors.h"
#include "platform/tuning.h"
#include "selkie/codec.h"
#include "selkie/private/host.h"
#include "uv/inner.h"

/* Nothing reports that a port has changed hands, so an answer of the system is valid only for a burst of datagrams. */
#define ANSWER_LIFETIME_US SELKIE_MS(1)
#define WARNING_INTERVAL_US SELKIE_S(60)

enum { ROOT = 0 };

/* ---- Starting and stopping ---- */

void local_users_init(struct local_users *users, bool is_network_trusted) {
    users->state = is_network_trusted ? LOCAL_USERS_ADMIT_ALL : LOCAL_USERS_CLOSED;
    users->peer_count = 0;
}

/* A kernel without the module udp_diag answers that there is no socket, so ask for the node's own socket first. */
static void open_lookup(struct selkie_uv_inner *inner) {
    struct local_users *users = &inner->users;
    users->lookup = socket_open_owner_lookup();
    if (users->lookup >= 0 && socket_find_owner(users->lookup, &inner->bound, &inner->bound, &users->own_user)) {
        users->state = LOCAL_USERS_OPEN;
        return;
    }
    const int why = errno;
    if (users->lookup >= 0) {
        socket_close(users->lookup);
    }
    users->state = LOCAL_USERS_ADMIT_ALL;
    if (why != ENOSYS) { /* only Linux promises the check */
        inner_log(inner, SELKIE_LOG_WARNING,
                  "all users of this machine can join, because the system does not report who owns a socket "
                  "(sock_diag: %s): to keep them out, give the members a key",
                  uv_strerror(platform_error(why)));
    }
}

void local_users_start(struct selkie_uv_inner *inner) {
    if (inner->users.state == LOCAL_USERS_CLOSED && selkie_node_accepts_plaintext(inner->handle->node)) {
        open_lookup(inner);
    }
}

void local_users_close(struct local_users *users) {
    if (users->state == LOCAL_USERS_OPEN) {
        socket_close(users->lookup);
        users->state = LOCAL_USERS_CLOSED;
    }
}

/* ---- Peers ---- */

static struct local_peer *find_peer(struct local_users *users, const struct selkie_inet *address) {
    for (size_t i = 0; i < users->peer_count; i++) {
        if (selkie_inet_same_address(&users->peers[i].address, address)) {
            return &users->peers[i];
        }
    }
    return NULL;
}

/* Returns a free entry, or else the oldest. */
static struct local_peer *allocate_peer(struct local_users *users) {
    if (users->peer_count < LOCAL_PEERS_MAX) {
        return &users->peers[users->peer_count++];
    }
    struct local_peer *oldest = &users->peers[0];
    for (size_t i = 1; i < LOCAL_PEERS_MAX; i++) {
        if (users->peers[i].asked_us < oldest->asked_us) {
            oldest = &users->peers[i];
        }
    }
    return oldest;
}

/* Returns the current owner of an address, or NULL if no socket is bound to it. */
static const struct local_peer *ask_for_peer(struct selkie_uv_inner *inner, const struct selkie_inet *address) {
    struct local_users *users = &inner->users;
    struct local_peer *peer = find_peer(users, address);
    const uint64_t now = selkie_clock_with_sleep_us(NULL);
    uint32_t user;
    if (peer != NULL && now - peer->asked_us < ANSWER_LIFETIME_US) {
        return peer;
    }
    if (!socket_find_owner(users->lookup, &inner->bound, address, &user)) {
        return NULL;
    }
    if (peer == NULL) {
        peer = allocate_peer(users);
    }
    /* The program may have dropped its privileges since it opened its socket. */
    const bool is_admitted = user == ROOT || user == users->own_user || user == socket_current_user();
    *peer = (struct local_peer){.address = *address, .user = user, .is_admitted = is_admitted, .asked_us = now};
    return peer;
}

/* ---- Checking datagrams ---- */

static bool is_plaintext(const unsigned char *bytes, size_t size) {
    return size > 0 && bytes[0] == SELKIE_CLUSTER_MARK;
}

/* Returns false, and warns, if the peer is another user's. */
static bool admit_peer(struct selkie_uv_inner *inner, const struct local_peer *peer) {
    char address[SELKIE_INET_TEXT_SIZE];
    if (peer->is_admitted) {
        return true;
    }
    const uint64_t now = selkie_clock_with_sleep_us(NULL);
    if (now >= inner->users.quiet_until_us) {
        inner->users.quiet_until_us = now + WARNING_INTERVAL_US;
        inner_log(inner, SELKIE_LOG_WARNING,
                  "ignored %s, which belongs to another user (uid %" PRIu32 "): without a key, members must run as "
                  "the same user. Give all members the same key, which `selkie keygen` generates",
                  selkie_inet_format(&peer->address, address), peer->user);
    }
    return false;
}

bool local_users_may_send(struct selkie_uv_inner *inner, const struct selkie_inet *to, const void *bytes, size_t size) {
    if (!is_plaintext(bytes, size)) {
        return true;
    }
    if (inner->users.state == LOCAL_USERS_CLOSED && !inner->closing) {
        open_lookup(inner);
    }
    if (inner->users.state != LOCAL_USERS_OPEN) {
        return !inner->closing;
    }
    /* A datagram to a closed port is answered by ICMP, which speeds up failure detection. */
    const struct local_peer *peer = ask_for_peer(inner, to);
    return peer == NULL || admit_peer(inner, peer);
}

bool local_users_may_receive(struct selkie_uv_inner *inner, const struct selkie_inet *from, const void *bytes,
                             size_t size) {
    /* A node that refuses plaintext counts and logs such datagrams itself. */
    if (!is_plaintext(bytes, size) || !selkie_node_accepts_plaintext(inner->handle->node)) {
        return true;
    }
    local_users_start(inner);
    if (inner->users.state != LOCAL_USERS_OPEN) {
        return !inner->closing;
    }
    const struct local_peer *peer = ask_for_peer(inner, from);
    if (peer == NULL) { /* a member that exits can close its socket before we read its last datagrams */
        peer = find_peer(&inner->users, from);
    }
    return peer != NULL && admit_peer(inner, peer);
}
