/* Adds results and summaries. */
#include "lab/result/summary.h"

#include "cli/memory.h"
#include "lab/result/engine_counters.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

const struct summary_sample_info summary_samples[SUMMARY_SAMPLE_COUNT] = {
#define SELKIE_X(name, unit, text) {#name, UNIT_##unit, text},
    SUMMARY_SAMPLES(SELKIE_X)
#undef SELKIE_X
};

/* ---- Curves ---- */

double curve_end_us(unsigned bin) {
    return CURVE_FROM_US * exp2(((double)bin + 1) / 16);
}

static unsigned bin_of(double us) {
    double bin = us <= CURVE_FROM_US ? 0 : floor(log2(us / CURVE_FROM_US) * 16);
    return bin < CURVE_BINS ? (unsigned)bin : CURVE_BINS - 1;
}

double curve_share(const struct curve *curve, unsigned bin) {
    uint64_t knew = 0;
    for (unsigned i = 0; i <= bin && i < CURVE_BINS; i++) {
        knew += curve->count[i];
    }
    return curve->pairs == 0 ? 0 : (double)knew / (double)curve->pairs;
}

/* ---- One run ---- */

static void add(struct summary *summary, enum summary_sample sample, double value) {
    sample_add(&summary->samples[sample], value);
}

static double time_of(uint64_t us) {
    return us == NEVER ? (double)INFINITY : (double)us;
}

static double between(uint64_t from_us, uint64_t to_us) {
    return to_us == NEVER ? (double)INFINITY : (double)(to_us - from_us);
}

static void add_times(struct summary *summary, const struct detection_times *times, enum summary_curve since_event,
                      enum summary_curve since_first) {
    summary->curves[since_event].pairs += times->observers;
    summary->curves[since_first].pairs += times->observers;
    for (uint32_t i = 0; i < times->count; i++) {
        summary->curves[since_event].count[bin_of((double)times->times_us[i])]++;
        summary->curves[since_first].count[bin_of((double)(times->times_us[i] - times->first_us))]++;
    }
}

void summary_add_subject(struct summary *summary, const struct subject *subject) {
    summary->subjects++;
    summary->observers += subject->observers;
    summary->informed += subject->informed;
    if (subject->observers == 0) {
        summary->unnoticeable++;
        return;
    }
    summary->ended_unnoticed += subject->down.all_us == NEVER && subject->until_us != NEVER;
    add(summary, SAMPLE_first_ping, time_of(subject->first_ping_us));
    add(summary, SAMPLE_first_suspect, time_of(subject->suspected.first_us));
    add(summary, SAMPLE_all_suspect, time_of(subject->suspected.all_us));
    add(summary, SAMPLE_first_down, time_of(subject->down.first_us));
    add(summary, SAMPLE_half_down, time_of(subject->down.half_us));
    add(summary, SAMPLE_most_down, time_of(subject->down.most_us));
    add(summary, SAMPLE_all_down, time_of(subject->down.all_us));
    add(summary, SAMPLE_spread_suspect, between(subject->suspected.first_us, subject->suspected.half_us));
    add(summary, SAMPLE_spread_down, between(subject->down.first_us, subject->down.all_us));
    add_times(summary, &subject->suspected, CURVE_SUSPECTED, CURVE_SUSPECT_SPREAD);
    add_times(summary, &subject->down, CURVE_DOWN, CURVE_DOWN_SPREAD);
}

void summary_add_arrival(struct summary *summary, const struct arrival *arrival) {
    add(summary, SAMPLE_knows_all, time_of(arrival->knows_all_us));
    add(summary, SAMPLE_known_by_all, time_of(arrival->known_by_all_us));
}

static void add_exposure(struct exposure *total, const struct exposure *exposure) {
    total->suspect_s += exposure->suspect_s;
    total->down_s += exposure->down_s;
}

static void add_alarms(struct summary *summary, const struct alarm_totals *alarms) {
    add(summary, SAMPLE_suspicion_incidents, (double)alarms->suspicion_incidents);
    add(summary, SAMPLE_down_incidents, (double)alarms->down_incidents);
    add(summary, SAMPLE_false_downs, (double)alarms->about_healthy.downs);
    add(summary, SAMPLE_healthy_false_downs, (double)alarms->by_healthy.downs);
    add(summary, SAMPLE_false_suspects, (double)alarms->about_healthy.suspects);
    add(summary, SAMPLE_healthy_false_suspects, (double)alarms->by_healthy.suspects);
    add(summary, SAMPLE_members_hit, alarms->members_hit);
    add(summary, SAMPLE_impaired_downs, (double)alarms->about_impaired.downs);
    add(summary, SAMPLE_flaps, (double)(alarms->by_healthy.returns + alarms->about_impaired.returns));
    add(summary, SAMPLE_renewals, (double)alarms->renewals);
}

static void add_traffic(struct traffic *total, const struct traffic *traffic) {
    total->packets += traffic->packets;
    total->bytes += traffic->bytes;
    for (unsigned message = 0; message < SELKIE_MESSAGE_COUNT; message++) {
        total->packets_of[message] += traffic->packets_of[message];
        total->bytes_of[message] += traffic->bytes_of[message];
    }
    total->largest_packet =
        traffic->largest_packet > total->largest_packet ? traffic->largest_packet : total->largest_packet;
    total->member_seconds += traffic->member_seconds;
    engine_counters_add(&total->counters, &traffic->counters);
}

static void add_load(struct summary *summary, const struct load *load) {
    add_traffic(&summary->traffic, &load->traffic);
    sample_add_all(&summary->samples[SAMPLE_sent_packets], &load->sent_packets);
    sample_add_all(&summary->samples[SAMPLE_sent_bytes], &load->sent_bytes);
    sample_add_all(&summary->samples[SAMPLE_received_packets], &load->received_packets);
    sample_add_all(&summary->samples[SAMPLE_received_bytes], &load->received_bytes);
}

/* ---- Series ---- */

static void add_bucket(struct bucket *to, const struct bucket *from, bool is_first) {
    to->packets += from->packets;
    to->bytes += from->bytes;
    to->running += from->running;
    to->false_downs += from->false_downs;
    to->healthy_false_downs += from->healthy_false_downs;
    to->false_suspects += from->false_suspects;
    to->downs += from->downs;
    to->least_size = is_first || from->least_size < to->least_size ? from->least_size : to->least_size;
    to->most_size = from->most_size > to->most_size ? from->most_size : to->most_size;
    to->middle_size += from->middle_size;
}

/* A run that ended early adds nothing to what comes later. */
static void add_series(struct series *to, const struct series *from) {
    if (from->count > to->count) {
        to->buckets = memory_resize(to->buckets, from->count, sizeof *to->buckets);
        memset(to->buckets + to->count, 0, (from->count - to->count) * sizeof *to->buckets);
    }
    for (uint32_t i = 0; i < from->count; i++) {
        add_bucket(&to->buckets[i], &from->buckets[i], i >= to->count);
    }
    to->step_us = from->step_us;
    to->count = from->count > to->count ? from->count : to->count;
}

void summary_add_result(struct summary *summary, const struct result *result) {
    summary->runs++;
    summary->runs_agreed += result->agreed;
    summary->violations += result->violations;
    summary->seconds += (double)result->duration_us / 1e6;
    summary->probe_period_us = (double)result->config.probe_period_us;
    for (uint32_t i = 0; i < result->subject_count; i++) {
        summary_add_subject(summary, &result->subjects[i]);
    }
    for (uint32_t i = 0; i < result->arrival_count; i++) {
        summary_add_arrival(summary, &result->arrivals[i]);
    }
    summary->healthy_s += result->alarms.healthy_s;
    add_exposure(&summary->exposure, &result->alarms.exposure);
    add_alarms(summary, &result->alarms);
    add(summary, SAMPLE_joined, time_of(result->joined_us));
    add(summary, SAMPLE_agreed, time_of(result->agreed_us));
    add(summary, SAMPLE_sizes, result->sizes);
    add_load(summary, &result->load);
    add_series(&summary->series, &result->series);
}

/* ---- Several ---- */

static void add_curves(struct summary *to, const struct summary *from) {
    for (unsigned curve = 0; curve < CURVE_COUNT; curve++) {
        to->curves[curve].pairs += from->curves[curve].pairs;
        for (unsigned bin = 0; bin < CURVE_BINS; bin++) {
            to->curves[curve].count[bin] += from->curves[curve].count[bin];
        }
    }
}

void summary_add(struct summary *summary, const struct summary *other) {
    summary->runs += other->runs;
    summary->runs_agreed += other->runs_agreed;
    summary->subjects += other->subjects;
    summary->unnoticeable += other->unnoticeable;
    summary->ended_unnoticed += other->ended_unnoticed;
    summary->observers += other->observers;
    summary->informed += other->informed;
    summary->violations += other->violations;
    summary->seconds += other->seconds;
    summary->healthy_s += other->healthy_s;
    add_exposure(&summary->exposure, &other->exposure);
    summary->probe_period_us = other->probe_period_us;
    add_traffic(&summary->traffic, &other->traffic);
    for (unsigned sample = 0; sample < SUMMARY_SAMPLE_COUNT; sample++) {
        sample_add_all(&summary->samples[sample], &other->samples[sample]);
    }
    add_curves(summary, other);
    add_series(&summary->series, &other->series);
}

void summary_free(struct summary *summary) {
    for (unsigned sample = 0; sample < SUMMARY_SAMPLE_COUNT; sample++) {
        sample_free(&summary->samples[sample]);
    }
    free(summary->series.buckets);
    *summary = (struct summary){.runs = 0};
}
