/* What a client asks to register: the body of POST /v1/register (docs/openapi.yaml). */
#ifndef SELKIE_AGENT_DEFINITIONS_DEFINITION_H
#define SELKIE_AGENT_DEFINITIONS_DEFINITION_H

#include "agent/checks/named_check.h"
#include "agent/instances/own_table.h"

#define DEFINITION_TTL_MIN_US 1000000

enum { DEFINITION_FILE_MAX_MIB = 8 }; /* a member's instances have at most 2 MiB */

/* Reads and validates a JSON object. After success, the caller frees `spec`. */
bool definition_read(struct definition *definition, json_t *object, enum check_trust trust, struct error *error);

/* The same for one of several translated definitions, which must all be valid before any takes effect. So it also
 * refuses what the table would. `check_owners` is an object that collects the service ID for each check ID. */
bool definition_read_from_file(struct definition *definition, json_t *object, enum check_trust trust,
                               json_t *check_owners, struct error *error);

/* Returns the object that definition_read reads. */
json_t *definition_describe(const struct definition *definition);

/* The same without null fields. The previous release refuses the field of a new option even if it is null. */
json_t *definition_describe_without_nulls(const struct definition *definition);

/* Reads the field `ttl_s`, whose value may be missing or null. */
bool definition_read_ttl(const json_t *value, uint64_t *ttl_us, struct error *error);

#endif
