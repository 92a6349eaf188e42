#include "agent/settings/consul.h"

#include "agent/base/address_text.h"
#include "agent/base/kv_entry.h"
#include "agent/base/text_list.h"
#include "agent/settings/options.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

const char *const consul_access_names[CONSUL_ACCESS_COUNT] = {"catalog", "register", "kv:", "kv-write:"};

bool consul_read_datacenter(void *values, const struct setting *setting, const char *text, struct error *error) {
    struct agent_options *options = values;
    const size_t length = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-_");
    (void)setting;
    if (length == 0 || length >= CONSUL_DATACENTER_SIZE || text[length] != '\0') {
        return error_set(error, "\"%s\": 1 to %d lower-case letters, digits, - and _ are expected", text,
                         CONSUL_DATACENTER_SIZE - 1);
    }
    memcpy(options->consul.datacenter, text, length + 1);
    return true;
}

/* Returns the prefix of keys for which the word grants this access, or NULL if it is about something else. */
static const char *granted_prefix(const char *word, enum consul_access access) {
    const char *name = consul_access_names[access];
    const size_t length = strlen(name);
    const bool matches = strncmp(word, name, length) == 0 && (name[length - 1] == ':' || word[length] == '\0');
    return matches ? word + length : NULL;
}

static bool check_word(const char *word, struct error *error) {
    for (unsigned access = 0; access < CONSUL_ACCESS_COUNT; access++) {
        const char *prefix = granted_prefix(word, access);
        if (prefix != NULL) {
            return word[strlen(word) - 1] != '*'
                       ? kv_prefix_check(prefix, error)
                       : error_set(error, "\"%s\": * is not a wildcard: give only the prefix", word);
        }
    }
    return strcmp(word, "none") == 0 ||
           error_set(error, "\"%s\": none, catalog, register, kv:PREFIX or kv-write:PREFIX is expected", word);
}

static bool add_word(char *list, const char *word, struct error *error) {
    if (list[0] != '\0' && (strcmp(list, "none") == 0) != (strcmp(word, "none") == 0)) {
        return error_set(error, "none cannot be combined with other words");
    }
    return text_list_append(list, CONSUL_ANONYMOUS_SIZE, word) ||
           error_set(error, "the list exceeds the limit of %d characters", CONSUL_ANONYMOUS_SIZE - 2);
}

/* Words from the same source accumulate, and replace those from other sources. */
bool consul_read_anonymous(void *values, const struct setting *setting, const char *text, struct error *error) {
    struct agent_options *options = values;
    const char *item;
    size_t length;
    (void)setting;
    if (options->consul_anonymous_source != options->source) {
        options->consul.anonymous[0] = '\0';
        options->consul_anonymous_source = options->source;
    }
    bool good = address_text_count(text) > 0 || check_word(text, error);
    while (good && (item = address_text_next(&text, &length)) != NULL) {
        char *word = memory_copy_part(item, length);
        good = check_word(word, error) && add_word(options->consul.anonymous, word, error);
        free(word);
    }
    return good;
}

bool consul_settings_allow(const struct consul_settings *settings, bool is_loopback, enum consul_access access,
                           const char *key) {
    for (const char *word = settings->anonymous; *word != '\0'; word += strlen(word) + 1) {
        const char *prefix = granted_prefix(word, access);
        if (prefix != NULL && strncmp(key, prefix, strlen(prefix)) == 0) {
            return true;
        }
    }
    return settings->anonymous[0] == '\0' && is_loopback && access == CONSUL_CATALOG;
}

/* ---- All settings together ---- */

static bool is_exposed(const char *addresses) {
    const char *item;
    size_t length;
    bool is_loopback = true;
    while (is_loopback && (item = address_text_next(&addresses, &length)) != NULL) {
        char *text = memory_copy_part(item, length);
        struct selkie_inet address;
        struct error ignored;
        is_loopback = address_text_read(text, CONSUL_PORT, &address, &ignored) && selkie_inet_is_loopback(&address);
        free(text);
    }
    return !is_loopback;
}

static bool allows_anonymous_writes(const struct consul_settings *settings) {
    for (const char *word = settings->anonymous; *word != '\0'; word += strlen(word) + 1) {
        if (granted_prefix(word, CONSUL_REGISTER) != NULL || granted_prefix(word, CONSUL_KV_WRITE) != NULL) {
            return true;
        }
    }
    return false;
}

static void warn(struct origins *origins, const char *text) {
    struct error message;
    error_set(&message, "%s", text);
    origins_locate(origins, &message);
    origins_add_notice(origins, SELKIE_LOG_WARNING, &message);
}

bool consul_settings_check(const struct agent_options *options, struct origins *origins, struct error *error) {
    if (options->consul_api[0] == '\0' || options->help) {
        return true;
    }
    if (!options->kv.is_on) {
        return error_set(error, "--consul-api needs the key-value store: remove --kv off");
    }
    if (is_exposed(options->consul_api) && allows_anonymous_writes(&options->consul)) {
        warn(origins, "--consul-anonymous lets everyone who reaches --consul-api over the network write: use "
                      "--consul-token, or a loopback address");
    }
    if (is_exposed(options->consul_api) && options->consul_token[0] == '\0' && options->consul.anonymous[0] == '\0') {
        warn(origins, "--consul-api refuses all requests on an address that is not a loopback address: add "
                      "--consul-token or --consul-anonymous");
    }
    return true;
}
