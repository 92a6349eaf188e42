#include "agent/programs/invocation.h"

#include "agent/base/redact.h"
#include "cli/memory.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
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

static int check_file(const char *path) {
    struct stat status;
    if (stat(path, &status) != 0) {
        return errno;
    }
    if (S_ISDIR(status.st_mode)) {
        return EISDIR;
    }
    return access(path, X_OK) == 0 ? 0 : errno;
}

/* Searches PATH as execvp does. */
static int search(const char *name) {
    const char *directory = getenv("PATH");
    int why = ENOENT;
    for (size_t length; directory != NULL && why != 0;
         directory = directory[length] == ':' ? directory + length + 1 : NULL) {
        length = strcspn(directory, ":");
        size_t size = length + strlen(name) + 3;
        char *path = memory_resize(NULL, size, 1);
        snprintf(path, size, "%.*s/%s", length > 0 ? (int)length : 1, length > 0 ? directory : ".", name);
        why = check_file(path) == 0 ? 0 : why;
        free(path);
    }
    return why;
}

/* Checks the path at the start of a shell command, if it has no shell syntax. */
static int check_command(const char *command) {
    char *word = memory_copy_part(command, strcspn(command, " ;&|\n"));
    bool is_path = strchr(word, '/') != NULL && strpbrk(word, "=$`'\"\\*?[](){}<>~#") == NULL;
    int why = is_path ? check_file(word) : 0;
    free(word);
    return why;
}

const char *invocation_check(const struct invocation *invocation) {
    const char *program = invocation->words[0];
    int why;
    if (invocation->uses_shell) {
        why = check_command(invocation->text);
    } else if (strchr(program, '/') != NULL) {
        why = check_file(program);
    } else {
        why = search(program);
    }
    if (why == ENOENT && (program[0] == '"' || program[0] == '\'')) { /* next_word removes those that are complete */
        return "the closing quote is missing";
    }
    return why != 0 ? uv_strerror(uv_translate_sys_error(why)) : NULL;
}

const char *invocation_error(const struct invocation *invocation, int error) {
    const char *problem = error == UV_ENOENT ? invocation_check(invocation) : uv_strerror(error);
    return problem != NULL ? problem
                           : "the interpreter in its first line is missing, or that line has a Windows line ending";
}
