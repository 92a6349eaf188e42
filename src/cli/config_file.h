/* Configuration files with one setting per line, named like the command-line flag without its dashes: `members 100`,
 * `members = 100` or `members: 100`.
 *
 * Empty lines and comments are skipped. `selkie sim` scenarios use this format. */
#ifndef SELKIE_CLI_CONFIG_FILE_H
#define SELKIE_CLI_CONFIG_FILE_H

#include "cli/setting.h"
#include "cli/setting_groups.h"

/* Returns a copy of the text without its enclosing quotes, if any. The caller frees the copy. */
char *config_value_unquoted(const char *text);

/* Parses each line of a file into its setting's field in the struct `values`. An error message starts with the file
 * name and line number: `web.conf:3: members: "x" is not a whole number`. The path "-" means standard input. */
bool config_file_read(const char *path, const struct setting_groups *groups, void *values, struct error *error);

/* Like config_file_read, for text already read with text_file.h. `path` is used only in error messages. */
bool config_file_parse(const char *text, const char *path, const struct setting_groups *groups, void *values,
                       struct error *error);

/* Notified of each line that was parsed successfully. */
struct config_observer {
    void (*on_line)(void *context, const struct setting *setting, const char *value, unsigned line);
    void *context;
};

/* Like config_file_parse, with an observer, which may be NULL. */
bool config_file_observe(const char *text, const char *path, const struct setting_groups *groups, void *values,
                         const struct config_observer *observer, struct error *error);

#endif
