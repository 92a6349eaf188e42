/* HOST:PORT as people write it. The node, its hosts and the programs use this file, so it has no object file. */
#ifndef SELKIE_BASE_HOST_PORT_H
#define SELKIE_BASE_HOST_PORT_H

#include "base/memory.h"
#include "selkie/inet.h"

/* Points into the text that was split. */
struct host_port {
    const char *host; /* without its brackets, and not terminated */
    size_t host_length;
    const char *port; /* the rest of the text after the colon, or NULL if there is no port */
    bool is_ipv6;     /* the host is written like an IPv6 address: it has brackets or colons */
};

/* Validates nothing. An IPv6 address without brackets has no port. */
static inline struct host_port host_port_split(const char *text) {
    struct host_port parts = {.host = text};
    size_t length = 0, colons = 0;
    for (; text[length] != '\0'; length++) {
        if (text[length] == ':') {
            const bool follows_bracket = length > 0 && text[length - 1] == ']';
            parts.port = colons == 0 || follows_bracket ? text + length + 1 : NULL;
            colons++;
        } else if (text[length] == ']') {
            parts.port = NULL;
        }
    }
    parts.host_length = parts.port != NULL ? (size_t)(parts.port - 1 - text) : length;
    parts.is_ipv6 = colons > (parts.port != NULL ? 1u : 0u);
    if (parts.host_length > 2 && text[0] == '[' && text[parts.host_length - 1] == ']') {
        parts.host++;
        parts.host_length -= 2;
        parts.is_ipv6 = true;
    }
    return parts;
}

/* Parses a decimal number from 0 to 65535, which must be the whole text. */
static inline bool host_port_read_port(const char *text, uint16_t *port) {
    uint32_t number = 0;
    const char *at = text;
    for (; *at >= '0' && *at <= '9' && number <= UINT16_MAX; at++) {
        number = number * 10 + (uint32_t)(*at - '0');
    }
    if (at == text || *at != '\0' || number > UINT16_MAX) {
        return false;
    }
    *port = (uint16_t)number;
    return true;
}

/* Parses only the host. Returns false if it is not an IP address. Its port is 1, which members can have. */
static inline bool host_port_read_ip(struct host_port parts, struct selkie_inet *address) {
    char text[SELKIE_INET_TEXT_SIZE] = "[";
    if (parts.host_length + sizeof "[]:1" > sizeof text) {
        return false;
    }
    memcpy(text + 1, parts.host, parts.host_length);
    memcpy(text + 1 + parts.host_length, parts.is_ipv6 ? "]:1" : ":1\0", sizeof "]:1");
    return selkie_inet_parse(address, parts.is_ipv6 ? text : text + 1);
}

/* Parses "IP", "IP:PORT" or ":PORT". The omitted part keeps its value in *address, which a failure leaves unchanged. */
static inline bool host_port_read_address(const char *text, struct selkie_inet *address) {
    const struct host_port parts = host_port_split(text);
    uint16_t port = selkie_inet_port(address);
    if (parts.port != NULL && !host_port_read_port(parts.port, &port)) {
        return false;
    }
    const bool is_only_port = parts.port != NULL && parts.host_length == 0;
    if (!is_only_port && !host_port_read_ip(parts, address)) {
        return false;
    }
    selkie_inet_set_port(address, port);
    return true;
}

/* Returns true if the host has only dots and numbers, decimal or with 0x. It is then an IPv4 address or a mistake, but
 * never a name. */
static inline bool host_port_is_numeric(const char *host, size_t length) {
    size_t label_start = 0;
    bool is_hexadecimal = false;
    for (size_t i = 0; i < length; i++) {
        const char c = host[i];
        const bool is_hexadecimal_letter = (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
        const bool is_digit = (c >= '0' && c <= '9') || (is_hexadecimal && is_hexadecimal_letter);
        if (c == '.') {
            label_start = i + 1;
            is_hexadecimal = false;
        } else if ((c == 'x' || c == 'X') && i == label_start + 1 && host[label_start] == '0') {
            is_hexadecimal = true;
        } else if (!is_digit) {
            return false;
        }
    }
    return length > 0;
}

/* Returns true if the host is numeric, but not an IP address. Such a host must never reach the resolver, which reads
 * 10.0.0.010 as 10.0.0.8, and also takes 127.1, 0x7f.1 and 2130706433 for addresses. */
static inline bool host_port_is_mistyped_ip(const char *host, size_t length) {
    struct selkie_inet ignored;
    return host_port_is_numeric(host, length) &&
           !host_port_read_ip((struct host_port){.host = host, .host_length = length}, &ignored);
}

#endif
