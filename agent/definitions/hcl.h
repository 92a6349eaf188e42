/* Reads version 1 of HCL, which Consul uses for its files. That version has no expressions: `${...}` is plain text. */
#ifndef SELKIE_AGENT_DEFINITIONS_HCL_H
#define SELKIE_AGENT_DEFINITIONS_HCL_H

#include "cli/error.h"
#include "cli/json.h"

/* Returns true if a bracket follows the first blanks and comments. Consul reads such a file as JSON. */
bool hcl_is_json(const char *text);

/* Returns an object, or NULL after an error, which never quotes the text. A repeated block becomes a list. `text` is as
 * from text_file_read. */
json_t *hcl_parse(const char *text, struct error *error);

#endif
