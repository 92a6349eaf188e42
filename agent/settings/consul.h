/* The settings --consul-datacenter and --consul-anonymous. */
#ifndef SELKIE_AGENT_SETTINGS_CONSUL_H
#define SELKIE_AGENT_SETTINGS_CONSUL_H

#include "agent/settings/origins.h"

#define CONSUL_DEFAULT_DATACENTER "dc1"

enum { CONSUL_DATACENTER_SIZE = 64, CONSUL_ANONYMOUS_SIZE = 4096 };

enum consul_access { CONSUL_CATALOG, CONSUL_REGISTER, CONSUL_KV_READ, CONSUL_KV_WRITE, CONSUL_ACCESS_COUNT };

/* The words of --consul-anonymous. Those that end with a colon are followed by a prefix. */
extern const char *const consul_access_names[CONSUL_ACCESS_COUNT];

struct consul_settings {
    char datacenter[CONSUL_DATACENTER_SIZE];
    char anonymous[CONSUL_ANONYMOUS_SIZE]; /* as in base/text_list.h; empty: the default */
};

struct agent_options;

/* For the table of settings. `values` are the agent's options. */
bool consul_read_datacenter(void *values, const struct setting *setting, const char *text, struct error *error);
bool consul_read_anonymous(void *values, const struct setting *setting, const char *text, struct error *error);

/* Call this when all settings are read. */
bool consul_settings_check(const struct agent_options *options, struct origins *origins, struct error *error);

/* Returns true if a client without the token has this access. `key` is the key or prefix of a request for the store. */
bool consul_settings_allow(const struct consul_settings *settings, bool is_loopback, enum consul_access access,
                           const char *key);

#endif
