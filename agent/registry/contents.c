#include "agent/registry/contents.h"

#include "agent/instances/own_states.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

/* ---- Reading ---- */

static bool read_owner(struct definition *definition, const json_t *owner, struct error *error) {
    const size_t length = json_string_length(owner);
    if (owner == NULL) {
        return true;
    }
    if (length == 0 || length >= sizeof definition->client_socket) {
        return error_set(error, "\"client_socket\": the path of a socket is expected");
    }
    memcpy(definition->client_socket, json_string_value(owner), length + 1);
    return true;
}

static bool read_instance(struct definition *definition, const json_t *entry, struct error *error) {
    const char *words = json_string_value(json_object_get(entry, "instance"));
    if (words != NULL) {
        return instance_spec_read(&definition->spec, words, error);
    }
    json_t *object = json_loads(json_text_of(entry, "definition"), JSON_REJECT_DUPLICATES, NULL);
    if (object == NULL) {
        return error_set(error, "\"instance\" is expected");
    }
    const bool good = definition_read(definition, object, TRUST_OF_STORED, error);
    json_decref(object);
    return good;
}

/* One pass over the entries. */
struct delivery {
    registry_on_entry *on_entry;
    void *context;
    const json_t *inactive; /* the field of the file */
    bool wants_inactive;
    size_t number; /* counts the entries of the file */
};

static bool deliver_entry(const json_t *entry, const struct delivery *delivery, struct error *error) {
    struct definition definition = {.ttl_us = 0};
    char id[INSTANCE_ID_SIZE];
    const bool good = read_instance(&definition, entry, error) &&
                      read_owner(&definition, json_object_get(entry, "client_socket"), error) &&
                      definition_read_ttl(json_object_get(entry, "ttl_s"), &definition.ttl_us, error);
    if (good &&
        json_flag_of(delivery->inactive, instance_id_format(&definition.spec.id, id)) == delivery->wants_inactive) {
        definition.spec.is_strict_implied = definition.spec.is_strict && json_flag_of(entry, "strict_implied");
        definition.is_resumed = true;
        definition.is_attached = definition.reports_loss = false;
        delivery->on_entry(delivery->context, &definition);
    }
    instance_spec_free(&definition.spec);
    return good;
}

/* A damaged entry does not keep the others from being restored. */
static bool deliver_entries(const json_t *contents, struct delivery delivery, struct error *error) {
    static const char *const lists[] = {"registrations", "definitions"};
    bool good = true;
    for (size_t list = 0; list < sizeof lists / sizeof *lists; list++) {
        const json_t *entries = json_object_get(contents, lists[list]);
        for (size_t i = 0; i < json_array_size(entries); i++) {
            delivery.number++;
            if (!deliver_entry(json_array_get(entries, i), &delivery, error)) {
                error_prefix(error, "entry %zu: ", delivery.number);
                good = false;
            }
        }
    }
    return good;
}

/* As at a reload, an inactive registration must not take the place of one that is in use. So it comes later. */
bool registry_contents_read(const json_t *contents, registry_on_entry *on_entry, void *context, struct error *error) {
    struct delivery delivery = {on_entry, context, json_object_get(contents, "inactive"), false, 0};
    const bool has_entries = json_is_array(json_object_get(contents, "registrations"));
    if (json_integer_value(json_object_get(contents, "version")) != REGISTRY_VERSION || !has_entries) {
        return error_set(error, "\"version\" and \"registrations\" are expected");
    }
    const bool good = deliver_entries(contents, delivery, error);
    if (json_object_size(delivery.inactive) > 0) {
        delivery.wants_inactive = true;
        (void)deliver_entries(contents, delivery, error); /* it finds the same damage */
    }
    return good;
}

/* ---- Writing ---- */

static char *format_definition(const struct definition *definition) {
    json_t *object = definition_describe_without_nulls(definition);
    json_put(object, "strict", json_boolean(definition->spec.is_strict));
    json_put(object, "resumed", json_false());
    return json_line(object);
}

static char *format_entry(const struct definition *definition) {
    const bool is_basic = instance_spec_is_basic(&definition->spec);
    char *words = is_basic ? instance_spec_format(&definition->spec) : format_definition(definition);
    json_t *entry = json_object();
    json_put(entry, is_basic ? "instance" : "definition", json_text(words));
    if (definition->ttl_us != 0) {
        json_put(entry, "ttl_s", json_seconds(definition->ttl_us));
    }
    if (definition->client_socket[0] != '\0') {
        json_put(entry, "client_socket", json_text(definition->client_socket));
    }
    if (definition->spec.is_strict_implied) {
        json_put(entry, "strict_implied", json_true());
    }
    free(words);
    return json_line(entry);
}

enum { FRAME_SIZE = 200 /* bytes of the file outside its lists and objects */ };

#define ENTRY_SEPARATOR ",\n  "

/* Returns the new end of the text. */
static char *put_entries(char *end, const struct own_table *table) {
    end = stpcpy(end, " \"registrations\": [");
    OWN_ROWS_EACH (each, table) {
        if (each->lifecycle != OWN_CURRENT || each->file_entry == NULL) {
            continue;
        }
        const bool is_first = end[-1] == '[';
        end = stpcpy(end, is_first ? "\n  " : ENTRY_SEPARATOR);
        end = stpcpy(end, each->file_entry);
    }
    return stpcpy(end, "\n ],\n");
}

/* Returns the value of "inactive", which the caller frees. */
static char *format_inactive(const struct own_table *table) {
    json_t *ids = json_object();
    char id[INSTANCE_ID_SIZE];
    OWN_ROWS_EACH (each, table) {
        if (each->is_inactive && own_instance_is_registered(each)) {
            json_put(ids, instance_id_format(own_id(each), id), json_true());
        }
    }
    return json_line(ids);
}

/* Each change rewrites the file, so it is joined from texts that were encoded before, in one allocation. */
char *registry_contents_format(struct own_table *table) {
    char *states = own_states_format(table);
    char *inactive = format_inactive(table);
    size_t size = FRAME_SIZE + strlen(inactive) + strlen(states);
    OWN_ROWS_EACH (each, table) {
        if (own_instance_is_registered(each) && !each->definition.is_attached) {
            if (each->file_entry == NULL) {
                each->file_entry = format_entry(&each->definition);
            }
            size += strlen(ENTRY_SEPARATOR) + strlen(each->file_entry);
        }
    }
    char *text = memory_resize(NULL, size, 1);
    char *end = text + snprintf(text, size, "{\n \"version\": %d,\n", REGISTRY_VERSION);
    end = put_entries(end, table);
    end = stpcpy(end, " \"definitions\": [],\n"); /* see file.h */
    if (strcmp(inactive, "{}") != 0) {
        end = stpcpy(stpcpy(stpcpy(end, " \"inactive\": "), inactive), ",\n");
    }
    end = stpcpy(end, states);
    memcpy(end, "\n}", sizeof "\n}");
    free(inactive);
    free(states);
    return text;
}
