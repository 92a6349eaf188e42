#include "agent/programs/invocation.h"

#include "agent/base/redact.h"
#include "agent/supervisor/executable.h"
#include "cli/memory.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

/* ---- Words ---- */

/* Quotes keep a word together. */
static char *next_word(char **rest) {
    char *word = *rest + strspn(*rest, " "), *end = word + strcspn(word, " ");
    if (*word == '"' || *word == '\'') {
        char *quote = strchr(word + 1, *word);
        while (quote != NULL && quote[1] != ' ' && quote[1] != '\0') {
            quote = strchr(quote + 1, *word);
        }
        if (quote != NULL) {
            word++;
            *quote = '\0';
            end = quote + 1;
        }
    }
    *rest = *end != '\0' ? end + 1 : end;
    *end = '\0';
    return word;
}

/* Operators within a word do not count: `pgrep nginx|apache` and `check -w >5` work as they are. */
static bool is_shell_syntax(const char *word) {
    static const char *const redirections[] = {">/", ">>", ">&", "1>", "2>", "&>", "</"};
    size_t length = strlen(word);
    for (size_t i = 0; i < sizeof redirections / sizeof *redirections; i++) {
        if (strncmp(word, redirections[i], strlen(redirections[i])) == 0) {
            return true;
        }
    }
    return length > 0 && (strspn(word, "|&<>") == length || word[length - 1] == ';');
}

size_t invocation_argument_count(const char *program) {
    char *text = memory_copy(program), *rest = text;
    size_t words = 0;
    for (; rest[strspn(rest, " ")] != '\0'; words++) {
        (void)next_word(&rest);
    }
    free(text);
    return words - 1;
}

struct invocation invocation_make(const char *program, bool for_serf) {
    struct invocation invocation = {.text = memory_copy(program), .uses_shell = for_serf};
    char *rest = invocation.text;
    if (for_serf) {
        invocation.words[0] = "/bin/sh";
        invocation.words[1] = "-c";
        invocation.words[2] = invocation.text;
    } else {
        size_t count = 0;
        do {
            const char *start = rest + strspn(rest, " ");
            char *word = next_word(&rest);
            bool is_quoted = word != start;
            invocation.has_shell_syntax = invocation.has_shell_syntax || (!is_quoted && is_shell_syntax(word));
            invocation.words[count++] = word;
        } while (count <= ARGUMENTS_MAX && rest[strspn(rest, " ")] != '\0');
    }
    const char *name = for_serf ? invocation.text : invocation.words[0];
    invocation.name = memory_copy_part(name, (size_t)redact_length(name));
    return invocation;
}

struct invocation invocation_from_list(const json_t *words) {
    size_t size = 0;
    for (size_t i = 0; i < json_array_size(words); i++) {
        size += json_string_length(json_array_get(words, i)) + 1;
    }
    struct invocation invocation = {.text = memory_zeroed(size, 1)};
    char *end = invocation.text;
    for (size_t i = 0; i < json_array_size(words); i++) {
        invocation.words[i] = end;
        end = stpcpy(end, json_string_value(json_array_get(words, i))) + 1;
    }
    invocation.name = memory_copy_part(invocation.text, (size_t)redact_length(invocation.text));
    return invocation;
}

void invocation_free(struct invocation *invocation) {
    free(invocation->name);
    free(invocation->text);
}

char *invocation_redact(const struct invocation *invocation, const char *output) {
    if (invocation->uses_shell) {
        char *rest = invocation->text + strlen(invocation->name);
        char *const arguments[] = {rest + strspn(rest, " "), NULL};
        return redact_output(output, arguments);
    }
    return redact_output(output, invocation->words + 1);
}

/* ---- Missing programs ---- */

static const char *check_program(const char *program) {
    const int why = executable_find(program);
    if (why == ENOENT && (program[0] == '"' || program[0] == '\'')) { /* next_word removes those that are complete */
        return "the closing quote is missing";
    }
    return why != 0 ? uv_strerror(uv_translate_sys_error(why)) : executable_check_interpreter(program);
}

/* Checks the path at the start of a shell command, if it has no shell syntax. */
static const char *check_command(const char *command) {
    char *word = memory_copy_part(command, strcspn(command, " ;&|\n"));
    bool is_path = strchr(word, '/') != NULL && strpbrk(word, "=$`'\"\\*?[](){}<>~#") == NULL;
    const char *problem = is_path ? check_program(word) : NULL;
    free(word);
    return problem;
}

const char *invocation_check(const struct invocation *invocation) {
    return invocation->uses_shell ? check_command(invocation->text) : check_program(invocation->words[0]);
}

const char *invocation_error(const struct invocation *invocation, int error) {
    const char *problem = error == UV_ENOENT ? invocation_check(invocation) : uv_strerror(error);
    return problem != NULL ? problem : "its interpreter or its dynamic loader is missing";
}
