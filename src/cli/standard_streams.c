#include "cli/standard_streams.h"

#include "cli/command.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A newly opened file gets the lowest free descriptor. If standard output were closed, a file would get descriptor 1
 * and receive the report. So each closed stream is replaced by a descriptor that fails in the same way. */
static void reserve_closed_streams(void) {
    for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) {
        if (fcntl(stream, F_GETFD) < 0) {
            (void)open("/dev/null", stream == STDIN_FILENO ? O_WRONLY : O_RDONLY);
        }
    }
}

void standard_streams_prepare(void) {
    reserve_closed_streams();
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN);
}

static int output_errno; /* of the first failure that was noticed */

bool standard_output_has_failed(void) {
    if (output_errno == 0 && ferror(stdout)) {
        output_errno = errno != 0 ? errno : EIO;
    }
    return output_errno != 0;
}

int standard_streams_finish(int code) {
    (void)fflush(stdout);
    if (standard_output_has_failed()) {
        fprintf(stderr, "selkie: standard output: %s\n", strerror(output_errno));
        return code == EXIT_CANNOT_TELL ? code : EXIT_FAILURE;
    }
    return code;
}
