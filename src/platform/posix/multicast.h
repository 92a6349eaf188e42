/* platform/multicast.h on POSIX. */
#ifndef SELKIE_PLATFORM_POSIX_MULTICAST_H
#define SELKIE_PLATFORM_POSIX_MULTICAST_H

#include <net/if.h>
#include <string.h>
#include <sys/uio.h>

static inline bool socket_share_port(int socket) {
#ifdef __linux__ /* its SO_REUSEPORT would exclude other users */
    return socket_set_option(socket, SOL_SOCKET, SO_REUSEADDR, 1);
#else
    return socket_set_option(socket, SOL_SOCKET, SO_REUSEPORT, 1);
#endif
}

static inline unsigned interface_index(const char *name) {
    return if_nametoindex(name);
}

static inline bool socket_send_from(int socket, const void *bytes, size_t size, const struct in6_addr *source,
                                    const struct sockaddr_in6 *to) {
    const struct in6_pktinfo from = {.ipi6_addr = *source, .ipi6_ifindex = to->sin6_scope_id};
    union {
        struct cmsghdr header;
        char bytes[64]; /* CMSG_SPACE is not a constant everywhere */
    } control = {.bytes = {0}};
    struct iovec payload = {(void *)bytes, size};
    const struct msghdr message = {.msg_name = (void *)to,
                                   .msg_namelen = sizeof *to,
                                   .msg_iov = &payload,
                                   .msg_iovlen = 1,
                                   .msg_control = &control,
                                   .msg_controllen = CMSG_SPACE(sizeof from)};
    control.header.cmsg_level = IPPROTO_IPV6;
    control.header.cmsg_type = IPV6_PKTINFO;
    control.header.cmsg_len = CMSG_LEN(sizeof from);
    memcpy(CMSG_DATA(&control.header), &from, sizeof from);
    return sendmsg(socket, &message, 0) >= 0;
}

#endif
