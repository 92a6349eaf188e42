/* Resolves references as in RFC 3986, section 5.2. */
#include "agent/checks/redirect.h"

#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Returns the length of HOST:PORT at the start of a text, without the port if that is the default. */
static size_t authority_length(const struct target *target, const char *text) {
    const char *port = target->uses_tls ? ":443" : ":80";
    const size_t length = strcspn(text, "/?#"), port_length = strlen(port);
    const bool is_default = length > port_length && strncmp(text + length - port_length, port, port_length) == 0;
    return is_default ? length - port_length : length;
}

static bool is_same_authority(const struct target *target, const char *one, const char *other) {
    const size_t length = authority_length(target, one);
    return length > 0 && length == authority_length(target, other) && strncasecmp(one, other, length) == 0;
}

/* Returns the host in the text after "//". The check does not send a user name or password that precedes it. */
static const char *skip_userinfo(const char *authority) {
    size_t length = strcspn(authority, "/?#");
    while (length > 0 && authority[length - 1] != '@') {
        length--;
    }
    return authority + length;
}

/* Returns what follows the authority, or NULL for another server. */
static const char *skip_origin(const struct target *target, const char *location) {
    const char *scheme = target->uses_tls ? "https://" : "http://";
    char own[TARGET_AUTHORITY_SIZE];
    if (strncasecmp(location, scheme, strlen(scheme)) != 0 && strncmp(location, "//", 2) != 0) {
        return location[strcspn(location, ":/?#")] == ':' ? NULL : location;
    }
    const char *authority = skip_userinfo(location + strcspn(location, "/") + 2);
    const bool is_same = is_same_authority(target, authority, target_authority(target, own)) ||
                         is_same_authority(target, authority, target->options.host);
    return is_same ? authority + strcspn(authority, "/?#") : NULL;
}

/* Returns how much of the target's path precedes a relative reference. */
static size_t base_length(const struct target *target, const char *reference) {
    size_t length = reference[0] == '#' ? target->path_length : target_query_offset(target);
    while (strcspn(reference, "?#") > 0 && length > 0 && target->path[length - 1] != '/') {
        length--;
    }
    return reference[0] == '/' ? 0 : length;
}

static void remove_dot_segments(char *path) {
    char *end = path;
    const char *rest = path;
    for (size_t length; *rest == '/'; rest += length) {
        length = 1 + strcspn(rest + 1, "/?");
        if (length == 1 || strncmp(rest, "/..", length) != 0) {
            memmove(end, rest, length);
            end += length;
            continue;
        }
        while (length == strlen("/..") && end > path && *--end != '/') {
        }
        if (rest[length] != '/') {
            *end++ = '/';
        }
    }
    memmove(end, rest, strlen(rest) + 1);
}

bool is_redirect_status(unsigned status) {
    return (status >= 301 && status <= 303) || status == 307 || status == 308;
}

char *redirect_path(const struct target *target, unsigned status, const char *location) {
    if (!is_redirect_status(status) || location[0] == '\0') {
        return NULL;
    }
    const char *rest = skip_origin(target, location);
    if (rest == NULL) {
        return NULL;
    }
    const size_t kept = rest == location ? base_length(target, rest) : 0;
    char *path = memory_zeroed(sizeof "/" + kept + strlen("%20") * strlen(rest), 1);
    char *end = path;
    const char *start = kept > 0 ? target->path : rest;
    if (start[0] != '/') {
        *end++ = '/';
    }
    memcpy(end, target->path, kept);
    for (end += kept; *rest != '\0' && *rest != '#'; rest++) {
        const unsigned char byte = (unsigned char)*rest;
        const bool needs_escape = byte <= ' ' || byte > '~';
        end += snprintf(end, sizeof "%20", needs_escape ? "%%%02X" : "%c", byte);
    }
    remove_dot_segments(path);
    return path;
}

/* Reads the scheme, the host and the port. target_read would refuse a path that is not encoded, and would read options
 * after a blank. */
static bool read_origin(struct target *origin, const struct target *target, const char *location) {
    const size_t scheme_length = strcspn(location, "/");
    if (strncmp(location + scheme_length, "//", 2) != 0) {
        return false;
    }
    const char *implied_scheme = target->uses_tls ? "https:" : "http:";
    const char *host = skip_userinfo(location + scheme_length + 2);
    size_t host_length = strcspn(host, "/?#");
    if (host_length > 0 && host[host_length - 1] == ':') {
        host_length--; /* an empty port is the default port */
    }
    char text[sizeof "https://" + TARGET_AUTHORITY_SIZE];
    struct error ignored;
    const int size = snprintf(text, sizeof text, "%s%.*s//%.*s", scheme_length == 0 ? implied_scheme : "",
                              (int)scheme_length, location, (int)host_length, host);
    const bool is_url =
        strncasecmp(text, "http://", strlen("http://")) == 0 || strncasecmp(text, "https://", strlen("https://")) == 0;
    if (!is_url || (size_t)size >= sizeof text || strpbrk(text, " \t") != NULL) {
        return false;
    }
    return target_read(origin, text, &ignored) && origin->host[0] != '\0';
}

bool redirect_names_server(const struct target *target, const char *location) {
    /* A check cannot connect to an internationalised name, but such a location is valid. */
    char *ascii = memory_copy(location);
    for (char *c = ascii; *c != '\0'; c++) {
        if ((unsigned char)*c > 0x7f) {
            *c = 'x';
        }
    }
    struct target origin;
    const bool is_valid = read_origin(&origin, target, ascii);
    free(ascii);
    return is_valid;
}

char *redirect_to_other_origin(const struct target *target, unsigned status, const char *location,
                               struct target *next) {
    struct target origin;
    if (!read_origin(&origin, target, location) || (target->uses_tls && !origin.uses_tls && target->headers != NULL)) {
        return NULL;
    }
    *next = *target;
    if (strcasecmp(origin.host, target->host) != 0) {
        memcpy(next->host, origin.host, sizeof next->host);
        next->options.host[0] = '\0'; /* the server has asked for another name */
    }
    next->port = origin.port;
    next->uses_tls = origin.uses_tls;
    return redirect_path(next, status, location);
}
