/* The description of an instance as words (instance.h).
 *
 * An example is `web:8081 tag=canary strict`. Blanks separate the words, so free-form values, such as tags, are
 * escaped: the byte ESCAPE and two hexadecimal digits stand for one byte. */
#include "agent/instances/instance_options.h"
#include "cli/memory.h"
#include "cli/plain_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t\r\n"

/* ---- Free-form text ----
 *
 * Within words, ESCAPE and two hexadecimal digits stand for a byte. No value can have this control character. */

enum { ESCAPE = 1, ESCAPED_SIZE = 3 };

/* Returns the end of what it wrote. */
static char *escape(char *to, const char *text, size_t length) {
    for (size_t i = 0; i < length; i++) {
        if (strchr(LABEL_CHARACTERS, text[i]) != NULL) {
            *to++ = text[i];
        } else {
            to += snprintf(to, ESCAPED_SIZE + 1, "%c%02x", ESCAPE, (unsigned char)text[i]);
        }
    }
    return to;
}

static void unescape(char *text) {
    char *to = text;
    for (; *text != '\0'; text++) {
        *to = *text;
        if (*text == ESCAPE && strspn(text + 1, "0123456789abcdef") >= 2) {
            const char digits[] = {text[1], text[2], '\0'};
            *to = (char)strtoul(digits, NULL, 16);
            text += 2;
        }
        to++;
    }
    *to = '\0';
}

static bool has_free_form_value(const char *word) {
    INSTANCE_OPTIONS_EACH (option, ON_INSTANCE) {
        if (option->is_free_form && plain_begins(word, option->word) && word[strlen(option->word)] == '=') {
            return true;
        }
    }
    return false;
}

/* If `at` is the opening quote of a free-form value in this word, returns the closing quote. Otherwise returns NULL. */
static const char *find_closing_quote(const char *word, const char *at) {
    const bool is_quote = *at == '"' || *at == '\'';
    if (!is_quote || !has_free_form_value(word) || at[-1] != '=') {
        return NULL;
    }
    return strchr(at + 1, *at);
}

/* Prepares a line of the settings for parsing. Each quoted free-form value is replaced by its escaped form, so that
 * blanks within it do not split the word. The line then goes through plain_value, like the value of any other setting.
 * The caller frees the result. */
char *instance_words_normalize(const char *line) {
    char *escaped = memory_zeroed(strlen(line) + 1, ESCAPED_SIZE);
    char *to = escaped;
    const char *word = line; /* the beginning of the current word */
    for (const char *at = line; *at != '\0'; at++) {
        const char *end = find_closing_quote(word, at);
        if (end != NULL) {
            to = escape(to, at + 1, (size_t)(end - at - 1));
            at = end;
            continue;
        }
        *to++ = *at;
        if (strchr(BLANKS, *at) != NULL) {
            word = at + 1;
        }
    }
    char *normal = plain_value(escaped);
    free(escaped);
    return normal;
}

/* ---- Parsing ---- */

/* Splits `text` in place. */
static bool read_words(struct instance_spec *spec, char *text, struct error *error) {
    char *rest;
    char *word = strtok_r(text, BLANKS, &rest);
    if (!instance_spec_init(spec, word != NULL ? word : "", error)) {
        return false;
    }
    while ((word = strtok_r(NULL, BLANKS, &rest)) != NULL) {
        char *value = strchr(word, '=');
        if (value != NULL) {
            *value++ = '\0';
            unescape(value);
        }
        if (!instance_spec_set(spec, word, value, error)) {
            return false;
        }
    }
    return true;
}

/* Parses and validates the words of an instance in the settings, where separate `check` lines can add checks to it. */
bool instance_spec_read_setting(struct instance_spec *spec, const char *words, struct error *error) {
    /* The `check` lines are not known here, so this assumes that they use every option. */
    const struct further_checks assumed_checks = {
        .has_any = true, .any_sends_request = true, .any_suits_options = true};
    char *text = memory_copy(words);
    bool good = read_words(spec, text, error) && instance_spec_validate_with(spec, assumed_checks, error);
    free(text);
    if (!good) {
        instance_spec_free(spec);
    }
    return good;
}

bool instance_spec_read(struct instance_spec *spec, const char *words, struct error *error) {
    const bool good = instance_spec_read_setting(spec, words, error) && instance_spec_validate(spec, error);
    if (!good) {
        instance_spec_free(spec);
    }
    return good;
}

/* ---- Formatting ---- */

/* Appends " key=value" to an allocated text, unless the value is empty. */
static void append_text(char **words, const char *key, const char *value) {
    if (value[0] == '\0') {
        return;
    }
    const size_t length = strlen(*words);
    const size_t more = strlen(key) + strlen(value) + sizeof " =";
    *words = memory_resize(*words, length + more, 1);
    snprintf(*words + length, more, " %s=%s", key, value);
}

/* Appends " key=text", or " key=name=text" if `name` is not NULL. The value is escaped. */
static void append_escaped(char **words, const char *key, const char *name, const char *text) {
    char *whole = name != NULL ? plain_join_pair(name, text) : memory_copy(text);
    char *escaped = memory_zeroed(strlen(whole) + 1, ESCAPED_SIZE);
    (void)escape(escaped, whole, strlen(whole));
    append_text(words, key, escaped);
    free(escaped);
    free(whole);
}

static void append_tags(char **words, const char *key, const struct instance_spec *spec) {
    const json_t *tags = json_object_get(spec->details, "tags");
    if (tags == NULL) { /* otherwise the details have all tags, including these */
        append_text(words, key, spec->tags);
    }
    for (size_t i = 0; i < json_array_size(tags); i++) {
        append_escaped(words, key, NULL, json_string_value(json_array_get(tags, i)));
    }
}

static void append_meta(char **words, const char *key, const struct instance_spec *spec) {
    const char *name;
    const json_t *value;
    json_object_foreach(json_object_get(spec->details, "meta"), name, value) {
        append_escaped(words, key, name, json_string_value(value));
    }
}

static void append_option(char **words, const struct instance_option *option, const struct instance_spec *spec) {
    char text[VALUE_TEXT_SIZE];
    if (option->type == OPTION_TAGS) {
        append_tags(words, option->word, spec);
    } else if (option->type == OPTION_META) {
        append_meta(words, option->word, spec);
    } else if (option->is_free_form) {
        append_escaped(words, option->word, NULL, instance_option_format(option, spec, text));
    } else {
        append_text(words, option->word, instance_option_format(option, spec, text));
    }
}

/* Returns the definition as words in a fixed order, without the options that are not set. The caller frees the text. */
char *instance_spec_format(const struct instance_spec *spec) {
    char id[INSTANCE_ID_SIZE];
    char *words = memory_copy(instance_id_format_endpoint(&spec->id, id));
    INSTANCE_OPTIONS_EACH (option, ON_INSTANCE) {
        append_option(&words, option, spec);
    }
    return words;
}
