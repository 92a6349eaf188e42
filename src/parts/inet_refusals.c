/* Refused packets, from the error queue of a UDP socket. Linux has it; other systems tell nothing. */
#include "selkie/inet.h"

#ifdef __linux__

#include <errno.h>
#include <netinet/in.h>
#include <string.h>

/* struct sock_extended_err of <linux/errqueue.h>, which not every C library comes with. The address of the machine that
 * sent the error follows it. */
struct socket_error {
    uint32_t code; /* an errno */
    uint8_t origin, type, icmp_code, padding;
    uint32_t info, data;
};

enum { FROM_ICMP = 2, FROM_ICMP6 = 3 }; /* values of `origin` */

bool selkie_inet_enable_icmp_errors(int socket) {
    int on = 1;
    bool v4 = setsockopt(socket, IPPROTO_IP, IP_RECVERR, &on, sizeof on) == 0; /* IPv6 sockets have it, too */
    bool v6 = setsockopt(socket, IPPROTO_IPV6, IPV6_RECVERR, &on, sizeof on) == 0;
    return v4 || v6;
}

static bool has_ip(const struct selkie_inet *inet, const struct sockaddr *address, socklen_t size) {
    struct selkie_inet other;
    return selkie_inet_from_sockaddr(&other, address, size) && memcmp(other.ip, inet->ip, sizeof other.ip) == 0;
}

static bool is_error(const struct cmsghdr *control) {
    return (control->cmsg_level == IPPROTO_IP && control->cmsg_type == IP_RECVERR) ||
           (control->cmsg_level == IPPROTO_IPV6 && control->cmsg_type == IPV6_RECVERR);
}

/* Returns true if the machine with this address says that no program receives there. Routers and firewalls between us
 * say the same of machines that they do not let us reach. */
static bool is_refusal(const struct cmsghdr *control, const struct selkie_inet *by) {
    struct socket_error error;
    struct sockaddr_storage source;
    size_t size = control->cmsg_len - CMSG_LEN(0);
    if (!is_error(control) || size <= sizeof error || size - sizeof error > sizeof source) {
        return false;
    }
    memcpy(&error, CMSG_DATA(control), sizeof error);
    memcpy(&source, CMSG_DATA(control) + sizeof error, size - sizeof error);
    return error.code == ECONNREFUSED && (error.origin == FROM_ICMP || error.origin == FROM_ICMP6) &&
           has_ip(by, (struct sockaddr *)&source, (socklen_t)(size - sizeof error));
}

/* Returns true if this entry of the error queue is a refusal. */
static bool read_refusal(struct msghdr *message, struct selkie_inet *by) {
    struct selkie_inet receiver;
    bool has_receiver =
        selkie_inet_from_sockaddr(&receiver, (const struct sockaddr *)message->msg_name, message->msg_namelen);
    for (struct cmsghdr *at = CMSG_FIRSTHDR(message); has_receiver && at != NULL; at = CMSG_NXTHDR(message, at)) {
        if (is_refusal(at, &receiver)) {
            *by = receiver;
            return true;
        }
    }
    return false;
}

bool selkie_inet_next_icmp_error(int socket, struct selkie_inet *by) {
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
    } while (!read_refusal(&message, by));
    return true;
}

#else

bool selkie_inet_enable_icmp_errors(int socket) {
    (void)socket;
    return false;
}

bool selkie_inet_next_icmp_error(int socket, struct selkie_inet *by) {
    (void)socket, (void)by;
    return false;
}

#endif
