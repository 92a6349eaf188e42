/* Reads the fields of an object as Consul's users and clients write them: names in any case, with or without
 * underscores, and empty values for what is absent. */
#ifndef SELKIE_AGENT_DEFINITIONS_FIELDS_H
#define SELKIE_AGENT_DEFINITIONS_FIELDS_H

#include "cli/error.h"
#include "cli/json.h"

enum consul_field_type {
    CONSUL_TEXT,
    CONSUL_COUNT,
    CONSUL_DURATION, /* becomes a number of seconds */
    CONSUL_SWITCH,
    CONSUL_OBJECT,
    CONSUL_LIST,
    CONSUL_OBJECTS, /* one object or a list; becomes a list */
    CONSUL_IGNORED,
    CONSUL_REFUSED
};

/* A table of fields ends with a NULL name. */
struct consul_field {
    const char *name; /* as in Consul's files: "tls_skip_verify" */
    enum consul_field_type type;
    const char *refusal; /* with CONSUL_REFUSED: the reason and the alternative */
};

bool consul_field_name_is(const char *written, const char *name);

/* hcl2json writes a block of HCL as a list of one object. Returns that object, and any other value as it is. */
json_t *consul_unwrap_block(json_t *value);

/* Returns an object with the fields that are not empty, under the names of the table, or NULL after an error. For a
 * refused field, the error's code is the position, from 1, of the first field in the table with that refusal. */
json_t *consul_fields_read(json_t *object, const struct consul_field *fields, struct error *error);

/* For an unknown key at the top of a file: returns the section of services or checks that it probably stands for, or
 * NULL. All other keys may be Consul's own settings, of which each release adds some. */
const char *consul_find_misspelt_section(const char *key, const json_t *value);

#endif
