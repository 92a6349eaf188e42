/* `selkie authority`: creates an authority, or prints the line that makes members trust it. */
#include "commands/authority/authority.h"
#include "cli/suggestion.h"
#include "commands/client.h"
#include "commands/commands.h"

#include <stdlib.h>
#include <string.h>

static int create_authority(const char *given, struct error *error) {
    struct authority_file authority;
    const char *path = authority_path(given, error);
    if (path == NULL) {
        return EXIT_USAGE;
    }
    if (strcmp(path, "-") == 0) {
        error_set(error, "the path of a new file is expected");
        return EXIT_USAGE;
    }
    if (!authority_create(&authority, path, error)) {
        return EXIT_FAILURE;
    }
    printf("created the authority %s in %s: back it up, and keep it off the members\n", authority.fingerprint, path);
    return EXIT_SUCCESS;
}

static int print_public_line(const char *given, struct error *error) {
    struct authority_file authority;
    if (!authority_open(&authority, given, error)) {
        return EXIT_USAGE;
    }
    fputs(authority.line, stdout);
    return EXIT_SUCCESS;
}

static int run_action(void *options, const struct arguments *arguments, struct error *error) {
    static const char *const actions[] = {"new", "public", NULL};
    const char *action = arguments->words[0].text, *path = arguments->word_count > 1 ? arguments->words[1].text : "";
    (void)options;
    if (arguments->word_count > 2) { /* not quoted, since the words may be the contents of the file */
        error_set(error, "too many arguments: an action and one file are expected");
        return EXIT_USAGE;
    }
    if (strcmp(action, "new") == 0) {
        return create_authority(path, error);
    }
    if (strcmp(action, "public") == 0) {
        return print_public_line(path, error);
    }
    suggestion_refuse("action", action, actions, error);
    return EXIT_USAGE;
}

const struct command authority_command = {
    .name = "authority",
    .summary = "create the authority that issues credentials",
    .main = client_main,
    .words = "ACTION [FILE]",
    .description =
        "An authority issues and revokes the credentials of one cluster. Anyone who has its file controls the\n"
        "cluster, so keep the file off the members. FILE defaults to the variable SELKIE_AUTHORITY.\n\n"
        "Actions\n"
        "  new [FILE]                  create an authority, and its ledger FILE.log\n"
        "  public [FILE]               print the confidential line that makes a member trust the authority\n",
    .least_words = 1,
    .most_words = SIZE_MAX,
    .run = run_action};
