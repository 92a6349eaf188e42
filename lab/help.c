/* The help of `selkie sim`. Its lists come from the tables of settings. */
#include "cli/help.h"
#include "cli/manual.h"

#include "lab/options.h"
#include "lab/scenario/scenario_settings.h"
#include "lab/sim.h"

#include <string.h>

/* " (pause, slow)": the kinds of events that have a key, if they are few. */
static void format_kinds(char *text, size_t size, const struct event_key *key) {
    unsigned count = 0;
    for (unsigned kind = 0; kind < EVENT_KIND_COUNT; kind++) {
        count += key->kinds >> kind & 1u;
    }
    text[0] = '\0';
    for (unsigned kind = 0; kind < EVENT_KIND_COUNT && count <= 4; kind++) {
        size_t length = strlen(text);
        if ((key->kinds >> kind & 1u) != 0) {
            snprintf(text + length, size - length, "%s%s", length > 0 ? ", " : " (",
                     event_kind_name((enum event_kind)kind));
        }
    }
    if (count <= 4) {
        size_t length = strlen(text);
        snprintf(text + length, size - length, ")");
    }
}

static void print_event_keys(FILE *out) {
    fprintf(out, "\nAn event is WHO@TIME[,KEY=VALUE...]. WHO: 10 members, drawn by the seed (never m0, through which\n"
                 "others join), 5%% of all, m7, m3-9, all, or a group.\n"
                 "\nKeys of events\n");
    for (const struct event_key *key = event_keys; key->setting.name != NULL; key++) {
        char name[80], kinds[100], text[300];
        format_kinds(kinds, sizeof kinds, key);
        snprintf(name, sizeof name, "%s=%s", key->setting.name, key->setting.argument);
        snprintf(text, sizeof text, "%s%s", key->setting.text, kinds);
        help_print_item(out, name, text);
    }
}

static const char examples[] =
    "\nExamples\n\n"
    "  5,000 members, of which 50 crash at once, on a network that loses 2 % of the packets:\n"
    "\n"
    "    selkie sim --members 5000 --loss 2% --crash 50@10s --duration 40s\n"
    "\n"
    "  How slow may a member be before others declare it down? It takes so long for each packet and timer:\n"
    "\n"
    "    selkie sim --members 50 --slow 1@10s,by=50ms --sweep slow.by=50ms,100ms,150ms,200ms --seeds 1..10 --duration "
    "120s\n"
    "\n"
    "  What does a larger fan-out cost, and what does it bring?\n"
    "\n"
    "    selkie sim --members 200 --crash 5@10s --sweep periodic_gossip.members=3,6 --seeds 1..5\n"
    "\n"
    "  A rolling restart, one member every two seconds, as a file (`selkie sim FILE`):\n"
    "\n"
    "    members 20\n"
    "    duration 60s\n"
    "    restart all@10s,stagger=2s   # this is a comment\n";

void sim_help(FILE *out) {
    fprintf(out, "usage: selkie sim [FLAG...] [FILE...]\n\n"
                 "Runs a cluster of real engines under simulated time. Reports how fast failures were noticed, which\n"
                 "healthy members were declared down, and what it cost. The same seed gives the same run.\n"
                 "A FILE has one flag a line, without the dashes. Flags add to it, or change it.\n"
                 "Values can be written as 10000 or 10,000, 90s or 1m30s or \"90 s\", 0.5%% or \"0,5 %%\".\n");
    for (size_t i = 0; i < sim_settings.count; i++) {
        if (sim_settings.groups[i].given_by == NULL) {
            help_print_group(out, &sim_settings.groups[i]);
        }
        if (sim_settings.groups[i].settings == event_settings) {
            print_event_keys(out);
        }
    }
    fprintf(out,
            "\nExit codes: 0 success, 1 a run or a file failed, 2 the arguments make no sense, 3 a check failed\n"
            "(--checks), and the result is complete. More: man selkie-sim, or\n%s/lab/docs/sim.md\n",
            manual_directory());
    fputs(examples, out);
}
