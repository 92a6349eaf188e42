/* The settings that list addresses to listen on: `dns`, `http` and `consul-api`. */
#ifndef SELKIE_AGENT_SETTINGS_LISTENERS_H
#define SELKIE_AGENT_SETTINGS_LISTENERS_H

#include "cli/setting.h"

/* The `read` functions of these settings, whose values are a struct agent_options. The second is for both `http` and
 * `consul-api`. */
bool listeners_read_dns(void *values, const struct setting *setting, const char *text, struct error *error);
bool listeners_read_http(void *values, const struct setting *setting, const char *text, struct error *error);

#endif
