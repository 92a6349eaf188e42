/* A recursive descent over the text. HCL 1 has no specification, so the details are those of Consul's parser. */
#include "agent/definitions/hcl.h"

#include "cli/json_density.h"
#include "cli/memory.h"
#include "cli/utf8.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t"
#define HEX_DIGITS "0123456789abcdefABCDEF"

enum { DEPTH_MAX = 32, CHARACTER_MAX = 0x10ffff };

struct reader {
    const char *at;
    const char *problem; /* the first, or NULL */
    const char *problem_at;
    char *buffer;            /* for one string; as large as the text */
    size_t units, units_max; /* see json_density.h */
};

static json_t *fail_at(struct reader *reader, const char *place, const char *problem) {
    if (reader->problem == NULL) {
        reader->problem = problem;
        reader->problem_at = place;
    }
    return NULL;
}

static json_t *fail(struct reader *reader, const char *problem) {
    return fail_at(reader, reader->at, problem);
}

static bool starts_with(const char *text, const char *start) {
    return strncmp(text, start, strlen(start)) == 0;
}

/* Skips blanks and comments. It stops at a comment without an end, whose slash no caller accepts. */
static char peek_character(struct reader *reader) {
    for (;;) {
        reader->at += strspn(reader->at, BLANKS "\n");
        if (*reader->at == '#' || starts_with(reader->at, "//")) {
            reader->at += strcspn(reader->at, "\n");
            continue;
        }
        if (!starts_with(reader->at, "/*")) {
            return *reader->at;
        }
        const char *end = strstr(reader->at + 2, "*/");
        if (end == NULL) {
            (void)fail(reader, "this comment has no end: */ is expected");
            return *reader->at;
        }
        reader->at = end + 2;
    }
}

static bool accept_character(struct reader *reader, char wanted) {
    if (peek_character(reader) != wanted) {
        return false;
    }
    reader->at++;
    return true;
}

/* A word is a name without quotes, a number, true or false. */
static size_t word_length(const char *text) {
    const char *end = text;
    while (isalnum((unsigned char)*end) || *end == '_' || *end == '-' || *end == '.') {
        end++;
    }
    return (size_t)(end - text);
}

/* ---- Strings ---- */

static json_t *make_string(struct reader *reader, const char *text, size_t length) {
    json_t *string = json_stringn(text, length);
    return string != NULL ? string : fail(reader, "UTF-8 is expected");
}

/* Each escape with a number gives a character, or else one byte. */
static const struct numeric_escape {
    const char *prefix;
    size_t digits;
    int base;
    bool is_character;
} numeric_escapes[] = {{"\\u", 4, 16, true}, {"\\U", 8, 16, true}, {"\\x", 2, 16, false}, {"\\", 3, 8, false}};

static size_t read_numeric_escape(struct reader *reader, char *out) {
    const struct numeric_escape *escape = numeric_escapes;
    while (!starts_with(reader->at, escape->prefix)) {
        escape++;
    }
    const char *start = reader->at + strlen(escape->prefix);
    char digits[sizeof "0010ffff"] = "", *end;
    if (strspn(start, HEX_DIGITS) < escape->digits) {
        return 0;
    }
    memcpy(digits, start, escape->digits);
    const unsigned long number = strtoul(digits, &end, escape->base);
    const unsigned long max = escape->is_character ? CHARACTER_MAX : UINT8_MAX;
    if (*end != '\0' || number == 0 || number > max) { /* a null byte would cut the string short */
        return 0;
    }
    reader->at = start + escape->digits;
    if (escape->is_character) {
        return utf8_write(out, (uint32_t)number);
    }
    *out = (char)number;
    return 1;
}

/* Returns the number of bytes that it has written, or 0 for an invalid escape. */
static size_t read_escape(struct reader *reader, char *out) {
    static const char letters[] = "abfnrtv\\\"", meanings[] = "\a\b\f\n\r\t\v\\\"";
    const char *letter = strchr(letters, reader->at[1]);
    if (letter == NULL || *letter == '\0') {
        return read_numeric_escape(reader, out);
    }
    *out = meanings[letter - letters];
    reader->at += 2;
    return 1;
}

/* Within `${...}`, quotes, backslashes and line breaks are ordinary characters. */
static json_t *read_quoted(struct reader *reader) {
    const char *start = reader->at++;
    size_t length = 0, braces = 0;
    while (braces > 0 || *reader->at != '"') {
        const char next = *reader->at;
        if (next == '\0' || (next == '\n' && braces == 0)) {
            return fail_at(reader, start,
                           braces > 0 ? "} is expected after ${" : "this string has no end: \" is expected");
        }
        if (next == '\\' && braces == 0) {
            const size_t written = read_escape(reader, reader->buffer + length);
            if (written == 0) {
                return fail(reader, "an escape such as \\n or \\u00e9 is expected: write \\\\ for a backslash");
            }
            length += written;
            continue;
        }
        if (next == '{' && (braces > 0 || reader->at[-1] == '$')) {
            braces++;
        } else if (next == '}' && braces > 0) {
            braces--;
        }
        reader->buffer[length++] = *reader->at++;
    }
    reader->at++;
    /* In `encrypt = ""KEY=""`, the secret would become the name of a setting, and messages quote names. */
    if (length == 0 && word_length(reader->at) > 0) {
        return fail(reader, "one pair of quotes is expected around a string");
    }
    return make_string(reader, reader->buffer, length);
}

/* Returns the first line that has only blanks and the marker, which includes its line break; or NULL. */
static const char *find_marker_line(const char *line, const char *marker, size_t size) {
    while (strncmp(line + strspn(line, BLANKS), marker, size) != 0) {
        const char *end = strchr(line, '\n');
        if (end == NULL) {
            return NULL;
        }
        line = end + 1;
    }
    return line;
}

/* The lines before `last` lose the indentation of `last`, but only if all of them have it. */
static json_t *make_unindented(struct reader *reader, const char *first, const char *last) {
    const size_t indent = strspn(last, BLANKS);
    size_t length = 0;
    for (const char *line = first; line < last;) {
        if (strncmp(line, last, indent) != 0) {
            return make_string(reader, first, (size_t)(last - first));
        }
        const size_t size = strcspn(line + indent, "\n") + 1;
        memcpy(reader->buffer + length, line + indent, size);
        length += size;
        line += indent + size;
    }
    return make_string(reader, reader->buffer, length);
}

/* `<<-END` removes indentation. `<<END` keeps even that of the line END. */
static json_t *read_heredoc(struct reader *reader) {
    const bool has_dash = starts_with(reader->at, "<<-");
    const char *marker = reader->at + strlen(has_dash ? "<<-" : "<<");
    const size_t length = word_length(marker);
    if (length == 0 || marker[length] != '\n') {
        return fail(reader, "a word and a line break are expected after <<, without blanks");
    }
    const char *first = marker + length + 1, *last = find_marker_line(first, marker, length + 1);
    if (last == NULL) {
        return fail(reader, "this heredoc has no end: a line with only the word after << is expected");
    }
    const char *end = last + strspn(last, BLANKS);
    reader->at = end + length;
    return has_dash ? make_unindented(reader, first, last) : make_string(reader, first, (size_t)(end - first));
}

/* ---- Blocks ---- */

static json_t *read_value(struct reader *reader, unsigned depth);

/* Returns false if one more value would take too much stack or memory. */
static bool admit_value(struct reader *reader, unsigned depth) {
    if (depth > DEPTH_MAX) {
        (void)fail(reader, "at most 32 levels of blocks and lists are expected");
        return false;
    }
    if (++reader->units > reader->units_max) {
        (void)fail(reader, "it has too many small values");
        return false;
    }
    return true;
}

static json_t *new_object(struct reader *reader) {
    reader->units += JSON_OBJECT_UNITS;
    return json_object();
}

static json_t *as_list(json_t *value) {
    if (json_is_array(value)) {
        return value;
    }
    json_t *list = json_array();
    json_append(list, value);
    return list;
}

/* Repeated blocks and lists add up. Of other values, the last counts. */
static void put_item(json_t *object, const char *name, json_t *value) {
    json_t *old = json_object_get(object, name);
    if (!json_is_object(old) && !json_is_array(old)) {
        json_put(object, name, value);
        return;
    }
    json_t *all = as_list(json_incref(old)), *more = as_list(value);
    for (size_t i = 0; i < json_array_size(more); i++) {
        json_append(all, json_incref(json_array_get(more, i)));
    }
    json_decref(more);
    json_put(object, name, all);
}

static json_t *read_name(struct reader *reader) {
    reader->units++;
    if (peek_character(reader) == '"') {
        return read_quoted(reader);
    }
    const size_t length = word_length(reader->at);
    if (length == 0) {
        return fail(reader, "a name is expected");
    }
    reader->at += length;
    return make_string(reader, reader->at - length, length);
}

/* Reads `{ ... }` after a name, or `label { ... }`, which means `{ label { ... } }`. A label must be on the line of the
 * name: otherwise a setting that lacks its = would swallow the service below it. */
static json_t *read_block(struct reader *reader, const char *name_end, unsigned depth) {
    const char next = peek_character(reader);
    if (next == '{') {
        return read_value(reader, depth);
    }
    const bool is_same_line = memchr(name_end, '\n', (size_t)(reader->at - name_end)) == NULL;
    const bool has_label = is_same_line && (next == '"' || word_length(reader->at) > 0);
    if (!has_label) {
        return fail_at(reader, name_end, "= or { is expected after a name");
    }
    json_t *label = admit_value(reader, depth) ? read_name(reader) : NULL;
    json_t *inner = label != NULL ? read_block(reader, reader->at, depth + 1) : NULL;
    json_t *block = NULL;
    if (inner != NULL) {
        block = new_object(reader);
        json_put(block, json_string_value(label), inner);
    }
    json_decref(label);
    return block;
}

static bool read_item(struct reader *reader, json_t *object, unsigned depth) {
    json_t *name = read_name(reader);
    if (name == NULL) {
        return false;
    }
    const char *name_end = reader->at;
    json_t *value = accept_character(reader, '=') ? read_value(reader, depth) : read_block(reader, name_end, depth);
    const bool good = value != NULL;
    if (good) {
        put_item(object, json_string_value(name), value);
    }
    json_decref(name);
    return good;
}

/* Stops before `end`, or at the end of the text. */
static json_t *read_items(struct reader *reader, char end, unsigned depth) {
    json_t *object = new_object(reader);
    while (peek_character(reader) != end && *reader->at != '\0') {
        if (!read_item(reader, object, depth + 1)) {
            json_decref(object);
            return NULL;
        }
        (void)accept_character(reader, ',');
    }
    return object;
}

/* ---- Values ---- */

static json_t *read_object(struct reader *reader, unsigned depth) {
    const char *start = reader->at++;
    json_t *object = read_items(reader, '}', depth);
    if (object != NULL && !accept_character(reader, '}')) {
        json_decref(object);
        return fail_at(reader, start, "this block has no end: } is expected");
    }
    return object;
}

/* Spare commas are allowed, as templates leave them. */
static json_t *read_list(struct reader *reader, unsigned depth) {
    json_t *list = json_array();
    bool needs_comma = false;
    reader->units += JSON_ARRAY_UNITS;
    reader->at++;
    while (!accept_character(reader, ']')) {
        if (accept_character(reader, ',')) {
            needs_comma = false;
            continue;
        }
        json_t *value = needs_comma ? fail(reader, "a comma or ] is expected") : read_value(reader, depth + 1);
        if (value == NULL) {
            json_decref(list);
            return NULL;
        }
        json_append(list, value);
        needs_comma = true;
    }
    return list;
}

/* Numbers are those of C: 010, 0x10, .5, 1e+3. Returns NULL if there is none, or if it is out of range. */
static json_t *parse_number(const char *text, char **end) {
    errno = 0;
    const long long integer = strtoll(text, end, 0);
    if (**end == '.' || **end == 'e' || **end == 'E' || starts_with(text, "-.")) {
        const double real = strtod(text, end);
        return *end > text && errno == 0 ? json_real(real) : NULL;
    }
    return *end > text && errno == 0 ? json_integer(integer) : NULL;
}

static json_t *read_word(struct reader *reader) {
    json_t *value;
    if (starts_with(reader->at, "true") || starts_with(reader->at, "false")) {
        value = json_boolean(*reader->at == 't');
        reader->at += strlen(json_is_true(value) ? "true" : "false");
    } else {
        char *end;
        value = parse_number(reader->at, &end);
        reader->at = end;
    }
    if (value == NULL || word_length(reader->at) > 0) {
        json_decref(value);
        return fail(reader, "a string in double quotes, a number, true, false, [ or { is expected");
    }
    return value;
}

static json_t *read_value(struct reader *reader, unsigned depth) {
    if (!admit_value(reader, depth)) {
        return NULL;
    }
    switch (peek_character(reader)) {
    case '{':
        return read_object(reader, depth);
    case '[':
        return read_list(reader, depth);
    case '"':
        return read_quoted(reader);
    default:
        return starts_with(reader->at, "<<") ? read_heredoc(reader) : read_word(reader);
    }
}

/* ---- Files ---- */

static size_t line_number(const char *text, const char *place) {
    size_t line = 1;
    for (; text < place; text++) {
        if (*text == '\n') {
            line++;
        }
    }
    return line;
}

bool hcl_is_json(const char *text) {
    struct reader reader = {.at = text};
    const char first = peek_character(&reader);
    return first == '{' || first == '[';
}

json_t *hcl_parse(const char *text, struct error *error) {
    const size_t size = strlen(text);
    struct reader reader = {
        .at = text, .buffer = memory_resize(NULL, size + UTF8_MOST, 1), .units_max = json_units_max(size)};
    json_t *object = read_items(&reader, '\0', 0);
    free(reader.buffer);
    if (object == NULL) {
        error_set(error, "line %zu: not valid HCL: %s", line_number(text, reader.problem_at), reader.problem);
    }
    return object;
}
