/* Draws the plan for credentials, and prints it. */
#include "plan.h"

#include <inttypes.h>
#include <stdio.h>

#include "node_swarm/faults.h"

enum { DATAGRAM_SIZE_MIN = 800, SPACIOUS_STORE = 32 << 20 };

/* The oracle of the limits counts only the entries of the workload. */
static bool have_stores_spare_space(const struct plan *plan) {
    for (unsigned i = 0; i < plan->machine_count; i++) {
        if (plan->machines[i].kv_size != 0 && plan->machines[i].kv_size < SPACIOUS_STORE) {
            return false;
        }
    }
    return true;
}

static struct intruder_plan draw_restricted(const struct plan *plan, struct draw *draw) {
    struct intruder_plan intruder = {.kind = INTRUDER_RESTRICTED};
    intruder.is_in_group = draw_chance(draw, 30);
    intruder.takes_messages = draw_chance(draw, 50);
    intruder.runs_jobs = draw_chance(draw, 50) && !intruder.takes_messages;
    intruder.may_send_events = draw_chance(draw, 60);
    intruder.may_read_store = draw_chance(draw, 80) && plan->kv.key_count != 0;
    intruder.may_write_store = draw_chance(draw, 60) && intruder.may_read_store && have_stores_spare_space(plan);
    return intruder;
}

static struct intrusion_plan draw_intrusion(const struct plan *plan, struct draw *draw) {
    struct intrusion_plan intrusion = {.principal = draw_restricted(plan, draw)};
    if (draw_chance(draw, 35)) {
        intrusion.principal.kind = (enum intruder_kind)draw_between(draw, INTRUDER_STRANGER, INTRUDER_KEY_HOLDER);
        intrusion.principal.may_read_store = intrusion.principal.may_write_store = false;
    }
    intrusion.principal.takes_other_name = draw_chance(draw, 15) || intrusion.principal.kind != INTRUDER_RESTRICTED;
    if (draw_chance(draw, 40)) {
        intrusion.accomplice = draw_restricted(plan, draw);
        intrusion.accomplice.is_in_group = false;
    }
    return intrusion;
}

/* Its orphans need an endorser. */
static bool may_write_store(const struct intrusion_plan *intrusion) {
    return intrusion->principal.may_write_store || intrusion->accomplice.may_write_store;
}

static uint64_t draw_machines(const struct plan *plan, struct draw *draw, unsigned percent_of_runs) {
    uint64_t machines = draw_number(draw) & (bit(plan->machine_count) - 1);
    return draw_chance(draw, percent_of_runs) ? machines : 0;
}

void credentials_draw(struct plan *plan) {
    struct draw draw = draw_stream(plan->seed, STREAM_CREDENTIALS_PLAN);
    struct credentials_plan *credentials = &plan->credentials;
    plan->is_encrypted = true;
    plan->max_datagram_size = (uint32_t)larger(plan->max_datagram_size, DATAGRAM_SIZE_MIN);
    credentials->starts_with_key = draw_chance(&draw, 30);
    plan->fault_kinds |= credentials->starts_with_key ? bit(FIRST_CREDENTIAL_FAULT) : 0; /* the migration */
    credentials->group = draw_machines(plan, &draw, 50);
    credentials->of_second = draw_machines(plan, &draw, credentials->starts_with_key ? 0 : 20);
    credentials->of_second &= ~credentials->group;
    credentials->listed = draw_machines(plan, &draw, 70) | credentials->group;
    credentials->renames_group = draw_chance(&draw, 30) && credentials->starts_with_key;
    credentials->restart_percent = DRAW_ONE_OF(&draw, 0, 0, 30, 100);
    credentials->has_calm_procedure = draw_chance(&draw, 30) && !credentials->renames_group;
    credentials->outlasts_sessions = draw_chance(&draw, 2) && plan->kv.key_count == 0 && plan->machine_count <= 3;
    credentials->has_outsider = draw_chance(&draw, 40);
    if (draw_chance(&draw, 50) && !credentials->starts_with_key) {
        credentials->amid_faults = draw_intrusion(plan, &draw);
        credentials->amid_faults.principal.disrupts = draw_chance(&draw, 25);
    }
    if (draw_chance(&draw, 50)) {
        credentials->when_settled = draw_intrusion(plan, &draw);
    }
    credentials->lists_key_prefix = draw_chance(&draw, 60) && have_stores_spare_space(plan) &&
                                    !may_write_store(&credentials->amid_faults) &&
                                    !may_write_store(&credentials->when_settled);
}

const char *intruder_kind_name(enum intruder_kind kind) {
    static const char *const names[] = {"none", "restricted", "stranger", "uncertified", "impostor", "key holder"};
    return names[kind];
}

void credentials_print(const struct plan *plan) {
    const struct credentials_plan *credentials = &plan->credentials;
    if (!credentials->is_on) {
        return;
    }
    printf("  credentials: %s; as bits, group %" PRIx64 "%s, second authority %" PRIx64 "; %u%% restarts\n",
           credentials->starts_with_key ? "by migration" : "from the start", credentials->group,
           credentials->renames_group ? " (renamed)" : "", credentials->of_second, credentials->restart_percent);
    printf("  when settled:%s%s%s\n", credentials->has_calm_procedure ? " a procedure" : "",
           credentials->has_outsider ? " an outsider" : "", credentials->outlasts_sessions ? " an hour" : "");
    printf("  intruders: %s amid faults, %s when settled\n",
           intruder_kind_name(credentials->amid_faults.principal.kind),
           intruder_kind_name(credentials->when_settled.principal.kind));
}
