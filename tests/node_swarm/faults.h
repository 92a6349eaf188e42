/* The faults that a run can have. faults.c has one function for each kind. */
#ifndef NODE_SWARM_FAULTS_H
#define NODE_SWARM_FAULTS_H

#include "network.h"
#include "plan.h"

/* The kinds from FIRST_CREDENTIAL_FAULT on need --credentials. */
enum { FIRST_CREDENTIAL_FAULT = 46, FAULT_KIND_COUNT = 52 };

unsigned fault_kind_count(const struct plan *plan);
bool faults_include(const struct plan *plan, const char *name);
const char *fault_name(unsigned kind);

/* Returns how many times more often than others a kind is chosen. */
unsigned fault_weight(const struct plan *plan, unsigned kind);

/* Schedules the faults of the plan. They overlap, and have all ended soon after plan.faults_until_us. */
void faults_start(struct world *world);

/* Returns true if the last fault has ended, and every machine that is not lost runs a process. */
bool faults_have_ended(struct world *world);

/* Starts another process on a machine whose process has ended: at once, or after a while. */
void faults_schedule_restart(struct world *world, struct machine *machine);

/* Returns true if one more process may end, because there are numbers left for its successor. */
bool faults_can_end_process(const struct world *world);

/* ---- For the files that inject faults ---- */

/* A fault that is about to be injected. */
struct fault {
    struct world *world;
    struct draw *draw;
    struct machine *machine; /* the victim */
    struct process *process; /* its process, or NULL */
    uint64_t until_us;       /* for faults that last */
};

struct machine *fault_draw_other_machine(const struct fault *fault);

/* Ends the victim's process, if that is possible. The second one also schedules the next process. */
bool fault_end_process(const struct fault *fault, const char *how, bool machine_stays_up);
bool fault_restart_process(const struct fault *fault, const char *how, bool machine_stays_up);

/* Impairs the links from one set of machines to another. It never shortens an earlier fault. */
void fault_impair(const struct fault *fault, uint64_t from, uint64_t to, enum impairment_kind kind, uint32_t amount);

bool inject_failing_allocations(const struct fault *fault);
bool inject_force_leave(const struct fault *fault);
bool inject_key_rotation(const struct fault *fault);
bool inject_pause(const struct fault *fault);
bool inject_partition(const struct fault *fault);

#endif
