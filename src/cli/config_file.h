/* Files with one setting per line, as the flags of the command line without their dashes: `members 100`, also written
 * `members = 100` or `members: 100`.
 *
 * Empty lines and comments, which start with #, are skipped. Quotes keep spaces and # in a value. Scenarios of
 * `selkie sim` are such files. */
#ifndef SELKIE_CLI_CONFIG_FILE_H
#define SELKIE_CLI_CONFIG_FILE_H

#include "cli/setting_groups.h"

/* Read each line of a file into the fields of its setting. `values` is the struct of all values. An error starts
 * with the file and the line: `web.conf:3: members: "x" is not a whole number`. "-" is standard input. */
bool config_file_read(const char *path, const struct setting_groups *groups, void *values, struct error *error);

/* The same for the text of a file, which text_file.h reads; `path` is only for errors. */
bool config_file_parse(const char *text, const char *path, const struct setting_groups *groups, void *values,
                       struct error *error);

/* Is told of each line that was read without an error. */
struct config_observer {
    void (*on_line)(void *context, const struct setting *setting, const char *value, unsigned line);
    void *context;
};

/* The same as config_file_parse, with an observer, or NULL. */
bool config_file_observe(const char *text, const char *path, const struct setting_groups *groups, void *values,
                         const struct config_observer *observer, struct error *error);

#endif
