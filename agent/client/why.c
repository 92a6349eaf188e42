/* `selkie why`: the recent events of a member, and its accusers. */
#include "agent/client/member_list.h"
#include "agent/commands.h"
#include "agent/http/target.h"
#include "cli/memory.h"
#include "cli/printable.h"

#include <stdlib.h>

static void print_text(const char *before, const char *text) {
    char *shown = printable_copy(text);
    printf("%s%s", *shown != '\0' ? before : "", shown);
    free(shown);
}

/* "web-1 10.0.0.5:7946" */
static void print_member(const char *before, const char *name, const char *address) {
    print_text(before, name);
    print_text(*name != '\0' ? " " : before, address);
}

/* ", suspected by web-1 10.0.0.5:7946, confirmed by web-2 10.0.0.6:7946 and web-3 10.0.0.7:7946" */
static void print_accusers(const json_t *accused, const json_t *names) {
    const char *first = member_text(accused, "suspected_by");
    const json_t *others = json_object_get(accused, "confirmed_by");
    size_t count = json_array_size(others);
    if (*first != '\0') {
        print_member(", suspected by ", member_text(names, first), first);
    }
    for (size_t i = 0; i < count; i++) {
        const char *address = json_string_value(json_array_get(others, i));
        const char *between = i + 1 < count ? ", " : " and ";
        print_member(i == 0 ? ", confirmed by " : between, member_text(names, address), address);
    }
    printf("\n");
}

static void print_answer(const json_t *answer) {
    const json_t *names = json_object_get(answer, "names"), *item;
    char since[SINCE_TEXT_SIZE];
    size_t i;
    json_array_foreach(json_object_get(answer, "members"), i, item) {
        print_member("", member_text(item, "name"), member_text(item, "address"));
        printf(" %s since %s", member_text(item, "status"), member_since(item, since));
        print_accusers(item, names);
    }
    json_array_foreach(json_object_get(answer, "events"), i, item) {
        const json_t *member = json_object_get(item, "member");
        printf("%s%s %s", i == 0 ? "\n" : "", member_text(item, "time"), member_text(item, "kind"));
        print_text(" ", member_text(member, "address"));
        print_accusers(member, names);
    }
}

static int why(void *values, const struct arguments *arguments, struct error *error) {
    const struct client_options *options = values;
    char *target = http_target_add(memory_copy("/v1/why"), "member", arguments->words[0].text);
    int code;
    json_t *answer = client_request(options, "GET", target, NULL, &code, error);
    free(target);
    if (answer == NULL) {
        return code;
    }
    if (options->json) {
        json_print(stdout, answer);
    } else {
        print_answer(answer);
        json_decref(answer);
    }
    return EXIT_SUCCESS;
}

const struct command why_command = {
    .name = "why",
    .summary = "explain why a member is considered failed",
    .main = client_main,
    .words = "MEMBER",
    .description =
        "Prints the status of a member, which member suspected it, which members confirmed the suspicion, and its\n"
        "recent events. MEMBER is a name or an address.\n",
    .least_words = 1,
    .most_words = 1,
    .options = &(struct client_options){.socket = ""},
    .run = why};
