/* `selkie keygen`: a new key for a cluster. */
#include "agent/base/secret_access.h"
#include "agent/settings/key_file.h"
#include "cli/output_file.h"
#include "commands/client.h"
#include "commands/commands.h"

#include <stdlib.h>
#include <unistd.h>

static int print_key(void *options, const struct arguments *arguments, struct error *error) {
    (void)options;
    (void)arguments;
    output_file_restrict(STDOUT_FILENO);
    secret_access_restrict(STDOUT_FILENO, "the output file");
    if (!key_file_print_new(stdout)) {
        error_set(error, "cannot get random numbers from the operating system");
        return EXIT_FAILURE;
    }
    return EXIT_SUCCESS;
}

const struct command keygen_command = {
    .name = "keygen",
    .summary = "generate an encryption key for a cluster",
    .main = client_main,
    .words = ">FILE",
    .description =
        "Prints a new encryption key. Pass the file to all agents of the cluster with --key FILE. Anyone who has\n"
        "the key can control the cluster, so a new file is made readable only by its owner.\n",
    .run = print_key};
