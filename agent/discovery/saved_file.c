#include "agent/discovery/saved_file.h"

#include "agent/base/path.h"
#include "agent/base/writer.h"
#include "agent/settings/options.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Returns why the file is unusable, or NULL. A missing file is no problem. */
static const char *read_file(struct saved_file *file, saved_file_loader *load, void *load_context) {
    struct stat about;
    file->exists = stat(file->path, &about) == 0;
    if (file->exists && !S_ISREG(about.st_mode)) {
        return "it is not a regular file";
    }
    FILE *in = fopen(file->path, "re");
    if (in == NULL) {
        file->is_denied = errno == EACCES;
        return errno == ENOENT ? NULL : strerror(errno);
    }
    char *text = NULL;
    size_t capacity = 0;
    const ssize_t result = getdelim(&text, &capacity, '\0', in);
    const size_t size = result > 0 ? (size_t)result : 0; /* an empty file gives -1 */
    const char *problem = ferror(in) ? strerror(errno) : load(load_context, text, size);
    (void)fclose(in);
    free(text);
    return problem;
}

void saved_file_open(struct saved_file *file, const struct agent_context *context, const char *suffix,
                     saved_file_loader *load, void *load_context) {
    *file = (struct saved_file){.context = context};
    if (context->options->snapshot[0] == '\0' || context->snapshot_conflict != NULL) {
        return;
    }
    file->path = path_with_suffix(context->options->snapshot, suffix);
    const char *problem = read_file(file, load, load_context);
    if (problem != NULL) {
        log_write(context->log, SELKIE_LOG_WARNING, "cannot use %s: %s", file->path, problem);
    }
}

static void open_writer(struct saved_file *file) {
    if (file->is_denied) { /* a write would keep the owner and the mode that deny this agent access */
        char *target = path_resolve(file->path);
        (void)unlink(target);
        free(target);
    }
    file->writer = writer_new(file->context->loop, file->path, file->context->log);
}

void saved_file_write(struct saved_file *file, char *text) {
    if (file->writer == NULL) {
        open_writer(file);
    }
    file->exists = true;
    writer_set(file->writer, text);
}

void saved_file_close(struct saved_file *file) {
    if (file->writer != NULL) {
        writer_close(file->writer);
    }
    free(file->path);
    *file = (struct saved_file){0};
}
