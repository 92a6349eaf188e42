#include "uv/datagrams.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "base/minmax.h"
#include "base/panic.h"

/* From linux/udp.h. Older C libraries lack the names, but their programs also run on newer kernels. */
enum { OPTION_UDP_SEGMENT = 103, OPTION_UDP_GRO = 104 };

union offload_control {
    struct cmsghdr header;
    unsigned char bytes[CMSG_SPACE(sizeof(int))];
};

void datagrams_init(struct send_batch *batch, int socket, int family) {
    batch->socket = socket;
    batch->family = family;
#ifdef __linux__
    /* Before 4.18, Linux would ignore the request to split a batch, and send it as one large datagram. */
    const int off = 0, on = 1;
    batch->has_offload = setsockopt(socket, IPPROTO_UDP, OPTION_UDP_SEGMENT, &off, sizeof off) == 0;
    (void)setsockopt(socket, IPPROTO_UDP, OPTION_UDP_GRO, &on, sizeof on);
#endif
}

/* ---- Sending ---- */

static bool send_with_offload(struct send_batch *batch) {
    struct sockaddr_storage address;
    const uint16_t datagram_size = (uint16_t)batch->datagram_size;
    union offload_control control = {.bytes = {0}};
    struct iovec part = {.iov_base = batch->bytes, .iov_len = batch->size};
    const struct msghdr message = {.msg_name = &address,
                                   .msg_namelen = selkie_inet_to_sockaddr(&batch->to, batch->family, &address),
                                   .msg_iov = &part,
                                   .msg_iovlen = 1,
                                   .msg_control = &control,
                                   .msg_controllen = CMSG_SPACE(sizeof datagram_size)};
    control.header.cmsg_len = CMSG_LEN(sizeof datagram_size);
    control.header.cmsg_level = IPPROTO_UDP;
    control.header.cmsg_type = OPTION_UDP_SEGMENT;
    memcpy(CMSG_DATA(&control.header), &datagram_size, sizeof datagram_size);
    return sendmsg(batch->socket, &message, 0) >= 0;
}

/* The kernel refuses the offload on some routes: with IPsec, on a device without checksum offload, or if the datagrams
 * need fragmentation. A pending ICMP error fails the call too. Routes change, so each batch tries the offload again. */
static void flush_batch(struct send_batch *batch) {
    bool is_sent = batch->size > batch->datagram_size && send_with_offload(batch), has_failed = false;
    for (size_t at = 0; !is_sent && at < batch->size; at += batch->datagram_size) {
        size_t size = min_size(batch->size - at, batch->datagram_size);
        has_failed |= !selkie_inet_send(batch->socket, &batch->to, batch->bytes + at, size);
    }
    batch->size = 0;
    if (has_failed) {
        batch->datagram_size = 0;
    }
}

/* A full-size datagram that follows another is part of a stream. A shorter datagram can end a batch that has begun. */
static bool joins_batch(const struct send_batch *batch, const struct selkie_inet *to, size_t size) {
    bool fits = size > 0 && (size == batch->datagram_size || (size < batch->datagram_size && batch->size > 0));
    return batch->is_corked && fits && selkie_inet_same_address(to, &batch->to);
}

int datagrams_send(struct send_batch *batch, const struct selkie_inet *to, const void *bytes, size_t size) {
    if (!joins_batch(batch, to, size)) {
        flush_batch(batch);
        int error = selkie_inet_send(batch->socket, to, bytes, size) ? 0 : errno;
        batch->to = *to;
        batch->datagram_size = error == 0 && batch->has_offload && size >= BATCH_DATAGRAM_MIN ? size : 0;
        return error;
    }
    SELKIE_ASSERT(size <= sizeof batch->bytes - batch->size);
    memcpy(batch->bytes + batch->size, bytes, size);
    batch->size += size;
    if (size < batch->datagram_size || batch->size == BATCH_DATAGRAMS_MAX * size) {
        flush_batch(batch);
    }
    return 0;
}

void datagrams_cork(struct send_batch *batch) {
    batch->is_corked = true;
}

void datagrams_uncork(struct send_batch *batch) {
    batch->is_corked = false;
    flush_batch(batch);
}

/* ---- Receiving ---- */

/* Returns the size of the datagrams that the kernel has joined, or 0. */
static size_t joined_size(const struct msghdr *message) {
    const struct cmsghdr *control = CMSG_FIRSTHDR(message);
    int size = 0;
    if (control != NULL && control->cmsg_level == IPPROTO_UDP && control->cmsg_type == OPTION_UDP_GRO) {
        memcpy(&size, CMSG_DATA(control), sizeof size);
    }
    return size > 0 ? (size_t)size : 0;
}

bool datagrams_receive(int socket, struct receive_batch *batch) {
    struct sockaddr_storage address;
    union offload_control control;
    struct iovec part = {.iov_base = batch->bytes, .iov_len = sizeof batch->bytes};
    struct msghdr message = {.msg_name = &address,
                             .msg_namelen = sizeof address,
                             .msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof control};
    ssize_t size = recvmsg(socket, &message, 0);
    batch->count = batch->size = 0;
    if (size < 0) {
        return errno != EAGAIN && errno != EWOULDBLOCK;
    }
    if (selkie_inet_from_sockaddr(&batch->from, (struct sockaddr *)&address, message.msg_namelen)) {
        size_t joined = joined_size(&message);
        batch->size = (size_t)size;
        batch->datagram_size = joined > 0 ? joined : batch->size;
        batch->count = joined > 0 ? (batch->size + joined - 1) / joined : 1;
    }
    return true;
}

const unsigned char *datagrams_at(const struct receive_batch *batch, size_t index, size_t *size) {
    SELKIE_ASSERT(index < batch->count);
    *size = min_size(batch->size - index * batch->datagram_size, batch->datagram_size);
    return batch->bytes + index * batch->datagram_size;
}
