/* A comma separates instances, and it also occurs within values. A wrong guess would give the remaining options, with
 * the health check, to another instance or to a value. So a comma that can be either is refused. */
#include "agent/settings/service_line.h"

#include "agent/base/redact.h"
#include "agent/instances/instance_options.h"
#include "base/minmax.h"
#include "cli/plain_text.h"
#include "cli/words.h"

#include <stdlib.h>
#include <string.h>

#define WHERE_INSTANCES_BEGIN "NAME:PORT is expected without spaces, first and after each comma with a space"

/* ---- Commas ---- */

/* Returns the option whose `NAME=` begins the text, or NULL. */
static const struct instance_option *find_option_with_value(const char *text) {
    INSTANCE_OPTIONS_EACH (option, ON_INSTANCE) {
        const size_t length = strlen(option->word);
        if (strncmp(text, option->word, length) == 0 && text[length] == '=') {
            return option;
        }
    }
    return NULL;
}

/* Returns the option with which this rest of a word begins, or NULL. In `tag=a,strict`, that word is a tag. */
static const struct instance_option *find_next_option(const struct instance_option *before, struct word rest) {
    const bool is_list_of_tags = before != NULL && before->type == OPTION_TAGS;
    const size_t length = min_size(rest.length, strcspn(rest.text, ","));
    INSTANCE_OPTIONS_EACH (option, ON_INSTANCE) {
        const bool is_alone = strlen(option->word) == length && strncmp(rest.text, option->word, length) == 0;
        if (is_alone && option->type == OPTION_SWITCH && !is_list_of_tags) {
            return option;
        }
    }
    return find_option_with_value(rest.text);
}

static bool begins_with_instance(const char *text) {
    const size_t length = label_span(text, "_.");
    return length > 0 && text[length] == ':';
}

/* Shortens the word of an option to the comma that ends its instance, if it has one. */
static bool cut_option(struct word *word, struct error *error) {
    const struct instance_option *option = find_option_with_value(word->text);
    const bool is_free_form = option != NULL && option->is_free_form;
    const bool ends_with_comma = word->text[word->length - 1] == ',';
    const char *behind = word->text + word->length;
    if (ends_with_comma && is_free_form && behind[plain_blanks(behind)] == '\0') {
        return error_set(error, "%s: the line ends with a comma: remove it, or put the value in quotes", option->word);
    }
    word->length -= ends_with_comma;
    if (word_has_quoted_end(*word)) {
        return true;
    }
    /* The query of a path has any commas. */
    const bool is_path = option != NULL && strcmp(option->word, "check-path") == 0;
    for (size_t at = 0; at < word->length && !(is_path && word->text[at] == '?'); at++) {
        const char *next = word->text + at + 1;
        if (word->text[at] != ',') {
            continue;
        }
        const struct instance_option *following = find_next_option(option, (struct word){next, word->length - at - 1});
        if (following != NULL) {
            return error_set(error, "%s follows a comma: separate options with a space, or put the value in quotes",
                             following->word);
        }
        if (begins_with_instance(next) && is_free_form) {
            return error_set(error,
                             "%s: an instance may follow the comma: add a space after it, or put the value in quotes",
                             option->word);
        }
        if (begins_with_instance(next)) {
            word->length = at;
        }
    }
    return true;
}

/* ---- Words ---- */

static bool read_endpoint(struct instance_spec *spec, const char **rest, struct error *error) {
    struct word word;
    (void)word_next_in_list(rest, &word);
    const char *comma = memchr(word.text, ',', word.length);
    if (comma != NULL) {
        word.length = (size_t)(comma - word.text);
        *rest = comma;
    }
    char *text = word_unquote(word, 0, error);
    if (text == NULL) {
        return false;
    }
    bool good;
    if (strpbrk(text, "=?") != NULL) { /* the other errors would quote the query of a path */
        good = error_set(error, "\"%.*s\" is not an instance: " WHERE_INSTANCES_BEGIN, redact_length(text), text);
    } else if (strchr(text, ':') == NULL) {
        good = error_set(error, "\"%s\" has no port: " WHERE_INSTANCES_BEGIN, text);
    } else {
        good = instance_spec_init(spec, text, error);
    }
    free(text);
    return good;
}

static bool read_option(struct instance_spec *spec, const char **rest, struct error *error) {
    struct word word;
    (void)word_next_in_list(rest, &word);
    if (word.text[0] == '#') {
        return error_set(error, "unexpected #: only a file can have a comment");
    }
    if (!cut_option(&word, error)) {
        return false;
    }
    *rest = word.text + word.length;
    const struct instance_option *option = find_option_with_value(word.text);
    char *text = word_unquote(word, option != NULL && option->type == OPTION_META ? 2 : 1, error);
    const bool good = text != NULL && instance_spec_set_word(spec, text, error);
    free(text);
    return good;
}

bool service_line_has_instance(const char **rest) {
    *rest += plain_blanks(*rest);
    while (**rest == ',') {
        *rest += 1 + plain_blanks(*rest + 1);
    }
    return **rest != '\0';
}

bool service_line_read(struct instance_spec *spec, const char **rest, struct error *error) {
    /* The `check` lines are not known here, so this assumes that they use every option. */
    static const struct further_checks assumed = {
        .has_any = true, .any_sends_request = true, .any_suits_options = true};
    spec->details = NULL;
    bool good = read_endpoint(spec, rest, error);
    while (good && strchr(",", (*rest)[plain_blanks(*rest)]) == NULL) { /* until a comma, or the end */
        good = read_option(spec, rest, error);
    }
    return good && instance_spec_validate_with(spec, assumed, error);
}
