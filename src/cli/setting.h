/* Settings: a table says which there are and what their values look like. The same table serves the command line,
 * files and the help.
 *
 * The values of a table are the fields of a struct. Most settings are read into their field by their kind. Others
 * have a function, for example because they can be given several times. */
#ifndef SELKIE_CLI_SETTING_H
#define SELKIE_CLI_SETTING_H

#include "cli/value.h"

enum setting_kind {
    SETTING_DURATION,          /* "500ms"; microseconds */
    SETTING_COUNT,             /* a whole number */
    SETTING_PERCENTAGE,        /* "2.5%"; parts per million */
    SETTING_SIGNED_PERCENTAGE, /* "-2.5%"; parts per million, in an int32_t */
    SETTING_PERCENT,           /* "25" or "25%"; whole percent */
    SETTING_BYTES,             /* "20kB" */
    SETTING_BYTE_RATE,         /* "20kB" or "20kB/s" */
    SETTING_SWITCH,            /* "yes" or "no"; the name alone means yes */
    SETTING_CHOICE,            /* one of `choices`; its number */
    SETTING_TEXT,              /* an array of characters */
    SETTING_FUNCTION,          /* `read` takes the value, in the form that plain_value makes of it (plain_text.h) */
    SETTING_TEXT_FUNCTION,     /* `read` takes the value as it was written */
    SETTING_PAIR_FUNCTION,     /* the same for `KEY=VALUE`. In files, each part can have quotes */
    SETTING_COMMAND_FUNCTION   /* the same for a program with arguments, which can have quotes of their own */
};

struct setting {
    const char *name;
    const char *argument; /* what the help calls its value; in [brackets]: optional; NULL: none is needed */
    const char *text;     /* for the help */
    enum setting_kind kind;
    uint64_t least, most;       /* of durations, counts, percent and bytes */
    size_t offset, size;        /* of its field */
    const char *const *choices; /* end with NULL */
    bool (*read)(void *values, const struct setting *setting, const char *text, struct error *error);
    unsigned id; /* free for the owner of the table, for example to tell apart settings that share `read` */
};

/* The ends of the rows of a table:
 *     {"members", "N", "how many there are", SETTING_FIELD(struct cluster, members, SETTING_COUNT, 1, 65535)},
 *     {"tag", "NAME=VALUE", "describe this member", SETTING_READ(SETTING_FUNCTION, read_tag, 0)},
 *     SETTING_END */
#define SETTING_FIELD(type, field, kind, least, most)                                                                  \
    (kind), (least), (most), offsetof(type, field), sizeof(((type *)0)->field), NULL, NULL, 0
#define SETTING_ONE_OF(type, field, choices)                                                                           \
    SETTING_CHOICE, 0, 0, offsetof(type, field), sizeof(((type *)0)->field), (choices), NULL, 0
#define SETTING_READ(kind, function, id) (kind), 0, 0, 0, 0, NULL, (function), (id)
#define SETTING_END                                                                                                    \
    { .name = NULL }

/* Read the text into the field of the setting. */
bool setting_read(const struct setting *setting, void *values, const char *text, struct error *error);

/* Parse a number of the setting's kind, check its range, and format it as text that can be parsed again. */
bool setting_parse(const struct setting *setting, const char *text, uint64_t *number, struct error *error);
const char *setting_format(char text[VALUE_TEXT_SIZE], const struct setting *setting, uint64_t number);

/* The number in the field of the setting. */
uint64_t setting_get(const struct setting *setting, const void *values);
void setting_put(const struct setting *setting, void *values, uint64_t number);

#endif
