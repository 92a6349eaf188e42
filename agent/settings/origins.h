/* Remembers where each setting was given, in order to name that place in errors, and to report each value that another
 * value overrides. */
#ifndef SELKIE_AGENT_SETTINGS_ORIGINS_H
#define SELKIE_AGENT_SETTINGS_ORIGINS_H

#include "agent/base/log.h"
#include "cli/json.h"
#include "cli/setting.h"

/* In the order in which they are read. Each overrides those before it. */
enum { SOURCE_FILE = 1, SOURCE_ENVIRONMENT, SOURCE_FLAGS };

struct place {
    unsigned source;
    const char *name; /* the file, or the environment variable; NULL for a flag */
    unsigned line;    /* of a file */
};

/* A message for the operator about settings that are valid. It never has a value, which might be a secret. */
struct notice {
    enum selkie_log_level level;
    struct error message;
};

struct origin;

/* Starts zeroed. */
struct origins {
    struct origin *items;
    size_t count, capacity;
    json_t *groups; /* for each group of values that can override each other: the index of its first live value */
    struct notice *notices;
    size_t notice_count, notice_capacity;
};

/* Records a value that was accepted, and adds a notice for each earlier value that it overrides. */
void origins_add(struct origins *origins, const struct setting *setting, const char *value, struct place place);

/* Appends the values of one setting that are in effect. The copy only serves to locate errors. */
void origins_copy_setting(struct origins *copy, const struct origins *origins, const char *setting);

/* Returns true if any source gave this setting. */
bool origins_have(const struct origins *origins, const char *setting);

void origins_add_notice(struct origins *origins, enum selkie_log_level level, const struct error *message);
void origins_log_notices(const struct origins *origins, const struct log *log);

/* If the error is about a setting from a file or a variable, puts that place before it. An error is about the setting
 * that it starts with: "--quorum only applies ...". For a setting that can be repeated, the start of the value follows
 * the name: "--check web: ...". */
void origins_locate(const struct origins *origins, struct error *error);

/* Puts the place of exactly this value before the error. `suffix` is the end of the value, such as its program. */
void origins_locate_value(const struct origins *origins, const char *setting, const char *suffix, struct error *error);

/* Appends the file and the line of the first value of the setting that starts with this word, if there is one. */
void origins_append_first_place(const struct origins *origins, const char *setting, const char *word,
                                struct error *error);

void origins_free(struct origins *origins);

#endif
