#include "agent/supervisor/executable.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLANKS " \t"
#define NO_INTERPRETER "the interpreter in its first line is missing, or that line has a Windows line ending"

enum { FIRST_LINE_SIZE = 256 /* as much as Linux reads */ };

/* ---- The file ---- */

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

static int search(const char *name, char path[PATH_MAX]) {
    const char *directory = getenv("PATH");
    if (directory == NULL) {
        return ENOENT;
    }
    for (;;) {
        const size_t length = strcspn(directory, ":");
        if (length > 0) {
            snprintf(path, PATH_MAX, "%.*s/%s", (int)length, directory, name);
        } else {
            snprintf(path, PATH_MAX, "./%s", name); /* an empty item means the current directory */
        }
        if (check_file(path) == 0) {
            return 0;
        }
        if (directory[length] == '\0') {
            return ENOENT;
        }
        directory += length + 1;
    }
}

static int find_path(const char *program, char path[PATH_MAX]) {
    if (strchr(program, '/') == NULL) {
        return search(program, path);
    }
    snprintf(path, PATH_MAX, "%s", program);
    return check_file(program);
}

int executable_find(const char *program) {
    char path[PATH_MAX];
    return find_path(program, path);
}

/* ---- Its interpreter ---- */

/* Returns false if the file is no script, or cannot be read. O_NONBLOCK keeps a FIFO from blocking the agent. */
static bool read_first_line(const char *path, char line[FIRST_LINE_SIZE]) {
    const int file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (file < 0) {
        return false;
    }
    const ssize_t size = read(file, line, FIRST_LINE_SIZE - 1);
    close(file);
    line[size > 0 ? size : 0] = '\0';
    line[strcspn(line, "\n")] = '\0';
    return strncmp(line, "#!", 2) == 0;
}

static bool ends_with(const char *text, const char *end) {
    return strlen(text) >= strlen(end) && strcmp(text + strlen(text) - strlen(end), end) == 0;
}

/* Only what is sure to fail counts: Perl accepts a carriage return after its flags, and env has flags of its own. */
static bool is_bad_argument(const char *interpreter, const char *argument) {
    if (ends_with(interpreter, "/env")) {
        const bool is_name = *argument != '\0' && *argument != '-' && strpbrk(argument, BLANKS "=") == NULL;
        return is_name && getenv("PATH") != NULL && executable_find(argument) != 0;
    }
    return ends_with(argument, "\r") && (ends_with(interpreter, "sh") || strstr(interpreter, "/python") != NULL);
}

const char *executable_check_interpreter(const char *program) {
    char path[PATH_MAX], line[FIRST_LINE_SIZE];
    if (find_path(program, path) != 0 || !read_first_line(path, line)) {
        return NULL;
    }
    char *interpreter = line + 2 + strspn(line + 2, BLANKS);
    char *end = interpreter + strcspn(interpreter, BLANKS);
    const char *argument = end + strspn(end, BLANKS);
    *end = '\0';
    if (*interpreter == '\0') { /* the shell runs such a script */
        return NULL;
    }
    const int why = check_file(interpreter);
    if (why == EACCES || why == EISDIR) {
        return "the interpreter in its first line is not executable";
    }
    return why != 0 || is_bad_argument(interpreter, argument) ? NO_INTERPRETER : NULL;
}

/* ---- Commands that were written for a shell ---- */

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
