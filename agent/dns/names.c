#include "agent/dns/names.h"

#include <stdio.h>
#include <string.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

enum { LABEL_MAX = 63, IPV4_AT = 12 /* the offset in an IPv4-mapped IPv6 address */ };

/* ---- Writing ---- */

/* Returns false, and writes an empty string, if the name is too long for a query. */
static bool write_key(char key[DNS_NAME_SIZE], const char *name, const char *suffix) {
    static const size_t capacity = DNS_NAME_SIZE - sizeof "." DNS_DOMAIN - 1; /* the wire format takes one more byte */
    size_t length = strlen(name), suffix_size = strlen(suffix) + 1;
    key[0] = '\0';
    if (length + suffix_size > capacity) {
        return false;
    }
    for (size_t i = 0; i < length; i++) {
        key[i] = (char)(name[i] >= 'A' && name[i] <= 'Z' ? name[i] - 'A' + 'a' : name[i]);
    }
    memcpy(key + length, suffix, suffix_size);
    return true;
}

void names_by_address(const struct selkie_inet *address, char key[DNS_NAME_SIZE]) {
    char digits[2 * sizeof address->ip + 1];
    size_t first = selkie_inet_is_v4(address) ? IPV4_AT : 0;
    for (size_t i = first; i < sizeof address->ip; i++) {
        snprintf(digits + 2 * (i - first), 3, "%02x", address->ip[i]);
    }
    (void)write_key(key, digits, ".addr");
}

void names_reversed(const struct selkie_inet *address, char key[DNS_NAME_SIZE]) {
    const uint8_t *ip = address->ip;
    if (selkie_inet_is_v4(address)) {
        snprintf(key, DNS_NAME_SIZE, "%u.%u.%u.%u.in-addr.arpa", ip[15], ip[14], ip[13], ip[12]);
        return;
    }
    char *at = key;
    for (size_t i = sizeof address->ip; i-- > 0;) {
        at += sprintf(at, "%x.%x.", ip[i] & 15U, (unsigned)ip[i] >> 4);
    }
    memcpy(at, "ip6.arpa", sizeof "ip6.arpa");
}

bool names_by_name(const char *name, char key[DNS_NAME_SIZE]) {
    return name[0] != '\0' && write_key(key, name, ".node");
}

void names_by_service(const char *service, char key[DNS_NAME_SIZE]) {
    (void)write_key(key, service, ".service");
}

bool names_is_host(const char *name) {
    size_t label;
    do {
        label = strspn(name, LETTERS "-_");
        if (label == 0 || label > LABEL_MAX || name[0] == '-' || name[label - 1] == '-') {
            return false;
        }
        name += label;
    } while (*name++ == '.');
    return name[-1] == '\0';
}

/* ---- Reading ---- */

/* Removes the suffix and returns true, if the name ends with it. */
static bool strip_suffix(char *name, const char *end) {
    size_t length = strlen(name), end_length = strlen(end);
    if (length < end_length || strcmp(name + length - end_length, end) != 0) {
        return false;
    }
    name[length - end_length] = '\0';
    return true;
}

/* `web` or `_web._tcp`. Members do not say what protocol a service speaks. */
static bool read_service(char *name, char key[DNS_NAME_SIZE]) {
    bool has_protocol = name[0] == '_' && (strip_suffix(name, "._tcp") || strip_suffix(name, "._udp"));
    const char *service = name + has_protocol;
    if (service[strspn(service, LETTERS "-")] != '\0') {
        return false;
    }
    names_by_service(service, key);
    return true;
}

/* In a member name, a dot within a label is equivalent to a dot between labels. */
static bool read_member(char *name, char key[DNS_NAME_SIZE]) {
    for (char *dot = name; (dot = strchr(dot, '\1')) != NULL;) {
        *dot = '.';
    }
    return names_by_name(name, key);
}

static enum name_kind read_ours(char *name, char key[DNS_NAME_SIZE]) {
    if (strcmp(name, "node") == 0 || strcmp(name, "addr") == 0 || strcmp(name, "service") == 0 ||
        strcmp(name, "_tcp.service") == 0 || strcmp(name, "_udp.service") == 0) {
        return NAME_EMPTY_NONTERMINAL;
    }
    if (strip_suffix(name, ".service")) {
        return read_service(name, key) ? NAME_SERVICE : NAME_MISSING;
    }
    if (strip_suffix(name, ".node")) {
        return read_member(name, key) ? NAME_MEMBER : NAME_MISSING;
    }
    if (strip_suffix(name, ".addr")) {
        return write_key(key, name, ".addr") ? NAME_MEMBER : NAME_MISSING;
    }
    return strcmp(name, "ns") == 0 ? NAME_SERVER : NAME_MISSING;
}

enum name_kind names_read(const char *name, char key[DNS_NAME_SIZE]) {
    char text[DNS_NAME_SIZE];
    snprintf(key, DNS_NAME_SIZE, "%s", name);
    snprintf(text, sizeof text, "%s", name);
    if (strip_suffix(text, ".arpa")) {
        return NAME_ADDRESS;
    }
    if (strcmp(text, DNS_DOMAIN) == 0) {
        return NAME_DOMAIN;
    }
    return strip_suffix(text, "." DNS_DOMAIN) ? read_ours(text, key) : NAME_FOREIGN;
}
