/* Keeps secrets out of text that leaves the agent. The arguments of programs, and the query and password of URLs, often
 * hold credentials. The log, metrics, the API over TCP and other members must not see them, so text is redacted where
 * it is made, and not on each of its ways out. */
#ifndef SELKIE_AGENT_BASE_REDACT_H
#define SELKIE_AGENT_BASE_REDACT_H

/* Returns how many bytes at the start of a command line or URL may be shown, for "%.*s": the program without its
 * arguments, a variable without its value, a URL without its query, or only the scheme of a URL that has a password. */
int redact_length(const char *text);

/* Copy what a program or server printed, with "***" wherever it repeats one of `secrets`, or a word of one. Words of
 * fewer than 4 bytes stay, because they occur in any text. So does what a shell script prints with `echo`.
 * `secrets` ends with NULL. The caller frees the copy. */
char *redact_output(const char *output, char *const *secrets);

#endif
