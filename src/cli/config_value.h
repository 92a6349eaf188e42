/* Extracts the value from a line of a configuration file, handling quotes, comments and spaces. */
#ifndef SELKIE_CLI_CONFIG_VALUE_H
#define SELKIE_CLI_CONFIG_VALUE_H

#include "cli/setting.h"

/* Extracts a value of this kind from the text after the setting's name. The caller frees *value, even on error. */
bool config_value_take(const char *after_name, enum setting_kind kind, char **value, struct error *error);

/* Returns a copy of the text without its enclosing quotes, if any. The caller frees the copy. */
char *config_value_unquoted(const char *text);

#endif
