/* `selkie rtt`: the round-trip times to members. */
#include "base/minmax.h"
#include "cli/memory.h"
#include "cli/table.h"
#include "commands/client.h"
#include "commands/commands.h"
#include "commands/member_list.h"
#include "selkie/schedule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MEMBER_SIZE = 256 };

struct rtt_options {
    struct client_options common;
    char from[MEMBER_SIZE]; /* a name or address; "": the agent of this machine */
};

static const struct setting rtt_settings[] = {{"from", "MEMBER",
                                               "show the times measured by this member instead of the local agent",
                                               SETTING_FIELD(struct rtt_options, from, SETTING_TEXT, 0, 0)},
                                              SETTING_END};

/* ---- The times that another member measures ----
 *
 * The round-trip times that another member measures.
 *
 * Members answer the query `selkie:rtt`: src/node/queries/builtin/inspect.h says how. */

enum { MEMBERS_ASKED = 15, PAYLOAD_SIZE = 1000 }; /* this many IPv6 addresses fit into the payload */

/* The agent keeps a query open until all members have replied, or for 5 s. So in a large cluster, the earlier batches
 * can use up its limit of open queries. */
enum { BUSY_RETRY_US = 6000000, RETRY_MS = 200 };

struct answer {
    const json_t *origin;
    json_t *line; /* NULL: it gave none */
};

/* A query selects members by name, so it also goes to others with the origin's name, and to all members if the origin
 * has none. The reading stops at the origin's reply, because a silent member would delay the end until the timeout. */
static bool on_reply(void *context, const json_t *line) {
    struct answer *answer = context;
    if (strcmp(json_text_of(line, "address"), json_text_of(answer->origin, "address")) == 0) {
        answer->line = json_deep_copy(line);
    }
    return answer->line == NULL;
}

static json_t *describe_query(const json_t *origin, json_t **members, size_t count) {
    char payload[PAYLOAD_SIZE] = "";
    json_t *body = json_object(), *names = json_array();
    for (size_t i = 0; i < count; i++) {
        size_t length = strlen(payload);
        snprintf(payload + length, sizeof payload - length, "%s%s", i > 0 ? " " : "",
                 json_text_of(members[i], "address"));
    }
    if (*json_text_of(origin, "name") != '\0') {
        json_append(names, json_incref(json_object_get(origin, "name")));
    }
    json_put(body, "name", json_string("selkie:rtt"));
    json_put(body, "payload", json_string(payload));
    json_put(body, "names", names);
    return body;
}

/* Parses one word of the answer for each member. Returns false if the answer has another format. */
static bool parse_times(const char *text, json_t **members, size_t count) {
    for (size_t i = 0; i < count; i++) {
        char *end;
        unsigned long long us = strtoull(text, &end, 10);
        bool is_unknown = strncmp(text, "unknown", strlen("unknown")) == 0;
        end += is_unknown ? strlen("unknown") : 0;
        if (end == text || *end != (i + 1 < count ? ' ' : '\0')) {
            return false;
        }
        json_put(members[i], "rtt_s", us > 0 ? json_seconds(us) : json_null());
        text = end + (*end == ' ');
    }
    return true;
}

static bool query_batch(const struct client_options *options, const json_t *origin, json_t **members, size_t count,
                        int *code, struct error *error) {
    struct answer answer = {.origin = origin};
    json_t *body = describe_query(origin, members, count);
    const bool has_ended = client_query(options, body, on_reply, &answer, code, error);
    if (!has_ended && answer.line == NULL) {
        return false;
    }
    const char *name = member_title(origin), *reply = json_text_of(answer.line, "reply");
    bool is_silent = answer.line == NULL || strcmp(reply, "silent") == 0;
    bool good = !is_silent && parse_times(json_text_of(answer.line, "answer"), members, count);
    if (!good) {
        error_set(error, is_silent ? "%s does not answer" : "%s did not report its round-trip times", name);
        *code = EXIT_FAILURE;
    }
    json_decref(answer.line);
    return good;
}

/* Queries `origin` for its RTT to each of `members`, and replaces their "rtt_s". On error, it returns false and sets
 * *code to the exit status. */
static bool remote_rtt_get(const struct client_options *options, const json_t *origin, json_t **members, size_t count,
                           int *code, struct error *error) {
    size_t batch_max = MEMBERS_ASKED;
    uint64_t retry_until_us = 0;
    for (size_t done = 0; done < count;) {
        const size_t batch_size = min_size(count - done, batch_max);
        bool was_too_large = false;
        struct client_options of_batch = *options;
        of_batch.was_too_large = &was_too_large;
        of_batch.will_retry = selkie_clock_us() < retry_until_us;
        if (query_batch(&of_batch, origin, members + done, batch_size, code, error)) {
            done += batch_size;
            retry_until_us = selkie_clock_us() + BUSY_RETRY_US;
        } else if (was_too_large && batch_size > 1) {
            batch_max = batch_size / 2;
            error->text[0] = '\0';
        } else if (*code == EXIT_NO_AGENT && client_pause_before(retry_until_us, RETRY_MS)) {
            error->text[0] = '\0';
        } else {
            return false;
        }
    }
    *code = EXIT_SUCCESS;
    return true;
}

/* ---- Output ---- */

static double rtt_of(const json_t *member) {
    return json_number_value(json_object_get(member, "rtt_s"));
}

/* The slowest first. */
static int compare(const void *a, const void *b) {
    double first = rtt_of(*(json_t *const *)a), second = rtt_of(*(json_t *const *)b);
    return (first < second) - (first > second);
}

static bool is_wanted(const json_t *member, const struct arguments *arguments) {
    for (size_t i = 0; i < arguments->word_count; i++) {
        if (member_is(member, arguments->words[i].text)) {
            return true;
        }
    }
    return arguments->word_count == 0 && member_is_live(member);
}

/* The member that measures; NULL: there is none with this name or address. */
static json_t *find_origin(const json_t *members, const char *from) {
    size_t i;
    json_t *member, *found = member_list_find_live_agent(members, from);
    if (found != NULL) {
        return found;
    }
    json_array_foreach(members, i, member) {
        bool is_it = *from != '\0' ? member_is(member, from) : json_flag_of(member, "self");
        bool is_better = found == NULL || member_has_status(member, "alive");
        found = is_it && is_better ? member : found;
    }
    return found;
}

/* Set an error for the first argument that is no member. */
static bool check_members(const json_t *members, const struct arguments *arguments, struct error *error) {
    for (size_t i = 0; i < arguments->word_count; i++) {
        const char *name = arguments->words[i].text;
        size_t at = 0;
        while (at < json_array_size(members) && !member_is(json_array_get(members, at), name)) {
            at++;
        }
        if (at == json_array_size(members)) {
            return error_set(error, "there is no member \"%s\": `selkie members` lists them", name);
        }
    }
    return true;
}

static void print_table(json_t **members, size_t count) {
    struct table table;
    char rtt[HUMAN_TEXT_SIZE];
    table_begin(&table, 3, 3);
    for (size_t i = 0; i < count; i++) {
        table_add(&table, member_rtt(members[i], rtt));
        table_add(&table, member_name_or_dash(members[i]));
        table_add(&table, json_text_of(members[i], "address"));
    }
    table_end(&table, stdout);
}

static void print_json(json_t **members, size_t count) {
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        json_t *object = json_object();
        json_put(object, "name", json_incref(json_object_get(members[i], "name")));
        json_put(object, "address", json_incref(json_object_get(members[i], "address")));
        json_put(object, "rtt_s", json_incref(json_object_get(members[i], "rtt_s")));
        json_append(list, object);
    }
    json_print(stdout, list);
}

static void print_members(const struct rtt_options *options, json_t **members, size_t count) {
    qsort(members, count, sizeof *members, compare);
    if (options->common.json) {
        print_json(members, count);
    } else {
        print_table(members, count);
    }
}

static int show_some(const struct rtt_options *options, const json_t *all, const struct arguments *arguments,
                     struct error *error) {
    json_t *origin = find_origin(all, options->from);
    if (!check_members(all, arguments, error)) {
        return EXIT_FAILURE;
    }
    if (origin == NULL) {
        error_set(error, "--from: there is no member \"%s\": `selkie members` lists them", options->from);
        return EXIT_FAILURE;
    }
    size_t count = 0;
    int code = EXIT_SUCCESS;
    json_t **members = memory_zeroed(json_array_size(all) + 1, sizeof *members);
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *member = json_array_get(all, i);
        if (is_wanted(member, arguments) && (member != origin || arguments->word_count > 0)) {
            members[count++] = member;
        }
    }
    if (options->from[0] == '\0' || remote_rtt_get(&options->common, origin, members, count, &code, error)) {
        print_members(options, members, count);
    }
    free(members);
    return code;
}

static int show_rtt(void *values, const struct arguments *arguments, struct error *error) {
    const struct rtt_options *options = values;
    int code;
    json_t *all = member_list_get(&options->common, &code, error);
    if (all != NULL) {
        code = show_some(options, all, arguments, error);
        json_decref(all);
    }
    return code;
}

/* ---- The command ---- */

const struct command rtt_command = {
    .name = "rtt",
    .summary = "print the round-trip times to other members",
    .main = client_main,
    .words = "[MEMBER...]",
    .description =
        "Prints the round-trip time (RTT) to members, slowest first. MEMBER is a name or an address; the default is\n"
        "all live members. The agent measures the RTT with each probe, so it takes a while to cover all members.\n",
    .flags = {.title = "Source", .settings = rtt_settings},
    .most_words = 10000,
    .options = &(struct rtt_options){.from = ""},
    .run = show_rtt};
