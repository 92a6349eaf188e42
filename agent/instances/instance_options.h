/* One table declares the options of an instance and of its health checks. It drives the words of the settings, the JSON
 * of the API and of named checks, the flags of `selkie register`, inheritance, comparison and storage. agent/README.md
 * says how to add an option.
 *
 * An option has a word and a JSON field, such as `check-every=2s` and "check_every_s". On a single check, both lose
 * their prefix: `every=2s` and "every_s". A field that is 0 or empty means that the option was not given. */
#ifndef SELKIE_AGENT_INSTANCES_INSTANCE_OPTIONS_H
#define SELKIE_AGENT_INSTANCES_INSTANCE_OPTIONS_H

#include "agent/instances/instance.h"
#include "cli/value.h"

enum option_type {
    OPTION_TEXT,      /* a char array */
    OPTION_COUNT,     /* a uint16_t or an unsigned */
    OPTION_DURATION,  /* a uint64_t, in milliseconds. JSON has seconds */
    OPTION_YES_OR_NO, /* a char array with "yes" or "no", so that a check can override its instance either way */
    OPTION_SWITCH,    /* a bool. The word alone means yes */
    OPTION_TAGS,      /* repeatable. JSON has a list */
    OPTION_META       /* repeatable. JSON has an object */
};

/* Where an option can be given. */
enum {
    ON_INSTANCE = 1,    /* the setting `service`, POST /v1/register and `selkie register` */
    ON_CHECK_LINE = 2,  /* the setting `check` */
    ON_NAMED_CHECK = 4, /* an object in the list "checks" */
    ON_ALL = ON_INSTANCE | ON_CHECK_LINE | ON_NAMED_CHECK
};

struct instance_option {
    const char *word, *field;
    const char *argument, *help; /* of the flag, as in struct setting */
    enum option_type type;
    unsigned places;
    size_t offset, size;
    bool is_of_checks;  /* the offset is within struct check_options, and not within struct instance_spec */
    bool is_basic;      /* the file of registrations can have its word. Never set it for a new option: see contents.h */
    bool is_free_form;  /* a text whose commas can be followed by anything */
    uint64_t min, max;  /* of a count. A duration has only a minimum */
    uint64_t named_min; /* the minimum on a named check, if that is higher */
    bool (*suits)(enum check_kind kind);                      /* NULL: every kind of check can have the option */
    bool (*validate)(const char *value, struct error *error); /* NULL: any printable ASCII text */
    bool (*set)(struct instance_spec *spec, const char *value, struct error *error); /* replaces the type's parser */
};

/* Ends with a row whose word is NULL. */
extern const struct instance_option instance_options[];
enum { INSTANCE_OPTIONS_MAX = 64 }; /* for arrays with an item for each row */

/* Returns the first option with one of these places, from this row on, or NULL. */
const struct instance_option *instance_option_skip(const struct instance_option *option, unsigned places);

#define INSTANCE_OPTIONS_EACH(option, places)                                                                          \
    for (const struct instance_option *(option) = instance_option_skip(instance_options, places); (option) != NULL;    \
         (option) = instance_option_skip((option) + 1, places))

/* ---- On an instance ---- */

/* Returns NULL if no option has this word. */
const struct instance_option *instance_option_find(const char *word);

/* Validates and sets the option with this word. `value` is NULL for a word without one: "strict". */
bool instance_spec_set(struct instance_spec *spec, const char *word, const char *value, struct error *error);

/* Returns the value as the word has it, or "" if it was not given. Tags and metadata have no single value, so they
 * always give "". */
const char *instance_option_format(const struct instance_option *option, const struct instance_spec *spec,
                                   char text[VALUE_TEXT_SIZE]);

/* ---- JSON ---- */

/* Returns a JSON value, or one item of the tags, as the word would have it. Returns NULL, and says what
 * is expected, if the value has another type. */
const char *instance_option_from_json(const struct instance_option *option, const json_t *value,
                                      char text[VALUE_TEXT_SIZE], struct error *error);

/* Returns a new value, which is null if the option was not given. Returns NULL for the metadata, which is among the
 * details of the description. */
json_t *instance_option_to_json(const struct instance_option *option, const struct instance_spec *spec);

/* Reads a number of seconds, from 0 to DURATION_MAX_US. */
bool instance_option_read_seconds(const json_t *value, uint64_t *us);

/* ---- On a single check ---- */

/* These return the names without their prefix. */
const char *check_option_word(const struct instance_option *option);
const char *check_option_field(const struct instance_option *option);

/* Validate and set one option: by its row, or by its word in a `check` line. An option can be set only once. */
bool check_option_set(const struct instance_option *option, struct check_options *options, const char *value,
                      struct error *error);
bool check_options_set(struct check_options *options, const char *word, const char *value, struct error *error);

/* Sets a count or a duration that the caller has validated. */
void check_option_put_number(const struct instance_option *option, struct check_options *options, uint64_t number);

/* Takes the options that were not given from `defaults`. */
void check_options_inherit(struct check_options *options, const struct check_options *defaults);

bool check_options_are_empty(const struct check_options *options);

/* Returns a given option that a check of this kind cannot use, or NULL. */
const struct instance_option *check_options_find_unsuited(const struct check_options *options, enum check_kind kind);

static inline bool check_options_suit(const struct check_options *options, enum check_kind kind) {
    return check_options_find_unsuited(options, kind) == NULL;
}

#endif
