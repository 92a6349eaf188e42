/* One end of a stream of messages, for bench/streams, which starts both ends and measures them.
 *
 *     bench_stream uv|thread|zeromq send|receive BYTES COUNTER
 *
 * The receiver counts the messages in the first 8 bytes of the file COUNTER. */
#include <err.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "stream.h"

static volatile uint64_t *counter;

const char *stream_address(const char *variable, const char *usual) {
    const char *address = getenv(variable);
    return address != NULL ? address : usual;
}

void stream_count_message(void) {
    ++*counter;
}

int main(int argc, char **argv) {
    static const char payload[1 << 16];
    if (argc != 5 || strtoul(argv[3], NULL, 10) > sizeof payload) {
        errx(2, "usage: bench_stream uv|thread|zeromq send|receive BYTES COUNTER");
    }
    const struct stream stream = {strcmp(argv[2], "send") == 0, payload, strtoul(argv[3], NULL, 10)};
    int file = open(argv[4], O_RDWR);
    counter = file >= 0 ? mmap(NULL, sizeof *counter, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0) : MAP_FAILED;
    if (counter == MAP_FAILED) {
        err(1, "%s", argv[4]);
    }
    if (strcmp(argv[1], "uv") == 0) {
        stream_on_uv(&stream);
    } else if (strcmp(argv[1], "thread") == 0) {
        stream_on_thread(&stream);
    } else if (strcmp(argv[1], "zeromq") == 0) {
        stream_on_zeromq(&stream);
    }
    errx(1, "%s does not run", argv[1]);
}
