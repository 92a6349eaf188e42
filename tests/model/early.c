/* How crashes are known within seconds: whom we probe regularly, when news goes out at once, and what speaks against the
 * early end of a suspicion. */
#include "model.h"

bool ends_early(const struct model *model) {
    return model->config.confirmed_down_after_us > 0 && refutes(model) && suspicions_shrink(model) &&
           sends_accusers(model);
}

/* ---- reasons for doubt ---- */

#define PERIOD 300u

void begin_cycle(struct model *model) {
    model->cycle++;
    model->failed_in[model->cycle % 8] = 0;
    if (model->cycle % PERIOD == 0) {
        model->refuted_before = model->refuted;
        model->refuted = 0;
    }
}

void note_failure(struct model *model) {
    model->failed_in[model->cycle % 8]++;
}

void note_refutation(struct model *model, struct record *record) {
    model->refuted++;
    record->has_refuted = true;
    record->refuted_in = model->cycle / PERIOD;
}

bool is_crash_doubtful(const struct model *model, const struct record *record) {
    uint64_t failing = 0, active = model_active_count(model), refuted = model->refuted + model->refuted_before;
    for (size_t i = 0; i < model->member_count; i++) {
        failing += model->members[i].is.state == SELKIE_SUSPECT;
    }
    for (size_t i = 0; i < 8; i++) {
        failing += model->failed_in[i];
    }
    bool many_fail = failing > 1 && failing * 100 > model->config.confirmed_most_percent * (active + 1);
    bool many_refute = refuted > 8 && 2 * refuted > active;
    bool unreliable = record->has_refuted && record->refuted_in + 1 >= model->cycle / PERIOD;
    return model->score > 0 || many_fail || many_refute || unreliable;
}

/* ---- the neighbour ---- */

/* The alive member whose hash follows ours. */
static struct record *neighbour(const struct model *model) {
    uint64_t ours = repair_hash_of(model, &model->self), least = UINT64_MAX;
    struct record *nearest = NULL;
    for (size_t i = 0; i < model->member_count; i++) {
        uint64_t distance = repair_hash_of(model, &model->members[i].is.id) - ours;
        if (model->members[i].is.state == SELKIE_ALIVE && distance < least) {
            least = distance;
            nearest = &model->members[i];
        }
    }
    return nearest;
}

struct record *neighbour_to_probe(struct model *model) {
    struct record *record = model->neighbour_probes < model->config.neighbour_probes ? neighbour(model) : NULL;
    model->neighbour_probes = record ? model->neighbour_probes + 1 : 0;
    return record;
}

/* ---- news ---- */

void gossip_news(struct model *model) {
    const struct selkie_periodic *gossip = &model->config.periodic_gossip;
    bool first = model->news && !model->news_gossiped;
    model->news = false;
    if (!first || !ends_early(model) || model->connection != SELKIE_CONNECTED || gossip->every_us == 0 ||
        model_active_count(model) < 2) {
        return;
    }
    model->news_gossiped = true;
    const struct record *next = model->config.neighbour_probes > 0 ? neighbour(model) : NULL;
    if (!next) {
        expect_fan_out(model, gossip->members, &(struct fan_out){.message = SELKIE_GOSSIP});
        return;
    }
    expect_send(model, SELKIE_GOSSIP, &next->is.id, NULL, 0);
    expect_fan_out(model, gossip->members - 1, &(struct fan_out){.message = SELKIE_GOSSIP, .except = &next->is.id});
}
