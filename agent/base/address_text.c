#include "agent/base/address_text.h"

#include "agent/base/redact.h"
#include "base/host_port.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"
#define INTERFACE_MARK "interface:"
#define SEPARATORS ", \t\r\n"

enum { PORT_MAX = 65535, HOST_MAX = 253, INTERFACE_NAME_MAX = 15, TEXT_SIZE = 100 };

bool address_text_read_port(const char *text, uint16_t *port, struct error *error) {
    return (host_port_read_port(text, port) && *port != 0) ||
           error_set(error, "\"%s\" is not a port: 1 to %d is expected", text, PORT_MAX);
}

bool address_text_check(const char *address, unsigned min, struct error *error) {
    const char *port = host_port_split(address).port;
    if (port == NULL || port[0] == '\0' || port[strspn(port, DIGITS)] != '\0') {
        return true;
    }
    unsigned long number = strtoul(port, NULL, 10);
    return (number >= min && number <= PORT_MAX) ||
           error_set(error, "%s is not a port: %u to %d is expected", port, min, PORT_MAX);
}

bool address_text_read(const char *given, unsigned port, struct selkie_inet *address, struct error *error) {
    struct selkie_inet read = {0};
    selkie_inet_set_port(&read, (uint16_t)port);
    if (host_port_read_address(given, &read)) {
        *address = read;
        return true;
    }
    return error_set(error, "\"%s\" is not an address: expected one such as 10.0.0.5, 10.0.0.5:%u or [2001:db8::5]:%u",
                     given, port, port);
}

bool address_text_matches(const char *text, const struct selkie_inet *address) {
    struct selkie_inet given = *address;
    const bool has_host = host_port_split(text).host_length > 0;
    return has_host && host_port_read_address(text, &given) && selkie_inet_same_address(&given, address);
}

bool address_text_is_filter(const char *text) {
    return strncmp(text, INTERFACE_MARK, strlen(INTERFACE_MARK)) == 0 || strchr(text, '/') != NULL;
}

static bool is_range(const char *text) {
    char ip[TEXT_SIZE];
    struct selkie_inet address;
    struct error ignored;
    const char *slash = strchr(text, '/');
    snprintf(ip, sizeof ip, "%.*s", (int)(slash - text), text);
    if (host_port_split(ip).port != NULL || !address_text_read(ip, 1, &address, &ignored)) {
        return false;
    }
    const size_t digit_count = strspn(slash + 1, DIGITS);
    if (digit_count == 0 || digit_count > strlen("128") || slash[1 + digit_count] != '\0') {
        return false;
    }
    return strtoul(slash + 1, NULL, 10) <= (strchr(ip, ':') == NULL ? 32 : 128);
}

/* The interface may come later, so only its name can be checked. An alias ends in a small number, as in eth0:1. */
static bool is_interface_name(const char *name) {
    enum { ALIAS_DIGITS_MAX = 3 };
    const char *colon = strrchr(name, ':');
    const bool has_port = colon != NULL && strspn(colon + 1, DIGITS) > ALIAS_DIGITS_MAX;
    return name[0] != '\0' && strlen(name) <= INTERFACE_NAME_MAX && strpbrk(name, ",*/ \t") == NULL && !has_port;
}

bool address_text_check_filter(const char *text, struct error *error) {
    if (strncmp(text, INTERFACE_MARK, strlen(INTERFACE_MARK)) == 0) {
        if (!is_interface_name(text + strlen(INTERFACE_MARK))) {
            return error_set(error, "\"%s\": one interface without a port is expected, such as interface:wg0", text);
        }
        return true;
    }
    if (!is_range(text)) {
        return error_set(error, "\"%s\" is not a range: expected one such as 10.0.0.0/8 or fd00::/8", text);
    }
    return true;
}

const char *address_text_format_ip(const struct selkie_inet *address, char text[SELKIE_INET_TEXT_SIZE]) {
    const struct host_port parts = host_port_split(selkie_inet_format(address, text));
    memmove(text, parts.host, parts.host_length);
    text[parts.host_length] = '\0';
    return text;
}

const char *address_text_join(char *text, size_t size, const char *host, uint16_t port) {
    snprintf(text, size, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, (unsigned)port);
    return text;
}

/* ---- Seeds ---- */

static bool check_host(const char *seed, struct error *error) {
    static const char known[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS "-._:[]%";
    const char *unknown = seed[0] == '-' ? seed : seed + strspn(seed, known);
    const char *advice = ((unsigned char)*unknown & 0x80) != 0
                             ? ". Write an internationalized name in Punycode, which begins with xn--"
                             : "";
    if (strstr(seed, "://") != NULL) {
        return error_set(error, "\"%.*s\" is a URL: a host name or an address is expected", redact_length(seed), seed);
    }
    if (*unknown != '\0') {
        return error_set(error, "\"%s\" is not a host name: letters from a to z, digits, - and . are expected%s", seed,
                         advice);
    }
    return strlen(seed) <= HOST_MAX ||
           error_set(error, "\"%s\" is too long: a host name has at most %d bytes", seed, HOST_MAX);
}

/* Checks that a host given as an address is valid for a member. */
static bool check_member(const char *seed, struct error *error) {
    struct selkie_inet address;
    struct error ignored;
    if (!address_text_read(seed, 1, &address, &ignored)) {
        return true;
    }
    const char *problem = selkie_inet_member_validate(&address);
    return problem == NULL || error_set(error, "%s", problem);
}

const char *address_text_next(const char **rest, size_t *length) {
    const char *text = *rest + strspn(*rest, SEPARATORS);
    *length = strcspn(text, SEPARATORS);
    *rest = text + *length;
    return *length > 0 ? text : NULL;
}

const char *address_text_find(const char *list, const char *text, size_t length) {
    const char *found;
    size_t found_length;
    while ((found = address_text_next(&list, &found_length)) != NULL &&
           (found_length != length || memcmp(found, text, length) != 0)) {
    }
    return found;
}

bool address_text_check_seeds(const char *list, struct error *error) {
    const char *text;
    size_t length;
    bool good = true;
    while (good && (text = address_text_next(&list, &length)) != NULL) {
        char *seed = memory_copy_part(text, length);
        good = check_host(seed, error) && address_text_check(seed, 1, error) && check_member(seed, error);
        free(seed);
    }
    return good;
}

unsigned address_text_count(const char *list) {
    unsigned count = 0;
    for (size_t length; address_text_next(&list, &length) != NULL;) {
        count++;
    }
    return count;
}

bool address_text_is_host_name(const char *name) {
    enum { LABEL_MAX = 63 };
    size_t label;
    do {
        label = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_");
        if (label == 0 || label > LABEL_MAX || name[0] == '-' || name[label - 1] == '-') {
            return false;
        }
        name += label;
    } while (*name++ == '.');
    return name[-1] == '\0';
}
