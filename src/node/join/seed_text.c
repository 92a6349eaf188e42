#include "node/join/seed_text.h"

#include <string.h>

#include "base/host_port.h"

#define SEPARATORS ", \t\r\n"
#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

static bool is_name(const char *host) {
    size_t size = strlen(host);
    return size > 0 && strspn(host, LETTERS DIGITS "-._") == size && !host_port_is_numeric(host, size);
}

/* Returns true for `srv:NAME` or `find:NAME`. A number is not a name, so `srv:7946` is the host `srv` with a port. */
static bool is_source(const char *text) {
    static const char *const kinds[] = {"srv:", "find:"};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        size_t length = strlen(kinds[i]);
        if (strncmp(text, kinds[i], length) == 0 && is_name(text + length)) {
            return true;
        }
    }
    return false;
}

/* Parses one seed, and returns false if it is invalid. A *source* (`srv:NAME`, `find:NAME`) is resolved as a whole, and
 * provides its own ports. Anything else is an IP address or a name, with an optional port. */
static bool parse_seed(const char *text, uint16_t default_port, struct seed_text *seed) {
    const struct host_port parts = host_port_split(text);
    *seed = (struct seed_text){.port = default_port};
    memcpy(seed->text, text, strlen(text) + 1);
    seed->is_lan = strcmp(text, "lan") == 0;
    if (is_source(text)) {
        seed->is_source = true;
        memcpy(seed->host, text, strlen(text) + 1);
        return true;
    }
    if (parts.port != NULL && (!host_port_read_port(parts.port, &seed->port) || seed->port == 0)) {
        return false;
    }
    seed->has_default_port = !seed->is_lan && parts.port == NULL;
    seed->is_address = host_port_read_ip(parts, &seed->address);
    if (seed->is_address) {
        selkie_inet_set_port(&seed->address, seed->port);
        return selkie_inet_member_validate(&seed->address) == NULL;
    }
    memcpy(seed->host, parts.host, parts.host_length);
    return !parts.is_ipv6 && is_name(seed->host);
}

int seed_text_next(const char **text, uint16_t default_port, struct seed_text *seed) {
    const char *begin = *text + strspn(*text, SEPARATORS);
    size_t size = strcspn(begin, SEPARATORS);
    char copy[SEED_HOST_SIZE];
    *text = begin + size;
    if (size == 0) {
        return 0;
    }
    if (size >= sizeof copy) {
        return -1;
    }
    memcpy(copy, begin, size);
    copy[size] = '\0';
    return parse_seed(copy, default_port, seed) ? 1 : -1;
}
