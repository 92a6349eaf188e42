/* For LD_PRELOAD. It imposes rules of other systems on Linux. They come from the sources and manuals of those systems,
 * and were never observed there. */
#define _GNU_SOURCE

#include <errno.h>
#include <netinet/in.h>
#include <stdarg.h>
#include <stdbool.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static int refuse(int error) {
    errno = error;
    return -1;
}

static bool is_bound_to_one_address(int file) {
    struct sockaddr_in own = {.sin_family = AF_UNSPEC};
    socklen_t size = sizeof own;
    return getsockname(file, (struct sockaddr *)&own, &size) == 0 && own.sin_family == AF_INET &&
           own.sin_addr.s_addr != INADDR_ANY;
}

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name) */

/* A FreeBSD jail without IPv6. */
int socket(int family, int type, int protocol) {
    if (family == AF_INET6) {
        return refuse(EPROTONOSUPPORT);
    }
    return (int)syscall(SYS_socket, family, type, protocol);
}

/* FreeBSD refuses an empty control buffer, and a source address on a socket that is bound to one address. */
ssize_t sendmsg(int file, const struct msghdr *message, int flags) {
    const struct cmsghdr *control = CMSG_FIRSTHDR(message);
    if (message->msg_control != NULL && control == NULL) {
        return refuse(EINVAL);
    }
    const bool names_source = control != NULL && control->cmsg_level == IPPROTO_IP && control->cmsg_type == IP_PKTINFO;
    if (names_source && is_bound_to_one_address(file)) {
        return refuse(EINVAL);
    }
    return syscall(SYS_sendmsg, file, message, flags);
}

/* gVisor does not report how much a TCP socket has buffered. */
int ioctl(int file, unsigned long request, ...) {
    va_list arguments;
    va_start(arguments, request);
    void *data = va_arg(arguments, void *);
    va_end(arguments);
    if (request == TIOCOUTQ) {
        return refuse(ENOPROTOOPT);
    }
    return (int)syscall(SYS_ioctl, file, request, data);
}

/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
