/* Fuzzes Consul's definitions of services and checks, as files and as bodies of requests. What is refused gets
 * one line that says why. Each accepted check has one kind, and an ID of its own. */
#include <stdlib.h>
#include <string.h>

#include "agent/definitions/definition.h"
#include "agent/definitions/translate.h"
#include "agent/definitions/unicode.h"
#include "agent/settings/options.h"
#include "fuzz/input.h"

static void must_explain(const json_t *result, const struct error *error) {
    FUZZ_MUST(result != NULL || is_one_line(error->text));
    const struct consul_field *refused = result == NULL ? consul_find_refusal(error) : NULL;
    FUZZ_MUST(refused == NULL || refused->type == CONSUL_REFUSED);
}

static void must_have_one_kind(const json_t *check) {
    const int kinds = json_is_string(json_object_get(check, "tcp")) + json_is_string(json_object_get(check, "http")) +
                      json_is_string(json_object_get(check, "grpc")) + json_is_number(json_object_get(check, "ttl_s"));
    FUZZ_MUST(kinds == 1 && json_text_of(check, "id")[0] != '\0');
}

/* As `consul-files` does. A second file with the same ID is refused, and a reload begins without the files. */
static void add_to_settings(const struct instance_spec *spec) {
    static struct agent_options options;
    struct error error = {0};
    FUZZ_MUST(service_settings_add_from_file(&options.services, spec, "a.json", &error));
    FUZZ_MUST(!service_settings_add_from_file(&options.services, spec, "b.json", &error));
    FUZZ_MUST(service_settings_next(&options, &(struct service_cursor){0})->details == spec->details);
    service_settings_locate(&options, &spec->id, &error);
    FUZZ_MUST(strncmp(error.text, "a.json: ", strlen("a.json: ")) == 0);
    struct service_settings rest = service_settings_copy_without_files(&options.services);
    FUZZ_MUST(rest.count == 0);
    service_settings_free(&rest);
    service_settings_free(&options.services);
    options.services = (struct service_settings){.count = 0};
}

/* As `selkie register` and the agent do after the translation. */
static void validate_definition(json_t *translated) {
    struct definition definition;
    struct error error = {0};
    if (definition_read(&definition, translated, TRUST_OF_CLIENTS, &error)) {
        add_to_settings(&definition.spec);
        instance_spec_free(&definition.spec);
    } else {
        consul_reword_error(&error);
        FUZZ_MUST(is_one_line(error.text));
    }
}

static void use_definition(json_t *definition) {
    const json_t *checks = json_object_get(definition, "checks");
    FUZZ_MUST(json_text_of(definition, "id")[0] != '\0' && json_is_array(checks));
    for (size_t i = 0; i < json_array_size(checks); i++) {
        must_have_one_kind(json_array_get(checks, i));
        FUZZ_MUST(consul_index_of_id(checks, json_text_of(json_array_get(checks, i), "id")) == i);
    }
    validate_definition(definition);
}

static void try_file(const char *text) {
    struct error error = {0};
    json_t *definitions = consul_translate_file(text, &error);
    must_explain(definitions, &error);
    for (size_t i = 0; i < json_array_size(definitions); i++) {
        use_definition(json_array_get(definitions, i));
    }
    json_t *sections = consul_translate_sections(text, CONSUL_JSON_OR_HCL, TRUST_OF_SETTINGS, &error);
    FUZZ_MUST(sections != NULL || (definitions == NULL && is_one_line(error.text)));
    json_decref(sections);
    json_decref(consul_translate_sections(text, CONSUL_ONLY_JSON, TRUST_OF_SETTINGS, &error));
    json_decref(definitions);
}

static void try_body(const char *text) {
    struct error error = {0};
    json_t *body = consul_parse_json(text, strlen(text), &error);
    json_t *check = consul_translate_check(body, &error);
    must_explain(check, &error);
    if (check != NULL) {
        must_have_one_kind(json_object_get(check, "check"));
    }
    json_decref(consul_translate_update(body, &error));
    json_decref(check);
    json_decref(body);
}

/* The repair changes no text that is valid without it. */
static void try_repair(const char *text) {
    struct error error = {0};
    size_t size = strlen(text);
    json_t *valid = consul_parse_json(text, size, &error);
    char *repaired = consul_repair_unicode(text, &size);
    FUZZ_MUST(valid == NULL || (size == strlen(text) && memcmp(repaired, text, size) == 0));
    free(repaired);
    json_decref(valid);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    input_each_text((struct input){bytes, size}, try_file);
    input_each_text((struct input){bytes, size}, try_body);
    input_each_text((struct input){bytes, size}, try_repair);
    return 0;
}
