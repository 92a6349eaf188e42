/* What only Linux has. Each function has a fallback that is correct, but slower or less informed. */
#ifndef SELKIE_PLATFORM_TUNING_H
#define SELKIE_PLATFORM_TUNING_H

#include <time.h>

#include "platform/sockets.h"

/* PLATFORM_CLOCK_WITH_SLEEP is a monotonic clock that also counts while the machine sleeps. The fallback is the
 * ordinary monotonic clock, which may stand still then. */

/* Prefers a stable IPv6 source address to a temporary one (RFC 5014). */
static inline void socket_prefer_stable_source(int socket);

/* ---- The state of this machine's IPv6 addresses. The fallback reports none ---- */

struct ipv6_state {
    uint8_t ip[16];
    char interface_name[16];
    bool is_transient; /* temporary (RFC 8981) or deprecated */
    bool is_duplicate; /* another machine has it, so the system has disabled it */
};

static inline void ipv6_report_states(void (*report)(void *context, const struct ipv6_state *state), void *context);

/* ---- ICMP "port unreachable". The fallback reports none ---- */

static inline bool socket_enable_refusals(int socket);

/* Returns the next address whose machine has said that no program receives there. */
static inline bool socket_next_refusal(int socket, struct selkie_inet *by);

/* ---- Batches: datagrams of one size, of which only the last may be shorter ---- */

/* Returns true if socket_send_batch may work. From then on, only socket_receive_batch may read from the socket. */
static inline bool socket_enable_batches(int socket);

/* After a failure, send the datagrams one by one. */
static inline bool socket_send_batch(int socket, const void *bytes, size_t size, size_t datagram_size,
                                     const struct sockaddr_storage *to, socklen_t to_size);

/* Like socket_receive. *datagram_size becomes 0 for a single datagram. */
static inline ptrdiff_t socket_receive_batch(int socket, void *bytes, size_t size, size_t *datagram_size,
                                             struct sockaddr_storage *from, socklen_t *from_size);

/* ---- The users who own the UDP sockets of this network namespace ---- */

/* Returns a socket for socket_find_owner, or -1 with errno set. The fallback fails with ENOSYS. */
static inline int socket_open_owner_lookup(void);

/* Finds the owner of the socket that would receive a datagram between two local addresses. Returns false with errno set
 * if there is none. Users that our user namespace does not map all have one ID, usually 65534. */
static inline bool socket_find_owner(int lookup, const struct selkie_inet *from, const struct selkie_inet *to,
                                     uint32_t *user);

/* The user who would own a new socket of this process. */
static inline uint32_t socket_current_user(void);

#if defined(__linux__) && !defined(SELKIE_PORTABLE)
#include "platform/linux/tuning.h"
#else
#include "platform/portable/tuning.h"
#endif

#endif
