#include "cli/words.h"

#include "cli/memory.h"
#include "cli/plain_text.h"
#include "cli/utf8.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* ---- Splitting ---- */

static bool is_quote(char c) {
    return c == '"' || c == '\'';
}

static bool ends_word(const char *at) {
    return *at == '\0' || plain_blank_length(at) > 0;
}

/* `word` is where the word begins. */
static bool opens_quote(const char *word, const char *at) {
    return is_quote(*at) && (at == word || at[-1] == '=' || at[-1] == ':');
}

/* If a quote opens at `at`, returns its closing quote. Otherwise returns NULL. */
static const char *find_closing_quote(const char *word, const char *at) {
    return opens_quote(word, at) ? strchr(at + 1, *at) : NULL;
}

bool words_leave_quote_open(const char *text, size_t length) {
    const char *begin = text + plain_blanks(text);
    for (const char *at = begin; at < text + length; at++) {
        if (opens_quote(begin, at) && (at = memchr(at + 1, *at, (size_t)(text + length - at - 1))) == NULL) {
            return true;
        }
    }
    return false;
}

static bool split_word(const char **rest, struct word *word, bool is_list) {
    const char *begin = *rest + plain_blanks(*rest), *at = begin;
    while (!ends_word(at)) {
        const char *closing = find_closing_quote(begin, at);
        at = (closing != NULL ? closing : at) + 1;
        if (is_list && closing != NULL && *at == ',') {
            at++;
            break;
        }
    }
    *word = (struct word){begin, (size_t)(at - begin)};
    *rest = at;
    return at > begin;
}

bool word_next(const char **rest, struct word *word) {
    return split_word(rest, word, false);
}

bool word_next_in_list(const char **rest, struct word *word) {
    return split_word(rest, word, true);
}

size_t words_before_comment(const char *text) {
    const char *rest = text;
    struct word word;
    while (word_next(&rest, &word) && word.text[0] != '#') {
        /* `word` ends up as the comment, or as the end of the text. */
    }
    return (size_t)(word.text - text);
}

/* ---- Quotes ---- */

bool word_is_quoted(struct word word) {
    return word.length > 0 && find_closing_quote(word.text, word.text) == word.text + word.length - 1;
}

/* Word processors substitute them. As part of the value, they would silently give a cluster another name. */
static bool begins_with_curly_quote(struct word value) {
    size_t length;
    const uint32_t first = value.length > 0 ? utf8_decode(value.text, &length) : 0;
    return first >= 0x2018 && first <= 0x201f;
}

static bool remove_quotes(struct word *value, struct error *error) {
    if (begins_with_curly_quote(*value)) {
        return error_set(error, "the value begins with a curly quote: straight quotes are expected around it");
    }
    if (value->length == 0 || !is_quote(value->text[0])) {
        return true;
    }
    if (memchr(value->text + 1, value->text[0], value->length - 1) == NULL) {
        return error_set(error, "the closing quote is missing");
    }
    if (!word_is_quoted(*value)) {
        return error_set(error, "text follows the closing quote: put the whole value in quotes that it does not have");
    }
    *value = (struct word){value->text + 1, value->length - 2};
    return true;
}

bool word_has_quoted_end(struct word word) {
    const char *end = word.text + word.length;
    for (const char *at = word.text; at < end; at++) {
        const char *closing = find_closing_quote(word.text, at);
        if (closing != NULL) {
            at = closing;
        }
        if (closing == end - 1) {
            return true;
        }
    }
    return false;
}

static bool has_blank(const char *begin, const char *end) {
    for (const char *at = begin; at < end; at++) {
        if (plain_blank_length(at) > 0) {
            return true;
        }
    }
    return false;
}

/* In `tag=rule="a"`, the quotes may or may not be meant as part of the tag. Those of `up{job="db"}` enclose no value,
 * so they are ordinary characters, unless they have kept a blank within the word. */
static bool has_ambiguous_quotes(struct word value) {
    return has_blank(value.text, value.text + value.length) || word_has_quoted_end(value);
}

/* Returns the length of up to `names` leading `NAME=`. */
static size_t measure_names(struct word word, unsigned names) {
    size_t length = 0;
    for (size_t at = 0; at < word.length && names > 0; at++) {
        if (word.text[at] == '=') {
            length = at + 1;
            names--;
        } else if (!isalnum((unsigned char)word.text[at]) && strchr("-_./", word.text[at]) == NULL) {
            break;
        }
    }
    return length;
}

char *word_unquote(struct word word, unsigned names, struct error *error) {
    const size_t prefix = measure_names(word, names);
    struct word value = {word.text + prefix, word.length - prefix};
    if (value.length > 0 && !is_quote(value.text[0]) && has_ambiguous_quotes(value)) {
        error_set(error, "quotes enclose only a part of the value: put the whole value in quotes");
    } else if (remove_quotes(&value, error)) {
        char *copy = memory_copy_part(word.text, prefix + value.length);
        memcpy(copy + prefix, value.text, value.length);
        return copy;
    }
    const size_t name = measure_names(word, 1);
    if (name > 0) {
        error_prefix(error, "%.*s: ", (int)name - 1, word.text);
    }
    return NULL;
}

char *words_unquote_text(const char *text, size_t length, struct error *error) {
    char *trimmed = plain_trimmed(text, length);
    struct word value = {trimmed, strlen(trimmed)};
    char *copy = remove_quotes(&value, error) ? memory_copy_part(value.text, value.length) : NULL;
    free(trimmed);
    return copy;
}

/* ---- The arguments of programs ---- */

static bool is_letter_or_digit(char c) {
    return isalnum((unsigned char)c) || (unsigned char)c >= 0x80;
}

/* `at` is not the start of the text. */
static bool is_quote_before_value(const char *at) {
    return is_quote(*at) && strchr(" \t\r\n=:", at[-1]) != NULL;
}

static bool has_quote_before_value(const char *begin, const char *end) {
    for (const char *at = begin; at < end; at++) {
        if (is_quote_before_value(at)) {
            return true;
        }
    }
    return false;
}

/* Classifies the quote at `at`, and returns where the argument continues. */
static const char *scan_quote(struct program_argument *argument, const char *at) {
    const char *begin = argument->word.text, *closing = strchr(at + 1, *at);
    const bool follows_option = begin[0] == '-' && at == begin + 2;
    if (follows_option) {
        argument->has_quoted_part = true;
    }
    if (closing != NULL && (follows_option || opens_quote(begin, at))) {
        return closing + 1;
    }
    const bool is_apostrophe = *at == '\'' && at > begin && is_letter_or_digit(at[-1]);
    const bool stands_alone = closing == NULL || is_quote_before_value(closing) || /* O'Brien 'a b' */
                              (is_apostrophe && is_letter_or_digit(closing[1]));   /* O'Brien D'Arcy */
    if (stands_alone) {
        argument->has_ordinary_sign = true;
        return at + 1;
    }
    if (!has_blank(at, closing)) {
        argument->has_ordinary_sign = true;
        return closing + 1;
    }
    argument->has_quoted_part = true;
    if (is_apostrophe || has_quote_before_value(at + 1, closing)) {
        argument->has_ordinary_sign = true;
    }
    return closing + 1;
}

/* The same for a backslash. One that is a word of its own, as in `tr \ /`, is an argument. */
static const char *scan_backslash(struct program_argument *argument, const char *at) {
    if (at[1] == ' ' && at > argument->word.text) {
        argument->has_quoted_part = true;
        return at + 2;
    }
    argument->has_ordinary_sign = true;
    return at[1] == '\\' || is_quote(at[1]) ? at + 2 : at + 1;
}

bool program_argument_next(const char **rest, struct program_argument *argument) {
    const char *begin = *rest + plain_blanks(*rest), *at = begin;
    *argument = (struct program_argument){.word.text = begin};
    while (!ends_word(at)) {
        if (is_quote(*at)) {
            at = scan_quote(argument, at);
        } else if (*at == '\\') {
            at = scan_backslash(argument, at);
        } else {
            at++;
        }
    }
    argument->word.length = (size_t)(at - begin);
    *rest = at;
    return at > begin;
}

char *program_argument_unquote(const struct program_argument *argument, struct error *error) {
    if (!argument->has_quoted_part) {
        return word_unquote(argument->word, 1, error);
    }
    if (argument->has_ordinary_sign) {
        error_set(error,
                  "a quote or a backslash within an argument has two readings: put the whole argument in quotes");
        return NULL;
    }
    char *copy = memory_zeroed(argument->word.length + 1, 1), *end = copy;
    char open_quote = '\0';
    for (size_t i = 0; i < argument->word.length; i++) {
        const char c = argument->word.text[i];
        if (c == open_quote) {
            open_quote = '\0';
        } else if (open_quote == '\0' && is_quote(c)) {
            open_quote = c;
        } else if (open_quote != '\0' || c != '\\') {
            *end++ = c;
        }
    }
    return copy;
}

/* ---- Joining ---- */

char *words_join(const char *text, const char *signs, struct error *error) {
    char *joined = memory_zeroed(strlen(text) + 1, 1), *end = joined;
    for (struct word word; word_next_in_list(&text, &word);) {
        const bool has_comma = word.text[word.length - 1] == ',';
        char *part = word_unquote((struct word){word.text, word.length - has_comma}, 1, error);
        if (part == NULL) {
            free(joined);
            return NULL;
        }
        if (end > joined && strchr(signs, end[-1]) == NULL && strchr(signs, part[0]) == NULL) {
            *end++ = ' ';
        }
        end = stpcpy(stpcpy(end, part), has_comma ? "," : "");
        free(part);
    }
    return joined;
}
