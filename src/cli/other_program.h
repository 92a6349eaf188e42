/* Some `selkie` commands are separate, optional programs: `selkie sim` runs selkie-sim. */
#ifndef SELKIE_CLI_OTHER_PROGRAM_H
#define SELKIE_CLI_OTHER_PROGRAM_H

#include <limits.h>

/* Records argv[0], for systems that do not tell a program its own path. */
void other_program_record_start(const char *first_argument);

/* Writes the path of the running program, or "" if it is unknown. */
void other_program_find_own_path(char path[PATH_MAX]);

/* Executes the named program with these arguments, replacing argv[0]. Searches the running executable's directory, then
 * selkie's installation directory, then PATH. If the program cannot be started, prints a message and returns the exit
 * status. */
int other_program_become(const char *name, char **argv);

#endif
