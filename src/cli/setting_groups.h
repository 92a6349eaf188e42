/* All settings of a command, in groups. Each setting is both a command-line flag (arguments.h) and a line in a
 * configuration file (config_file.h). */
#ifndef SELKIE_CLI_SETTING_GROUPS_H
#define SELKIE_CLI_SETTING_GROUPS_H

#include "cli/setting.h"

struct setting_group {
    const char *title;              /* heading in the help */
    const struct setting *settings; /* terminated by an entry whose name is NULL */
    size_t offset;                  /* of the group's struct within the struct of all values */
    bool only_flags;                /* not allowed in files */
    const char *given_by;           /* "set": written as `set NAME=VALUE`. NULL: written under their own names */
};

struct setting_groups {
    const char *command; /* "sim": errors refer to `selkie help sim` */
    const struct setting_group *groups;
    size_t count;
    const struct setting *removed; /* names that are refused, with the replacement as their text; may be NULL */
};

/* The result of looking up a setting by name. */
struct found_setting {
    const struct setting_group *group;
    const struct setting *setting; /* NULL if not found */
};

/* Finds a setting by name, ignoring case and treating `-` and `_` as equal. */
struct found_setting setting_groups_find(const struct setting_groups *groups, const char *name);

/* Finds the setting whose name starts with this prefix, if there is exactly one. */
struct found_setting setting_groups_find_beginning(const struct setting_groups *groups, const char *beginning);

/* Parses a value into the setting's field in `values`, the struct of all values. */
bool found_setting_read(const struct found_setting *found, void *values, const char *text, struct error *error);

/* Sets an error that names the replacement of a removed setting. Always returns false. */
bool setting_refuse_removed(const struct setting *removed, const char *written, struct error *error);

/* Sets an error that suggests what to write instead of an unknown name. `written` is the name as the user typed it,
 * including the dashes of a flag. Always returns false. */
bool setting_groups_refuse(const struct setting_groups *groups, const char *name, const char *written,
                           struct error *error);

#endif
