/* platform/tuning.h on Linux. */
#ifndef SELKIE_PLATFORM_LINUX_TUNING_H
#define SELKIE_PLATFORM_LINUX_TUNING_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>

#define PLATFORM_CLOCK_WITH_SLEEP CLOCK_BOOTTIME

static inline void socket_prefer_stable_source(int socket) {
    enum { PREFER_PUBLIC_SOURCE = 2 }; /* IPV6_PREFER_SRC_PUBLIC, which glibc does not have */
    (void)socket_set_option(socket, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, PREFER_PUBLIC_SOURCE);
}

/* ---- The state of IPv6 addresses, which getifaddrs does not report ---- */

/* A line has the address, the interface's index, the prefix length, the scope and the flags, all hexadecimal, and then
 * the interface's name. */
static inline bool linux_parse_ipv6_state(const char *line, struct ipv6_state *state) {
    enum { TEMPORARY = 0x01, DAD_FAILED = 0x08, DEPRECATED = 0x20 }; /* IFA_F_* of <linux/if_addr.h> */
    char ip[2 * sizeof state->ip + 1] = "", flags_text[9];
    if (sscanf(line, "%32s %*s %*s %*s %8s %15s", ip, flags_text, state->interface_name) != 3) {
        return false;
    }
    for (size_t i = 0; i < sizeof state->ip; i++) {
        const char digits[] = {ip[2 * i], ip[2 * i + 1], '\0'};
        state->ip[i] = (uint8_t)strtoul(digits, NULL, 16);
    }
    const unsigned long flags = strtoul(flags_text, NULL, 16);
    state->is_transient = (flags & (TEMPORARY | DEPRECATED)) != 0;
    state->is_duplicate = (flags & DAD_FAILED) != 0;
    return true;
}

static inline void ipv6_report_states(void (*report)(void *context, const struct ipv6_state *state), void *context) {
    struct ipv6_state state;
    char line[128];
    FILE *in = fopen("/proc/net/if_inet6", "re");
    if (in == NULL) {
        return;
    }
    while (fgets(line, sizeof line, in) != NULL) {
        if (linux_parse_ipv6_state(line, &state)) {
            report(context, &state);
        }
    }
    (void)fclose(in);
}

/* ---- Refusals, from the socket's error queue ---- */

/* struct sock_extended_err of <linux/errqueue.h>, which not every C library comes with. The address of the machine that
 * sent the error follows it. */
struct socket_error {
    uint32_t code; /* an errno */
    uint8_t origin, type, icmp_code, padding;
    uint32_t info, data;
};

enum { FROM_ICMP = 2, FROM_ICMP6 = 3 }; /* values of `origin` */

static inline bool socket_enable_refusals(int socket) {
    bool v4 = socket_set_option(socket, IPPROTO_IP, IP_RECVERR, 1); /* IPv6 sockets have it, too */
    bool v6 = socket_set_option(socket, IPPROTO_IPV6, IPV6_RECVERR, 1);
    return v4 || v6;
}

static inline bool linux_has_ip(const struct selkie_inet *inet, const struct sockaddr *address, socklen_t size) {
    struct selkie_inet other;
    return selkie_inet_from_sockaddr(&other, address, size) && memcmp(other.ip, inet->ip, sizeof other.ip) == 0;
}

static inline bool linux_is_error(const struct cmsghdr *control) {
    return (control->cmsg_level == IPPROTO_IP && control->cmsg_type == IP_RECVERR) ||
           (control->cmsg_level == IPPROTO_IPV6 && control->cmsg_type == IPV6_RECVERR);
}

/* Returns true if the machine with this address says that no program receives there. Routers and firewalls between us
 * say the same of machines that they do not let us reach. */
static inline bool linux_is_refusal(const struct cmsghdr *control, const struct selkie_inet *by) {
    struct socket_error error;
    struct sockaddr_storage source;
    size_t size = control->cmsg_len - CMSG_LEN(0);
    if (!linux_is_error(control) || size <= sizeof error || size - sizeof error > sizeof source) {
        return false;
    }
    memcpy(&error, CMSG_DATA(control), sizeof error);
    memcpy(&source, CMSG_DATA(control) + sizeof error, size - sizeof error);
    const bool is_from_icmp = error.origin == FROM_ICMP || error.origin == FROM_ICMP6;
    return error.code == ECONNREFUSED && is_from_icmp &&
           linux_has_ip(by, (struct sockaddr *)&source, (socklen_t)(size - sizeof error));
}

/* Returns true if this entry of the error queue is a refusal. */
static inline bool linux_read_refusal(struct msghdr *message, struct selkie_inet *by) {
    struct selkie_inet receiver;
    bool has_receiver =
        selkie_inet_from_sockaddr(&receiver, (const struct sockaddr *)message->msg_name, message->msg_namelen);
    for (struct cmsghdr *at = CMSG_FIRSTHDR(message); has_receiver && at != NULL; at = CMSG_NXTHDR(message, at)) {
        if (linux_is_refusal(at, &receiver)) {
            *by = receiver;
            return true;
        }
    }
    return false;
}

static inline bool socket_next_refusal(int socket, struct selkie_inet *by) {
    union {
        struct cmsghdr aligned;
        unsigned char bytes[256];
    } control;
    struct sockaddr_storage to; /* where the refused packet went */
    unsigned char byte;
    struct iovec payload = {.iov_base = &byte, .iov_len = 1}; /* QEMU returns 0 forever without one */
    struct msghdr message;
    do {
        memset(&message, 0, sizeof message);
        message.msg_name = &to;
        message.msg_namelen = sizeof to;
        message.msg_iov = &payload;
        message.msg_iovlen = 1;
        message.msg_control = &control;
        message.msg_controllen = sizeof control;
        if (recvmsg(socket, &message, MSG_ERRQUEUE | MSG_DONTWAIT) < 0) {
            return false;
        }
    } while (!linux_read_refusal(&message, by));
    return true;
}

/* ---- Batches, by segmentation and receive offload ---- */

/* From linux/udp.h. Older C libraries lack the names, but their programs also run on newer kernels. */
enum { OPTION_UDP_SEGMENT = 103, OPTION_UDP_GRO = 104 };

union offload_control {
    struct cmsghdr header;
    unsigned char bytes[CMSG_SPACE(sizeof(int))];
};

/* Before 4.18, Linux would ignore the request to split a batch, and send it as one large datagram. */
static inline bool socket_enable_batches(int socket) {
    (void)socket_set_option(socket, IPPROTO_UDP, OPTION_UDP_GRO, 1);
    return socket_set_option(socket, IPPROTO_UDP, OPTION_UDP_SEGMENT, 0);
}

static inline struct msghdr linux_message(const struct sockaddr_storage *address, socklen_t address_size,
                                          struct iovec *payload, union offload_control *control) {
    struct msghdr message;
    memset(&message, 0, sizeof message);
    message.msg_name = (void *)address;
    message.msg_namelen = address_size;
    message.msg_iov = payload;
    message.msg_iovlen = 1;
    message.msg_control = control;
    message.msg_controllen = sizeof *control;
    return message;
}

static inline bool socket_send_batch(int socket, const void *bytes, size_t size, size_t datagram_size,
                                     const struct sockaddr_storage *to, socklen_t to_size) {
    const uint16_t segment_size = (uint16_t)datagram_size;
    struct iovec payload = {(void *)bytes, size};
    union offload_control control;
    memset(&control, 0, sizeof control);
    control.header.cmsg_len = CMSG_LEN(sizeof segment_size);
    control.header.cmsg_level = IPPROTO_UDP;
    control.header.cmsg_type = OPTION_UDP_SEGMENT;
    memcpy(CMSG_DATA(&control.header), &segment_size, sizeof segment_size);
    const struct msghdr message = linux_message(to, to_size, &payload, &control);
    return sendmsg(socket, &message, 0) >= 0;
}

static inline ptrdiff_t socket_receive_batch(int socket, void *bytes, size_t size, size_t *datagram_size,
                                             struct sockaddr_storage *from, socklen_t *from_size) {
    struct iovec payload = {bytes, size};
    union offload_control control;
    struct msghdr message = linux_message(from, sizeof *from, &payload, &control);
    const ssize_t received = recvmsg(socket, &message, 0);
    const struct cmsghdr *header = received >= 0 ? CMSG_FIRSTHDR(&message) : NULL;
    int segment_size = 0;
    if (header != NULL && header->cmsg_level == IPPROTO_UDP && header->cmsg_type == OPTION_UDP_GRO) {
        memcpy(&segment_size, CMSG_DATA(header), sizeof segment_size);
    }
    *datagram_size = segment_size > 0 ? (size_t)segment_size : 0;
    *from_size = message.msg_namelen;
    return received;
}

/* ---- The owners of sockets, from sock_diag(7). Not every C library comes with the kernel's headers ---- */

enum { LINUX_NETLINK_SOCK_DIAG = 4, LINUX_SOCK_DIAG_BY_FAMILY = 20, LINUX_NLM_F_REQUEST = 1, LINUX_LOOPBACK_INDEX = 1 };

struct linux_netlink_header { /* struct nlmsghdr */
    uint32_t size;
    uint16_t type, flags;
    uint32_t sequence, port;
};

struct linux_socket_id { /* struct inet_diag_sockid */
    uint8_t from_port[2], to_port[2];
    uint8_t from_ip[16], to_ip[16];
    uint32_t interface_index, cookie[2];
};

struct linux_socket_request { /* with struct inet_diag_req_v2 */
    struct linux_netlink_header header;
    uint8_t family, protocol, extensions, padding;
    uint32_t states;
    struct linux_socket_id id;
};

struct linux_socket_reply { /* with struct inet_diag_msg */
    struct linux_netlink_header header;
    uint8_t family, state, timer, retransmits;
    struct linux_socket_id id;
    uint32_t expires, receive_queue, send_queue, user, inode;
};

static inline int socket_open_owner_lookup(void) {
    return socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, LINUX_NETLINK_SOCK_DIAG);
}

static inline struct linux_socket_request linux_socket_request_for(const struct selkie_inet *from,
                                                                   const struct selkie_inet *to) {
    enum { IPV4_OFFSET = 12 }; /* in a mapped address */
    const bool is_v4 = selkie_inet_is_v4(to);
    const size_t offset = is_v4 ? IPV4_OFFSET : 0;
    /* The interface also finds a socket that is bound to it. A cookie of all ones matches every socket. */
    struct linux_socket_request request = {
        .header = {.size = sizeof request, .type = LINUX_SOCK_DIAG_BY_FAMILY, .flags = LINUX_NLM_F_REQUEST},
        .family = (uint8_t)(is_v4 ? AF_INET : AF_INET6),
        .protocol = IPPROTO_UDP,
        .states = UINT32_MAX,
        .id = {.interface_index = LINUX_LOOPBACK_INDEX, .cookie = {UINT32_MAX, UINT32_MAX}}};
    memcpy(request.id.from_port, from->port, sizeof from->port);
    memcpy(request.id.to_port, to->port, sizeof to->port);
    memcpy(request.id.from_ip, from->ip + offset, sizeof from->ip - offset);
    memcpy(request.id.to_ip, to->ip + offset, sizeof to->ip - offset);
    return request;
}

static inline bool socket_find_owner(int lookup, const struct selkie_inet *from, const struct selkie_inet *to,
                                     uint32_t *user) {
    const struct linux_socket_request request = linux_socket_request_for(from, to);
    struct linux_socket_reply reply;
    if (send(lookup, &request, sizeof request, 0) < 0) {
        return false;
    }
    /* The kernel has replied when send returns. A reply that stayed queued would be taken for that of the next request,
     * so read again after a failure. */
    ptrdiff_t size = recv(lookup, &reply, sizeof reply, 0);
    if (size < 0) {
        size = recv(lookup, &reply, sizeof reply, 0);
    }
    if (size < 0) {
        return false;
    }
    /* A socket that is being closed has no inode, and can appear to be root's. */
    if (size != sizeof reply || reply.header.type != LINUX_SOCK_DIAG_BY_FAMILY || reply.inode == 0) {
        errno = ENOENT;
        return false;
    }
    *user = reply.user;
    return true;
}

static inline uint32_t socket_current_user(void) {
    return geteuid();
}

#endif
