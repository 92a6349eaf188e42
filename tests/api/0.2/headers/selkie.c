/* selkie/selkie.h: accusers, refused packets, forgetting a member, and withdrawing a broadcast. */
#include "selkie/selkie.h"

#include "check.h"
#include "selkie/sim.h"

#include <string.h>

enum { MEMBERS = 6, CRASHED = 3 };

static unsigned notifications[SELKIE_NOTIFICATION_COUNT], withdrawn;

static void notified(void *ctx, uint32_t member, const struct selkie_notification *notification) {
    (void)ctx, (void)member;
    if (notification->kind < SELKIE_NOTIFICATION_COUNT)
        notifications[notification->kind]++;
}

static enum selkie_verdict receive(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    (void)ctx, (void)size, (void)sender;
    memcpy(key, bytes, 1);
    return SELKIE_NEW;
}

static void done(void *ctx, const void *key, enum selkie_broadcast_end end) {
    (void)ctx;
    withdrawn += *(const char *)key == 'k' && end == SELKIE_BROADCAST_REPLACED;
}

static void prepare(void *ctx, uint32_t member, struct selkie_options *options) {
    static const struct selkie_broadcasts broadcasts = {
        .struct_size = sizeof broadcasts, .key_size = 1, .receive = receive, .done = done};
    (void)ctx, (void)member;
    options->broadcasts = &broadcasts;
}

int main(void) {
    struct selkie_config config;
    selkie_config_simple(&config);
    CHECK(config.confirmed_down_after_us == 0 && config.neighbour_probes == 0 && config.refusal_checks == 0);
    selkie_config_lan(&config, MEMBERS);
    CHECK(config.confirmed_down_after_us > 0 && config.neighbour_probes > 0 && config.refusal_checks > 0);
    config.confirmed_most_percent = 101;
    CHECK(selkie_config_complaint(&config) != NULL);
    config.confirmed_most_percent = 2;
    config.observe |= SELKIE_OBSERVE_MEMBER_ACCUSED | SELKIE_OBSERVE_MEMBER_REMOVED;
    CHECK(strcmp(selkie_notification_name(SELKIE_NOTIFY_MEMBER_ACCUSED), "member-accused") == 0);

    selkie_sim *sim = selkie_sim_new(
        SELKIE_SIM_OPTIONS(.members = MEMBERS, .seed = 7, .config = &config, .prepare = prepare, .notified = notified));
    CHECK(selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie *engine = selkie_sim_engine(sim, 0);
    CHECK(selkie_add_broadcast(engine, "k1", 2, 0) >= 0);
    CHECK(selkie_withdraw_broadcast(engine, "k") >= 0 && withdrawn == 1);

    const void *crashed = selkie_sim_identity(sim, CRASHED);
    CHECK(selkie_forget(engine, crashed) == SELKIE_E_UNKNOWN_MEMBER);
    selkie_sim_crash(sim, CRASHED);
    CHECK(selkie_unreachable(engine, crashed) == SELKIE_OK);
    CHECK(selkie_sim_until_all_see(sim, CRASHED, SELKIE_SIM_SEES_DOWN, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    CHECK(notifications[SELKIE_NOTIFY_MEMBER_ACCUSED] > 0);
    selkie_sim_run(sim, SELKIE_S(60));
    CHECK(selkie_forget(engine, crashed) == SELKIE_OK && notifications[SELKIE_NOTIFY_MEMBER_REMOVED] == 1);
    selkie_sim_free(sim);
    return 0;
}
