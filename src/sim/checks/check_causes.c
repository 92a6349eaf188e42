/* SUSPICION and DOWN: no member is called suspect or down without a cause.
 *
 * There is cause to call a member suspect if a probe of it failed, at that incarnation or a later one. There is cause
 * to call it down if it ended (a crash, selkie_leave), if a program evicted it, or if another member's suspicion of it
 * came to its end. Where members refute that they are down (refutable_down), such a suspicion is a cause only up to its
 * incarnation, and in a calm cluster no live member is called down at all. */
#include "sim/checks/calm.h"
#include "sim/checks/checks.h"

#include <inttypes.h>

/* The causes for the latest identity of a member. */
struct causes {
    uint64_t identity;  /* a hash of that identity */
    int32_t suspect_at; /* the highest incarnation at which it may be called suspect; -1: none */
    int32_t down_at;    /* the highest incarnation at which it may be called down, if it can refute that */
    bool down;          /* it may be called down at any incarnation */
};

struct all_causes {
    bool blind; /* a program has turned off the notification of failed probes */
    struct member_causes {
        struct causes causes;
        uint64_t evicted; /* how many members its program has evicted */
    } of[];
};

/* Returns NULL if no member has this identity now. */
static struct causes *causes_of(struct all_causes *all, const selkie_sim *sim, const void *identity) {
    uint32_t member = selkie_sim_member_at(sim, identity);
    if (member == SELKIE_SIM_NOBODY || sim->hosts[member].life == 0 ||
        !same_identity(sim, selkie_sim_identity(sim, member), identity)) {
        return NULL;
    }
    struct causes *causes = &all->of[member].causes;
    uint64_t hash = identity_hash(sim, identity);
    if (causes->identity != hash) {
        *causes = (struct causes){.identity = hash, .suspect_at = -1, .down_at = -1};
    }
    return causes;
}

/* Nothing is checked about members that the scenario excused, and about those that ended. */
static bool is_exempt(const selkie_sim *sim, const void *identity) {
    const struct host *host = &sim->hosts[selkie_sim_member_at(sim, identity)];
    return host->excused || host->engine == NULL || selkie_connection(host->engine) == SELKIE_UNDEAD;
}

/* ---- Suspect ---- */

static void probe_failed(void *own, struct host *host, const struct selkie_member *member) {
    struct causes *causes = causes_of(own, host->sim, member->identity);
    if (causes != NULL && causes->suspect_at < (int32_t)member->incarnation) {
        causes->suspect_at = member->incarnation;
    }
}

/* The sender of a Share accuses a member that it considers down, as if its own probe had failed. */
static bool accuses_in_share(const struct host *host, const struct selkie_member *said) {
    struct selkie_member held;
    return host->sim->sent.header.message == SELKIE_SHARE && !holds_active(host, said->identity, &held) &&
           held.slot != SELKIE_NO_SLOT && held.incarnation == said->incarnation;
}

static void check_suspect(struct all_causes *all, struct host *host, const struct selkie_member *said) {
    selkie_sim *sim = host->sim;
    struct causes *causes = causes_of(all, sim, said->identity);
    if (causes == NULL || causes->suspect_at >= (int32_t)said->incarnation) {
        return;
    }
    if (!all->blind && !is_exempt(sim, said->identity) && !accuses_in_share(host, said)) {
        uint32_t about = selkie_sim_member_at(sim, said->identity);
        check_failed(sim, SELKIE_SIM_CHECK_SUSPICION, host->number, about,
                     "m%" PRIu32 " says that m%" PRIu32 " is suspect at incarnation %u, and no probe of it failed",
                     host->number, about, said->incarnation);
    }
    causes->suspect_at = said->incarnation;
}

/* ---- Down ---- */

static void note_down(struct causes *causes, const struct host *host, const struct selkie_member *down) {
    if (!refutes_down(host) || is_final(down)) {
        causes->down = true;
    } else if (causes->down_at < (int32_t)down->incarnation) {
        causes->down_at = down->incarnation;
    }
}

/* A member calls another one down. `how` is the verb for the report. `caused`: it has its own cause. */
static void check_down(struct all_causes *all, struct host *host, const struct selkie_member *down, bool caused,
                       const char *how) {
    selkie_sim *sim = host->sim;
    struct causes *causes = causes_of(all, sim, down->identity);
    if (causes == NULL) {
        return;
    }
    bool known = causes->down || (!is_final(down) && causes->down_at >= (int32_t)down->incarnation);
    if (!known && !caused && !is_exempt(sim, down->identity)) {
        uint32_t about = selkie_sim_member_at(sim, down->identity);
        check_failed(sim, SELKIE_SIM_CHECK_DOWN, host->number, about,
                     "m%" PRIu32 " %s m%" PRIu32 " down at incarnation %u, without a cause", host->number, how, about,
                     down->incarnation);
    }
    note_down(causes, host, down);
}

static bool was_suspected(struct all_causes *all, const selkie_sim *sim, const struct selkie_member *down) {
    const struct causes *causes = causes_of(all, sim, down->identity);
    return all->blind || (causes != NULL && causes->suspect_at >= (int32_t)down->incarnation);
}

/* Returns true if a suspect had the chance to refute: it hears of a suspicion before its end, and has the time of a
 * round trip. */
static bool could_refute(struct all_causes *all, const struct host *host, const struct selkie_member *down) {
    const selkie_sim *sim = host->sim;
    const struct causes *causes = causes_of(all, sim, down->identity);
    struct selkie_config config;
    selkie_get_config(host->engine, &config);
    return causes != NULL && !causes->down && !is_exempt(sim, down->identity) && refutes_down(host) &&
           refutes_down(&sim->hosts[selkie_sim_member_at(sim, down->identity)]) && config.notify_down_members &&
           config.suspect_to_down_after_us > config.probe_rtt_us && host->max_members == 0 &&
           host->max_suspicions == 0 && sim_later(sim->disturbed_us, 2 * config.probe_rtt_us) <= sim->now_us &&
           is_calm(sim);
}

static void check_refutation(struct all_causes *all, struct host *host, const struct selkie_member *down) {
    if (could_refute(all, host, down)) {
        uint32_t about = selkie_sim_member_at(host->sim, down->identity);
        check_failed(host->sim, SELKIE_SIM_CHECK_DOWN, host->number, about,
                     "m%" PRIu32 " holds m%" PRIu32 " down at incarnation %u, which lives and could have refuted that",
                     host->number, about, down->incarnation);
    }
}

/* The member crashes, leaves, or heard that it is finally down. */
static void ending(void *own, struct host *host) {
    struct causes *causes = causes_of(own, host->sim, selkie_identity(host->engine));
    if (causes != NULL) {
        causes->down = true;
    }
}

/* Returns true if its program evicted the member just now. */
static bool is_evicted(struct all_causes *all, const struct host *host) {
    uint64_t *evicted = &all->of[host->number].evicted, before = *evicted;
    struct selkie_stats stats;
    selkie_get_stats(host->engine, &stats);
    *evicted = stats.members_evicted;
    return *evicted != before;
}

static void notified(void *own, struct host *host, const struct selkie_notification *notification) {
    struct all_causes *all = own;
    const struct selkie_member *member = &notification->member;
    if (notification->kind == SELKIE_NOTIFY_DEFUNCT) {
        ending(all, host);
    } else if (notification->kind == SELKIE_NOTIFY_MEMBER_DOWN) {
        if (host->sim->call.kind == CALL_TIMER) { /* its own suspicion ended */
            check_refutation(all, host, member);
        }
        bool caused = is_by_itself(host->sim) ? was_suspected(all, host->sim, member) : is_evicted(all, host);
        check_down(all, host, member, caused, "holds");
    }
}

/* ---- Packets and notifications ---- */

static void packet_sent(void *own, struct host *host, const void *identity, const struct parsed_packet *packet) {
    (void)identity;
    for (uint32_t i = 0; i < packet->update_count; i++) {
        const struct selkie_member *said = &packet->updates[i];
        if (said->state == SELKIE_SUSPECT) {
            check_suspect(own, host, said);
        } else if (said->state == SELKIE_DOWN) {
            bool is_own = same_address(host->sim, said->identity, selkie_identity(host->engine));
            check_down(own, host, said, is_own, "calls");
        }
    }
}

/* ---- Calls of the scenario ---- */

static void scenario_called(void *own, struct host *host) {
    struct all_causes *all = own;
    struct selkie_config config;
    selkie_get_config(host->engine, &config);
    all->blind |= (config.observe & SELKIE_OBSERVE_PROBE_FAILED) == 0;
}

static void started(void *own, struct host *host, const struct selkie_options *options) {
    struct all_causes *all = own;
    (void)options;
    all->of[host->number].evicted = 0;
}

const struct observer check_causes = {.checks = SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_SUSPICION) |
                                                SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_DOWN),
                                      .size = sizeof(struct all_causes),
                                      .member_size = sizeof(struct member_causes),
                                      .started = started,
                                      .ending = ending,
                                      .scenario_called = scenario_called,
                                      .probe_failed = probe_failed,
                                      .notified = notified,
                                      .packet_sent = packet_sent};
