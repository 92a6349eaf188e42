/* Translates Consul's definitions of services and checks to the body of POST /v1/register. It needs no agent, and leaves
 * it to definition_read to validate the result. Each function returns a new value, or NULL after an error. */
#ifndef SELKIE_AGENT_DEFINITIONS_TRANSLATE_H
#define SELKIE_AGENT_DEFINITIONS_TRANSLATE_H

#include "agent/checks/named_check.h"
#include "agent/definitions/fields.h"

/* A check without a name in the definition of the service web is called "Service 'web' check". */
#define CONSUL_CHECK_NAME_PREFIX "Service '"

/* Parses JSON. An error never quotes the text, which may hold a token. */
json_t *consul_parse_json(const char *text, size_t size, struct error *error);

/* The result always has "id" and "checks", and each check has "id". */
json_t *consul_translate_service(json_t *service, struct error *error);

/* For a check that is defined apart from its service. Returns {"service_id": ID, "check": an element of "checks"}. */
json_t *consul_translate_check(json_t *check, struct error *error);

/* Returns {"status": STATUS, "output": TEXT} for the body of agent/check/update. */
json_t *consul_translate_update(json_t *update, struct error *error);

/* Returns the list of the services in a file of Consul's configuration directory, or in a body for its API. `text` is as
 * from text_file_read, in JSON or HCL. */
json_t *consul_translate_file(const char *text, struct error *error);

enum consul_syntax { CONSUL_ONLY_JSON, CONSUL_JSON_OR_HCL };

/* The same for one of several files. Returns an object with the list "services"; the list "checks", for those outside
 * a service, as from consul_translate_check; and the object "skipped", with Consul's other settings. With the trust of
 * the settings, a check of the whole machine is no error, and has no "service_id". If selkie cannot run that
 * check, it is {"problem": TEXT} instead. */
json_t *consul_translate_sections(const char *text, enum consul_syntax syntax, enum check_trust trust,
                                  struct error *error);

/* Adds a result of consul_translate_check to the checks of its service. */
bool consul_attach_check(const json_t *definition, const json_t *translated, struct error *error);

/* If an error of these functions is about a feature that selkie lacks, returns the first field with that refusal.
 * Otherwise NULL. */
const struct consul_field *consul_find_refusal(const struct error *error);

/* Returns the index of the object with this "id" in a list of definitions or checks, or else the size of the list. */
size_t consul_index_of_id(const json_t *list, const char *id);

/* Replaces the names of native fields by Consul's, in an error about a translated definition. */
void consul_reword_error(struct error *error);

#endif
