/* The fallbacks of platform/tuning.h. */
#ifndef SELKIE_PLATFORM_PORTABLE_TUNING_H
#define SELKIE_PLATFORM_PORTABLE_TUNING_H

#define PLATFORM_CLOCK_WITH_SLEEP CLOCK_MONOTONIC

static inline void socket_prefer_stable_source(int socket) {
    (void)socket;
}

static inline void ipv6_report_states(void (*report)(void *context, const struct ipv6_state *state), void *context) {
    (void)report, (void)context;
}

static inline bool socket_enable_refusals(int socket) {
    (void)socket;
    return false;
}

static inline bool socket_next_refusal(int socket, struct selkie_inet *by) {
    (void)socket, (void)by;
    return false;
}

static inline bool socket_enable_batches(int socket) {
    (void)socket;
    return false;
}

static inline bool socket_send_batch(int socket, const void *bytes, size_t size, size_t datagram_size,
                                     const struct sockaddr_storage *to, socklen_t to_size) {
    (void)socket, (void)bytes, (void)size, (void)datagram_size, (void)to, (void)to_size;
    return false;
}

static inline ptrdiff_t socket_receive_batch(int socket, void *bytes, size_t size, size_t *datagram_size,
                                             struct sockaddr_storage *from, socklen_t *from_size) {
    *datagram_size = 0;
    return socket_receive(socket, bytes, size, from, from_size);
}

static inline int socket_open_owner_lookup(void) {
    errno = ENOSYS;
    return -1;
}

static inline bool socket_find_owner(int lookup, const struct selkie_inet *from, const struct selkie_inet *to,
                                     uint32_t *user) {
    (void)lookup, (void)from, (void)to;
    *user = 0;
    errno = ENOSYS;
    return false;
}

static inline uint32_t socket_current_user(void) {
    return 0;
}

#endif
