/* Prints help as two-column lists, wrapped at 100 characters. */
#ifndef SELKIE_CLI_HELP_H
#define SELKIE_CLI_HELP_H

#include "cli/command.h"

#include <stdio.h>

/* "  --members N          how many members there are" */
void help_print_item(FILE *out, const char *name, const char *text);

/* Prints a group's title, and its settings as flags. */
void help_print_group(FILE *out, const struct setting_group *group);

/* Prints the output of `selkie help COMMAND`. */
void help_print_command(FILE *out, const struct command *command, const struct setting_groups *settings);

/* Prints the settings that are allowed in a file, without dashes. */
void help_print_file_settings(FILE *out, const struct setting_groups *settings);

#endif
