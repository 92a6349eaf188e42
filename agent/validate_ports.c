#include "agent/validate_ports.h"

#include "agent/http/tcp_socket.h"
#include "agent/settings/address_text.h"
#include "cli/memory.h"
#include "selkie/uv.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { USES_TCP = 1, USES_UDP = 2 };

struct listener {
    const char *setting;
    unsigned protocols;
    struct selkie_inet address;
};

struct listeners {
    struct listener *items;
    size_t count, capacity;
};

/* Returns 0 or an errno. With SO_REUSEADDR, a TCP socket that does not listen keeps no agent from starting. UDP has the
 * same addresses and needs the same privileges. */
static int try_bind(const struct selkie_inet *address) {
    static const int yes = 1;
    struct sockaddr_storage at;
    const bool is_v4 = selkie_inet_is_v4(address);
    const socklen_t size = selkie_inet_to_sockaddr(address, is_v4 ? AF_INET : AF_INET6, &at);
    const int file = socket(at.ss_family, SOCK_STREAM, 0);
    if (file < 0) { /* without IPv6, the agent listens on all IPv4 addresses instead */
        return errno == EAFNOSUPPORT && selkie_inet_is_unspecified(address) ? 0 : errno;
    }
    (void)setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    const int failed = bind(file, (const struct sockaddr *)&at, size) == 0 || errno == EADDRINUSE ? 0 : errno;
    close(file);
    return failed;
}

static bool collide(const struct listener *a, const struct listener *b) {
    /* Addresses of --http that overlap share a socket. */
    const bool can_share = strcmp(a->setting, "http") == 0 || selkie_inet_same_address(&a->address, &b->address);
    if ((strcmp(a->setting, b->setting) == 0 && can_share) || (a->protocols & b->protocols) == 0) {
        return false;
    }
    return tcp_socket_covers(&a->address, &b->address) || tcp_socket_covers(&b->address, &a->address);
}

static bool add_listener(struct listeners *all, struct listener listener, struct error *error) {
    const int failed = try_bind(&listener.address);
    if (failed != 0) {
        return error_set(error, "%s%s", strerror(failed), tcp_socket_advice(failed));
    }
    for (size_t i = 0; i < all->count; i++) {
        if (collide(&all->items[i], &listener)) {
            return error_set(error, "--%s already uses this port", all->items[i].setting);
        }
    }
    all->items = memory_for_one_more(all->items, all->count, &all->capacity, sizeof listener);
    all->items[all->count++] = listener;
    return true;
}

static bool add_listeners(struct listeners *all, struct listener listener, const char *addresses, unsigned default_port,
                          struct error *error) {
    const char *item;
    size_t length;
    bool good = true;
    while (good && (item = address_text_next(&addresses, &length)) != NULL) {
        char *text = memory_copy_part(item, length);
        good = address_text_read(text, default_port, &listener.address, error) && add_listener(all, listener, error);
        if (!good) {
            error_prefix(error, "--%s %s: ", listener.setting, text);
        }
        free(text);
    }
    return good;
}

static bool add_member(struct listeners *all, const char *bind, struct selkie_inet address, struct error *error) {
    const char *port = address_text_port(bind);
    selkie_inet_set_port(&address, port != NULL ? (uint16_t)strtoul(port, NULL, 10) : (uint16_t)SELKIE_UV_PORT);
    const bool good = add_listener(all, (struct listener){"bind", USES_UDP, address}, error);
    if (!good) {
        error_prefix(error, "--bind %s: ", bind);
    }
    return good;
}

bool validate_ports(const struct agent_options *options, struct selkie_inet member, struct error *error) {
    static const struct listener http = {.setting = "http", .protocols = USES_TCP};
    static const struct listener dns = {.setting = "dns", .protocols = USES_TCP | USES_UDP};
    struct listeners all = {.count = 0};
    const bool good = add_member(&all, options->bind, member, error) &&
                      add_listeners(&all, http, options->http, HTTP_PORT, error) &&
                      add_listeners(&all, dns, options->dns, DNS_PORT, error);
    free(all.items);
    return good;
}
