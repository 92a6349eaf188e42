/* A file next to the snapshot, with knowledge that the agent can do without. A file that cannot be used is reported,
 * and later overwritten. */
#ifndef SELKIE_AGENT_DISCOVERY_SAVED_FILE_H
#define SELKIE_AGENT_DISCOVERY_SAVED_FILE_H

#include "agent/base/context.h"

struct saved_file {
    const struct agent_context *context;
    char *path;            /* NULL: the agent has no snapshot */
    bool exists;           /* the agent has found it, or begun to write it */
    bool is_denied;        /* the agent may not read the file */
    struct writer *writer; /* NULL: nothing has been saved */
};

/* Takes the contents of the file. Returns why they are unusable, or NULL. */
typedef const char *saved_file_loader(void *context, const char *text, size_t size);

/* Reads the file, if there is one. Its path is that of the snapshot with this suffix. */
void saved_file_open(struct saved_file *file, const struct agent_context *context, const char *suffix,
                     saved_file_loader *load, void *load_context);

/* Writes in another thread, and takes ownership of the text. The file must have a path. */
void saved_file_write(struct saved_file *file, char *text);

/* The loop runs until the last write has ended. */
void saved_file_close(struct saved_file *file);

#endif
