/* The model's estimate of its own health, and the probes that it relays. A nack tells a member that asked us to probe that
 * we are alive, though the target did not answer. */
#include "model.h"

/* ---- the score ---- */

void change_score(struct model *model, int64_t change) {
    int64_t score = (int64_t)model->score + change, most = model->config.awareness_max;
    model->score = (unsigned)(score < 0 ? 0 : score > most ? most : score);
}

/* ---- nacks that others owe us ---- */

/* Does a nack that we ask for now come back before the cycle ends? */
static bool nack_in_time(const struct model *model) {
    uint64_t rtt = model->config.probe_rtt_us, after_asking = model->config.probe_period_us - rtt;
    return 4 * rtt < 5 * after_asking * (model->probe.score + 1);
}

bool nack_wanted(const struct model *model) {
    return model->config.awareness_max != 0 && model->codec.can & SELKIE_CAN_NACK && !refutes(model) &&
           nack_in_time(model);
}

void note_nacks_missed(struct model *model) {
    const struct probe *probe = &model->probe;
    bool missed = false;
    for (size_t i = 0; i < probe->helper_count; i++) {
        missed |= probe->helpers[i].owes_nack && !probe->helpers[i].heard;
    }
    if (!missed) {
        return;
    }
    model->stats.nacks_missed++;
    change_score(model, 1);
}

/* ---- probes that we relay ---- */

/* The places take turns, as long as their timers are back. */
static struct relay *free_relay(struct model *model) {
    for (uint64_t i = 0; i < RELAYS; i++) {
        struct relay *relay = &model->relays[(model->relay_serial + i) % RELAYS];
        if (relay->timer == 0) {
            return relay;
        }
    }
    return NULL;
}

void relay_probe(struct model *model, const struct header *header) {
    bool owes_nack = !PLAIN_BUILD && header->flags & SELKIE_NACK_WANTED, remembers = ends_early(model);
    struct relay *relay = model->codec.can & SELKIE_CAN_NACK && (owes_nack || remembers) ? free_relay(model) : NULL;
    if (!relay) {
        return;
    }
    model->relay_serial++;
    *relay = (struct relay){
        .asker = header->source, .target = header->peer, .number = header->number, .owes_nack = owes_nack};
    relay->timer = expect_submit(model, SEND_NACK, NULL, 4 * model->config.probe_rtt_us / 5);
}

void relays_answered(struct model *model, const struct id *asker, const struct id *target, uint8_t number) {
    for (size_t i = 0; i < RELAYS; i++) {
        struct relay *relay = &model->relays[i];
        if (relay->number == number && same_id(model, &relay->asker, asker) && same_id(model, &relay->target, target)) {
            relay->answered = true;
        }
    }
}

void relays_heard(struct model *model, const struct id *source) {
    for (size_t i = 0; i < RELAYS; i++) {
        if (same_id(model, &model->relays[i].target, source)) {
            model->relays[i].silent_until = 0;
        }
    }
}

bool relay_was_silent(const struct model *model, const struct id *target) {
    bool silent = false;
    for (size_t i = 0; i < RELAYS; i++) {
        silent |= model->relays[i].silent_until > model->cycle && same_id(model, &model->relays[i].target, target);
    }
    return silent;
}

/* The target did not answer us either: if others suspect it, we do so, too. */
static void confirm_silence(struct model *model, const struct id *target) {
    struct record *record = model_find(model, target);
    if (!ends_early(model)) {
        return;
    }
    if (record && same_id(model, &record->is.id, target) && record->is.state == SELKIE_SUSPECT) {
        struct update suspicion = record->is;
        suspicion.accused = true;
        suspicion.accuser = model->self;
        accuse(model, record, &suspicion, true);
    }
    model_adjust(model);
}

void end_relay(struct model *model, const struct timer *timer) {
    for (size_t i = 0; i < RELAYS; i++) {
        struct relay *relay = &model->relays[i];
        if (relay->timer != timer->serial) {
            continue;
        }
        relay->timer = 0;
        if (timer->token != model->token || relay->answered) {
            return;
        }
        relay->silent_until = model->cycle + 3;
        if (relay->owes_nack) {
            expect_send(model, SELKIE_NACK, &relay->asker, &relay->target, relay->number);
        }
        struct id target = relay->target;
        confirm_silence(model, &target);
        return;
    }
}

int model_paused(struct model *model, uint64_t duration_us) {
    model_begin(model);
    if (duration_us < SELKIE_MS(200)) {
        return model_finish(model);
    }
    model->stats.pauses++;
    model->pauses++;
    model->stats.probes_void += model->probe.on;
    clear_probe(model);
    uint64_t missed = duration_us / model->config.probe_period_us;
    change_score(model, missed > UINT8_MAX ? UINT8_MAX : (int64_t)missed);
    for (size_t i = 0; i < model->suspicion_count; i++) {
        if (model->suspicions[i].token == model->token) {
            model->suspicions[i].debt_us += (duration_us + 999) / 1000 * 1000;
        }
    }
    if (duration_us >= model->config.suspect_to_down_after_us) {
        may_have_missed(model);
    }
    return model_finish(model);
}
