/* The file with the stored registrations. Each `instance` has the syntax of the setting `service`:
 *
 *     {"version": 1, "registrations": [{"instance": "web:8080 tag=canary", "ttl_s": 30}]}
 *
 * An entry that was registered through a client socket has that socket's path in `client_socket`.
 *
 * Entries that are not basic (instance_spec_is_basic) are in the list `definitions`, and have `definition` instead of
 * `instance`: the body of POST /v1/register as a string, so that no object within it can pass for an entry of a damaged
 * file. The object `states` is described in services/states.h.
 *
 * Version 0.4 keeps a copy of the file, because 0.3 drops both fields. If the copy has `definitions` and the file lacks
 * that field, the copy completes the file. We remove the copy after a write. We also always write `definitions`, so
 * neither we nor 0.4 revive deregistered instances from a copy that has survived, as in a crash before its removal.
 *
 * The list `client_drains` names the drained instances of client sockets, including attached ones (drains.h).
 *
 * Readers ignore fields that they do not know. The version changes only if that would be wrong. */
#ifndef SELKIE_AGENT_REGISTRY_FILE_H
#define SELKIE_AGENT_REGISTRY_FILE_H

#include "agent/registry/definition.h"

#define REGISTRY_FILE_SUFFIX ".registrations" /* after the path of the snapshot */
#define REGISTRY_COPY_SUFFIX REGISTRY_FILE_SUFFIX "-0.4"

enum registry_file_state {
    REGISTRY_FILE_INTACT,   /* also if it does not exist */
    REGISTRY_FILE_DAMAGED,  /* its valid entries, if any, were read */
    REGISTRY_FILE_UNUSABLE, /* it cannot be opened, or is of a later version. It may be intact, so leave it alone */
};

typedef void registry_file_on_entry(void *context, const struct definition *definition);

/* Calls `on_entry` for each valid entry. Unless the file is intact, `error` says what is wrong. */
enum registry_file_state registry_file_read(const char *path, registry_file_on_entry *on_entry, void *context,
                                            struct error *error);

/* Returns true if version 0.3 has dropped entries that the copy has. */
bool registry_file_needs_copy(const char *path, const char *copy_path);

/* Calls `on_entry` for those entries. */
bool registry_file_read_copy(const char *copy_path, registry_file_on_entry *on_entry, void *context,
                             struct error *error);

/* Returns a field of the file, which the caller frees, or NULL. */
json_t *registry_file_read_field(const char *path, const char *field);

/* Renames a damaged file to a name that is not in use. Returns that name, which the caller frees, or NULL. */
char *registry_file_set_aside(const char *path, struct error *error);

/* Returns the text of an entry as a JSON string, for the lists that registry_file_format takes. */
json_t *registry_file_entry(const struct definition *definition);

/* Returns the contents of a file with these entries, and frees their lists. `basic` has those for
 * which instance_spec_is_basic holds. `states` is JSON, or NULL. The caller frees the text. */
char *registry_file_format(json_t *basic, json_t *others, json_t *client_drains, const char *states);

#endif
