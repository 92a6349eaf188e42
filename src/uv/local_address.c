#include "uv/local_address.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/host_port.h"
#include "uv/address.h"

#define INTERFACE_MARK "interface:"

static bool starts_with(const char *text, const char *prefix) {
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* ---- Subnets ---- */

static bool have_same_prefix(const struct selkie_inet *a, const struct selkie_inet *b, unsigned prefix_bits) {
    const unsigned bytes = prefix_bits / 8, bits = prefix_bits % 8;
    if (selkie_inet_is_v4(a) != selkie_inet_is_v4(b) || memcmp(a->ip, b->ip, bytes) != 0) {
        return false;
    }
    return bits == 0 || (a->ip[bytes] ^ b->ip[bytes]) >> (8 - bits) == 0;
}

bool local_address_has_ip(const struct local_address *local, const struct selkie_inet *address) {
    return have_same_prefix(&local->address, address, ADDRESS_BITS);
}

bool local_address_is_in_subnet(const struct local_address *local, const struct selkie_inet *address) {
    return have_same_prefix(&local->address, address, local->prefix_bits);
}

bool local_address_has_same_subnet(const struct local_address *a, const struct local_address *b) {
    return a->prefix_bits == b->prefix_bits && local_address_is_in_subnet(a, &b->address);
}

/* An alias such as eth0:1 belongs to eth0. */
static bool have_same_device(const struct local_address *a, const struct local_address *b) {
    const size_t length = strcspn(a->interface_name, ":");
    return length == strcspn(b->interface_name, ":") && memcmp(a->interface_name, b->interface_name, length) == 0;
}

bool local_address_is_on_network(const struct local_address *local, const struct local_address *network) {
    if (local == NULL || network == NULL) {
        return false;
    }
    return local_address_is_in_subnet(network, &local->address) && have_same_device(local, network);
}

bool local_address_can_replace(const struct local_address *local, const struct local_address *lost) {
    const bool has_same_family = selkie_inet_is_v4(&local->address) == selkie_inet_is_v4(&lost->address);
    return has_same_family && have_same_device(local, lost) && !local_address_is_last_resort(local);
}

/* ---- Rating ---- */

/* Docker names the bridge of a network after its ID. Names such as br-lan and br-ex are those of real networks. */
static bool is_docker_network(const char *name) {
    enum { ID_LENGTH = 12 };
    return starts_with(name, "br-") && strspn(name + strlen("br-"), "0123456789abcdef") == ID_LENGTH;
}

/* Returns true for a bridge that only connects this machine's containers or virtual machines. */
static bool is_local_bridge(const char *name) {
    static const char *const prefixes[] = {"docker", "podman", "cni", "virbr", "lxcbr", "lxdbr", "incusbr"};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++) {
        if (starts_with(name, prefixes[i])) {
            return true;
        }
    }
    return is_docker_network(name);
}

bool local_address_is_last_resort(const struct local_address *local) {
    return address_is_self_assigned(&local->address) || is_local_bridge(local->interface_name);
}

unsigned local_address_rating(const struct local_address *local) {
    enum { ABOVE_LAST_RESORTS = 10, ABOVE_TRANSIENT = 20 };
    const unsigned rating = address_rating(&local->address);
    if (rating == 0 || local_address_is_last_resort(local)) {
        return rating;
    }
    return rating + (local->is_transient ? ABOVE_LAST_RESORTS : ABOVE_TRANSIENT);
}

/* ---- The filter ---- */

bool address_filter_is_meant(const char *text) {
    return starts_with(text, INTERFACE_MARK) || strchr(text, '/') != NULL;
}

static bool read_interface(struct address_filter *filter, const char *name) {
    const int length = snprintf(filter->interface_name, sizeof filter->interface_name, "%s", name);
    return length > 0 && length < INTERFACE_NAME;
}

static bool read_range(struct address_filter *filter, const char *text) {
    char ip[SELKIE_INET_TEXT_SIZE];
    const size_t ip_length = strcspn(text, "/");
    if (text[ip_length] != '/' || ip_length >= sizeof ip) {
        return false;
    }
    snprintf(ip, sizeof ip, "%.*s", (int)ip_length, text);
    if (!host_port_read_address(ip, &filter->range) || selkie_inet_port(&filter->range) != 0) {
        return false;
    }
    const char *digits = text + ip_length + 1;
    const size_t digit_count = strspn(digits, "0123456789");
    if (digit_count == 0 || digit_count > strlen("128") || digits[digit_count] != '\0') {
        return false;
    }
    const unsigned implied_bits = strchr(ip, ':') == NULL ? IPV4_PREFIX_BITS : 0;
    filter->range_bits = implied_bits + (unsigned)strtoul(digits, NULL, 10);
    selkie_inet_set_port(&filter->range, 1); /* marks the range as set */
    return filter->range_bits <= ADDRESS_BITS;
}

bool address_filter_read(struct address_filter *filter, const char *text) {
    struct address_filter read = {.range_bits = 0};
    const bool is_valid = starts_with(text, INTERFACE_MARK) ? read_interface(&read, text + strlen(INTERFACE_MARK))
                                                            : read_range(&read, text);
    if (is_valid) {
        *filter = read;
    }
    return is_valid;
}

bool address_filter_is_set(const struct address_filter *filter) {
    return filter->interface_name[0] != '\0' || selkie_inet_port(&filter->range) != 0;
}

bool address_filter_is_futile(const struct address_filter *filter) {
    const struct selkie_inet *range = &filter->range;
    if (selkie_inet_port(range) == 0 || selkie_inet_is_unspecified(range)) {
        return false;
    }
    return selkie_inet_is_loopback(range) || address_is_link_local(range) || selkie_inet_member_validate(range) != NULL;
}

bool address_filter_matches(const struct address_filter *filter, const struct local_address *local) {
    if (filter->needs_ipv4 && !selkie_inet_is_v4(&local->address)) {
        return false;
    }
    if (filter->interface_name[0] != '\0' && strcmp(filter->interface_name, local->interface_name) != 0) {
        return false;
    }
    return selkie_inet_port(&filter->range) == 0 ||
           have_same_prefix(&filter->range, &local->address, filter->range_bits);
}
