/* What the file of registrations holds. This code does no I/O. Each `instance` has the words of instance_spec_format:
 *
 *     {"version": 1, "registrations": [{"instance": "web:8080 tag=canary", "ttl_s": 30}]}
 *
 * `"inactive": {"web:8080": true}` has the IDs of the registrations that are not in use, if there are any.
 *
 * An entry that was registered through a client socket has that socket's path in `client_socket`.
 *
 * Entries that are not basic (instance_spec_is_basic) have `definition` instead of `instance`: the body of
 * POST /v1/register as a string, so that no object within it can pass for an entry of a damaged file. `strict_implied`
 * is a field of the entry. Up to version 0.14, such entries were in a second list, `definitions`.
 * instances/own_states.h has the other fields of the file.
 *
 * Readers ignore fields that they do not know. The version changes only if that would be wrong. */
#ifndef SELKIE_AGENT_REGISTRY_CONTENTS_H
#define SELKIE_AGENT_REGISTRY_CONTENTS_H

#include "agent/definitions/definition.h"

enum { REGISTRY_VERSION = 1 };

typedef void registry_on_entry(void *context, const struct definition *definition);

/* Calls `on_entry` for each valid entry. Returns false if the contents are damaged. */
bool registry_contents_read(const json_t *contents, registry_on_entry *on_entry, void *context, struct error *error);

/* Returns the text of the file, which the caller frees. */
char *registry_contents_format(struct own_table *table);

#endif
