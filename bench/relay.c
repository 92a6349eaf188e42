/* A line between two TUN devices, for bench/long-lines and bench/balance: each direction has a rate, a drop-tail queue,
 * a delay and random loss. It does what netem does, which not every kernel has.
 *
 *     bench_relay FD FD RTT_MS MBIT QUEUE_KB LOSS_PERCENT */
#define _GNU_SOURCE /* ppoll */

#include <err.h>
#include <poll.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { MTU = 1500, ETHERNET_HEADER = 14, PACKETS_MAX = 16384, READS_MAX = 256 };

static struct direction {
    int from, to;
    double free_at; /* when the queue is empty */
    unsigned added, removed;
    struct packet {
        double due;
        size_t size;
        unsigned char bytes[MTU];
    } packets[PACKETS_MAX];
} directions[2];

static double delay_s, bytes_per_s, queue_bytes, loss;

static double now_s(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

/* Reads the clock after each packet. An earlier time would shorten the line whenever this process has to wait. */
static void read_packets(struct direction *way) {
    for (unsigned i = 0; i < READS_MAX; i++) {
        struct packet *packet = &way->packets[way->added % PACKETS_MAX];
        ssize_t size = read(way->from, packet->bytes, sizeof packet->bytes);
        if (size <= 0) {
            return;
        }
        const double now = now_s();
        way->free_at = way->free_at > now ? way->free_at : now;
        if (drand48() >= loss && (way->free_at - now) * bytes_per_s <= queue_bytes &&
            way->added - way->removed < PACKETS_MAX - 1) {
            way->free_at += (double)(size + ETHERNET_HEADER) / bytes_per_s;
            packet->due = way->free_at + delay_s;
            packet->size = (size_t)size;
            way->added++;
        }
    }
}

/* Returns the seconds until the next packet is due, at most `wait_s`. */
static double write_packets(struct direction *way, double now, double wait_s) {
    for (; way->removed != way->added; way->removed++) {
        const struct packet *packet = &way->packets[way->removed % PACKETS_MAX];
        if (packet->due > now) {
            return packet->due - now < wait_s ? packet->due - now : wait_s;
        }
        (void)!write(way->to, packet->bytes, packet->size);
    }
    return wait_s;
}

int main(int argc, char **argv) {
    if (argc != 7) {
        errx(2, "usage: bench_relay FD FD RTT_MS MBIT QUEUE_KB LOSS_PERCENT");
    }
    directions[0].from = directions[1].to = (int)strtol(argv[1], NULL, 10);
    directions[1].from = directions[0].to = (int)strtol(argv[2], NULL, 10);
    delay_s = strtod(argv[3], NULL) / 2e3;
    bytes_per_s = strtod(argv[4], NULL) * 1e6 / 8;
    queue_bytes = strtod(argv[5], NULL) * 1e3;
    loss = strtod(argv[6], NULL) / 100;
    for (;;) {
        struct pollfd devices[2] = {{directions[0].from, POLLIN, 0}, {directions[1].from, POLLIN, 0}};
        double wait_s = 0.5;
        for (unsigned i = 0; i < 2; i++) {
            read_packets(&directions[i]);
            wait_s = write_packets(&directions[i], now_s(), wait_s);
        }
        (void)ppoll(devices, 2, &(struct timespec){.tv_nsec = (long)(wait_s * 1e9)}, NULL);
    }
}
