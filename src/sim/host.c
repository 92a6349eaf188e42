/* Gives packets and timers to the program of a member: at once, or later if it is paused, blocked or busy. */
#include "sim/host.h"

#include "sim/addresses.h"
#include "sim/network.h"
#include "sim/observer.h"
#include "sim/program.h"
#include "sim/record.h"

#include <inttypes.h>

struct host *running_host(const selkie_sim *sim, uint32_t member) {
    struct host *host = sim_host(sim, member);
    if (!host->runs) {
        selkie_panic("selkie_sim: that member does not run");
    }
    return host;
}

static void lose(struct host *host, enum fate fate, const struct packet *packet) {
    OBSERVE(host->sim, packet_lost, host->sim, fate, packet->from, host->number, packet->bytes, packet->size);
}

/* No program runs here, but the machine may. */
static void handle_without_program(struct host *host, const struct packet *packet) {
    lose(host, FATE_UNHEARD, packet);
    if (host->sim->options.refuses && host->life > 0) {
        network_refuse(host, packet);
    }
}

static void handle_now(struct host *host, const struct event *event) {
    if (event->kind == EVENT_PACKET) {
        host->sim->program->packet(host, event->what.packet);
    } else if (event->kind == EVENT_REFUSAL) {
        host->sim->program->refusal(host, event->what.packet);
    } else {
        host->sim->program->timer(host, event);
    }
}

/* ---- Slow members handle one event after the other ---- */

/* A program of the caller has one timer, so the times that it has replaced cause no work. */
static bool is_stale_timer(const struct host *host, const struct event *event) {
    return host->foreign != NULL && event->kind == EVENT_TIMER && event->time_us != host->wake_us;
}

static void drop_stale_timers(struct host *host) {
    struct event stale;
    while (host->inbox.count > 0 && is_stale_timer(host, inbox_first(&host->inbox))) {
        inbox_take(&host->inbox, &stale);
    }
}

static void begin_work(struct host *host) {
    if (host->working || host->paused) {
        return;
    }
    drop_stale_timers(host);
    if (host->inbox.count > 0) {
        host->working = true;
        events_push(&host->sim->events, &(struct event){.time_us = sim_later(host->sim->now_us, host->slow_us),
                                                        .member = host->number,
                                                        .life = host->life,
                                                        .kind = EVENT_WORK});
    }
}

static void finish_work(struct host *host) {
    struct event event;
    host->working = false;
    if (!host->paused && inbox_take(&host->inbox, &event)) {
        handle_now(host, &event);
        event_free(&event);
    }
    begin_work(host);
}

static void put_off(struct host *host, const struct event *event) {
    if (event->kind == EVENT_PACKET && host->inbox.packets >= host->sim->options.inbox_packets) {
        lose(host, FATE_OVERFLOWED, event->what.packet);
        event_free(event);
    } else {
        inbox_put(&host->inbox, event);
    }
    begin_work(host);
}

/* ---- Events ---- */

static bool is_busy(const struct host *host) {
    return host->paused || host->slow_us > 0 || host->inbox.count > 0;
}

/* The end at which a packet has to wait, or NULL. A packet that was sent before its sender blocked has left. */
static struct host *blocked_end(struct host *receiver, const struct packet *packet) {
    struct host *sender = &receiver->sim->hosts[packet->from];
    if (sender->blocked && packet->sent_us >= sender->blocked_us) {
        return sender;
    }
    return receiver->blocked ? receiver : NULL;
}

void host_handle(struct host *host, const struct event *event) {
    bool is_packet = event->kind == EVENT_PACKET;
    struct host *holder = event_has_packet(event) ? blocked_end(host, event->what.packet) : NULL;
    if (holder != NULL) {
        inbox_put(&holder->held, event);
        return;
    }
    if (!host->runs && is_packet) {
        handle_without_program(host, event->what.packet);
    } else if (!host->runs || (!is_packet && event->life != host->life)) {
        event_free(event);
        return;
    } else if (event->kind == EVENT_WORK) {
        finish_work(host);
    } else if (is_busy(host)) {
        put_off(host, event);
        return;
    } else {
        handle_now(host, event);
    }
    event_free(event);
}

void host_begin_life(struct host *host) {
    host->life++;
    host->joining = false;
    host->paused = false;
    host->working = false;
}

void host_end_life(struct host *host) {
    host->paused = false;
    inbox_free(&host->inbox);
}

/* ---- Calls of the scenario ---- */

void selkie_sim_slow(selkie_sim *sim, uint32_t member, uint64_t per_event_us) {
    sim_host(sim, member)->slow_us = per_event_us;
    record_scenario(sim, "slow m%" PRIu32 ", %" PRIu64 " us for each event", member, per_event_us);
}

/* The packets arrive again, and host_handle holds those that have to wait at their other end. */
static void release_held_packets(struct host *host) {
    struct event event;
    while (inbox_take(&host->held, &event)) {
        event.time_us = host->sim->now_us;
        events_push(&host->sim->events, &event);
    }
}

void selkie_sim_block(selkie_sim *sim, uint32_t member, bool is_blocked) {
    struct host *host = sim_host(sim, member);
    record_scenario(sim, "%s m%" PRIu32, is_blocked ? "block" : "unblock", member);
    if (!is_blocked) {
        release_held_packets(host);
    } else if (!host->blocked) {
        host->blocked_us = sim->now_us;
    }
    host->blocked = is_blocked;
}

void selkie_sim_pause(selkie_sim *sim, uint32_t member) {
    struct host *host = running_host(sim, member);
    host->paused_us = host->paused ? host->paused_us : sim->now_us;
    host->paused = true;
    sim->changes++;
    record_scenario(sim, "pause m%" PRIu32, member);
}

static void go_on(struct host *host) {
    struct event event;
    host->paused = false;
    host->sim->changes++;
    inbox_sort(&host->inbox, host->sim->program->packets_first);
    while (host->slow_us == 0 && inbox_take(&host->inbox, &event)) {
        handle_now(host, &event);
        event_free(&event);
    }
    begin_work(host);
}

void selkie_sim_resume(selkie_sim *sim, uint32_t member) {
    struct host *host = running_host(sim, member);
    record_scenario(sim, "resume m%" PRIu32, member);
    go_on(host);
}

void selkie_sim_wake(selkie_sim *sim, uint32_t member) {
    struct host *host = running_host(sim, member);
    uint64_t missed_us = host->paused ? sim->now_us - host->paused_us : 0;
    record_scenario(sim, "wake m%" PRIu32 " after %" PRIu64 " us", member, missed_us);
    if (host->paused) {
        sim_disturb(sim, sim_later(sim->now_us, missed_us)); /* its suspicions may last this much longer */
        sim->program->woken(host, missed_us);
    }
    go_on(host);
}
