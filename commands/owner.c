/* `selkie owner`: the member that owns a key. */
#include "agent/base/rights.h"
#include "cli/table.h"
#include "commands/commands.h"
#include "commands/member_list.h"
#include "commands/owner_request.h"
#include "selkie/owners.h"

#include <stdlib.h>

struct owner_options {
    struct client_options common;
    struct owner_request request;
};

static const struct setting owner_settings[] = {
    {"service", "NAME", "only members where this service is passing and not draining; TAG.NAME also needs that tag",
     SETTING_FIELD(struct owner_options, request.service, SETTING_TEXT, 0, 0)},
    {"tag", "KEY=VALUE", "only members with this tag; KEY alone matches any value",
     SETTING_FIELD(struct owner_options, request.tag, SETTING_TEXT, 0, 0)},
    {"n", "N", "print N members: the owner, and then its successors in failover order",
     SETTING_FIELD(struct owner_options, request.count, SETTING_COUNT, 1, SELKIE_NODE_OWNERS_MAX)},
    {"job", NULL, "KEY is a job of `selkie run`, which only agents can own",
     SETTING_FIELD(struct owner_options, request.is_job, SETTING_SWITCH, 0, 1)},
    SETTING_END};

static void print_owners(const json_t *owners) {
    struct table table;
    size_t i;
    const json_t *member;
    table_begin(&table, 2, 2);
    json_array_foreach(owners, i, member) {
        table_add(&table, member_name_or_dash(member));
        table_add(&table, json_text_of(member, "address"));
    }
    table_end(&table, stdout);
}

static void explain_no_owner(const struct owner_request *request, const char *key, const json_t *answer,
                             struct error *error) {
    if (client_has_seen_revocation()) {
        error_set(error, REVOKED_TEXT);
    } else {
        owner_request_explain_none(request, key, answer, error);
    }
    error_prefix(error, "no member is eligible: ");
}

static int find_owner(void *values, const struct arguments *arguments, struct error *error) {
    const struct owner_options *options = values;
    const char *key = arguments->words[0].text;
    int code;
    json_t *answer = owner_request_send(&options->request, key, &options->common, &code, error);
    if (answer == NULL) {
        return code;
    }
    const json_t *owners = json_object_get(answer, "owners");
    const bool found = json_array_size(owners) > 0;
    if (options->common.json) {
        json_print(stdout, json_incref(answer));
    } else if (found) {
        print_owners(owners);
    } else {
        explain_no_owner(&options->request, key, answer, error);
    }
    json_decref(answer);
    return found ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* ---- The command ---- */

const struct command owner_command = {
    .name = "owner",
    .summary = "find the member that owns a key",
    .main = client_main,
    .words = "KEY",
    .description =
        "Prints the name and the address of the member that owns a key, by consistent hashing. Members with the\n"
        "same member list find the same owner. When a member joins or fails, only its own share of the keys moves.\n"
        "The tag `weight`, from 0 to 100, sets the size of a member's share. The default is 1.\n",
    .flags = {.title = "Eligible members", .settings = owner_settings},
    .least_words = 1,
    .most_words = 1,
    .options = &(struct owner_options){.request.count = 1},
    .run = find_owner};
