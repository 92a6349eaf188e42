#include "agent/settings/seed_commands.h"

#include "agent/base/address_text.h"
#include "agent/base/text_list.h"
#include "agent/programs/invocation.h"
#include "base/fnv.h"
#include "cli/memory.h"

#include <inttypes.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXEC "exec:"
#define FIND "find:"

enum { PUBLIC_NAME_SIZE = SEED_COMMANDS_SIZE + sizeof EXEC "#4294967295" };

static bool begins(const char *text, const char *beginning) {
    return strncmp(text, beginning, strlen(beginning)) == 0;
}

static void write_name(char name[SEED_COMMAND_NAME_SIZE], const char *command) {
    uint32_t hash = (uint32_t)fnv64_add(FNV64_INIT, command, strlen(command));
    snprintf(name, SEED_COMMAND_NAME_SIZE, FIND "exec-%08" PRIx32, hash);
}

const char *seed_command_of(const char *text) {
    return begins(text, EXEC) ? text + strlen(EXEC) : NULL;
}

bool seed_commands_add(struct seed_commands *commands, const char *command, char name[SEED_COMMAND_NAME_SIZE],
                       struct error *error) {
    if (command[strspn(command, " \t")] == '\0') {
        return error_set(error, "a program that prints hosts is expected after " EXEC);
    }
    if (!invocation_validate(command, error)) {
        return false;
    }
    write_name(name, command);
    return seed_commands_find(commands, name) != NULL ||
           text_list_append(commands->texts, sizeof commands->texts, command) ||
           error_set(error, "the seed programs exceed the limit of %d characters in total", SEED_COMMANDS_SIZE - 2);
}

const char *seed_commands_find(const struct seed_commands *commands, const char *name) {
    for (const char *command = commands->texts; *command != '\0'; command += strlen(command) + 1) {
        char its_name[SEED_COMMAND_NAME_SIZE];
        write_name(its_name, command);
        if (begins(name, its_name)) {
            return command;
        }
    }
    return NULL;
}

bool seed_commands_refuse(const char *hosts, struct error *error) {
    const char *host;
    size_t length;
    while ((host = address_text_next(&hosts, &length)) != NULL) {
        if (begins(host, EXEC) || begins(host, FIND)) {
            return error_set(error,
                             "%.*s runs a program, which is only allowed in the settings of the agent, as a separate "
                             "--join, `join` line or SELKIE_JOIN",
                             (int)strlen(EXEC), host);
        }
    }
    return true;
}

/* ---- Text for people ---- */

static bool has_program(const char *command, const char *program) {
    struct invocation invocation = invocation_make(command, false);
    bool is_same = strcmp(invocation.name, program) == 0;
    invocation_free(&invocation);
    return is_same;
}

/* "exec:aws", and "exec:aws#2" for the second command with that program: the labels of a metric have to differ. */
static void write_public_name(char name[PUBLIC_NAME_SIZE], const struct seed_commands *commands, const char *command) {
    struct invocation invocation = invocation_make(command, false);
    char suffix[sizeof "#4294967295"] = "";
    unsigned number = 1;
    for (const char *other = commands->texts; other != command; other += strlen(other) + 1) {
        number += has_program(other, invocation.name);
    }
    if (number > 1) {
        snprintf(suffix, sizeof suffix, "#%u", number);
    }
    snprintf(name, PUBLIC_NAME_SIZE, EXEC "%s%s", invocation.name, suffix);
    invocation_free(&invocation);
}

/* Returns a copy of the first `length` bytes of `head`, followed by `middle` and `tail`. */
static char *concatenate(const char *head, size_t length, const char *middle, const char *tail) {
    size_t size = length + strlen(middle) + strlen(tail) + 1;
    char *text = memory_resize(NULL, size, 1);
    snprintf(text, size, "%.*s%s%s", (int)length, head, middle, tail);
    return text;
}

bool seed_commands_are_named_in(const char *text) {
    return strstr(text, FIND) != NULL;
}

char *seed_commands_as_given(const struct seed_commands *commands, const char *seed) {
    const char *command = seed_commands_find(commands, seed);
    return command != NULL ? concatenate("", 0, EXEC, command) : memory_copy(seed);
}

/* The errors of programs are redacted already (seed_search.c). The resolver's are not: "HOST: Name or service not
 * known" quotes a word that the program printed. */
char *seed_commands_redact_error(const struct seed_commands *commands, const char *seed, const char *error) {
    const char *command = seed_commands_find(commands, seed);
    size_t length = strcspn(error, " ");
    const bool begins_with_host = length > 0 && (error[length - 1] == ':' || error[length] == '\0');
    if (command == NULL || !begins_with_host) {
        return memory_copy(error);
    }
    struct invocation invocation = invocation_make(command, false);
    char *host = memory_copy_part(error, length), *masked = invocation_redact(&invocation, host);
    char *redacted = concatenate("", 0, masked, error + length);
    free(masked);
    free(host);
    invocation_free(&invocation);
    return redacted;
}

char *seed_commands_explain(const struct seed_commands *commands, const char *text) {
    const char *name = strstr(text, FIND), *command = name != NULL ? seed_commands_find(commands, name) : NULL;
    if (command == NULL) {
        return memory_copy(text);
    }
    char public_name[PUBLIC_NAME_SIZE];
    write_public_name(public_name, commands, command);
    const char *rest = name + SEED_COMMAND_NAME_SIZE - 1;
    size_t separator = strspn(rest, ": ");
    char *error = seed_commands_redact_error(commands, name, rest + separator);
    char *tail = concatenate(rest, separator, error, "");
    char *explained = concatenate(text, (size_t)(name - text), public_name, tail);
    free(tail);
    free(error);
    return explained;
}
