/* `selkie query`: sends a query to members, and prints their answers. */
#include "cli/memory.h"
#include "cli/printable.h"
#include "cli/standard_streams.h"
#include "commands/client.h"
#include "commands/commands.h"
#include "commands/member_list.h"

#include <stdlib.h>
#include <string.h>

struct query_options {
    struct client_options common;
    json_t *tags, *names; /* lists; NULL: none was given */
    uint64_t timeout_us;
};

/* ---- Settings ---- */

static bool add_text(void *values, const struct setting *setting, const char *text, struct error *error) {
    struct query_options *options = values;
    json_t *string = json_string(text), **list = setting->id == 0 ? &options->tags : &options->names;
    if (string == NULL || *text == '\0') {
        json_decref(string);
        return error_set(error, "text in UTF-8 is expected");
    }
    *list = *list != NULL ? *list : json_array();
    json_append(*list, string);
    return true;
}

static const struct setting filters[] = {
    {"tag", "KEY=VALUE", "only members with this tag; KEY alone matches any value; can be repeated",
     SETTING_READ(SETTING_TEXT_FUNCTION, add_text, 0)},
    {"name", "NAME", "only the member with this name; can be repeated",
     SETTING_READ(SETTING_TEXT_FUNCTION, add_text, 1)},
    {"timeout", "TIME", "how long to wait for answers (5s)",
     SETTING_FIELD(struct query_options, timeout_us, SETTING_DURATION, 1000, 3600000000)},
    SETTING_END};

/* ---- Output ---- */

struct output {
    bool json;
    unsigned answers, cut;
    bool is_for_programs; /* the query selects members, or a program has answered it */
    json_t *missing;      /* members that gave no answer */
};

/* A one-line answer follows the name; a longer answer goes below it. Unprintable characters are escaped. */
static void print_answer(const char *name, const char *answer) {
    size_t length = strcspn(answer, "\n");
    bool is_long = answer[length] != '\0' && answer[length + 1] != '\0';
    printf("%s:%s", name, is_long ? "\n" : " ");
    do {
        char *line = memory_copy_part(answer, length), *shown = printable_copy(line);
        printf("%s%s\n", is_long ? "  " : "", shown);
        free(shown);
        free(line);
        answer += length + (answer[length] != '\0');
        length = strcspn(answer, "\n");
    } while (*answer != '\0');
}

static bool on_reply(void *context, const json_t *line) {
    struct output *output = context;
    const char *reply = json_text_of(line, "reply");
    bool is_answer = strcmp(reply, "answer") == 0;
    bool is_cut = json_flag_of(line, "cut");
    output->answers += is_answer;
    output->cut += is_cut;
    if (is_answer && json_flag_of(line, "program")) {
        output->is_for_programs = true;
    }
    if (output->json) {
        client_print_line(line);
    } else if (is_answer) {
        char *shown = printable_copy(member_title(line));
        print_answer(shown, json_text_of(line, "answer"));
        if (is_cut) {
            printf("  (truncated: the answer is too long)\n");
        }
        free(shown);
    }
    if (!is_answer && strcmp(reply, "end") != 0) {
        json_append(output->missing, json_deep_copy(line));
    }
    fflush(stdout);
    return !standard_output_has_failed();
}

/* A program replies "none" both if it has no handler and if its handler has failed. So such replies count only if the
 * query is meant for programs. A silent program may still be running its handler, so it always counts. */
static void drop_programs_without_answer(json_t *missing) {
    for (size_t i = json_array_size(missing); i > 0; i--) {
        const json_t *line = json_array_get(missing, i - 1);
        if (json_flag_of(line, "program") && strcmp(json_text_of(line, "reply"), "none") == 0) {
            (void)json_array_remove(missing, i - 1);
        }
    }
}

static void print_missing(const json_t *missing) {
    size_t i;
    const json_t *member;
    if (json_array_size(missing) > 0) {
        printf("no answer from:\n");
    }
    json_array_foreach(missing, i, member) {
        bool is_silent = strcmp(json_text_of(member, "reply"), "silent") == 0;
        char *name = printable_copy(json_text_of(member, "name"));
        printf("  %s%s%s: %s\n", name, *name != '\0' ? " " : "", json_text_of(member, "address"),
               is_silent ? "silent" : "it has none");
        free(name);
    }
}

/* ---- The command ---- */

/* NULL after an error. */
static json_t *describe_request(const struct query_options *options, const struct arguments *arguments,
                                struct error *error) {
    json_t *body = json_object();
    for (size_t i = 0; i < arguments->word_count; i++) {
        json_t *text = json_string(arguments->words[i].text);
        if (text == NULL) {
            json_decref(body);
            error_set(error, "\"%s\" is not UTF-8", arguments->words[i].text);
            return NULL;
        }
        json_put(body, i == 0 ? "name" : "payload", text);
    }
    json_put(body, "tags", options->tags != NULL ? json_incref(options->tags) : json_array());
    json_put(body, "names", options->names != NULL ? json_incref(options->names) : json_array());
    json_put(body, "timeout_s", json_seconds(options->timeout_us));
    return body;
}

static int judge_answers(const struct output *output, struct error *error) {
    bool is_any_missing = json_array_size(output->missing) > 0;
    if (output->answers == 0 && !is_any_missing && !output->json) {
        error_set(error, "no member matches: `selkie members` lists their names and tags");
    }
    bool is_good = output->answers > 0 && !is_any_missing && output->cut == 0;
    return is_good ? EXIT_SUCCESS : EXIT_FAILURE;
}

static int query(void *values, const struct arguments *arguments, struct error *error) {
    struct query_options *options = values;
    struct output output = {.json = options->common.json,
                            .is_for_programs = options->tags != NULL || options->names != NULL,
                            .missing = json_array()};
    json_t *body = describe_request(options, arguments, error);
    int code = EXIT_USAGE;
    (void)client_start_timeout(&options->common, options->timeout_us, CLIENT_GRACE_SECONDS);
    const bool has_ended = body != NULL && client_query(&options->common, body, on_reply, &output, &code, error);
    if (!output.is_for_programs) {
        drop_programs_without_answer(output.missing);
    }
    if (has_ended) {
        code = judge_answers(&output, error);
    }
    if (!output.json) {
        print_missing(output.missing);
    }
    json_decref(output.missing);
    return code;
}

const struct command query_command = {
    .name = "query",
    .summary = "send a query to members, and print their answers",
    .main = client_main,
    .words = "NAME [PAYLOAD]",
    .description =
        "Sends a query to members, prints each answer as it arrives, and then lists the members that did not\n"
        "answer. Agents answer with the handler --on query:NAME=PROGRAM. The exit status is 1 if an answer is\n"
        "missing or truncated. A program that replies that it has no answer is missing only with --tag or --name, or\n"
        "if another program has answered.\n",
    .flags = {.title = "Filters", .settings = filters},
    .least_words = 1,
    .most_words = 2,
    .options = &(struct query_options){.timeout_us = 5000000},
    .run = query};
