/* Tells why a program cannot be executed, without executing it. */
#ifndef SELKIE_AGENT_SUPERVISOR_EXECUTABLE_H
#define SELKIE_AGENT_SUPERVISOR_EXECUTABLE_H

/* Returns 0 if the program is an executable file, or else an errno. Searches PATH as execvp does. */
int executable_find(const char *program);

/* Returns why the #! line of an executable file cannot work, as a static string, or NULL. */
const char *executable_check_interpreter(const char *program);

#endif
