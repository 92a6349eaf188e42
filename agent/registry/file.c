#include "agent/registry/file.h"

#include "cli/memory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { VERSION = 1, SET_ASIDE_MAX = 100, SALVAGE_MAX = 1 << 23 /* bytes; an intact file is smaller */ };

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
    const bool good =
        object != NULL ? definition_read(definition, object, error) : error_set(error, "\"instance\" is expected");
    json_decref(object);
    return good;
}

static bool deliver_entry(const json_t *entry, registry_file_on_entry *on_entry, void *context, struct error *error) {
    struct definition definition = {.ttl_us = 0};
    const bool good = read_instance(&definition, entry, error) &&
                      read_owner(&definition, json_object_get(entry, "client_socket"), error) &&
                      definition_read_ttl(json_object_get(entry, "ttl_s"), &definition.ttl_us, error);
    if (good) {
        definition.spec.is_strict_implied = definition.spec.is_strict && json_flag_of(entry, "strict_implied");
        definition.is_resumed = true;
        definition.is_attached = definition.reports_loss = false;
        on_entry(context, &definition);
    }
    instance_spec_free(&definition.spec);
    return good;
}

/* `number` counts the entries of the file. */
static bool deliver_entries(const json_t *entries, size_t *number, registry_file_on_entry *on_entry, void *context,
                            struct error *error) {
    bool good = true;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        ++*number;
        if (!deliver_entry(json_array_get(entries, i), on_entry, context, error)) {
            error_prefix(error, "entry %zu: ", *number);
            good = false;
        }
    }
    return good;
}

static enum registry_file_state read_contents(const json_t *contents, registry_file_on_entry *on_entry, void *context,
                                              struct error *error) {
    json_int_t version = json_integer_value(json_object_get(contents, "version"));
    const json_t *entries = json_object_get(contents, "registrations");
    size_t number = 0;
    if (version > VERSION) {
        error_set(error, "a later version of selkie wrote it");
        return REGISTRY_FILE_UNUSABLE;
    }
    if (version != VERSION || !json_is_array(entries)) {
        error_set(error, "\"version\" and \"registrations\" are expected");
        return REGISTRY_FILE_DAMAGED;
    }
    const bool good = deliver_entries(entries, &number, on_entry, context, error);
    return deliver_entries(json_object_get(contents, "definitions"), &number, on_entry, context, error) && good
               ? REGISTRY_FILE_INTACT
               : REGISTRY_FILE_DAMAGED;
}

static bool starts_with_later_version(FILE *stream) {
    char digits[10];
    return fseek(stream, 0, SEEK_SET) == 0 && fscanf(stream, " { \"version\" : %9[0-9]", digits) == 1 &&
           strtol(digits, NULL, 10) > VERSION;
}

/* Reads the entries of a file that is no valid JSON as a whole. Each entry is an object, so it starts at some brace,
 * and one that was cut off does not parse. */
static void salvage_entries(FILE *stream, registry_file_on_entry *on_entry, void *context) {
    struct error ignored;
    bool good = fseek(stream, 0, SEEK_SET) == 0;
    int byte;
    for (long at = 0; good && at < SALVAGE_MAX && (byte = getc(stream)) != EOF; at++) {
        if (byte == '{' && ungetc(byte, stream) != EOF) {
            json_t *entry = json_loadf(stream, JSON_REJECT_DUPLICATES | JSON_DISABLE_EOF_CHECK, NULL);
            (void)deliver_entry(entry, on_entry, context, &ignored);
            json_decref(entry);
            good = fseek(stream, at + 1, SEEK_SET) == 0;
        }
    }
}

/* Returns NULL and sets errno on error. O_NONBLOCK keeps a FIFO from blocking the agent. */
static FILE *open_regular(const char *path) {
    struct stat about;
    int file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (file < 0) {
        return NULL;
    }
    bool is_known = fstat(file, &about) == 0;
    FILE *stream = is_known && S_ISREG(about.st_mode) ? fdopen(file, "r") : NULL;
    if (stream == NULL) {
        close(file);
        errno = is_known && S_ISDIR(about.st_mode) ? EISDIR : EINVAL;
    }
    return stream;
}

enum registry_file_state registry_file_read(const char *path, registry_file_on_entry *on_entry, void *context,
                                            struct error *error) {
    json_error_t invalid;
    FILE *stream = open_regular(path);
    if (stream == NULL) {
        int why = errno;
        error_set(error, "%s", strerror(why));
        return why == ENOENT ? REGISTRY_FILE_INTACT : REGISTRY_FILE_UNUSABLE;
    }
    json_t *contents = json_loadf(stream, JSON_REJECT_DUPLICATES, &invalid);
    enum registry_file_state state = REGISTRY_FILE_DAMAGED;
    if (contents != NULL) {
        state = read_contents(contents, on_entry, context, error);
    } else if (starts_with_later_version(stream)) {
        error_set(error, "a later version of selkie wrote it");
        state = REGISTRY_FILE_UNUSABLE;
    } else { /* invalid.text quotes the file, where a check's path may hold a secret */
        error_set(error, "line %d is not valid JSON", invalid.line);
        salvage_entries(stream, on_entry, context);
    }
    (void)fclose(stream);
    json_decref(contents);
    return state;
}

json_t *registry_file_read_field(const char *path, const char *field) {
    FILE *stream = open_regular(path);
    if (stream == NULL) {
        return NULL;
    }
    json_t *contents = json_loadf(stream, JSON_REJECT_DUPLICATES, NULL);
    const bool is_known = json_integer_value(json_object_get(contents, "version")) == VERSION;
    json_t *value = is_known ? json_incref(json_object_get(contents, field)) : NULL;
    (void)fclose(stream);
    json_decref(contents);
    return value;
}

static bool has_list(const char *path, const char *field) {
    json_t *value = registry_file_read_field(path, field);
    const bool is_list = json_is_array(value);
    json_decref(value);
    return is_list;
}

/* Whoever removes the file wants no registrations back. */
bool registry_file_needs_copy(const char *path, const char *copy_path) {
    return !has_list(path, "definitions") && has_list(path, "registrations") && has_list(copy_path, "definitions");
}

bool registry_file_read_copy(const char *copy_path, registry_file_on_entry *on_entry, void *context,
                             struct error *error) {
    json_t *entries = registry_file_read_field(copy_path, "definitions");
    size_t number = 0;
    const bool good = deliver_entries(entries, &number, on_entry, context, error);
    json_decref(entries);
    return good;
}

char *registry_file_set_aside(const char *path, struct error *error) {
    size_t size = strlen(path) + sizeof ".damaged-100";
    char *name = memory_zeroed(size, 1);
    struct stat about;
    int why = EEXIST;
    for (int number = 1; number <= SET_ASIDE_MAX && why == EEXIST; number++) {
        snprintf(name, size, "%s.damaged-%d", path, number);
        if (lstat(name, &about) != 0) {
            why = rename(path, name) == 0 ? 0 : errno;
        }
    }
    if (why != 0) {
        error_set(error, "it is damaged, and cannot be renamed: %s", strerror(why));
        free(name);
        return NULL;
    }
    return name;
}

/* ---- Writing ---- */

static char *format_definition(const struct definition *definition) {
    json_t *object = definition_describe(definition), *value;
    const char *name;
    void *next;
    json_object_foreach_safe(object, next, name, value) {
        if (json_is_null(value)) {
            (void)json_object_del(object, name);
        }
    }
    json_put(object, "strict", json_boolean(definition->spec.is_strict));
    return json_line(object);
}

json_t *registry_file_entry(const struct definition *definition) {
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
    char *line = json_line(entry);
    json_t *text = json_text(line);
    free(line);
    return text;
}

enum { FRAME_SIZE = 200 /* bytes of the file outside its lists and objects */ };

#define ENTRY_SEPARATOR ",\n  "

static size_t size_of_entries(const json_t *entries) {
    size_t size = 0;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        size += strlen(ENTRY_SEPARATOR) + json_string_length(json_array_get(entries, i));
    }
    return size;
}

/* These two return the new end of the text. */
static char *put_field(char *end, const char *field, const char *value) {
    return stpcpy(stpcpy(stpcpy(stpcpy(end, ",\n \""), field), "\": "), value);
}

static char *put_entries(char *end, const char *field, const json_t *entries) {
    end = put_field(end, field, "[");
    for (size_t i = 0; i < json_array_size(entries); i++) {
        end = stpcpy(stpcpy(end, i > 0 ? ENTRY_SEPARATOR : "\n  "), json_string_value(json_array_get(entries, i)));
    }
    return stpcpy(end, "\n ]");
}

/* Each change rewrites the file, so it is joined from texts that were encoded before, in one allocation. */
char *registry_file_format(json_t *basic, json_t *others, json_t *client_drains, const char *states) {
    char *drains = json_array_size(client_drains) > 0 ? json_line(json_incref(client_drains)) : NULL;
    const size_t size = FRAME_SIZE + size_of_entries(basic) + size_of_entries(others) +
                        (drains != NULL ? strlen(drains) : 0) + (states != NULL ? strlen(states) : 0);
    char *text = memory_resize(NULL, size, 1);
    char *end = put_entries(text + snprintf(text, size, "{\n \"version\": %d", VERSION), "registrations", basic);
    end = put_entries(end, "definitions", others); /* even if empty: see file.h */
    end = drains != NULL ? put_field(end, "client_drains", drains) : end;
    end = states != NULL ? put_field(end, "states", states) : end;
    memcpy(end, "\n}", sizeof "\n}");
    free(drains);
    json_decref(basic);
    json_decref(others);
    return text;
}
