#include "agent/registry/numeric_hosts.h"

#include "base/host_port.h"
#include "cli/json.h"
#include "cli/memory.h"

#include <netdb.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

/* Returns false if the resolver does not take the host for an IPv4 address. This sends no query. */
static bool read_as_resolver(const char *host, char ip[INET_ADDRSTRLEN]) {
    static const struct addrinfo hints = {.ai_family = AF_INET, .ai_flags = AI_NUMERICHOST};
    struct addrinfo *found;
    if (getaddrinfo(host, NULL, &hints, &found) != 0) {
        return false;
    }
    const bool good = getnameinfo(found->ai_addr, found->ai_addrlen, ip, INET_ADDRSTRLEN, NULL, 0, NI_NUMERICHOST) == 0;
    freeaddrinfo(found);
    return good;
}

/* The field has a URL or HOST:PORT. Returns true if it has changed. */
static bool upgrade_field(json_t *check, const char *field, const char *service, const struct log *log) {
    const char *text = json_text_of(check, field), *scheme_end = strstr(text, "://");
    const char *start = scheme_end != NULL ? scheme_end + strlen("://") : text;
    char *authority = memory_copy_part(start, strcspn(start, "/?#"));
    const struct host_port parts = host_port_split(authority);
    char *host = memory_copy_part(parts.host, parts.host_length), ip[INET_ADDRSTRLEN];
    const bool changes = host_port_is_mistyped_ip(host, parts.host_length) && read_as_resolver(host, ip);
    if (changes) {
        const size_t offset = (size_t)(start - text) + (size_t)(parts.host - authority);
        log_write(log, SELKIE_LOG_WARNING,
                  "a stored check of %s has the host %s, which means %s. The check keeps that address: if it is wrong, "
                  "register the instance again",
                  service, host, ip);
        json_put(check, field, json_pack("s%++", text, offset, ip, text + offset + parts.host_length));
    }
    free(host);
    free(authority);
    return changes;
}

static void upgrade_entry(json_t *entry, const struct log *log) {
    static const char *const fields[] = {"tcp", "http", "grpc"};
    json_t *definition = json_loads(json_text_of(entry, "definition"), JSON_REJECT_DUPLICATES, NULL), *check;
    bool has_changed = false;
    size_t index;
    json_array_foreach(json_object_get(definition, "checks"), index, check) {
        for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
            if (upgrade_field(check, fields[i], json_text_of(definition, "service"), log)) {
                has_changed = true;
            }
        }
    }
    if (has_changed) {
        char *line = json_line(json_incref(definition));
        json_put(entry, "definition", json_text(line));
        free(line);
    }
    json_decref(definition);
}

/* The entries that were salvaged from a damaged file are all in "registrations". */
void numeric_hosts_upgrade(json_t *contents, const struct log *log) {
    static const char *const lists[] = {"registrations", "definitions"};
    json_t *entry;
    size_t index;
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        json_array_foreach(json_object_get(contents, lists[i]), index, entry) {
            upgrade_entry(entry, log);
        }
    }
}
