#include "agent/settings/listeners.h"

#include "agent/base/address_text.h"
#include "agent/settings/options.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool check_addresses(const char *list, unsigned port, struct error *error) {
    const char *text;
    size_t length;
    for (const char *blank = list; (blank = strstr(blank, " :")) != NULL; blank++) {
        if (blank[2] != ':') { /* `127.0.0.1 :9000` would also listen on all addresses */
            return error_set(error, "a port follows a space: remove the space, or separate the addresses with a comma");
        }
    }
    bool good = true;
    while (good && (text = address_text_next(&list, &length)) != NULL) {
        char *address = memory_copy_part(text, length);
        struct selkie_inet ignored;
        good = address_text_check(address, 0, error) && address_text_read(address, port, &ignored, error);
        free(address);
    }
    return good;
}

/* Addresses from the same source accumulate, and replace those from other sources. */
static bool add_addresses(char list[ADDRESS_LIST_SIZE], unsigned *list_source, unsigned source, const char *text,
                          struct error *error) {
    if (*list_source != source) {
        list[0] = '\0';
        *list_source = source;
    }
    size_t length = strlen(list);
    int more = snprintf(list + length, ADDRESS_LIST_SIZE - length, "%s%s", length > 0 ? "," : "", text);
    return (size_t)more < ADDRESS_LIST_SIZE - length ||
           error_set(error, "the addresses exceed the limit of %d characters in total", ADDRESS_LIST_SIZE - 1);
}

bool listeners_read_dns(void *values, const struct setting *setting, const char *text, struct error *error) {
    struct agent_options *options = values;
    (void)setting;
    if (strcmp(text, "off") == 0) {
        options->dns[0] = '\0';
        return true;
    }
    return check_addresses(text, DNS_PORT, error) &&
           add_addresses(options->dns, &options->dns_source, options->source, text, error);
}

bool listeners_read_http(void *values, const struct setting *setting, const char *text, struct error *error) {
    struct agent_options *options = values;
    char *list = (char *)values + setting->offset;
    const unsigned port = list == options->http ? HTTP_PORT : CONSUL_PORT;
    unsigned *list_source = list == options->http ? &options->http_source : &options->consul_api_source;
    if (address_text_count(text) == 0) {
        return error_set(error, "\"%s\" is not an address: expected one such as 127.0.0.1:%u", text, port);
    }
    if (!check_addresses(text, port, error) || !add_addresses(list, list_source, options->source, text, error)) {
        return false;
    }
    if (address_text_count(list) > HTTP_ADDRESSES_MAX) {
        return error_set(error, "at most %d addresses are expected", HTTP_ADDRESSES_MAX);
    }
    return true;
}
