/* Descriptors that are kept open, so that one program can start even if all others are in use. */
#ifndef SELKIE_AGENT_PROGRAMS_SPARE_FILES_H
#define SELKIE_AGENT_PROGRAMS_SPARE_FILES_H

enum { FILES_TO_START_PROGRAM = 10 }; /* both ends of its three streams, and of the two pipes of spawn.h */

/* Start with all fields zero. */
struct spare_files {
    unsigned count;
    int files[FILES_TO_START_PROGRAM];
};

/* Opens as many of the missing descriptors as it can. Both functions accept NULL. */
void spare_files_fill(struct spare_files *spare);
void spare_files_release(struct spare_files *spare);

#endif
