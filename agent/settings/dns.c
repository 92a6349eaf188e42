#include "agent/settings/dns.h"

#include "agent/base/address_text.h"
#include "agent/base/lower_case.h"
#include "cli/setting.h"

#include <string.h>

static struct dns_settings *settings_in(void *values, const struct setting *setting) {
    return (struct dns_settings *)((char *)values + setting->offset);
}

/* People write `consul.` as Consul does, or `.consul`. */
bool dns_settings_read_domain(void *values, const struct setting *setting, const char *text, struct error *error) {
    char domain[DNS_DOMAIN_MAX + 1];
    const char *start = text + (text[0] == '.');
    size_t length = strlen(start);
    length -= length > 0 && start[length - 1] == '.';
    if (length > DNS_DOMAIN_MAX) {
        return error_set(error, "a domain has at most %d characters", DNS_DOMAIN_MAX);
    }
    lower_case_copy(domain, start, length);
    domain[length] = '\0';
    if (!address_text_is_host_name(domain)) {
        return error_set(error, "\"%s\" is not a domain: expected one such as consul or cluster.example.com", text);
    }
    memcpy(settings_in(values, setting)->domain, domain, length + 1);
    return true;
}

bool dns_settings_read_ttl(void *values, const struct setting *setting, const char *text, struct error *error) {
    uint64_t us;
    if (!parse_duration_up_to(text, DURATION_MAX_US, "not a duration: write a number with a unit, as in 5s, up to 24h",
                              &us, error)) {
        return false;
    }
    if (us % SELKIE_S(1) != 0 || us > SELKIE_S(DNS_TTL_MAX_S)) {
        return error_set(error, "%s is not a TTL: expected whole seconds, from 0 to 24h", text);
    }
    settings_in(values, setting)->ttl_s = (uint32_t)(us / SELKIE_S(1));
    return true;
}
