/* The settings `dns-domain` and `dns-ttl`. */
#ifndef SELKIE_AGENT_DNS_SETTINGS_H
#define SELKIE_AGENT_DNS_SETTINGS_H

#include <stdbool.h>
#include <stdint.h>

struct error;
struct setting;

#define DNS_DEFAULT_DOMAIN "selkie"

enum { DNS_DOMAIN_MAX = 100, DNS_TTL_MAX_S = 86400 };

struct dns_settings {
    char domain[DNS_DOMAIN_MAX + 1]; /* a valid host name in lower case, without a final dot */
    uint32_t ttl_s;
};

/* The `read` functions of the two settings, whose offset is that of a struct dns_settings. */
bool dns_settings_read_domain(void *values, const struct setting *setting, const char *text, struct error *error);
bool dns_settings_read_ttl(void *values, const struct setting *setting, const char *text, struct error *error);

#endif
