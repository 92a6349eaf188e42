#include "agent/programs/spare_files.h"

#include <fcntl.h>
#include <stddef.h>
#include <unistd.h>

/* A duplicate would not count against the limit of the whole system. */
void spare_files_fill(struct spare_files *spare) {
    while (spare != NULL && spare->count < FILES_TO_START_PROGRAM) {
        const int file = open("/dev/null", O_RDONLY | O_CLOEXEC);
        if (file < 0) {
            return;
        }
        spare->files[spare->count++] = file;
    }
}

void spare_files_release(struct spare_files *spare) {
    while (spare != NULL && spare->count > 0) {
        close(spare->files[--spare->count]);
    }
}
