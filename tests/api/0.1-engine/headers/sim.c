/* selkie/sim.h: every call, field and macro once, on small clusters. How long things take is not looked at: it may
 * change from one library to the next. */
#include "selkie/sim.h"

#include "check.h"

#include <string.h>

enum { MEMBERS = 5, HOUR_S = 3600 };

struct heard {
    unsigned prepared, notified, sent, violated, called;
};

static void make_identity(void *ctx, uint32_t member, void *identity) {
    const unsigned char bytes[4] = {0, (unsigned char)(member % 16), 0, (unsigned char)(member / 16 + 1)};
    (void)ctx;
    memcpy(identity, bytes, sizeof bytes);
}

static void prepare(void *ctx, uint32_t member, struct selkie_options *options) {
    CHECK(member < MEMBERS && options->identity != NULL);
    ((struct heard *)ctx)->prepared++;
}

static void notified(void *ctx, uint32_t member, const struct selkie_notification *notification) {
    CHECK(member < MEMBERS && notification->kind < SELKIE_NOTIFICATION_COUNT);
    ((struct heard *)ctx)->notified++;
}

static void sent(void *ctx, uint32_t from, uint32_t to, const struct selkie_header *header, const void *bytes,
                 size_t size) {
    CHECK(from < MEMBERS && (to < MEMBERS || to == SELKIE_SIM_NOBODY));
    CHECK(header->message < SELKIE_MESSAGE_COUNT && bytes != NULL && size > 0);
    ((struct heard *)ctx)->sent++;
}

static void violated(void *ctx, const struct selkie_sim_violation *violation) {
    CHECK(violation->struct_size > 0 && violation->check == SELKIE_SIM_CHECK_DOWN && violation->time_us > 0);
    CHECK(violation->member < MEMBERS && violation->about == 2 && violation->what[0] != '\0');
    ((struct heard *)ctx)->violated++;
}

static void call(selkie_sim *sim, void *ctx) {
    CHECK(selkie_sim_now(sim) > 0);
    ((struct heard *)ctx)->called++;
}

static bool one_was_called(const selkie_sim *sim, void *ctx) {
    (void)sim;
    return ((const struct heard *)ctx)->called > 0;
}

/* Everything that can be said about a cluster. */
static selkie_sim *make(struct heard *heard) {
    struct selkie_config config;
    struct selkie_codec codec;
    struct selkie_identity_type type = {.struct_size = sizeof type, .size = 4, .addr_size = 2};
    struct selkie_sim_options options = {.struct_size = sizeof options, .members = MEMBERS, .seed = 7};
    selkie_config_lan(&config, MEMBERS);
    config.refutable_down = false; /* corrected: a member that was declared down by mistake keeps its identity */
    selkie_codec_packed(&codec, 4);
    type.renew = selkie_renew_by_one;
    options.config = &config;
    options.type = &type;
    options.make_identity = make_identity;
    options.codec = &codec;
    options.link = SELKIE_SIM_LINK(.latency = SELKIE_SIM_CONSTANT, .latency_us = 1000);
    options.inbox_packets = 100;
    options.checks_off = 0;
    options.journal_bytes = 100000;
    options.replay = "sim";
    options.ctx = heard;
    options.prepare = prepare;
    options.notified = notified;
    options.sent = sent;
    options.violated = violated;
    CHECK(selkie_sim_options_complaint(&options) == NULL);
    return selkie_sim_new(&options);
}

static void lives_of_members(selkie_sim *sim) {
    CHECK(selkie_sim_form(sim) != SELKIE_SIM_NEVER && selkie_sim_all_know_all(sim));
    selkie_sim_crash(sim, 2);
    selkie_sim_start(sim, 2);
    selkie_sim_join(sim, 2, 0);
    selkie_sim_rejoin(sim, true);
    CHECK(selkie_sim_until_all_know_all(sim, SELKIE_S(HOUR_S)) != SELKIE_SIM_NEVER);
    selkie_sim_pause(sim, 1);
    CHECK(!selkie_sim_is_live(sim, 1));
    selkie_sim_run(sim, SELKIE_MS(100));
    selkie_sim_resume(sim, 1);
    selkie_sim_pause(sim, 1);
    selkie_sim_run(sim, SELKIE_S(2));
    selkie_sim_wake(sim, 1);
    selkie_sim_slow(sim, 1, 10);
    selkie_sim_clock(sim, 1, 100);
    selkie_sim_calm(sim);
    selkie_sim_crash(sim, 3);
    CHECK(selkie_sim_engine(sim, 3) == NULL);
    CHECK(selkie_sim_until_any_sees(sim, 3, SELKIE_SIM_SEES_SUSPECT, SELKIE_S(HOUR_S)) != SELKIE_SIM_NEVER);
    CHECK(selkie_sim_any_sees(sim, 3, SELKIE_SIM_SEES_SUSPECT));
    CHECK(selkie_sim_until_all_see(sim, 3, SELKIE_SIM_SEES_DOWN, SELKIE_S(HOUR_S)) != SELKIE_SIM_NEVER);
    CHECK(selkie_sim_all_see(sim, 3, SELKIE_SIM_SEES_DOWN | SELKIE_SIM_SEES_NOTHING));
    selkie_sim_restart(sim, 3);
    CHECK(selkie_sim_until_all_know_all(sim, SELKIE_S(HOUR_S)) != SELKIE_SIM_NEVER);
    CHECK(selkie_sim_view(sim, 0, 3) == SELKIE_SIM_SEES_ALIVE);
    selkie_sim_leave(sim, 4);
    CHECK(selkie_sim_until_all_see(sim, 4, SELKIE_SIM_SEES_DOWN, SELKIE_S(HOUR_S)) != SELKIE_SIM_NEVER);
    selkie_sim_restart(sim, 4);
    CHECK(selkie_sim_until_agreed(sim, SELKIE_S(HOUR_S)) != SELKIE_SIM_NEVER && selkie_sim_is_agreed(sim));
    CHECK(selkie_sim_inject(sim, 0, "junk", 4) < 0);
}

static void faults_of_the_network(selkie_sim *sim) {
    struct selkie_sim_link link = {.struct_size = sizeof link, .latency = SELKIE_SIM_UNIFORM, .latency_us = 100};
    link.latency_high_us = 200;
    link.loss_ppm = 1;
    link.duplicate_ppm = SELKIE_SIM_PERCENT(20);
    link.reorder_ppm = SELKIE_SIM_PERCENT(20);
    link.reorder_by_us = 100;
    CHECK(selkie_sim_link_complaint(&link) == NULL);
    selkie_sim_set_link(sim, 0, SELKIE_SIM_ALL, &link);
    link.latency = SELKIE_SIM_LOG_NORMAL;
    selkie_sim_set_link(sim, 0, 1, &link);
    selkie_sim_latency(sim, 100, 1000);
    selkie_sim_loss(sim, SELKIE_SIM_PERCENT(20));
    selkie_sim_duplicates(sim, SELKIE_SIM_PERCENT(20));
    selkie_sim_bandwidth(sim, SELKIE_SIM_ALL, 1000000, 100000);
    selkie_sim_run(sim, SELKIE_S(5));
    selkie_sim_cut(sim, 0, 1);
    selkie_sim_cut_one_way(sim, 1, 2);
    selkie_sim_put_on_side(sim, 4, 1);
    selkie_sim_isolate(sim, 3);
    selkie_sim_split_one_way(sim, 2);
    selkie_sim_ring(sim, true);
    selkie_sim_run(sim, SELKIE_S(5));
    selkie_sim_heal(sim);
    selkie_sim_split(sim, 2);
    CHECK(selkie_sim_until_agreed(sim, SELKIE_S(HOUR_S)) != SELKIE_SIM_NEVER);
    CHECK(!selkie_sim_all_see(sim, 0, SELKIE_SIM_SEES_ACTIVE));
    selkie_sim_calm(sim);
    CHECK(selkie_sim_until_agreed(sim, SELKIE_S(HOUR_S)) != SELKIE_SIM_NEVER);
}

static void time_and_looking(selkie_sim *sim, struct heard *heard) {
    uint64_t now_us = selkie_sim_now(sim), hash = selkie_sim_hash(sim);
    selkie_sim_at(sim, now_us + 10, call, heard);
    CHECK(selkie_sim_until(sim, one_was_called, heard, 100) == 10 && heard->called == 1);
    CHECK(selkie_sim_step(sim) && selkie_sim_now(sim) > now_us);
    selkie_sim_run(sim, SELKIE_S(1));
    CHECK(selkie_sim_hash(sim) != hash && selkie_sim_size(sim) == MEMBERS && selkie_sim_is_live(sim, 0));
    CHECK(selkie_sim_member_at(sim, selkie_sim_identity(sim, 2)) == 2);
    CHECK(selkie_sim_member_at(sim, "\x9\x9") == SELKIE_SIM_NOBODY);
    CHECK(selkie_active_count(selkie_sim_engine(sim, 0)) == MEMBERS - 1);
    CHECK((SELKIE_SIM_SEES_ALIVE | SELKIE_SIM_SEES_SUSPECT) == SELKIE_SIM_SEES_ACTIVE);
    CHECK(!selkie_sim_any_sees(sim, 2, SELKIE_SIM_SEES_NOTHING | SELKIE_SIM_SEES_FORMER));
}

static void record(selkie_sim *sim) {
    struct selkie_sim_counters c = {.struct_size = sizeof c};
    FILE *out = tmpfile();
    CHECK(out != NULL);
    selkie_sim_trace(sim, out);
    selkie_sim_run(sim, SELKIE_S(60));
    selkie_sim_trace(sim, NULL);
    CHECK(ftell(out) > 0);
    long traced = ftell(out);
    selkie_sim_report(sim, out);
    CHECK(ftell(out) > traced);
    fclose(out);
    selkie_sim_get_counters(sim, &c);
    CHECK(c.packets > 0 && c.bytes > c.packets && c.sent[SELKIE_PING] > 0 && c.delivered > 0 && c.timers > 0);
    CHECK(c.lost > 0 && c.cut > 0 && c.duplicated > 0 && c.unheard > 0 && c.waited + c.held_back > 0);
    CHECK(c.ups > 0 && c.downs > 0 && c.renames > 0 && c.defuncts > 0 && c.actives > 0 && c.rejoins + c.idles > 0);
    CHECK(c.overflowed + c.throttled + c.echoes < c.packets && c.errors == 0 && c.violations == 0);
}

static void checks(selkie_sim *sim, struct heard *heard) {
    static const struct {
        enum selkie_sim_check check;
        const char *name;
    } all[] = {{SELKIE_SIM_CHECK_CALL, "CALL"},
               {SELKIE_SIM_CHECK_PACKET, "PACKET"},
               {SELKIE_SIM_CHECK_INCARNATION, "INCARNATION"},
               {SELKIE_SIM_CHECK_STRANGER, "STRANGER"},
               {SELKIE_SIM_CHECK_SUSPICION, "SUSPICION"},
               {SELKIE_SIM_CHECK_DOWN, "DOWN"},
               {SELKIE_SIM_CHECK_ANSWER, "ANSWER"},
               {SELKIE_SIM_CHECK_PROBING, "PROBING"},
               {SELKIE_SIM_CHECK_TELLING, "TELLING"},
               {SELKIE_SIM_CHECK_NEWS, "NEWS"},
               {SELKIE_SIM_CHECK_TABLE, "TABLE"},
               {SELKIE_SIM_CHECK_BACKLOG, "BACKLOG"},
               {SELKIE_SIM_CHECK_TIMERS, "TIMERS"},
               {SELKIE_SIM_CHECK_TRAFFIC, "TRAFFIC"},
               {SELKIE_SIM_CHECK_DETECTION, "DETECTION"},
               {SELKIE_SIM_CHECK_CONVERGENCE, "CONVERGENCE"}};
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        CHECK(strcmp(selkie_sim_check_name(all[i].check), all[i].name) == 0 && all[i].check < SELKIE_SIM_CHECK_COUNT &&
              selkie_sim_check_text(all[i].check)[0] != '\0' && SELKIE_SIM_CHECK_BIT(all[i].check) != 0);
    unsigned listed = 0;
#define SELKIE_X(name, text) listed++;
    SELKIE_SIM_CHECKS(SELKIE_X)
#undef SELKIE_X
    CHECK(listed == SELKIE_SIM_CHECK_COUNT);
    CHECK(selkie_sim_detection_bound_us(sim) != SELKIE_SIM_NEVER);
    CHECK(selkie_sim_convergence_bound_us(sim) != SELKIE_SIM_NEVER);

    /* A lie about member 1 is excused, one about member 2 is noticed. */
    struct selkie_member lie = {.struct_size = sizeof lie, .identity = selkie_sim_identity(sim, 1)};
    lie.state = SELKIE_DOWN;
    selkie_sim_excuse(sim, 1);
    CHECK(selkie_apply_many(selkie_sim_engine(sim, 0), &lie, 1, false) == SELKIE_OK);
    selkie_sim_run(sim, SELKIE_S(1));
    CHECK(heard->violated == 0);
    lie.identity = selkie_sim_identity(sim, 2);
    CHECK(selkie_apply_many(selkie_sim_engine(sim, 0), &lie, 1, false) == SELKIE_OK);
    selkie_sim_run(sim, SELKIE_S(1));
    CHECK(heard->violated > 0);
}

static void an_identity_type_and_a_codec_conform(void) {
    char complaint[300];
    struct selkie_codec codec;
    struct selkie_identity_type type = {.struct_size = sizeof type, .size = 4, .addr_size = 2};
    struct selkie_sim_conformance what = {.struct_size = sizeof what, .type = &type, .codec = &codec, .seed = 1};
    selkie_codec_packed(&codec, 4);
    type.renew = selkie_renew_by_one;
    what.make_identity = make_identity;
    what.ctx = NULL;
    what.rounds = 100;
    if (!selkie_sim_conforms(&what, complaint, sizeof complaint)) {
        fprintf(stderr, "%s\n", complaint);
        exit(1);
    }
    type.addr_size = 5;
    CHECK(!selkie_sim_conforms(&what, complaint, sizeof complaint) && complaint[0] != '\0');
}

int main(void) {
    struct heard heard = {.called = 0};
    selkie_sim *sim = make(&heard);
    lives_of_members(sim);
    faults_of_the_network(sim);
    time_and_looking(sim, &heard);
    record(sim);
    checks(sim, &heard);
    CHECK(heard.prepared >= MEMBERS && heard.notified > 0 && heard.sent > 0);
    selkie_sim_free(sim);

    sim = selkie_sim_new(SELKIE_SIM_OPTIONS(.members = 3, .seed = 7));
    selkie_sim_acquaint(sim, SELKIE_S(1));
    CHECK(selkie_sim_all_know_all(sim));
    selkie_sim_free(sim);
    an_identity_type_and_a_codec_conform();
    return 0;
}
