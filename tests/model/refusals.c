/* Machines whose program ended refuse packets. When that is proof, and when suspects are sent a packet to find out. The
 * model has either no checks of new suspects or those of all members, so that no chance is involved. */
#include "model.h"

/* How many gossips have to pass until a program that restarts runs again? */
static uint64_t restart_gossips(const struct model *model) {
    uint64_t every_us = model->config.periodic_gossip.every_us;
    return every_us == 0 || every_us >= 800000 ? 2 : (800000 + every_us - 1) / every_us + 1;
}

void check_new_suspect(struct model *model, const struct id *id) {
    if (model->config.refusal_checks > 0 && ends_early(model)) {
        expect_warning(model, id);
    }
}

static bool would_be_proof(const struct model *model, const struct suspicion *suspicion) {
    return model->gossips - suspicion->since + suspicion->reported >= restart_gossips(model);
}

void check_reported_suspect(struct model *model, const struct record *record) {
    struct suspicion *suspicion = running_suspicion(model, record);
    if (suspicion) {
        suspicion->reported = true;
    }
    if (!suspicion || !suspicion->refused || would_be_proof(model, suspicion)) {
        expect_warning(model, &record->is.id);
    }
}

static bool is_due(const struct model *model, const struct record *record) {
    const struct suspicion *suspicion = running_suspicion(model, record);
    if (!suspicion) {
        return false;
    }
    uint64_t passed = model->gossips - suspicion->since, wait = restart_gossips(model);
    return (suspicion->reported && passed == wait - 1) ||
           (suspicion->refused ? passed % wait == 0 : passed == wait + 2);
}

/* The packets show in which order the engine checks them. */
void check_suspects_again(struct model *model) {
    model->gossips++;
    if (model->config.refusal_checks == 0 || !ends_early(model)) {
        return;
    }
    size_t due = 0;
    for (size_t i = 0; i < model->member_count; i++) {
        due += is_due(model, &model->members[i]);
    }
    for (; due > 0; due--) {
        const struct id *to = next_recipient(model);
        const struct record *record = to ? model_find(model, to) : NULL;
        bool is_one = record && is_due(model, record);
        expect_warning(model, is_one ? &record->is.id : &model->self); /* there may have been too many notices */
    }
}

/* A packet to this suspect was refused. */
static void take_refusal(struct model *model, const struct record *record) {
    struct suspicion *suspicion = running_suspicion(model, record);
    if (!suspicion) {
        return;
    }
    bool first = !suspicion->refused;
    suspicion->refused = true;
    suspicion->unreachable |= would_be_proof(model, suspicion);
    if (first && !suspicion->unreachable) {
        expect_warning(model, &record->is.id);
    }
    reconsider_suspicion(model, record);
}

int model_unreachable(struct model *model, const struct id *id) {
    model_begin(model);
    const struct record *record = model_find(model, id);
    if (!record || !is_active(&record->is) || !same_id(model, &record->is.id, id)) {
        return model_finish(model);
    }
    accuse_silent(model, id, record->is.incarnation);
    record = model_find(model, id);
    if (ends_early(model) && record->is.state == SELKIE_SUSPECT) {
        take_refusal(model, record);
    }
    model_adjust(model);
    return model_finish(model);
}
