#define _GNU_SOURCE /* for the platform layer */

#include "uv/lan.h"

#include <string.h>

#include "platform/multicast.h"
#include "uv/address.h"
#include "uv/host.h"
#include "uv/inner.h"

enum { DATAGRAM_SIZE = 1500, BATCH_MAX = 64 };

/* ---- Listening ---- */

static void on_readable(uv_poll_t *poll, int status, int events) {
    struct selkie_uv_inner *inner = poll->data;
    unsigned char bytes[DATAGRAM_SIZE];
    struct selkie_inet from;
    (void)status;
    (void)events;
    for (unsigned i = 0; i < BATCH_MAX && !inner->closing; i++) {
        struct sockaddr_storage address;
        socklen_t address_size;
        ptrdiff_t size = socket_receive(inner->lan.socket, bytes, sizeof bytes, &address, &address_size);
        if (size < 0) {
            return;
        }
        if (!advertise_is_waiting(&inner->advertised) &&
            selkie_inet_from_sockaddr(&from, (struct sockaddr *)&address, address_size) &&
            !address_is_link_local(&from) && local_users_may_receive(inner, &from, bytes, (size_t)size)) {
            selkie_node_receive(inner->handle->node, &from, bytes, (size_t)size);
        }
    }
}

/* Nodes on one machine share the port, and each receives every discovery request. */
static bool configure(int opened, int family) {
    return socket_share_port(opened) && (family == AF_INET || socket_set_option(opened, IPPROTO_IPV6, IPV6_V6ONLY, 0));
}

/* Returns the socket, or -1 with errno set. */
static int open_socket(int family) {
    struct selkie_inet at;
    struct sockaddr_storage address;
    socklen_t size = 0;
    if (selkie_inet_parse(&at, family == AF_INET ? "0.0.0.0:0" : "[::]:0")) {
        selkie_inet_set_port(&at, LAN_PORT);
        size = selkie_inet_to_sockaddr(&at, family, &address);
    }
    int opened = socket_open(family);
    if (opened >= 0 && (!configure(opened, family) || !socket_bind(opened, &address, size))) {
        socket_close(opened);
        return -1;
    }
    return opened;
}

/* A node that is bound to LAN_PORT needs no listener: its own socket receives the requests. */
static void listen_for_others(struct selkie_uv_inner *inner) {
    struct lan_listener *lan = &inner->lan;
    if (lan->is_open || selkie_inet_port(&inner->bound) == LAN_PORT) {
        return;
    }
    lan->socket = open_socket(AF_INET6);
    if (lan->socket < 0 && errno == EAFNOSUPPORT) {
        lan->socket = open_socket(AF_INET);
    }
    int error = lan->socket < 0 ? platform_error(errno)
                                : uv_poll_init_socket(inner->handle->loop, &lan->poll, (uv_os_sock_t)lan->socket);
    if (error == 0) {
        lan->is_open = true;
        lan->poll.data = inner;
        inner->open_handles++;
        (void)uv_poll_start(&lan->poll, UV_READABLE, on_readable);
        host_run_soon(inner);
    } else if (!lan->is_reported) {
        lan->is_reported = true;
        inner_log(inner, SELKIE_LOG_WARNING, "lan: others on this network cannot find this node: UDP port %d: %s",
                  LAN_PORT, uv_strerror(error));
    }
    if (error != 0 && lan->socket >= 0) {
        socket_close(lan->socket);
    }
}

void lan_close(struct selkie_uv_inner *inner, uv_close_cb closed) {
    if (inner->lan.is_open) {
        uv_close((uv_handle_t *)&inner->lan.poll, closed);
        socket_close(inner->lan.socket);
    }
}

/* ---- Sending discovery requests ---- */

/* Responses go to the request's source address. Set it explicitly, because the default source for link-local multicast
 * is a link-local address. */
static bool send_v6(const struct selkie_uv_inner *inner, const uv_interface_address_t *at, const uv_buf_t *bytes) {
    struct sockaddr_in6 to = {.sin6_family = AF_INET6, .sin6_port = htons(LAN_PORT)};
    to.sin6_scope_id = interface_index(at->name);
    to.sin6_addr.s6_addr[0] = 0xff; /* ff02::1 */
    to.sin6_addr.s6_addr[1] = 0x02;
    to.sin6_addr.s6_addr[15] = 0x01;
    return socket_send_from(inner->socket, bytes->base, bytes->len, &at->address.address6.sin6_addr, &to);
}

/* A /31 or /32 network has no broadcast address. */
static bool send_v4(const struct selkie_uv_inner *inner, const uv_interface_address_t *at, const uv_buf_t *bytes) {
    struct sockaddr_in to = at->address.address4;
    struct selkie_inet all;
    uint32_t others = ~at->netmask.netmask4.sin_addr.s_addr;
    to.sin_addr.s_addr |= others;
    to.sin_port = htons(LAN_PORT);
    return ntohl(others) > 1 && selkie_inet_from_sockaddr(&all, (struct sockaddr *)&to, sizeof to) &&
           selkie_inet_send(inner->socket, &all, bytes->base, bytes->len);
}

/* Other members must be able to reach this node at the address. `is_last_resort` selects addresses of last resort, such
 * as container bridges, instead of regular addresses. */
static bool is_usable(const struct selkie_uv_inner *inner, const uv_interface_address_t *at, bool is_last_resort) {
    struct local_address local = {.interface_name = ""};
    if (at->is_internal ||
        !selkie_inet_from_sockaddr(&local.address, (const struct sockaddr *)&at->address, sizeof at->address)) {
        return false;
    }
    if (inner->family == AF_INET && !selkie_inet_is_v4(&local.address)) {
        return false;
    }
    strncat(local.interface_name, at->name, sizeof local.interface_name - 1);
    selkie_inet_set_port(&local.address, 1); /* a valid address needs a port */
    bool is_bound = selkie_inet_is_unspecified(&inner->bound) ||
                    memcmp(local.address.ip, inner->bound.ip, sizeof local.address.ip) == 0;
    return is_bound && address_rating(&local.address) > 0 && local_address_is_last_resort(&local) == is_last_resort;
}

/* Sends one IPv6 request per interface. This relies on an interface's IPv6 addresses being adjacent in `all`. */
static bool send_to_all(const struct selkie_uv_inner *inner, const uv_interface_address_t *all, int count,
                        bool is_last_resort, const uv_buf_t *bytes) {
    const char *done = "";
    bool sent = false;
    for (int i = 0; i < count; i++) {
        const uv_interface_address_t *at = &all[i];
        bool is_v4 = at->address.address4.sin_family == AF_INET;
        if (!is_usable(inner, at, is_last_resort) || (!is_v4 && strcmp(at->name, done) == 0)) {
            continue;
        }
        bool good = is_v4 ? send_v4(inner, at, bytes) : send_v6(inner, at, bytes);
        done = good && !is_v4 ? at->name : done;
        sent = sent || good;
    }
    return sent;
}

int lan_search(struct selkie_uv_inner *inner, const void *bytes, size_t size) {
    const uv_buf_t content = uv_buf_init((char *)bytes, (unsigned)size);
    uv_interface_address_t *all;
    int count;
    if (selkie_inet_is_loopback(&inner->bound)) { /* other machines cannot reach this node */
        return ENETUNREACH;
    }
    listen_for_others(inner);
    errno = ENOMEM; /* on Windows, libuv sets none */
    if (uv_interface_addresses(&all, &count) != 0) {
        return errno;
    }
    (void)socket_set_option(inner->socket, SOL_SOCKET, SO_BROADCAST, 1);
    errno = ENETUNREACH;
    bool sent = send_to_all(inner, all, count, false, &content) || send_to_all(inner, all, count, true, &content);
    int error = errno;
    uv_free_interface_addresses(all, count);
    return sent ? 0 : error;
}
