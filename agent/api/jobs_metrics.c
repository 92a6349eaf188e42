#include "agent/api/jobs_metrics.h"

#include "cli/printable.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { SERIES_PER_STEP = 32 };

enum metric { FIRST_SEEN, LAST_START, LAST_SUCCESS, INTERVAL, RUNNING, FAILING, METRIC_COUNT };

static const struct {
    const char *name, *help;
} metrics[METRIC_COUNT] = {
    [FIRST_SEEN] = {"job_first_seen_timestamp_seconds",
                    "when the job was first due on any machine, or first after it was unrecorded"},
    [LAST_START] = {"job_last_start_timestamp_seconds", "the latest start of a run of the job; 0 if it never ran"},
    [LAST_SUCCESS] = {"job_last_success_timestamp_seconds", "when the job's last successful run ended; 0 if none has"},
    [INTERVAL] = {"job_interval_seconds", "the expected interval between runs of the job; 0 if it has none"},
    [RUNNING] = {"job_running", "1 while a run of the job is going on"},
    [FAILING] = {"job_failing", "1 if the job's last run that has ended failed or was lost"},
};

/* The label is not `job`, which Prometheus sets. */
static void print_series(FILE *out, enum metric metric, const struct job *job) {
    const uint64_t values[METRIC_COUNT] = {
        [FIRST_SEEN] = job->first_seen_ms / 1000,      [LAST_START] = job->latest_start_ms / 1000,
        [LAST_SUCCESS] = job->success_end_ms / 1000,   [INTERVAL] = job->interval_s,
        [RUNNING] = job_get_state(job) == JOB_RUNNING, [FAILING] = job_is_failing(job)};
    char *shown = printable_copy(job->name);
    fprintf(out, "selkie_%s{name=\"", metrics[metric].name);
    for (const char *rest = shown; *rest != '\0';) {
        const size_t length = strcspn(rest, "\\\"");
        (void)fwrite(rest, 1, length, out);
        rest += length;
        if (*rest != '\0') {
            fprintf(out, "\\%c", *rest++);
        }
    }
    fprintf(out, "\"} %" PRIu64 "\n", values[metric]);
    free(shown);
}

/* If memory is short, the other metrics matter more. */
bool jobs_metrics_read_next(struct jobs_metrics *progress, struct agent *agent) {
    const enum job_list_state state = catalog_continue_list(agent, &progress->list);
    if (state == JOB_LIST_NO_MEMORY) {
        job_list_free(&progress->list);
        progress->list = (struct job_list){.count = 0};
    }
    return state == JOB_LIST_PARTIAL;
}

/* The metrics of an unrecorded job would raise false alerts. */
bool jobs_metrics_print_next(FILE *out, struct jobs_metrics *progress) {
    const enum metric metric = (enum metric)progress->metric;
    const char *name = metrics[metric].name;
    if (progress->next == 0) {
        fprintf(out, "# HELP selkie_%s %s\n# TYPE selkie_%s gauge\n", name, metrics[metric].help, name);
    }
    for (unsigned i = 0; i < SERIES_PER_STEP && progress->next < progress->list.count; i++) {
        const struct job *job = &progress->list.jobs[progress->next++];
        if (!job->is_unrecorded) {
            print_series(out, metric, job);
        }
    }
    if (progress->next == progress->list.count) {
        progress->next = 0;
        progress->metric++;
    }
    return progress->metric < METRIC_COUNT;
}
