#include "uv/hosts.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "selkie/selkie.h"

#define SEPARATORS ", \t\r\n\"" /* includes quotes, so that a JSON array parses too */

enum { PORT_MAX = 65535 };

/* Members must sample different hosts. If the system has no random bytes, the node has not started either. */
void hosts_init(struct hosts *hosts) {
    uint8_t seed[16] = {1};
    (void)!selkie_seed(seed);
    hosts->count = hosts->seen = 0;
    memcpy(hosts->random.state, seed, sizeof seed);
}

void hosts_add(struct hosts *hosts, const char *name, size_t length, uint16_t port) {
    if (length == 0 || length >= HOST_SIZE) {
        return;
    }
    uint32_t index = hosts->seen++;
    if (index >= HOSTS_MAX) {
        index = random_below(&hosts->random, hosts->seen);
    } else {
        hosts->count++;
    }
    if (index < HOSTS_MAX) {
        struct host *host = &hosts->list[index];
        memcpy(host->name, name, length);
        host->name[length] = '\0';
        host->port = port;
    }
}

/* Splits off the port, if any. Returns false if the port is invalid. */
static bool read_port(const char *host, size_t *length, uint16_t *port) {
    const char *end = host + *length, *colon = end;
    while (colon > host && colon[-1] != ':' && colon[-1] != ']') {
        colon--;
    }
    *port = 0;
    if (colon == host || colon[-1] == ']') {
        return true; /* there is no port */
    }
    if (host[0] != '[' && memchr(host, ':', (size_t)(colon - 1 - host)) != NULL) {
        return true; /* an IPv6 address without brackets, and so without a port */
    }
    char *rest;
    unsigned long number = strtoul(colon, &rest, 10);
    *length = (size_t)(colon - 1 - host);
    *port = (uint16_t)number;
    return rest == end && number > 0 && number <= PORT_MAX;
}

static void read_host(struct hosts *hosts, const char *host, size_t length) {
    uint16_t port;
    if (!read_port(host, &length, &port)) {
        return;
    }
    if (length == 1 && strchr("[]", host[0]) != NULL) { /* a bracket of a JSON array */
        return;
    }
    bool has_brackets = length >= 2 && host[0] == '[' && host[length - 1] == ']';
    hosts_add(hosts, host + has_brackets, has_brackets ? length - 2 : length, port);
}

void hosts_read(struct hosts *hosts, const char *text) {
    while (*(text += strspn(text, SEPARATORS)) != '\0') {
        if (*text == '#') {
            text += strcspn(text, "\n");
            continue;
        }
        size_t length = strcspn(text, SEPARATORS);
        read_host(hosts, text, length);
        text += length;
    }
}
