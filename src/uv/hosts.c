#include "uv/hosts.h"

#include <stdbool.h>
#include <string.h>

#include "base/host_port.h"
#include "selkie/selkie.h"

#define SEPARATORS ", \t\r\n\"" /* includes quotes, so that a JSON array parses too */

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

void hosts_shuffle(struct hosts *hosts) {
    for (uint32_t count = hosts->count; count > 1; count--) {
        const uint32_t chosen = random_below(&hosts->random, count);
        const struct host last = hosts->list[count - 1];
        hosts->list[count - 1] = hosts->list[chosen];
        hosts->list[chosen] = last;
    }
}

static void read_host(struct hosts *hosts, const char *word, size_t length) {
    char text[HOST_SIZE + sizeof "[]:65535"] = "";
    if (length >= sizeof text) {
        return;
    }
    memcpy(text, word, length);
    const struct host_port parts = host_port_split(text);
    uint16_t port = 0;
    if (parts.port != NULL && (!host_port_read_port(parts.port, &port) || port == 0)) {
        return;
    }
    if (strspn(parts.host, "[]") < parts.host_length) { /* not the brackets of a JSON array */
        hosts_add(hosts, parts.host, parts.host_length, port);
    }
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
