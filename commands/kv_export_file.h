/* Reads what `selkie kv export` wrote, or a person in its image. */
#ifndef SELKIE_COMMANDS_KV_EXPORT_FILE_H
#define SELKIE_COMMANDS_KV_EXPORT_FILE_H

#include "cli/error.h"
#include "cli/json.h"

/* Accepts {"entries": [...]}, a bare list, and one entry per line. Returns the list, in which each entry is valid and no
 * shared key occurs twice, or NULL after an error.
 *
 * Consul's exports are such lists too. Their "value" is base64, and is decoded if the entry has "flags". *may_be_base64
 * says whether a file without "flags" looks like that. */
json_t *kv_export_parse(const char *text, bool *may_be_base64, struct error *error);

#endif
