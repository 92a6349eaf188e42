/* Messages over simulated lines (tests/common/line.h): the first messages after a join, the throughput of one channel,
 * and floods. The time is simulated, so the figures are the same on every machine. bench/long-lines uses real sockets.
 *
 *     bench_line [first | stream | flood] */
#include "common/line.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { MESSAGE_SIZE = 1024, CRASH_SEEDS = 5 };

/* ---- The first messages ---- */

static void measure_first(unsigned members, unsigned runs, bool newcomer_sends) {
    uint64_t slowest_us = 0, total_us = 0;
    unsigned stalled = 0;
    for (unsigned seed = 1; seed <= runs; seed++) {
        uint64_t took_us = line_first_messages(members, seed, newcomer_sends);
        slowest_us = took_us > slowest_us ? took_us : slowest_us;
        total_us += took_us;
        stalled += took_us >= SELKIE_MS(900);
    }
    printf("%7u %8s %5u %8u %8.1f %8.1f\n", members, newcomer_sends ? "newcomer" : "members", runs, stalled,
           (double)total_us / runs / 1000, (double)slowest_us / 1000);
}

static void run_first(void) {
    printf("members   sender  runs  stalled  mean ms   max ms\n");
    for (int newcomer_sends = 0; newcomer_sends < 2; newcomer_sends++) {
        measure_first(1, 200, newcomer_sends);
        measure_first(5, 100, newcomer_sends);
        measure_first(30, 20, newcomer_sends);
        measure_first(200, 3, newcomer_sends);
    }
}

/* ---- One channel ---- */

static const struct stream_case {
    unsigned members;
    double rtt_ms, mbit;
    unsigned queue_kb;
    double loss_percent;
    unsigned read_ms, seconds;
} streams[] = {
    {2, 0.05, 10000, 1000, 0, 0, 1}, {2, 0.2, 10000, 1000, 0, 0, 1}, {2, 1, 1000, 1000, 0, 0, 1},
    {2, 1, 1000, 1000, 1, 0, 2},     {2, 1, 1000, 1000, 5, 0, 2},    {2, 20, 100, 250, 0, 4, 5},
    {2, 100, 100, 1250, 0, 4, 5},    {200, 20, 100, 250, 0, 4, 5},   {200, 100, 100, 1250, 0, 4, 5},
    {2, 100, 1000, 1250, 0, 4, 5},   {2, 100, 100, 250, 0, 4, 20},   {2, 20, 100, 16, 0, 0, 10},
    {2, 20, 10, 16, 0, 0, 20},       {2, 20, 100, 250, 1, 0, 60},    {2, 20, 100, 250, 5, 0, 60},
    {2, 100, 100, 1250, 1, 0, 60},
};

static void run_streams(void) {
    const struct line_load load = {.senders = 1, .size = MESSAGE_SIZE};
    printf("members RTT ms Mbit/s queue KB loss %% read ms     MB/s  retransmits  socket overflows\n");
    for (const struct stream_case *at = streams; at < streams + sizeof streams / sizeof *streams; at++) {
        line_init(&(struct line_options){.members = at->members,
                                         .seed = 1,
                                         .rtt_us = (uint64_t)(at->rtt_ms * 1000),
                                         .mbit = at->mbit,
                                         .queue_bytes = at->queue_kb * 1000,
                                         .loss = at->loss_percent / 100,
                                         .read_us = SELKIE_MS(at->read_ms)});
        const struct line_result start = line_stream(&load, (uint64_t)(at->rtt_ms * 20000)); /* slow start */
        const struct line_result result = line_stream(&load, SELKIE_S(at->seconds));
        printf("%7u %6g %6g %8u %6g %7u %8.2f %12" PRIu64 " %17" PRIu64 "\n", at->members, at->rtt_ms, at->mbit,
               at->queue_kb, at->loss_percent, at->read_ms, result.mb_per_s, start.retransmits + result.retransmits,
               start.overflowed + result.overflowed);
        line_free();
    }
}

/* ---- Floods ---- */

static const struct flood_case {
    unsigned members, senders; /* one sender sends to all, and several send to one */
    double rtt_ms, mbit;
    unsigned queue_kb;
    double loss_percent;
    unsigned seconds;
} floods[] = {
    {100, 1, 1, 10, 64, 0, 60},  {100, 1, 1, 10, 16, 0, 60},      {100, 1, 1, 1, 16, 0, 60},
    {100, 1, 1, 100, 64, 0, 10}, {100, 1, 50, 10, 64, 0, 60},     {100, 1, 1, 10, 64, 2, 60},
    {20, 1, 1, 10, 16, 0, 60},   {20, 1, 20, 1000, 1000, 10, 10}, {21, 20, 1, 10, 16, 0, 60},
};

static void init_flood(const struct flood_case *flood, uint64_t seed) {
    line_init(&(struct line_options){.members = flood->members,
                                     .seed = seed,
                                     .rtt_us = (uint64_t)(flood->rtt_ms * 1000),
                                     .mbit = flood->mbit,
                                     .queue_bytes = flood->queue_kb * 1000,
                                     .loss = flood->loss_percent / 100,
                                     .limits_incoming = flood->senders > 1});
}

/* Returns the mean time until all members know of a crash, in seconds. */
static double measure_detection(const struct flood_case *flood, unsigned senders) {
    const struct line_load load = {.senders = senders, .is_for_all = true, .size = MESSAGE_SIZE};
    uint64_t total_us = 0;
    for (unsigned seed = 1; seed <= CRASH_SEEDS; seed++) {
        uint64_t took_us = 0;
        init_flood(flood, seed);
        (void)line_stream(&load, SELKIE_S(5));
        line_crash();
        while (took_us == 0) {
            took_us = line_stream(&load, SELKIE_S(1)).detection_us;
        }
        total_us += took_us;
        line_free();
    }
    return (double)total_us / CRASH_SEEDS / 1e6;
}

static void run_floods(void) {
    printf("members senders RTT ms Mbit/s queue KB loss %%     MB/s  dropped %%  second half  suspicions  failures\n");
    for (const struct flood_case *at = floods; at < floods + sizeof floods / sizeof *floods; at++) {
        const struct line_load load = {.senders = at->senders, .is_for_all = at->senders == 1, .size = MESSAGE_SIZE};
        init_flood(at, 1);
        const struct line_result first = line_stream(&load, SELKIE_S(at->seconds) / 2);
        const struct line_result second = line_stream(&load, SELKIE_S(at->seconds) / 2);
        double dropped = (double)(first.dropped + second.dropped) / (double)(first.offered + second.offered);
        printf("%7u %7u %6g %6g %8u %6g %8.2f %10.1f %12.1f %11u %9u\n", at->members, at->senders, at->rtt_ms, at->mbit,
               at->queue_kb, at->loss_percent, (first.mb_per_s + second.mb_per_s) / 2, 100 * dropped,
               100 * (double)second.dropped / (double)second.offered, first.suspicions + second.suspicions,
               first.failures + second.failures);
        line_free();
    }
    printf("all know of a crash after %.1f s in the second flood, and after %.1f s without it\n",
           measure_detection(&floods[1], 1), measure_detection(&floods[1], 0));
}

int main(int argc, char **argv) {
    static const struct part {
        const char *name;
        void (*run)(void);
    } parts[] = {{"first", run_first}, {"stream", run_streams}, {"flood", run_floods}};
    bool has_run = false;
    for (size_t i = 0; argc <= 2 && i < sizeof parts / sizeof *parts; i++) {
        if (argc < 2 || strcmp(argv[1], parts[i].name) == 0) {
            parts[i].run();
            has_run = true;
        }
    }
    if (!has_run) {
        fprintf(stderr, "usage: bench_line [first | stream | flood]\n");
    }
    return has_run ? 0 : 2;
}
