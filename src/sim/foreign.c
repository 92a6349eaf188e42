/* Runs a program of the caller. It is told of packets and of the time that it asked for. The observers hear of packets
 * only, because calls of an engine inside the program do not pass through here. */
#include "sim/foreign.h"

#include "base/versioned.h"
#include "sim/addresses.h"
#include "sim/clock.h"
#include "sim/host.h"
#include "sim/network.h"
#include "sim/observer.h"

#include <string.h>

const char *foreign_validate(const struct selkie_sim_program *program) {
    struct selkie_sim_program known;
    if (!versioned_take(&known, sizeof known, program, VERSIONED_ANY)) {
        return "selkie_sim: struct_size of the program is not set, or it is of a newer version than the library";
    }
    bool is_whole = known.start != NULL && known.stop != NULL && known.receive != NULL && known.wake != NULL;
    return is_whole ? NULL : "selkie_sim: a program needs the functions start, stop, receive and wake";
}

/* ---- Calls of the program ---- */

static void begin_call(struct host *host, enum call_kind kind, const char *name) {
    host->sim->call.kind = kind;
    host->sim->call.name = name;
    OBSERVE(host->sim, call_begins, host);
}

static void end_call(struct host *host) {
    OBSERVE(host->sim, call_ended, host, SELKIE_OK);
    host->sim->call.kind = CALL_NONE;
    host->sim->changes++; /* it may have learnt something */
}

static void start(struct host *host) {
    selkie_sim *sim = host->sim;
    host->wake_us = SELKIE_SIM_NEVER;
    host->foreign = sim->foreign.start(sim->options.ctx, sim, host->number);
    if (host->foreign == NULL) {
        selkie_panic("selkie_sim_start: the program did not start");
    }
    /* It is only read. */
    host->engine = sim->foreign.engine != NULL ? (selkie *)sim->foreign.engine(host->foreign) : NULL;
}

static void stop(struct host *host) {
    selkie_sim *sim = host->sim;
    if (host->engine != NULL) {
        memcpy(host->identity.bytes, selkie_identity(host->engine), sim->type.size);
    }
    host->engine = NULL;
    sim->foreign.stop(host->foreign);
    host->foreign = NULL;
}

static int handle_packet(struct host *host, const struct packet *packet) {
    selkie_sim *sim = host->sim;
    bool injected = packet->from == SELKIE_SIM_NOBODY;
    sim->call.packet = packet;
    begin_call(host, injected ? CALL_INJECTED : CALL_PACKET, "receive");
    sim->foreign.receive(host->foreign, packet->from, packet->bytes, packet->size);
    end_call(host);
    return SELKIE_OK;
}

static void handle_refusal(struct host *host, const struct packet *packet) {
    if (host->sim->foreign.refused != NULL) {
        host->sim->call.packet = packet;
        begin_call(host, CALL_REFUSAL, "refused");
        host->sim->foreign.refused(host->foreign, packet->from);
        end_call(host);
    }
}

/* Only the latest time that it asked for counts. */
static void handle_timer(struct host *host, const struct event *event) {
    if (event->time_us == host->wake_us) {
        host->wake_us = SELKIE_SIM_NEVER;
        begin_call(host, CALL_TIMER, "wake");
        host->sim->foreign.wake(host->foreign);
        end_call(host);
    }
}

static void join(struct host *host) {
    if (host->sim->foreign.join != NULL) {
        host->sim->foreign.join(host->foreign, host->via);
    } else {
        selkie_panic("selkie_sim_join: the program has no function join");
    }
}

static void leave(struct host *host) {
    if (host->sim->foreign.leave != NULL) {
        host->sim->foreign.leave(host->foreign);
    } else {
        selkie_panic("selkie_sim_leave: the program has no function leave");
    }
}

static void set_data(struct host *host) {
    (void)host;
    selkie_panic("selkie_sim_set_data: this is for engines, and a program runs here");
}

/* The program reads its clock, and sees that time has passed. */
static void woken(struct host *host, uint64_t missed_us) {
    (void)host, (void)missed_us;
}

const struct program foreign_program = {.start = start,
                                        .stop = stop,
                                        .packet = handle_packet,
                                        .refusal = handle_refusal,
                                        .timer = handle_timer,
                                        .join = join,
                                        .leave = leave,
                                        .set_data = set_data,
                                        .woken = woken,
                                        .packets_first = true};

/* ---- Calls by the program ---- */

static struct host *foreign_host(const selkie_sim *sim, uint32_t member) {
    if (sim->program != &foreign_program) {
        selkie_panic("selkie_sim: this call is for programs, and engines run here");
    }
    return sim_host(sim, member);
}

uint64_t selkie_sim_clock_now(const selkie_sim *sim, uint32_t member) {
    return clock_read(sim_host(sim, member));
}

void selkie_sim_wake_at(selkie_sim *sim, uint32_t member, uint64_t time_us) {
    struct host *host = foreign_host(sim, member);
    uint64_t now_us = clock_read(host), wake_us = SELKIE_SIM_NEVER;
    if (time_us != SELKIE_SIM_NEVER) {
        wake_us = time_us > now_us ? clock_after(host, time_us - now_us) : sim->now_us;
        wake_us = sim_later(wake_us, time_us > now_us && host->clock_ppm != 0); /* rather too late than too early */
    }
    const bool waits_in_inbox = host->slow_us > 0 && host->wake_us < sim->now_us;
    if (waits_in_inbox && wake_us == sim->now_us) {
        return; /* A new timer would go to the end of the inbox, and never get its turn while packets arrive. */
    }
    if (wake_us != host->wake_us && wake_us != SELKIE_SIM_NEVER) {
        events_push(
            &sim->events,
            &(struct event){.time_us = wake_us, .member = host->number, .life = host->life, .kind = EVENT_TIMER});
    }
    host->wake_us = wake_us;
}

void selkie_sim_send(selkie_sim *sim, uint32_t member, const void *to, const void *bytes, size_t size) {
    struct host *host = foreign_host(sim, member);
    struct parsed_packet packet = {
        .bytes = bytes, .size = size, .header = {.message = SELKIE_MESSAGE_COUNT}}; /* only the program can read it */
    OBSERVE(sim, packet_sent, host, to, &packet);
    network_send(host, selkie_sim_member_at(sim, to), bytes, size);
}

void *selkie_sim_program_of(const selkie_sim *sim, uint32_t member) {
    return foreign_host(sim, member)->foreign;
}
