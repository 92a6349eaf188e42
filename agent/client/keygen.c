/* `selkie keygen`: a new key for a cluster. */
#include "agent/client/client.h"
#include "agent/commands.h"
#include "agent/settings/key_file.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* `selkie keygen >cluster.key` makes a file that others could read. One that had contents before stays as it is. */
static void hide_from_others(int file) {
    struct stat about;
    if (fstat(file, &about) == 0 && S_ISREG(about.st_mode) && about.st_size == 0) {
        (void)fchmod(file, 0600);
    }
}

static int print_key(void *options, const struct arguments *arguments, struct error *error) {
    (void)options;
    (void)arguments;
    hide_from_others(STDOUT_FILENO);
    if (!key_file_print_new(stdout)) {
        error_set(error, "the system has no random numbers");
        return EXIT_FAILURE;
    }
    return EXIT_SUCCESS;
}

const struct command keygen_command = {
    .name = "keygen",
    .summary = "print a new key, which encrypts a cluster",
    .main = client_main,
    .words = ">FILE",
    .description = "Prints a new key. Give the file to all agents of the cluster, with --key FILE.\n"
                   "Whoever has it can control the cluster, so only its owner can read the file.\n",
    .run = print_key};
