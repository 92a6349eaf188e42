#include "agent/programs/invocation.h"

#include "agent/base/path.h"
#include "agent/base/redact.h"
#include "agent/supervisor/executable.h"
#include "cli/memory.h"
#include "cli/words.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

/* ---- Words ---- */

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

/* ssh passes its arguments to another shell, so the quotes of /srv/"my app" may be meant for that shell. */
static bool validate_argument(const struct program_argument *argument, bool *follows_ssh, struct error *error) {
    if (*follows_ssh && argument->has_quoted_part) {
        return error_set(error, "a part of an argument of ssh is quoted: put the whole argument or the whole remote "
                                "command in quotes");
    }
    char *text = program_argument_unquote(argument, error);
    if (text == NULL) {
        return false;
    }
    if (strcmp(text, "ssh") == 0 || path_has_suffix(text, "bin/ssh")) {
        *follows_ssh = true;
    }
    free(text);
    return true;
}

bool invocation_validate(const char *program, struct error *error) {
    size_t count = 0;
    const char *gap = program;
    bool follows_ssh = false;
    for (struct program_argument argument; program_argument_next(&program, &argument); count++) {
        /* The next line would not run. */
        if (count > 0 && memchr(gap, '\n', (size_t)(argument.word.text - gap)) != NULL) {
            return error_set(error, "a line break follows the program: one program is expected");
        }
        if (!validate_argument(&argument, &follows_ssh, error)) {
            return false;
        }
        gap = program;
    }
    if (count == 0) {
        return error_set(error, "a program is expected");
    }
    return count - 1 <= ARGUMENTS_MAX ||
           error_set(error, "the program has %zu arguments, and the limit is %d", count - 1, ARGUMENTS_MAX);
}

/* Writes the words over the invocation's copy of the program. It stops at a word that invocation_validate refuses. */
static void split_program(struct invocation *invocation, const char *program) {
    char *end = invocation->words[0] = invocation->text;
    struct program_argument argument;
    for (size_t i = 0; i <= ARGUMENTS_MAX && program_argument_next(&program, &argument); i++) {
        struct error ignored;
        char *text = program_argument_unquote(&argument, &ignored);
        if (text == NULL) {
            return;
        }
        if (strlen(text) == argument.word.length && is_shell_syntax(text)) { /* it had no quotes */
            invocation->has_shell_syntax = true;
        }
        invocation->words[i] = end;
        end = stpcpy(end, text) + 1;
        free(text);
    }
}

struct invocation invocation_make(const char *program, bool for_serf) {
    struct invocation invocation = {.text = memory_copy(program), .uses_shell = for_serf};
    if (for_serf) {
        invocation.words[0] = "/bin/sh";
        invocation.words[1] = "-c";
        invocation.words[2] = invocation.text;
    } else {
        split_program(&invocation, program);
    }
    invocation.name = memory_copy_part(invocation.text, (size_t)redact_length(invocation.text));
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
