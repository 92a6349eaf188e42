#include "agent/supervisor/shell_syntax.h"

#include <string.h>

#define ADVICE "the command runs without a shell, so write the whole line as sh -c '...'"
#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

/* Some systems have a program `cd`, which succeeds and has no effect. The value of a variable can be a secret. */
bool shell_syntax_check(const char *program, struct error *error) {
    size_t name_length = strspn(program, NAME_CHARACTERS);
    if (name_length > 0 && program[name_length] == '=') {
        return error_set(error, "%.*s=... is not a program: " ADVICE, (int)name_length, program);
    }
    if (strcmp(program, "cd") == 0) {
        return error_set(error, "cd is not a program: " ADVICE);
    }
    return true;
}

static bool is_builtin(const char *program) {
    static const char *const builtins[] = {".", "eval", "exec", "export", "set", "source", "ulimit", "umask"};
    for (size_t i = 0; i < sizeof builtins / sizeof *builtins; i++) {
        if (strcmp(program, builtins[i]) == 0) {
            return true;
        }
    }
    return false;
}

const char *shell_syntax_advice(const char *program) {
    bool is_quoted_line = strpbrk(program, " \t\n|&;<>") != NULL;
    return is_quoted_line || is_builtin(program) ? "; " ADVICE : "";
}
