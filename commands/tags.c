/* `selkie tags`: show or change the tags of the agent. */
#include "agent/settings/tag_list.h"
#include "cli/memory.h"
#include "cli/suggestion.h"
#include "cli/table.h"
#include "commands/client.h"
#include "commands/commands.h"

#include <stdlib.h>
#include <string.h>

enum { TAGS_MAX = 64 };

/* The arguments after the action. */
struct words {
    const struct argument_word *items;
    size_t count;
};

/* ---- Printing ---- */

static void print_table(json_t *tags) {
    struct table table;
    const char *key;
    json_t *value;
    table_begin(&table, 2, 2);
    json_object_foreach(tags, key, value) {
        const char *text = json_string_value(value);
        table_add(&table, key);
        table_add(&table, text != NULL ? text : "");
    }
    table_end(&table, stdout);
}

static int list_tags(const struct client_options *options, struct words words, struct error *error) {
    int code;
    (void)words;
    json_t *answer = client_request(options, "GET", "/v1/agent", NULL, &code, error);
    if (answer == NULL) {
        return code;
    }
    json_t *tags = json_object_get(answer, "tags");
    if (options->json) {
        json_print(stdout, json_incref(tags));
    } else {
        print_table(tags);
    }
    json_decref(answer);
    return EXIT_SUCCESS;
}

static int refuse_tag(const char *key, struct error *error) {
    error_set(error, "there is no tag \"%s\": `selkie tags` lists them", key);
    return EXIT_FAILURE;
}

static int get_tag(const struct client_options *options, struct words words, struct error *error) {
    int code;
    json_t *answer = client_request(options, "GET", "/v1/agent", NULL, &code, error);
    if (answer == NULL) {
        return code;
    }
    json_t *value = json_object_get(json_object_get(answer, "tags"), words.items[0].text);
    code = EXIT_SUCCESS;
    if (!json_is_string(value)) {
        code = refuse_tag(words.items[0].text, error);
    } else if (options->json) {
        json_print(stdout, json_incref(value));
    } else {
        printf("%s\n", json_string_value(value)); /* as it is, for scripts: it has no control characters */
    }
    json_decref(answer);
    return code;
}

/* ---- Changing ---- */

/* During maintenance, the agent publishes the weight 0 instead of the weight that it was given. */
static void explain_weight(const json_t *given, const json_t *published) {
    bool is_published = json_is_null(given) ? published == NULL : json_equal(given, published);
    if (given != NULL && !is_published) {
        fprintf(stderr,
                "selkie tags: the weight changes after `selkie undrain --all`, since this machine is in maintenance\n");
    }
}

/* Send the changes: an object with the value of each tag, or null. It is freed. */
static int change_tags(const struct client_options *options, json_t *changes, struct error *error) {
    int code;
    json_t *answer = client_request(options, "PATCH", "/v1/tags", json_incref(changes), &code, error);
    if (answer != NULL) {
        explain_weight(json_object_get(changes, "weight"), json_object_get(json_object_get(answer, "tags"), "weight"));
    }
    json_decref(changes);
    if (answer == NULL) {
        return code;
    }
    if (options->json) {
        json_print(stdout, json_incref(json_object_get(answer, "tags")));
    }
    json_decref(answer);
    return EXIT_SUCCESS;
}

/* `value`: NULL to delete the tag. */
static bool add_change(json_t *changes, const char *key, const char *value, struct error *error) {
    json_t *new_value = value != NULL ? json_string(value) : json_null();
    return (new_value != NULL && json_object_set_new(changes, key, new_value) == 0) ||
           error_set(error, "the tag \"%s\" is not UTF-8", key);
}

static bool add_new_tag(json_t *changes, const char *tag, struct error *error) {
    size_t length = strcspn(tag, "=");
    if (length == 0 || tag[length] == '\0') {
        return error_set(error, "\"%s\" is not a tag: KEY=VALUE is expected", tag);
    }
    char *key = memory_copy_part(tag, length);
    bool good = add_change(changes, key, tag + length + 1, error);
    free(key);
    return good;
}

static int set_tags(const struct client_options *options, struct words words, struct error *error) {
    json_t *changes = json_object();
    for (size_t i = 0; i < words.count; i++) {
        if (!add_new_tag(changes, words.items[i].text, error)) {
            json_decref(changes);
            return EXIT_USAGE;
        }
        struct error warning;
        if (!tag_list_check_weight(words.items[i].text, &warning)) {
            fprintf(stderr, "selkie tags: warning: %s\n", warning.text);
        }
    }
    return change_tags(options, changes, error);
}

/* The agent accepts deleting a missing tag, but that is usually a typo. */
static int check_tags(const struct client_options *options, struct words words, struct error *error) {
    int code;
    json_t *answer = client_request(options, "GET", "/v1/agent", NULL, &code, error);
    if (answer == NULL) {
        return code;
    }
    const json_t *tags = json_object_get(answer, "tags");
    code = EXIT_SUCCESS;
    for (size_t i = 0; i < words.count && code == EXIT_SUCCESS; i++) {
        if (json_object_get(tags, words.items[i].text) == NULL) {
            code = refuse_tag(words.items[i].text, error);
        }
    }
    json_decref(answer);
    return code;
}

static int delete_tags(const struct client_options *options, struct words words, struct error *error) {
    int code = check_tags(options, words, error);
    if (code != EXIT_SUCCESS) {
        return code;
    }
    json_t *changes = json_object();
    for (size_t i = 0; i < words.count; i++) {
        if (!add_change(changes, words.items[i].text, NULL, error)) {
            json_decref(changes);
            return EXIT_USAGE;
        }
    }
    return change_tags(options, changes, error);
}

/* ---- The command ---- */

static const struct action {
    const char *name;
    const char *words; /* what has to follow */
    size_t least_words, most_words;
    int (*run)(const struct client_options *options, struct words words, struct error *error);
} actions[] = {
    {"list", "nothing", 0, 0, list_tags},
    {"get", "KEY", 1, 1, get_tag},
    {"set", "KEY=VALUE...", 1, TAGS_MAX, set_tags},
    {"delete", "KEY...", 1, TAGS_MAX, delete_tags},
};

static int refuse(const char *name, struct error *error) {
    struct suggestion suggestion = suggestion_for(name);
    if (strchr(name, '=') != NULL) {
        error_set(error, "unknown action \"%s\": did you mean `selkie tags set %s`?", name, name);
        return EXIT_USAGE;
    }
    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
        suggestion_add(&suggestion, actions[i].name);
    }
    error_set(error, "unknown action \"%s\"", name);
    suggestion_complete(&suggestion, "", "list, get, set or delete is expected", error);
    return EXIT_USAGE;
}

static int run(void *options, const struct arguments *arguments, struct error *error) {
    struct words words = {arguments->words + 1, arguments->word_count - 1};
    if (arguments->word_count == 0) {
        return list_tags(options, words, error);
    }
    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
        const struct action *action = &actions[i];
        if (strcmp(action->name, arguments->words[0].text) == 0) {
            if (words.count >= action->least_words && words.count <= action->most_words) {
                return action->run(options, words, error);
            }
            error_set(error, "%s is expected after \"%s\"", action->words, action->name);
            return EXIT_USAGE;
        }
    }
    return refuse(arguments->words[0].text, error);
}

const struct command tags_command = {
    .name = "tags",
    .summary = "show or change the tags of this member",
    .main = client_main,
    .words = "[ACTION]",
    .description =
        "Shows or changes the tags of this member, which all other members see. Changes are lost when the agent\n"
        "stops, so put permanent tags in its settings.\n\n"
        "Actions\n"
        "  list                        print all tags (the default)\n"
        "  get KEY                     print the value of a tag\n"
        "  set KEY=VALUE...            add tags, or change their values\n"
        "  delete KEY...               remove tags\n",
    .most_words = 1 + TAGS_MAX,
    .options = &(struct client_options){.json = false},
    .run = run};
