/* `selkie credential`: its actions, and issuing. */
#include "agent/base/secret_access.h"
#include "cli/output_file.h"
#include "cli/suggestion.h"
#include "commands/authority/ledger.h"
#include "commands/commands.h"
#include "commands/credential_install.h"
#include "commands/credential_view.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

enum { SECRET_SIZE = 64 };

struct credential_options {
    struct client_options common;
    char allow[1024], group[256], authority[AUTHORITY_PATH_SIZE], ledger[AUTHORITY_PATH_SIZE],
        file[AUTHORITY_PATH_SIZE];
};

/* ---- Issuing ---- */

static bool sign_credential(char *text, const struct authority_file *authority, const struct name_history *history,
                            const char *rights, struct error *error) {
    unsigned char secret[SECRET_SIZE];
    if (uv_random(NULL, NULL, secret, sizeof secret, 0, NULL) != 0) {
        return error_set(error, "cannot get random numbers from the operating system");
    }
    const char *failure = selkie_credential_issue(text, authority->secret, history->name, rights,
                                                  name_history_next_serial(history), secret);
    return failure == NULL || error_set(error, "%s", failure);
}

static bool issue(char *text, const struct credential_options *options, const struct authority_file *authority,
                  const char *name, struct error *error) {
    struct ledger ledger;
    json_t *view = credential_view_try(&options->common);
    bool good = ledger_open(&ledger, authority->path, options->ledger, error);
    if (good) {
        const struct name_history history = name_history_find(name, &ledger, view, authority->fingerprint);
        good = sign_credential(text, authority, &history, options->allow, error) &&
               ledger_append(&ledger, strstr(text, "\ncertificate ") + 1, error);
    }
    ledger_close(&ledger);
    json_decref(view);
    return good;
}

static bool check_rights(const char *rights, struct error *error) {
    char errmsg[SELKIE_ERRMSG_SIZE];
    if (rights[0] == '\0') {
        return error_set(error, "--allow is required: give rights such as service:web,store-read, or all, or none");
    }
    return selkie_rights_validate(rights, errmsg) == NULL || error_set(error, "--allow: %s", errmsg);
}

static int print_new_credential(const struct credential_options *options, const char *given, struct error *error) {
    struct authority_file authority;
    char name[AUTHORITY_NAME_SIZE], text[SELKIE_CREDENTIAL_SIZE];
    if (!authority_choose_name(name, given, options->group, error) || !check_rights(options->allow, error) ||
        !authority_open(&authority, options->authority, error)) {
        return EXIT_USAGE;
    }
    if (!issue(text, options, &authority, name, error)) {
        return EXIT_FAILURE;
    }
    output_file_restrict(STDOUT_FILENO);
    secret_access_restrict(STDOUT_FILENO, "the output file");
    fputs(text, stdout);
    return EXIT_SUCCESS;
}

/* ---- The command ---- */

static bool add_rights(void *values, const struct setting *setting, const char *text, struct error *error) {
    struct credential_options *options = values;
    const size_t length = strlen(options->allow), left = sizeof options->allow - length;
    (void)setting;
    return (size_t)snprintf(options->allow + length, left, "%s%s", length > 0 ? "," : "", text) < left ||
           error_set(error, "the rights are too long: at most 400 bytes are expected");
}

#define TEXT_FIELD(field) SETTING_FIELD(struct credential_options, field, SETTING_TEXT, 0, 1)

/* The help of each flag begins with its action. */
static const struct setting credential_flags[] = {
    {"allow", "RIGHTS", "new: the rights, separated by commas, or all, or none; required and repeatable",
     SETTING_READ(SETTING_FUNCTION, add_rights, 0)},
    {"group", "GROUP", "new: instead of NAME, issue one credential for all members that are called LABEL.GROUP",
     TEXT_FIELD(group)},
    {"authority", "FILE", "new: the file from `selkie authority new` (SELKIE_AUTHORITY)", TEXT_FIELD(authority)},
    {"ledger", "FILE", "new: the authority's ledger, if it is not beside the authority", TEXT_FIELD(ledger)},
    {"file", "FILE",
     "install: the file to replace (SELKIE_CREDENTIAL, or the running agent's, or " PACKAGED_CREDENTIAL ")",
     TEXT_FIELD(file)},
    SETTING_END};

static bool check_flags(const struct arguments *arguments, const char *action, struct error *error) {
    for (size_t i = 0; i < arguments->flag_count; i++) {
        const struct found_setting flag = arguments->flags[i].found;
        if (flag.group->settings == credential_flags && strncmp(flag.setting->text, action, strlen(action)) != 0) {
            return error_set(error, "--%s does not apply to %s: see `selkie help credential`", flag.setting->name,
                             action);
        }
    }
    return true;
}

static int run_action(void *values, const struct arguments *arguments, struct error *error) {
    static const char *const actions[] = {"new", "install", NULL};
    const struct credential_options *options = values;
    const char *action = arguments->words[0].text, *word = arguments->word_count > 1 ? arguments->words[1].text : "";
    if (arguments->word_count > 2) { /* not quoted, since the words may be the contents of a credential */
        error_set(error, "too many arguments: see `selkie help credential`");
        return EXIT_USAGE;
    }
    if (strcmp(action, "new") == 0) {
        return check_flags(arguments, action, error) ? print_new_credential(options, word, error) : EXIT_USAGE;
    }
    if (strcmp(action, "install") == 0) {
        const char *source = word[0] != '\0' ? word : "-";
        return check_flags(arguments, action, error)
                   ? credential_install(&options->common, source, options->file, error)
                   : EXIT_USAGE;
    }
    suggestion_refuse("action", action, actions, error);
    return EXIT_USAGE;
}

const struct command credential_command = {
    .name = "credential",
    .summary = "issue or install the credential of a member",
    .main = client_main,
    .words = "ACTION",
    .description =
        "A credential has a member's secret keys, its name and its rights. Reissuing does not revoke.\n\n"
        "Actions\n"
        "  new NAME                    print a new credential, and record it in the authority's ledger\n"
        "  install [FILE]              install a credential or an `authority` line from FILE or standard input\n",
    .flags = {.title = "Flags of actions", .settings = credential_flags},
    .least_words = 1,
    .most_words = SIZE_MAX,
    .options = &(struct credential_options){.allow = ""},
    .run = run_action};
