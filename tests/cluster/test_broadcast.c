/* Custom broadcasts: bytes of the program, sent to every member. */
#include "scenario.h"

#define MEMBERS_MAX 100u

/* A broadcast here is { subject, version }: of each subject the latest version is kept, and spread. */
struct listener {
    uint8_t version[256];
    unsigned news, known;
};

struct audience {
    struct listener listeners[MEMBERS_MAX];
    unsigned riding; /* Announces and TurnUndeads with something behind the header */
};

static enum selkie_verdict receive(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    struct listener *listener = ctx;
    const uint8_t *said = bytes;
    (void)sender;
    if (size < 2) {
        return SELKIE_REFUSED;
    }
    if (said[1] <= listener->version[said[0]]) {
        listener->known++;
        return SELKIE_KNOWN;
    }
    listener->version[said[0]] = said[1];
    listener->news++;
    *(uint8_t *)key = said[0];
    return SELKIE_NEW;
}

static void prepare(void *ctx, uint32_t member, struct selkie_options *options) {
    static struct selkie_broadcasts broadcasts;
    struct audience *audience = ctx;
    audience->listeners[member] = (struct listener){.news = 0};
    broadcasts = (struct selkie_broadcasts){
        .struct_size = sizeof broadcasts, .ctx = &audience->listeners[member], .key_size = 1, .receive = receive};
    options->broadcasts = &broadcasts;
}

static selkie_sim *with_audience(struct audience *audience, uint32_t members, unsigned loss) {
    struct selkie_config config = talkative(members);
    memset(audience, 0, sizeof *audience);
    selkie_sim *sim = selkie_sim_new(SELKIE_SIM_OPTIONS(.members = members, .seed = scenario_seed(), .config = &config,
                                                        .ctx = audience, .prepare = prepare));
    selkie_sim_loss(sim, SELKIE_SIM_PERCENT(loss));
    check(sim, selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    return sim;
}

static void say(selkie_sim *sim, uint32_t member, uint8_t subject, uint8_t version) {
    const uint8_t said[2] = {subject, version};
    assert_int_equal(selkie_add_broadcast(selkie_sim_engine(sim, member), said, sizeof said, 0), 1);
}

static void expect_all_heard(selkie_sim *sim, const struct audience *audience, uint8_t subject, uint8_t version) {
    for (uint32_t member = 0; member < selkie_sim_size(sim); member++) {
        check(sim, audience->listeners[member].version[subject] == version);
    }
}

static void expect_silence(selkie_sim *sim) {
    for (uint32_t member = 0; member < selkie_sim_size(sim); member++) {
        check(sim, selkie_broadcasts_backlog(selkie_sim_engine(sim, member)) == 0);
    }
}

static void reach(uint32_t members, unsigned loss, uint64_t within_us) {
    static struct audience audience;
    selkie_sim *sim = with_audience(&audience, members, loss);
    say(sim, members / 2, 7, 1);
    selkie_sim_run(sim, within_us);
    expect_all_heard(sim, &audience, 7, 1);
    selkie_sim_run(sim, SELKIE_S(60));
    for (uint32_t member = 0; member < members; member++) {
        check(sim, audience.listeners[member].news == 1);
    }
    expect_silence(sim);
    finish(sim);
}

/* Rules: P14.1, P14.5, P14.8, P15.4 */
TEST(a_broadcast_is_new_once_to_each_member) {
    reach(2, 0, SELKIE_S(1));
    reach(10, 0, SELKIE_S(2));
    reach(100, 0, SELKIE_S(3));
    reach(30, 20, SELKIE_S(4));
}

/* Rules: P14.8 */
TEST(each_member_sends_a_broadcast_as_often_as_configured) {
    static struct audience audience;
    selkie_sim *sim = with_audience(&audience, 10, 0);
    say(sim, 4, 7, 1);
    selkie_sim_run(sim, SELKIE_S(120));
    unsigned heard = 0;
    for (uint32_t member = 0; member < 10; member++) {
        heard += audience.listeners[member].news - (member == 4) + audience.listeners[member].known;
    }
    check(sim, heard == 10 * 20);
    finish(sim);
}

/* Rules: P14.3, P14.4 */
TEST(all_members_end_up_with_the_latest_of_many_versions) {
    static struct audience audience;
    selkie_sim *sim = with_audience(&audience, 20, 0);
    for (uint8_t version = 1; version <= 50; version++) {
        say(sim, 3, 7, version);
        say(sim, 8, 9, version);
        selkie_sim_run(sim, SELKIE_MS(100));
        check(sim, selkie_broadcasts_backlog(selkie_sim_engine(sim, 3)) <= 2);
    }
    selkie_sim_run(sim, SELKIE_S(3));
    expect_all_heard(sim, &audience, 7, 50);
    expect_all_heard(sim, &audience, 9, 50);
    selkie_sim_run(sim, SELKIE_S(60));
    expect_silence(sim);
    finish(sim);
}
