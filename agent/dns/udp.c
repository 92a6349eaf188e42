#define _GNU_SOURCE /* the address that a datagram was sent to */
#include "agent/dns/udp.h"

#include "cli/memory.h"
#include "cli/platform/sockets.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A query that has no answer yet is held, and asked again at intervals. Clients retry after a second or more. */
enum { HELD_MAX = 256, HELD_MS = 500, RETRY_MS = 20 };

/* Answering several queries in one turn of the loop saves a poll for each. The limits keep a flood from delaying
 * gossip, also if the answers are expensive. */
enum { TURN_QUERIES = 16, TURN_NS = 500 * 1000 };

/* A datagram with its addresses. The response must come from the address that the query was sent to, which the system
 * does not know if the socket is bound to the wildcard address. */
struct datagram {
    struct list_link link; /* among the held queries */
    uint64_t held_until_ms;
    struct dns_client client;
    uint8_t bytes[DNS_QUESTION_MAX];
    struct sockaddr_storage from;
    struct iovec part;
    _Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(struct in6_pktinfo))];
    struct msghdr message;
};

/* ---- The destination address of a query ---- */

/* A socket that is bound to one address must not name the source of a response: FreeBSD would refuse to send it, and
 * macOS would open the socket to all addresses. So only a wildcard socket asks for the destination address. */
static void enable_destination_address(int socket, const struct selkie_inet *at) {
    static const int yes = 1;
    if (!selkie_inet_is_unspecified(at)) {
        return;
    }
    if (selkie_inet_is_v4(at)) {
        socket_enable_destination_v4(socket);
    } else {
        (void)setsockopt(socket, IPPROTO_IPV6, IPV6_RECVPKTINFO, &yes, sizeof yes);
    }
}

/* Reads the destination address, and makes it the source of the response, on whichever interface routes to the
 * client. */
static void read_asked(struct msghdr *message, struct selkie_inet *asked) {
    struct cmsghdr *control = CMSG_FIRSTHDR(message);
    if (control == NULL) {
        return;
    }
    struct sockaddr_in address = {.sin_family = AF_INET};
    if (socket_read_destination_v4(control, &address.sin_addr)) {
        (void)!selkie_inet_from_sockaddr(asked, (const struct sockaddr *)&address, sizeof address);
    } else if (control->cmsg_level == IPPROTO_IPV6 && control->cmsg_type == IPV6_PKTINFO) {
        struct in6_pktinfo info;
        memcpy(&info, CMSG_DATA(control), sizeof info);
        memcpy(asked->ip, &info.ipi6_addr, sizeof asked->ip);
        info.ipi6_ifindex = 0;
        memcpy(CMSG_DATA(control), &info, sizeof info);
    }
}

/* ---- Datagrams ---- */

/* Returns false if there is none. */
static bool receive(int socket, struct datagram *datagram) {
    datagram->part = (struct iovec){datagram->bytes, sizeof datagram->bytes};
    datagram->message = (struct msghdr){.msg_name = &datagram->from,
                                        .msg_namelen = sizeof datagram->from,
                                        .msg_iov = &datagram->part,
                                        .msg_iovlen = 1,
                                        .msg_control = datagram->control,
                                        .msg_controllen = sizeof datagram->control};
    ssize_t size = recvmsg(socket, &datagram->message, MSG_DONTWAIT);
    datagram->part.iov_len = size > 0 ? (size_t)size : 0;
    return size > 0;
}

/* Returns false if the query has to wait. Clients retry if a response is lost. */
static bool respond(struct dns_udp *udp, struct datagram *datagram) {
    const struct dns_reply *reply =
        udp->asked(udp->context, &datagram->client, datagram->bytes, datagram->part.iov_len);
    if (reply == NULL) {
        return false;
    }
    struct iovec response = {(void *)reply->bytes, reply->size};
    struct msghdr message = datagram->message;
    message.msg_name = &datagram->from; /* the datagram may have been copied */
    /* macOS and FreeBSD refuse an empty control buffer. */
    message.msg_control = message.msg_controllen > 0 ? datagram->control : NULL;
    message.msg_iov = &response;
    if (reply->size > 0) {
        (void)sendmsg(udp->socket, &message, MSG_DONTWAIT);
    }
    return true;
}

static void on_retry(uv_timer_t *timer) {
    struct dns_udp *udp = timer->data;
    LIST_EACH_SAFE (datagram, &udp->held, struct datagram, link) {
        datagram->client.can_wait = uv_now(timer->loop) < datagram->held_until_ms;
        if (respond(udp, datagram)) {
            list_remove(&udp->held, &datagram->link);
            udp->held_count--;
            free(datagram);
        }
    }
    if (udp->held_count == 0) {
        (void)uv_timer_stop(timer);
    }
}

static void hold_query(struct dns_udp *udp, const struct datagram *datagram) {
    struct datagram *copy = memory_resize(NULL, 1, sizeof *copy);
    *copy = *datagram;
    copy->held_until_ms = uv_now(udp->retry.loop) + HELD_MS;
    list_prepend(&udp->held, &copy->link);
    if (udp->held_count++ == 0) {
        (void)uv_timer_start(&udp->retry, on_retry, RETRY_MS, RETRY_MS);
    }
}

/* Returns false if no query was waiting. */
static bool serve_next_query(struct dns_udp *udp) {
    struct datagram datagram;
    struct dns_client *client = &datagram.client;
    *client = (struct dns_client){.at = udp->at, .can_wait = udp->held_count < HELD_MAX};
    if (!receive(udp->socket, &datagram) ||
        !selkie_inet_from_sockaddr(&client->from, (const struct sockaddr *)&datagram.from,
                                   datagram.message.msg_namelen)) {
        return false;
    }
    read_asked(&datagram.message, &client->at);
    client->is_local = dns_is_local(&client->from, &client->at);
    if (!respond(udp, &datagram)) {
        hold_query(udp, &datagram);
    }
    return true;
}

static void on_readable(uv_poll_t *poll, int status, int events) {
    const uint64_t end_ns = uv_hrtime() + TURN_NS;
    (void)status, (void)events;
    for (unsigned i = 0; i < TURN_QUERIES; i++) {
        if (!serve_next_query(poll->data) || uv_hrtime() >= end_ns) {
            return;
        }
    }
}

int dns_udp_start(struct dns_udp *udp, uv_loop_t *loop, const struct selkie_inet *at) {
    udp->at = *at;
    udp->socket = selkie_inet_open(&udp->at);
    if (udp->socket < 0) {
        return -errno;
    }
    enable_destination_address(udp->socket, at);
    int failed = uv_poll_init(loop, &udp->poll, udp->socket);
    if (failed != 0) {
        close(udp->socket);
        return failed;
    }
    (void)uv_timer_init(loop, &udp->retry);
    udp->poll.data = udp->retry.data = udp;
    return uv_poll_start(&udp->poll, UV_READABLE, on_readable);
}

void dns_udp_stop(struct dns_udp *udp) {
    while (!list_is_empty(&udp->held)) {
        free(LIST_POP(&udp->held, struct datagram, link));
    }
    uv_close((uv_handle_t *)&udp->retry, NULL);
    uv_close((uv_handle_t *)&udp->poll, NULL);
    close(udp->socket);
}
