/* The settings --kv, --kv-file and --kv-size. */
#ifndef SELKIE_AGENT_SETTINGS_KV_H
#define SELKIE_AGENT_SETTINGS_KV_H

#include "agent/settings/origins.h"

enum { KV_PATH_SIZE = 1024 };

struct kv_settings {
    bool is_on;
    char file[KV_PATH_SIZE]; /* "": memory only */
    uint64_t size;
};

struct agent_options;

/* Returns true if a handler of --on is for the store. */
bool kv_settings_have_handler(const struct agent_options *options);

/* Call this when all settings are read. Checks them against the others, and chooses the default file. */
bool kv_settings_complete(struct agent_options *options, struct origins *origins, struct error *error);

#endif
