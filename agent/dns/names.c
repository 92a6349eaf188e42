#include "agent/dns/names.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyz0123456789"

enum { IPV4_AT = 12 /* the offset in an IPv4-mapped IPv6 address */ };

/* ---- Writing ---- */

/* Returns false, and writes an empty string, if the name is too long for a query. */
static bool write_key(char key[DNS_NAME_SIZE], const char *name, const char *suffix) {
    static const size_t capacity = DNS_NAME_SIZE - sizeof ".x" - 1; /* the shortest domain, and the root label */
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
    const size_t first = selkie_inet_is_v4(address) ? IPV4_AT : 0;
    (void)OPENSSL_buf2hexstr_ex(digits, sizeof digits, NULL, address->ip + first, sizeof address->ip - first, '\0');
    (void)write_key(key, digits, ".addr");
}

static void write_reversed(const struct selkie_inet *address, char key[DNS_NAME_SIZE]) {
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

void names_below(const char *parent, char key[DNS_NAME_SIZE]) {
    (void)write_key(key, parent, "*");
}

void names_by_service(const char *service, char key[DNS_NAME_SIZE]) {
    (void)write_key(key, service, ".service");
}

/* ---- Reading ---- */

static bool has_suffix(const char *name, const char *end) {
    size_t length = strlen(name), end_length = strlen(end);
    return length >= end_length && strcmp(name + length - end_length, end) == 0;
}

/* Removes the suffix and returns true, if the name ends with it. */
static bool strip_suffix(char *name, const char *end) {
    if (!has_suffix(name, end)) {
        return false;
    }
    name[strlen(name) - strlen(end)] = '\0';
    return true;
}

/* In a member name or a tag, a dot within a label is equivalent to a dot between labels. */
static void unescape_dots(char *text) {
    for (char *dot = text; (dot = strchr(dot, '\1')) != NULL;) {
        *dot = '.';
    }
}

/* Services and elections are named by one such label. */
static bool is_label(const char *text) {
    return text[0] != '\0' && text[strspn(text, LETTERS "-_")] == '\0';
}

/* Members do not say what protocol a service speaks, so both mean all instances. */
static bool is_protocol(const char *label) {
    return strcmp(label, "tcp") == 0 || strcmp(label, "udp") == 0;
}

/* `web`, `canary.web`, `_web._tcp` or `_web._canary`. Sets the key to `web`, and returns `kind` if the text is valid. */
static enum name_kind read_labels(struct name *name, char *text, enum name_kind kind) {
    char *dot = strrchr(text, '.');
    const char *subject = text, *tag = "";
    if (dot == NULL && text[0] == '_') { /* resolvers ask for each suffix of `_web._canary` in turn (RFC 9156) */
        return is_label(text + 1) ? NAME_EMPTY_NONTERMINAL : NAME_MISSING;
    }
    if (dot != NULL) {
        bool is_rfc_2782 = text[0] == '_' && dot[1] == '_';
        *dot = '\0';
        subject = is_rfc_2782 ? text + 1 : dot + 1;
        tag = is_rfc_2782 ? dot + 2 : text;
        if (tag[0] == '\0') {
            return NAME_MISSING;
        }
        if (is_rfc_2782 && is_protocol(tag)) {
            tag = "";
        }
    }
    snprintf(name->tag, sizeof name->tag, "%s", tag);
    unescape_dots(name->tag);
    const char *suffix = kind == NAME_SERVICE ? ".service" : "";
    if (!is_label(subject) || !write_key(name->key, subject, suffix)) {
        return NAME_MISSING;
    }
    return kind;
}

static enum name_kind read_leader(struct name *name, char *text) {
    enum name_kind kind = read_labels(name, text, NAME_LEADER);
    return name->tag[0] == '\0' ? kind : NAME_MISSING;
}

static enum name_kind read_member(struct name *name, char *text) {
    unescape_dots(text);
    return names_by_name(text, name->key) ? NAME_MEMBER : NAME_MISSING;
}

/* `0a000005` or `8081.0a000005`. */
static enum name_kind read_address(struct name *name, const char *text) {
    size_t digits = strspn(text, "0123456789");
    const char *address = text[digits] == '.' ? text + digits + 1 : text;
    return write_key(name->key, address, ".addr") ? NAME_MEMBER : NAME_MISSING;
}

static bool is_kind_label(const char *text) {
    return strcmp(text, "node") == 0 || strcmp(text, "addr") == 0 || strcmp(text, "service") == 0 ||
           strcmp(text, "leader") == 0;
}

static enum name_kind read_ours(struct name *name, char *text) {
    if (is_kind_label(text)) {
        return NAME_EMPTY_NONTERMINAL;
    }
    if (strip_suffix(text, ".node")) {
        return read_member(name, text);
    }
    if (strip_suffix(text, ".addr")) {
        return read_address(name, text);
    }
    if (strip_suffix(text, ".leader")) {
        return read_leader(name, text);
    }
    if (strip_suffix(text, ".service") || text[0] == '_') {
        return read_labels(name, text, NAME_SERVICE);
    }
    return strcmp(text, "ns") == 0 ? NAME_SERVER : NAME_MISSING;
}

/* Turns `web.service.dc1.dc` into `web.service.dc1`, if dc1 is our datacenter. */
static void strip_dc_label(char *text, const char *datacenter) {
    char suffix[DNS_NAME_SIZE];
    snprintf(suffix, sizeof suffix, ".%s.dc", datacenter);
    if (strcmp(text, suffix + 1) == 0 || has_suffix(text, suffix)) {
        (void)strip_suffix(text, ".dc");
    }
}

/* A label that has a meaning of its own in that position keeps it, whatever the datacenter is called. */
static enum name_kind read_with_datacenter(struct name *name, char *text, const char *datacenter) {
    if (strcmp(text, "dc") == 0) {
        return NAME_EMPTY_NONTERMINAL;
    }
    strip_dc_label(text, datacenter);
    char *dot = strrchr(text, '.');
    const char *last = dot != NULL ? dot + 1 : text;
    const bool has_meaning = is_kind_label(last) || last[0] == '_' || strcmp(text, "ns") == 0;
    if (has_meaning || strcmp(last, datacenter) != 0) {
        return read_ours(name, text);
    }
    if (dot == NULL) {
        return NAME_EMPTY_NONTERMINAL;
    }
    *dot = '\0';
    return read_ours(name, text);
}

/* Reads leniently, and then accepts only the one spelling of the address. */
static enum name_kind read_reversed(struct name *name, const char *text) {
    const bool is_v4 = strstr(text, ".in-addr.") != NULL;
    struct selkie_inet address = {.ip = {0}};
    char expected[DNS_NAME_SIZE], *rest = (char *)text;
    memset(address.ip + IPV4_AT - 2, is_v4 ? 0xff : 0, 2);
    for (unsigned bit = 0; bit < (is_v4 ? 32 : 128); bit += is_v4 ? 8 : 4) {
        address.ip[15 - bit / 8] |= (uint8_t)(strtoul(rest, &rest, is_v4 ? 10 : 16) << bit % 8);
        rest += *rest == '.';
    }
    write_reversed(&address, expected);
    names_by_address(&address, name->key);
    return strcmp(text, expected) == 0 ? NAME_ADDRESS : NAME_FOREIGN;
}

/* Our domain comes first, because it may be below `arpa`, as home.arpa is. */
void names_read(struct name *name, const char *text, const char *domain, const char *datacenter) {
    char rest[DNS_NAME_SIZE];
    snprintf(rest, sizeof rest, "%s", text);
    name->key[0] = name->tag[0] = '\0';
    if (strcmp(text, domain) == 0) {
        name->kind = NAME_DOMAIN;
    } else if (strip_suffix(rest, domain) && strip_suffix(rest, ".")) {
        name->kind = read_with_datacenter(name, rest, datacenter);
    } else {
        snprintf(rest, sizeof rest, "%s", text);
        name->kind = strip_suffix(rest, ".arpa") ? read_reversed(name, text) : NAME_FOREIGN;
    }
}
