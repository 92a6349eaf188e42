/* The objects of the list `checks` in a registration (docs/protocol/instances.md). They stay JSON: whoever has
 * validated a list stores it, and reports it back, as it is. */
#ifndef SELKIE_AGENT_CHECKS_NAMED_CHECK_H
#define SELKIE_AGENT_CHECKS_NAMED_CHECK_H

#include "agent/checks/health.h"
#include "agent/checks/target.h"
#include "cli/json.h"

enum { NAMED_CHECKS_MAX = 1024, NAMED_TLS_MAX = 128 /* a handshake takes milliseconds */ };
enum { CHECK_ID_MAX = 300, CHECK_OUTPUT_MAX = 4096 };

/* A check with exactly these statuses follows redirects, as in Consul. Stored registrations have no other field for
 * that. */
#define CHECK_FOLLOWING_STATUS "200-399"
#define CHECK_FOLLOWING_WARNING_STATUS "429"

/* Who has written a definition. Only the settings can run programs, and connect to link-local addresses. A
 * registration that version 0.14 has stored can have a host such as 127.1, and must stay in DNS after the upgrade. */
enum check_trust { TRUST_OF_CLIENTS, TRUST_OF_STORED, TRUST_OF_SETTINGS };

/* Validates a list, which may be NULL or null. The result does not depend on the machine; see checks_admit. */
bool named_checks_validate(json_t *list, enum check_trust trust, struct error *error);

/* The same for one object. */
bool named_check_validate(json_t *object, enum check_trust trust, struct error *error);

/* For all named checks of an agent. */
bool named_checks_are_within_limits(size_t count, size_t tls_count, struct error *error);

/* Returns true if a check of a valid list names a host. Other checks, such as ":8080" and "http://:8080/health",
 * connect to the instance. */
bool named_checks_name_host(const json_t *list);

/* Counts the HTTPS checks, and the gRPC checks over TLS. */
size_t named_checks_count_tls(const json_t *list);

/* Reads one object, with the trust of the settings. The target points into it. */
bool named_check_read(struct target *target, json_t *object, struct error *error);

/* Parses "passing", "warning" or "critical", for which "failing" is another name. */
bool check_status_read(enum check_status *state, const char *text, struct error *error);

/* Returns "passing", "warning", or else "critical". */
const char *check_status_name(enum check_status state);

#endif
