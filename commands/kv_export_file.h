/* Reads what `selkie kv export` wrote, or a person in its image. It parses one entry at a time, so the caller can stop
 * early in a file that is too large. */
#ifndef SELKIE_COMMANDS_KV_EXPORT_FILE_H
#define SELKIE_COMMANDS_KV_EXPORT_FILE_H

#include "agent/base/kv_entry.h"

#include <stdio.h>

/* Gets each entry, which is valid only during the call. Returning false, with an error, stops the reading. */
typedef bool kv_export_on_entry(void *context, const struct kv_write *entry, struct error *error);

struct kv_export_summary {
    bool is_blank;      /* the file has not even an empty list */
    bool may_be_base64; /* it has no "flags", but its values look like those of Consul's exports */
};

/* Accepts {"entries": [...]}, a bare list, and one entry per line, in a file of up to `max_mib`. Each entry that it
 * passes on is valid, and no shared key occurs twice. Returns false after an error.
 *
 * Consul's exports are such lists too. Their "value" is base64, and is decoded if the entry has "flags". */
bool kv_export_read(FILE *in, size_t max_mib, kv_export_on_entry *on_entry, void *context,
                    struct kv_export_summary *summary, struct error *error);

#endif
