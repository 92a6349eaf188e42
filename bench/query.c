/* How long a query to a large cluster takes, when the asker's socket has Linux's default buffer of 208 KB.
 *
 *     bench_query [MEMBERS]
 *
 * It runs in simulated time, so the figures do not depend on the machine. tests/node/incast.h describes the model. The
 * default is 4,000 members. The query times out after 5 s. */
#include "node/incast.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1, 2, 3};
    static const unsigned read_times_us[] = {3, 20, 100};
    static struct incast incast;
    unsigned long count = argc > 1 ? strtoul(argv[1], NULL, 10) : 4000;
    if (argc > 2 || count < 2 || count > 16000) {
        fputs("usage: bench_query [MEMBERS], with 2 to 16000 members\n", stderr);
        return 2;
    }
    incast_init(&incast, (unsigned)count - 1, key, 1);
    printf("asker's us per datagram  seconds  answers lost  datagrams dropped\n");
    for (size_t i = 0; i < sizeof read_times_us / sizeof *read_times_us; i++) {
        incast.crowd.buffer = CROWD_LINUX_BUFFER;
        incast.crowd.read_us = read_times_us[i];
        incast_forget_sessions(&incast); /* in a large cluster, most members have never talked to each other */
        incast_query(&incast, SELKIE_S(5));
        printf("%23u  %7.2f  %12u  %17" PRIu64 "\n", incast.crowd.read_us, (double)incast.duration_us / 1e6,
               incast.silent, incast.crowd.dropped);
        incast.crowd.buffer = 0; /* the idle channels close, and the members forget their RTTs */
        crowd_run(&incast.crowd, SELKIE_S(65));
    }
    incast_free(&incast);
    return 0;
}
