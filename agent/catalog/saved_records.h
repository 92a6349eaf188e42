/* Keeps the records of the other members across a restart, in a file next to the snapshot. The store has no records of
 * a failed member, so a restarted agent would otherwise lack instances that all other agents still list.
 *
 *     {"version": 1, "members": {"10.0.0.2:7946": {"selkie/services/web/af63dc4c8601ec8c": "BASE64"}},
 *      "checksum": "16 HEX DIGITS"}
 *
 * The checksum is the 64-bit FNV-1a of the addresses, keys and values in the order of the file, each with a zero byte.
 *
 * It has each member with instances, also one without records. The node restores the member itself from its snapshot,
 * and only if the node lists it as failed are its records used. Without a usable file, the agent waits for every
 * absent member of the snapshot. */
#ifndef SELKIE_AGENT_CATALOG_SAVED_RECORDS_H
#define SELKIE_AGENT_CATALOG_SAVED_RECORDS_H

#include "agent/catalog/old_catalog.h"

#define SAVED_RECORDS_SUFFIX ".catalog" /* after the path of the snapshot */

/* All zeros at the start. */
struct saved_records {
    json_t *members; /* of the file, while they are awaited. NULL: there is no usable file */
    bool is_read, is_denied, is_restored;
    bool were_any_absent;   /* members that return are then awaited until their records have arrived */
    struct writer *writer;  /* NULL: nothing has been saved */
    uint64_t version, hash; /* of the view and the text that were saved last */
    uint64_t allowed_ms;    /* the earliest time of the next write */
};

/* Call it once the records are in, and again until it returns true. Returns false while a member of the file is neither
 * back nor listed as failed or left. */
bool saved_records_restore(struct agent *agent, struct saved_records *saved);

/* Writes the file if the view has changed, but not often. Does nothing before the file has been restored. */
void saved_records_update(struct agent *agent, struct saved_records *saved, const struct catalog_view *view);

/* Writes the file a last time. */
void saved_records_stop(struct agent *agent, struct saved_records *saved, const struct catalog_view *view);

#endif
