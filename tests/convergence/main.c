/* Measures how fast clusters agree after a change or a fault, and whether they declare live members down. Each case
 * runs with many seeds, and its figures have limits. */
#include "cases.h"
#include "common/seed.h"

#include <getopt.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

static const char usage[] = "usage: convergence [OPTION]... [CASE]...\n"
                            "Simulate clusters and print a table. Exit status 1: a figure is above its limit.\n"
                            "  --large         the large cases instead of the small ones; --all: both\n"
                            "  --seeds A..B    instead of the seeds of the case\n"
                            "  --members N, --loss PERCENT, --part PERCENT, --seconds N, --departed N, --wan, --lan\n"
                            "                  instead of the values of the case; its limits stay\n"
                            "  --no-checks     without the simulator's checks: faster\n"
                            "  --jobs N        processes at the same time (1)\n"
                            "  --list          print the cases\n";

struct arguments {
    bool large, all, list, wan, lan;
    bool set;             /* an option replaces a value of the cases */
    uint64_t first, last; /* seeds; 0: those of the case */
    struct setting instead;
    uint32_t jobs;
    char **names;
    int name_count;
};

struct found {
    double figures[FIGURES_MAX];
};

/* ---- Playing ---- */

static void play_share(const struct row *row, struct setting setting, uint64_t first, uint64_t count, uint32_t job,
                       uint32_t jobs, struct found *found) {
    for (uint64_t i = job; i < count; i += jobs) {
        setting.seed = first + i;
        row->play(&setting, found[i].figures);
    }
}

/* Divides the seeds among processes. Returns false if one of them failed; it has printed why. */
static bool play_all(const struct row *row, const struct setting *setting, uint64_t first, uint64_t count,
                     uint32_t jobs, struct found *found) {
    bool well = true;
    fflush(stdout);
    for (uint32_t job = 0; job < jobs; job++) {
        pid_t child = fork();
        if (child == 0) {
            play_share(row, *setting, first, count, job, jobs, found);
            exit(0);
        }
        well &= child > 0;
    }
    for (int status; wait(&status) > 0;) {
        well &= status == 0;
    }
    return well;
}

/* ---- Figures ---- */

static int compare(const void *a, const void *b) {
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

struct summary_of {
    double median, worst, mean;
};

static struct summary_of summarize(const struct found *found, uint64_t count, unsigned figure) {
    double *sorted = malloc(count * sizeof *sorted), sum = 0;
    if (!sorted) {
        abort();
    }
    for (uint64_t i = 0; i < count; i++) {
        sorted[i] = found[i].figures[figure];
        sum += sorted[i];
    }
    qsort(sorted, count, sizeof *sorted, compare);
    struct summary_of summary = {sorted[count / 2], sorted[count - 1], sum / (double)count};
    free(sorted);
    return summary;
}

static bool print_figure(const struct row *row, const struct found *found, uint64_t count, unsigned number) {
    const struct figure *figure = &row->figures[number];
    struct summary_of summary = summarize(found, count, number);
    if (figure->summary == EACH) {
        bool holds = summary.median <= figure->median && summary.worst <= figure->worst;
        printf(" %s | %.4g | %.4g | %.4g, %.4g |%s\n", figure->name, summary.median, summary.worst, figure->median,
               figure->worst, holds ? "" : " FAILS");
        return holds;
    }
    double value = summary.mean;
    if (figure->summary == RATIO) {
        value /= summarize(found, count, number + 1).mean;
        printf(" %s, of those without | %.4g | | %.4g |%s\n", figure->name, value, figure->median,
               value <= figure->median ? "" : " FAILS");
    } else if (figure->summary == EXCESS) {
        value -= summarize(found, count, number + 1).mean;
        printf(" %s, more than without | %.4g | | %.4g |%s\n", figure->name, value, figure->median,
               value <= figure->median ? "" : " FAILS");
    } else {
        printf(" %s | %.4g | | %.4g |%s\n", figure->name, value, figure->median,
               value <= figure->median ? "" : " FAILS");
    }
    return value <= figure->median;
}

static void print_setting(const struct row *row, const struct setting *setting, uint64_t seeds) {
    printf("| %s | %s", row->name, setting->wan ? "wan" : "lan");
    if (setting->members) {
        printf(", %" PRIu32 " members", setting->members);
    }
    if (setting->loss_percent) {
        printf(", %" PRIu32 " %% loss", setting->loss_percent);
    }
    if (setting->part_percent) {
        printf(", %" PRIu32 " %% of them", setting->part_percent);
    }
    if (setting->seconds) {
        printf(", %" PRIu32 " s", setting->seconds);
    }
    if (setting->data_size) {
        printf(", %" PRIu32 " bytes each", setting->data_size);
    }
    if (setting->departed) {
        printf(", %" PRIu32 " departed", setting->departed);
    }
    printf(" | %" PRIu64 " |", seeds);
}

static struct setting setting_of(const struct row *row, const struct arguments *arguments) {
    struct setting setting = row->setting;
    const struct setting *instead = &arguments->instead;
    setting.members = instead->members ? instead->members : setting.members;
    setting.loss_percent = instead->loss_percent ? instead->loss_percent : setting.loss_percent;
    setting.part_percent = instead->part_percent ? instead->part_percent : setting.part_percent;
    setting.seconds = instead->seconds ? instead->seconds : setting.seconds;
    setting.departed = instead->departed ? instead->departed : setting.departed;
    setting.checks_off = instead->checks_off;
    setting.wan = (setting.wan || arguments->wan) && !arguments->lan;
    return setting;
}

static bool run_row(const struct row *row, const struct arguments *arguments) {
    struct setting setting = setting_of(row, arguments);
    uint64_t first = arguments->first ? arguments->first : shifted_seed(1);
    uint64_t count = arguments->first ? arguments->last - first + 1 : row->seeds;
    size_t size = count * sizeof(struct found);
    struct found *found = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (found == MAP_FAILED) {
        abort();
    }
    uint32_t jobs = arguments->jobs < count ? arguments->jobs : (uint32_t)count;
    bool played = play_all(row, &setting, first, count, jobs, found), holds = played;
    print_setting(row, &setting, count);
    if (!played) {
        printf(" a check of the simulator failed | | | | FAILS\n");
    }
    bool first_figure = true;
    for (unsigned i = 0; played && i < FIGURES_MAX && row->figures[i].name; i++) {
        if (i > 0 && row->figures[i - 1].summary >= RATIO) { /* compared with this one */
            continue;
        }
        printf("%s", first_figure ? "" : "| | | |");
        first_figure = false;
        holds &= print_figure(row, found, count, i);
    }
    munmap(found, size);
    fflush(stdout);
    return holds;
}

/* ---- Command line ---- */

/* If options replace values of the cases, only the first row of each case runs. */
static bool is_chosen(const struct row *row, const struct arguments *arguments) {
    bool named = arguments->name_count == 0;
    for (int i = 0; i < arguments->name_count; i++) {
        named |= strcmp(arguments->names[i], row->name) == 0;
    }
    if (arguments->set) {
        return named && (row == cases || strcmp(row[-1].name, row->name) != 0);
    }
    return named && (arguments->all || row->large == arguments->large);
}

static uint32_t number(const char *text) {
    char *end;
    unsigned long value = strtoul(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0' || value > 100000000) {
        fprintf(stderr, "convergence: %s is no number\n", text);
        exit(2);
    }
    return (uint32_t)value;
}

static void read_seeds(const char *text, struct arguments *arguments) {
    char end;
    if (sscanf(text, "%" SCNu64 "..%" SCNu64 "%c", &arguments->first, &arguments->last, &end) != 2 ||
        arguments->first == 0 || arguments->last < arguments->first) {
        fprintf(stderr, "convergence: --seeds wants two numbers, as in 1..100\n");
        exit(2);
    }
}

enum { ALL = 256, DEPARTED, HELP, JOBS, LAN, LARGE, LIST, LOSS, MEMBERS, NO_CHECKS, PART, SECONDS, SEEDS, WAN };

static void take(int option, struct arguments *arguments) {
    switch (option) {
    case ALL:
        arguments->all = true;
        break;
    case HELP:
        fputs(usage, stdout);
        exit(0);
    case LARGE:
        arguments->large = true;
        break;
    case LIST:
        arguments->list = true;
        break;
    case LAN:
        arguments->lan = true;
        break;
    case WAN:
        arguments->wan = true;
        break;
    case NO_CHECKS:
        arguments->instead.checks_off = UINT32_MAX;
        break;
    case SEEDS:
        read_seeds(optarg, arguments);
        break;
    case JOBS:
        arguments->jobs = number(optarg);
        break;
    case MEMBERS:
        arguments->instead.members = number(optarg);
        break;
    case LOSS:
        arguments->instead.loss_percent = number(optarg);
        break;
    case PART:
        arguments->instead.part_percent = number(optarg);
        break;
    case SECONDS:
        arguments->instead.seconds = number(optarg);
        break;
    case DEPARTED:
        arguments->instead.departed = number(optarg);
        break;
    default:
        fputs(usage, stderr);
        exit(2);
    }
}

static struct arguments read_arguments(int argc, char **argv) {
    static const struct option options[] = {{"all", no_argument, NULL, ALL},
                                            {"departed", required_argument, NULL, DEPARTED},
                                            {"help", no_argument, NULL, HELP},
                                            {"jobs", required_argument, NULL, JOBS},
                                            {"lan", no_argument, NULL, LAN},
                                            {"list", no_argument, NULL, LIST},
                                            {"loss", required_argument, NULL, LOSS},
                                            {"members", required_argument, NULL, MEMBERS},
                                            {"large", no_argument, NULL, LARGE},
                                            {"no-checks", no_argument, NULL, NO_CHECKS},
                                            {"part", required_argument, NULL, PART},
                                            {"seconds", required_argument, NULL, SECONDS},
                                            {"seeds", required_argument, NULL, SEEDS},
                                            {"wan", no_argument, NULL, WAN},
                                            {NULL, 0, NULL, 0}};
    struct arguments arguments = {.jobs = 1};
    int option;
    while ((option = getopt_long(argc, argv, "", options, NULL)) != -1) {
        take(option, &arguments);
    }
    arguments.jobs = arguments.jobs > 0 ? arguments.jobs : 1;
    struct setting given = arguments.instead;
    arguments.set = arguments.wan || arguments.lan || given.members || given.loss_percent || given.part_percent ||
                    given.seconds || given.departed;
    arguments.names = argv + optind;
    arguments.name_count = argc - optind;
    return arguments;
}

int main(int argc, char **argv) {
    struct arguments arguments = read_arguments(argc, argv);
    bool holds = true, any = false;
    printf("| case | with | seeds | figure | median | worst | limits | |\n| --- | --- | --: | --- | --: | --: | --: | "
           "--- |\n");
    for (size_t i = 0; i < case_count; i++) {
        if (!is_chosen(&cases[i], &arguments)) {
            continue;
        }
        any = true;
        if (arguments.list) {
            struct setting setting = setting_of(&cases[i], &arguments);
            print_setting(&cases[i], &setting, cases[i].seeds);
            printf("\n");
        } else {
            holds &= run_row(&cases[i], &arguments);
        }
    }
    if (!any) {
        fprintf(stderr, "convergence: there is no such case\n");
        return 2;
    }
    return holds ? 0 : 1;
}
