/* `selkie why`: the recent events of a member, and its accusers. */
#include "agent/http/target.h"
#include "cli/memory.h"
#include "cli/printable.h"
#include "commands/commands.h"
#include "commands/member_list.h"

#include <stdlib.h>

/* "web-1 10.0.0.5:7946" */
static void print_member(const char *before, const char *name, const char *address) {
    printable_print(before, name);
    printable_print(*name != '\0' ? " " : before, address);
}

/* ", suspected by web-1 10.0.0.5:7946, confirmed by web-2 10.0.0.6:7946 and web-3 10.0.0.7:7946" */
static void print_accusers(const json_t *accused, const json_t *names) {
    const char *first = json_text_of(accused, "suspected_by");
    const json_t *others = json_object_get(accused, "confirmed_by");
    size_t count = json_array_size(others);
    if (*first != '\0') {
        print_member(", suspected by ", json_text_of(names, first), first);
    }
    for (size_t i = 0; i < count; i++) {
        const char *address = json_string_value(json_array_get(others, i));
        const char *between = i + 1 < count ? ", " : " and ";
        print_member(i == 0 ? ", confirmed by " : between, json_text_of(names, address), address);
    }
    printable_print(", first reported by ", json_text_of(accused, "reported_by"));
    printf("\n");
}

static bool has_left_out_instance(const json_t *member) {
    const json_t *service;
    size_t i;
    json_array_foreach(json_object_get(member, "services"), i, service) {
        if (json_flag_of(service, "left_out")) {
            return true;
        }
    }
    return false;
}

static void print_answer(const json_t *answer) {
    const json_t *names = json_object_get(answer, "names"), *item;
    char since[SINCE_TEXT_SIZE], credential[CREDENTIAL_TEXT_SIZE];
    size_t i;
    json_array_foreach(json_object_get(answer, "members"), i, item) {
        print_member("", json_text_of(item, "name"), json_text_of(item, "address"));
        if (member_has_status(item, "absent")) {
            printf(" absent: it has not returned since this agent restarted");
        } else {
            printf(" %s since %s", json_text_of(item, "status"), member_since(item, since));
        }
        if (json_flag_of(item, "impaired")) {
            printf(", impaired (its own log has the reason)");
        } else if (has_left_out_instance(item)) {
            printf(", unresponsive (it has instances out of rotation)");
        }
        if (json_object_get(item, "certified_name") != NULL) {
            printable_print(", credential ", member_credential(item, credential));
        }
        print_accusers(item, names);
    }
    json_array_foreach(json_object_get(answer, "events"), i, item) {
        const json_t *member = json_object_get(item, "member");
        printf("%s%s %s", i == 0 ? "\n" : "", json_text_of(item, "time"), json_text_of(item, "kind"));
        printable_print(" ", json_text_of(member, "address"));
        printf("%s", member_impairment(item));
        print_accusers(member, names);
    }
}

static int why(void *values, const struct arguments *arguments, struct error *error) {
    char *target = http_target_add(memory_copy("/v1/why"), "member", arguments->words[0].text);
    int code = client_show(values, "GET", target, NULL, print_answer, error);
    free(target);
    return code;
}

const struct command why_command = {
    .name = "why",
    .summary = "explain why a member is considered failed",
    .main = client_main,
    .words = "MEMBER",
    .description =
        "Prints the status of a member, which member suspected it, which members confirmed the suspicion, and its\n"
        "recent events. With credentials, it also names the peer that first reported each change, which cannot be\n"
        "forged. MEMBER is a name or an address.\n",
    .least_words = 1,
    .most_words = 1,
    .options = &(struct client_options){.socket = ""},
    .run = why};
