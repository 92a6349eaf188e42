/* The description of an instance as words (instance.h), such as `web:8081 tag=canary strict`.
 *
 * The file of registrations has these words. Unlike the settings, it has no quotes, because no value of a basic
 * instance can have a blank. */
#include "agent/instances/instance_options.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

bool instance_spec_set_word(struct instance_spec *spec, const char *word, struct error *error) {
    const size_t length = strcspn(word, "=");
    char *name = memory_copy_part(word, length);
    const bool good = instance_spec_set(spec, name, word[length] == '=' ? word + length + 1 : NULL, error);
    free(name);
    return good;
}

bool instance_spec_read(struct instance_spec *spec, const char *words, struct error *error) {
    char *text = memory_copy(words), *rest;
    const char *word = strtok_r(text, " ", &rest);
    bool good = instance_spec_init(spec, word != NULL ? word : "", error);
    while (good && (word = strtok_r(NULL, " ", &rest)) != NULL) {
        good = instance_spec_set_word(spec, word, error);
    }
    free(text);
    if (!good || !instance_spec_validate(spec, error)) {
        instance_spec_free(spec);
        return false;
    }
    return true;
}

char *instance_spec_format(const struct instance_spec *spec) {
    char id[INSTANCE_ID_SIZE], text[VALUE_TEXT_SIZE];
    char *words = memory_copy(instance_id_format_endpoint(&spec->id, id));
    INSTANCE_OPTIONS_EACH (option, ON_INSTANCE) {
        const char *value = option->type == OPTION_TAGS ? spec->tags : instance_option_format(option, spec, text);
        if (value[0] != '\0') {
            memory_append(&words, " ", option->word);
            memory_append(&words, "=", value);
        }
    }
    return words;
}

bool instance_spec_has_same_options(const struct instance_spec *a, const struct instance_spec *b) {
    char a_text[VALUE_TEXT_SIZE], b_text[VALUE_TEXT_SIZE];
    INSTANCE_OPTIONS_EACH (option, ON_INSTANCE) {
        if (strcmp(instance_option_format(option, a, a_text), instance_option_format(option, b, b_text)) != 0) {
            return false;
        }
    }
    const bool has_same_details = a->details == b->details || json_equal(a->details, b->details); /* two NULLs differ */
    return has_same_details && strcmp(a->tags, b->tags) == 0 && a->is_strict_implied == b->is_strict_implied;
}
