#include "node/join/seed_text.h"

#include <stdio.h>
#include <string.h>

#define SEPARATORS ", \t\r\n"
#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* Parses a port, which must be the whole text. */
static bool read_port(const char *text, uint16_t *port) {
    unsigned long value = 0;
    size_t digits = strspn(text, DIGITS);
    if (digits == 0 || digits > 5 || text[digits] != '\0') {
        return false;
    }
    for (size_t i = 0; i < digits; i++) {
        value = value * 10 + (unsigned long)(text[i] - '0');
    }
    *port = (uint16_t)value;
    return value >= 1 && value <= UINT16_MAX;
}

/* An IPv6 address without brackets, and so without a port. */
static bool is_bare_v6(const char *text) {
    return text[0] != '[' && strchr(text, ':') != strrchr(text, ':');
}

/* If the text ends with `:PORT`, cuts that off and parses it. Otherwise leaves *port as it is. Returns false if the
 * port is invalid. */
static bool split_port(char *text, uint16_t *port) {
    char *bracket = strrchr(text, ']');
    char *colon = strrchr(bracket != NULL ? bracket : text, ':');
    if (colon == NULL) {
        return true;
    }
    *colon = '\0';
    return read_port(colon + 1, port);
}

static bool is_name(const char *host) {
    size_t size = strlen(host);
    return size > 0 && strspn(host, LETTERS DIGITS "-._") == size &&
           strspn(host, DIGITS ".") != size; /* only digits and dots: a mistyped IPv4 address */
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
 * provides its own ports. Anything else is an IP address or a name, with an optional port. This cuts the port off
 * `text`. */
static bool parse_seed(char *text, uint16_t default_port, struct seed_text *seed) {
    char address[SEED_HOST_SIZE + sizeof "[]:65535"];
    bool lacks_brackets = is_bare_v6(text);
    *seed = (struct seed_text){.port = default_port};
    memcpy(seed->text, text, strlen(text) + 1);
    seed->is_lan = strcmp(text, "lan") == 0;
    if (is_source(text)) {
        seed->is_source = true;
        memcpy(seed->host, text, strlen(text) + 1);
        return true;
    }
    if (!lacks_brackets && !split_port(text, &seed->port)) {
        return false;
    }
    seed->has_default_port = !seed->is_lan && strcmp(text, seed->text) == 0; /* split_port has removed nothing */
    snprintf(address, sizeof address, lacks_brackets ? "[%s]:%u" : "%s:%u", text, (unsigned)seed->port);
    seed->is_address = selkie_inet_parse(&seed->address, address);
    if (seed->is_address) {
        return selkie_inet_member_validate(&seed->address) == NULL;
    }
    memcpy(seed->host, text, strlen(text) + 1);
    return is_name(text);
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
