/* Keeps the other users of this machine out of a cluster without a key. Unless the network is declared trusted, a node
 * exchanges plaintext only with the sockets of its own user and of root.
 *
 * Both directions are checked. A node keeps sending to a member that has failed, and another user may have bound that
 * member's port since. Where the system cannot tell who owns a socket, all users are admitted: refusing all would keep
 * out the node's own user too. */
#ifndef SELKIE_UV_LOCAL_USERS_H
#define SELKIE_UV_LOCAL_USERS_H

#include "selkie/inet.h"

struct selkie_uv_inner;

enum { LOCAL_PEERS_MAX = 128 };

struct local_peer {
    struct selkie_inet address;
    uint32_t user; /* who owned the socket */
    bool is_admitted;
    uint64_t asked_us; /* when the system last had a socket there */
};

enum local_users_state { LOCAL_USERS_ADMIT_ALL, LOCAL_USERS_CLOSED, LOCAL_USERS_OPEN };

struct local_users {
    enum local_users_state state;
    int lookup;        /* while the state is OPEN: for socket_find_owner */
    uint32_t own_user; /* of the node's socket */
    uint64_t quiet_until_us;
    size_t peer_count;
    struct local_peer peers[LOCAL_PEERS_MAX];
};

void local_users_init(struct local_users *users, bool is_network_trusted);

/* Prepares the checks if the node accepts plaintext, so that a later lack of files cannot turn them off. Otherwise the
 * first plaintext datagram does that. */
void local_users_start(struct selkie_uv_inner *inner);

void local_users_close(struct local_users *users);

/* These and local_users_start may log, and the log callback may close the handle. They then return false. */
bool local_users_may_send(struct selkie_uv_inner *inner, const struct selkie_inet *to, const void *bytes, size_t size);
bool local_users_may_receive(struct selkie_uv_inner *inner, const struct selkie_inet *from, const void *bytes,
                             size_t size);

#endif
