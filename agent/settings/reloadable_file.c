#include "agent/settings/reloadable_file.h"

#include "agent/base/secret_memory.h"
#include "base/list.h"
#include "cli/memory.h"
#include "cli/text_file.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct kept_file {
    struct list_link link;
    char *path, *text;
};

static struct list kept_files;
static const struct log *reload_log; /* NULL outside a reload */

static struct kept_file *find_kept(const char *path) {
    LIST_EACH (file, &kept_files, struct kept_file, link) {
        if (strcmp(file->path, path) == 0) {
            return file;
        }
    }
    return NULL;
}

static void keep_text(const char *path, const char *text) {
    struct kept_file *file = find_kept(path);
    if (file == NULL) {
        file = memory_zeroed(1, sizeof *file);
        file->path = memory_copy(path);
        list_append(&kept_files, &file->link);
    }
    sodium_free(file->text);
    file->text = secret_memory_copy(text);
}

static char *copy_kept_text(const char *path, struct error *error) {
    const struct kept_file *file = find_kept(path);
    if (file == NULL) {
        error_set(error, "%s: it is not a regular file, and nothing writes to it", path);
        return NULL;
    }
    log_write(reload_log, SELKIE_LOG_INFO, "%s has no new contents, so the previous ones stay", path);
    return memory_copy(file->text);
}

char *reloadable_file_read(const char *path, struct error *error) {
    struct stat about;
    const bool is_reload = reload_log != NULL;
    const bool is_standard_input = strcmp(path, "-") == 0;
    const bool exists = !is_standard_input && stat(path, &about) == 0;
    const bool is_pipe = exists && S_ISFIFO(about.st_mode);
    /* Standard input has ended, and reading a terminal would stop an agent that runs in the background. */
    const bool is_read_once = is_standard_input || (exists && S_ISCHR(about.st_mode));
    if (is_reload && is_read_once) {
        return copy_kept_text(path, error);
    }
    char *text = is_reload ? text_file_read_with_timeout(path, error) : text_file_read(path, error);
    if (text == NULL) {
        return NULL;
    }
    if (is_reload && is_pipe && text[0] == '\0') {
        free(text);
        return copy_kept_text(path, error);
    }
    if (is_pipe || is_read_once) {
        keep_text(path, text);
    }
    return text;
}

void reloadable_files_begin_reload(const struct log *log) {
    reload_log = log;
}

void reloadable_files_end_reload(void) {
    reload_log = NULL;
}
