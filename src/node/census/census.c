/* Each row of the table of members becomes an *entry* with a set of traits. The entries are sorted by
 * address, and a machine has the traits of all its entries. */
#include "node/census/census.h"

#include <stdlib.h>

#include "node/census/majority.h"
#include "node/census/partition.h"
#include "node/census/seed_count.h"
#include "node/core/state.h"

enum trait {
    AGENT = 1 << 0,
    SERVER = 1 << 1, /* it is known to be an agent or a server, and is not forgotten */
    LIVE = 1 << 2,
    AWAITED = 1 << 3, /* it is down or absent, and the filter selects it */
    FAILED = 1 << 4,
    RECENT = 1 << 5,     /* it has failed recently, and may be forgotten */
    PERMANENT = 1 << 6,  /* it has failed, and is more than a disposable client */
    FORGOTTEN = 1 << 7,  /* it is a forgotten agent or server */
    NOT_CLIENT = 1 << 8, /* it is not forgotten, and may be an agent or a server */
    ABSENT = 1 << 9,
    VANISHED = 1 << 10,

    /* Only the scope of jobs has these. */
    WEIGHED = 1 << 11,    /* it counts for the majority, unless another member stands for its machine */
    DISPOSABLE = 1 << 12, /* it is weighed, and has a time after which it is forgotten */
    DATED = 1 << 13       /* it is silent, and the entry says since when */
};

/* P45.6: a series of failures ends after the longer of these times. A side of a network partition begins its next
 * suspicion sooner, although its probes slow down. */
enum { PAUSE_FAILED_AFTERS = 6, PAUSE_PROBE_PERIODS = 15 };

struct entry {
    struct selkie_inet address;
    unsigned traits;
    uint64_t silent_us;
};

struct survey {
    const selkie_node *node;
    struct selkie_census_filter filter;
    uint64_t now_us;
    bool has_agent;         /* the cluster has or had one */
    bool has_local_program; /* that is live */
    bool knows_machine;     /* with an agent or a server, in whatever status */
    struct entry *entries;  /* NULL: there is no memory, and each entry counts as a machine */
    size_t entry_count;
    struct selkie_census count;

    /* Only for the scope of jobs. */
    uint64_t stopped_ms;               /* the latest wall-clock time in the snapshot */
    struct majority_machine *machines; /* NULL: there is no memory, and the tally decides */
    size_t machine_count;
    struct majority_tally tally;
};

/* ---- Machines ---- */

static void count_silent_machine(struct selkie_census *count, unsigned traits) {
    if ((traits & AWAITED) != 0) {
        count->missing++;
    }
    if ((traits & FAILED) != 0) {
        count->failed++;
    }
    if ((traits & (FAILED | RECENT)) == (FAILED | RECENT)) {
        count->recently_failed++;
    }
    if ((traits & PERMANENT) != 0) {
        count->failed_permanent++;
    }
    if ((traits & FORGOTTEN) != 0) {
        count->forgotten++;
    }
    if ((traits & (NOT_CLIENT | RECENT)) == RECENT) {
        count->silent_clients++;
    }
    if ((traits & (ABSENT | VANISHED)) == ABSENT) {
        count->failed_earlier++;
    }
}

static void count_machine(struct selkie_census *count, unsigned traits) {
    if ((traits & ABSENT) != 0) {
        count->absent++;
    }
    if ((traits & VANISHED) != 0) {
        count->vanished++;
    }
    if ((traits & LIVE) == 0) {
        count_silent_machine(count, traits);
        return;
    }
    count->live++;
    if ((traits & SERVER) != 0) {
        count->live_servers++;
    }
}

static int compare_addresses(const void *one, const void *other) {
    return memcmp(one, other, SELKIE_INET_ADDR_SIZE);
}

/* The entries have one IP address. If several agents have it, a program could belong to any, and so counts for none. */
static void count_ip(struct selkie_census *count, const struct entry *entries, size_t entry_count) {
    unsigned all_traits = 0, agent_count = 0;
    for (size_t i = 0; i < entry_count; i++) {
        const unsigned traits = entries[i].traits;
        all_traits |= traits;
        if ((traits & AGENT) != 0) {
            agent_count++;
        }
    }
    if (agent_count <= 1) {
        count_machine(count, all_traits);
        return;
    }
    for (size_t i = 0; i < entry_count; i++) {
        const unsigned traits = entries[i].traits;
        if ((traits & AGENT) != 0) {
            count_machine(count, traits);
        }
    }
}

/* ---- Machines in the scope of jobs (P45.8) ---- */

static void list_for_majority(struct survey *survey, const struct entry *entry, enum majority_role role) {
    const struct majority_machine machine = {
        .address = entry->address, .silent_us = entry->silent_us, .role = role, .is_live = (entry->traits & LIVE) != 0};
    majority_tally_add(&survey->tally, &machine);
    if (survey->machines != NULL) {
        survey->machines[survey->machine_count++] = machine;
    }
}

static void count_job_machine(struct survey *survey, const struct entry *entry) {
    count_machine(&survey->count, entry->traits);
    if ((entry->traits & WEIGHED) != 0) {
        list_for_majority(survey, entry, (entry->traits & DISPOSABLE) != 0 ? MAJORITY_DISPOSABLE : MAJORITY_PERMANENT);
    } else if ((entry->traits & DATED) != 0) {
        list_for_majority(survey, entry, MAJORITY_BYSTANDER);
    }
}

/* Of the members at an IP address without an agent, the one with the highest rank stands for the machine. */
static int rank_for_jobs(const struct entry *entry) {
    if ((entry->traits & WEIGHED) != 0) {
        return (entry->traits & LIVE) != 0 ? 3 : 2;
    }
    return (entry->traits & (NOT_CLIENT | FORGOTTEN)) != 0 ? 1 : 0;
}

/* The entries have one IP address. The failure of a program beside a live agent is no sign of a network partition. */
static void count_ip_for_jobs(struct survey *survey, const struct entry *entries, size_t entry_count) {
    const struct entry *best = entries;
    unsigned agent_traits = 0;
    for (const struct entry *entry = entries; entry < entries + entry_count; entry++) {
        if ((entry->traits & AGENT) != 0) {
            agent_traits |= entry->traits;
        }
        if (rank_for_jobs(entry) > rank_for_jobs(best)) {
            best = entry;
        }
    }
    for (const struct entry *entry = entries; entry < entries + entry_count; entry++) {
        const bool is_machine = agent_traits != 0 ? (entry->traits & AGENT) != 0 : entry == best;
        if (is_machine) {
            count_job_machine(survey, entry);
        } else if ((entry->traits & DATED) != 0 && (agent_traits & LIVE) == 0) {
            list_for_majority(survey, entry, MAJORITY_BYSTANDER);
        }
    }
}

/* ---- Entries ---- */

static void count_entries(struct survey *survey) {
    const struct entry *entries = survey->entries;
    qsort(survey->entries, survey->entry_count, sizeof *entries, compare_addresses);
    for (size_t first = 0, end = 0; first < survey->entry_count; first = end) {
        while (end < survey->entry_count && machines_have_same_ip(&entries[first].address, &entries[end].address)) {
            end++;
        }
        if (survey->filter.scope == SELKIE_CENSUS_JOBS) {
            count_ip_for_jobs(survey, entries + first, end - first);
        } else {
            count_ip(&survey->count, entries + first, end - first);
        }
    }
}

static void add_entry(struct survey *survey, const struct selkie_inet *address, unsigned traits) {
    if (survey->entries == NULL) {
        count_machine(&survey->count, traits);
    } else {
        survey->entries[survey->entry_count++] = (struct entry){.address = *address, .traits = traits};
    }
}

static unsigned traits_of_kind(enum selkie_member_kind kind) {
    switch (kind) {
    case SELKIE_KIND_AGENT:
        return AGENT | SERVER | NOT_CLIENT;
    case SELKIE_KIND_SERVER:
        return SERVER | NOT_CLIENT;
    case SELKIE_KIND_UNKNOWN:
        return NOT_CLIENT;
    case SELKIE_KIND_CLIENT:
        break;
    }
    return 0;
}

/* Spot machines vanish together, and must not stop the writes of the permanent ones. */
static bool is_more_disposable(const selkie_node *node, const void *data, size_t size) {
    return forgetting_read_time(data, size) != 0 && forgetting_read_time(node->tags.data, node->tags.size) == 0;
}

static bool is_in_scope(const struct survey *survey, const void *data, size_t size) {
    const enum selkie_member_kind kind = machines_read_kind(data, size);
    const bool has_store = tags_read_section(data, size, SECTION_KV).left > 0;
    const bool serves = kind != SELKIE_KIND_CLIENT || (has_store && !survey->has_agent);
    switch (survey->filter.scope) {
    case SELKIE_CENSUS_STORE:
        return serves && has_store && !is_more_disposable(survey->node, data, size);
    case SELKIE_CENSUS_JOBS: /* a network partition can begin while we join, before an agent's data has arrived */
        return !selkie_kind_is_program(kind);
    case SELKIE_CENSUS_SERVERS:
        break;
    }
    return serves;
}

static bool is_awaited(const struct survey *survey, const struct selkie_inet *address, const void *data, size_t size) {
    if (!is_in_scope(survey, data, size)) {
        return false;
    }
    if (survey->filter.awaits == NULL) {
        return true;
    }
    const struct labels labels = tags_read(data, size);
    const struct selkie_node_member member = {.struct_size = sizeof member,
                                              .address = *address,
                                              .status = SELKIE_MEMBER_FAILED,
                                              .name = labels.name,
                                              .tags = labels.tags,
                                              .services = labels.services};
    return survey->filter.awaits(survey->filter.ctx, &member);
}

static unsigned find_traits_of_failure(const struct survey *survey, const struct selkie_inet *address, const void *data,
                                       size_t size) {
    unsigned traits = FAILED;
    if (!forgetting_is_worker(data, size)) {
        traits |= PERMANENT;
    }
    if (is_awaited(survey, address, data, size)) {
        traits |= AWAITED;
    }
    return traits;
}

/* A member that has left, or that the program does not see, has no traits. */
static unsigned find_traits_of_down_member(const struct survey *survey, const struct member_row *row,
                                           const struct selkie_member *member) {
    const selkie_node *node = survey->node;
    if (member_has_left(node, member) || member_is_hidden(node, member)) {
        return 0;
    }
    const enum selkie_member_kind kind = machines_kind_of(node, member);
    const struct selkie_row state = {.standing = row->standing, .source = row->source, .since_us = row->since_us};
    const unsigned recent = selkie_row_failure_age(&state, survey->now_us) <= survey->filter.recent_us ? RECENT : 0;
    if (row->standing == SELKIE_STANDING_FORGOTTEN) {
        return recent | (kind != SELKIE_KIND_CLIENT ? FORGOTTEN : 0);
    }
    size_t size = 0;
    const void *data = history_data(node, member, &size);
    return recent | traits_of_kind(kind) | find_traits_of_failure(survey, member->identity, data, size);
}

/* Gossip brings no data, so a member can be active and still have only the data of the snapshot. */
static const void *find_latest_data(const selkie_node *node, const struct member_row *row, size_t *size) {
    struct remembered described = {};
    remembered_find_data(node, row, &described);
    *size = described.data_size;
    return described.data;
}

static unsigned find_traits_of_active_member(const struct survey *survey, const struct member_row *row,
                                             enum selkie_member_kind kind) {
    if (survey->filter.reaches == NULL || survey->filter.reaches(survey->filter.ctx, &row->identity)) {
        return LIVE | traits_of_kind(kind);
    }
    size_t size = 0;
    const void *data = find_latest_data(survey->node, row, &size);
    return RECENT | traits_of_kind(kind) | find_traits_of_failure(survey, &row->identity, data, size);
}

static unsigned find_traits_of_record(struct survey *survey, const struct member_row *row) {
    const selkie_node *node = survey->node;
    struct selkie_member member;
    if (!row_find_record(node, row, &member)) {
        return 0;
    }
    const enum selkie_member_kind kind = machines_kind_of(node, &member);
    if (machines_is_local_kind(node, &row->identity, kind)) {
        if (member.state != SELKIE_DOWN && kind != SELKIE_KIND_UNKNOWN) {
            survey->has_local_program = true;
        }
        return 0;
    }
    if (member.state == SELKIE_DOWN) {
        return find_traits_of_down_member(survey, row, &member);
    }
    return remembered_is_only_suspected(row) ? 0 : find_traits_of_active_member(survey, row, kind);
}

/* A member that was alive at the stop is absent for 24 hours, but it is missing for as long as we list it. */
static unsigned find_traits_of_entry(struct survey *survey, const struct member_row *row) {
    const selkie_node *node = survey->node;
    const struct remembered *entry = row->remembered;
    const enum selkie_member_kind kind = machines_read_kind(entry->data, entry->data_size);
    if (machines_is_local_kind(node, &row->identity, kind)) {
        return 0;
    }
    if (kind == SELKIE_KIND_AGENT || kind == SELKIE_KIND_SERVER) {
        survey->knows_machine = true;
    }
    if (!remembered_is_missed(node, row)) {
        return 0;
    }
    unsigned traits = traits_of_kind(kind);
    if (is_awaited(survey, &row->identity, entry->data, entry->data_size)) {
        const uint64_t age_ms = remembered_age_ms(node, entry);
        traits |= AWAITED;
        if (entry->status == SELKIE_MEMBER_ALIVE && age_ms < REMEMBERED_FOR_MS) {
            traits |= ABSENT | VANISHED;
        } else if (entry->status == SELKIE_MEMBER_FAILED && age_ms < survey->filter.recent_us / 1000) {
            traits |= ABSENT;
        }
    }
    return traits;
}

/* The entry of a member that has left does not tell its kind. */
static bool knows_agent(const selkie_node *node) {
    if (tags_is_agent(node)) {
        return true;
    }
    FOR_EACH_ROW (node, row) {
        const struct remembered *entry = row->remembered;
        if (entry != NULL && entry->status != SELKIE_MEMBER_LEFT &&
            machines_read_kind(entry->data, entry->data_size) == SELKIE_KIND_AGENT) {
            return true;
        }
        struct selkie_member member;
        if (row->kind == SELKIE_KIND_AGENT && row_find_record(node, row, &member) && !member_has_left(node, &member)) {
            return true;
        }
    }
    return false;
}

/* ---- Entries in the scope of jobs (P45.8) ---- */

static uint64_t find_time_of_stop(const selkie_node *node) {
    uint64_t stopped_ms = node->snapshot.written_ms;
    FOR_EACH_ROW (node, row) {
        if (row->remembered != NULL) {
            stopped_ms = max_u64(stopped_ms, row->remembered->since_ms);
        }
    }
    return stopped_ms;
}

/* Returns for how long a member has been silent. That is counted from the start of its suspicion, because a small side
 * gets few confirmations, so that its suspicions end after very different times. The time in which this node did not
 * run is left out: it would be a pause in the series of a network partition that began just before the stop. */
static uint64_t measure_silence(const struct survey *survey, const struct member_row *row) {
    if (row->source == SELKIE_SOURCE_THIS_RUN || selkie_standing_is_live(row->standing)) {
        return row->silent_since != 0 ? survey->now_us - row->silent_since : 0;
    }
    const uint64_t before_stop_ms = min_u64(survey->stopped_ms - row->remembered->since_ms, UINT32_MAX);
    return SELKIE_MS(before_stop_ms) + (survey->now_us - survey->node->created_at);
}

/* Returns true for a member that had failed before we heard of it, in this run or an earlier one. It may be a program,
 * or a machine that the others have long written off. */
static bool is_hearsay(const struct member_row *row) {
    if (row->source == SELKIE_SOURCE_GOSSIP || row->source == SELKIE_SOURCE_THIS_RUN) {
        return row->source == SELKIE_SOURCE_GOSSIP;
    }
    const bool has_only_address = row->remembered->status == SELKIE_MEMBER_FAILED && row->remembered->data_size == 0;
    return has_only_address && !selkie_standing_is_live(row->standing);
}

/* With credentials, anybody can be named by gossip, so a member counts only once it has had signed data. */
static bool lacks_signed_data(const selkie_node *node, const struct member_row *row, enum selkie_member_kind kind) {
    struct selkie_member member;
    return kind == SELKIE_KIND_UNKNOWN && row_find_record(node, row, &member) && member_is_hidden(node, &member);
}

/* A member without data is taken to be as disposable as we are. */
static unsigned weigh_data(const selkie_node *node, const void *data, size_t size) {
    const uint64_t forget_after_us =
        size > 0 ? forgetting_read_time(data, size) : forgetting_read_time(node->tags.data, node->tags.size);
    return forget_after_us != 0 ? WEIGHED | DISPOSABLE : WEIGHED;
}

/* `traits` are those that the member has in any scope. */
static void add_entry_for_jobs(struct survey *survey, const struct member_row *row, unsigned traits) {
    const selkie_node *node = survey->node;
    size_t size = 0;
    const void *data = find_latest_data(node, row, &size);
    const enum selkie_member_kind kind =
        row->kind != SELKIE_KIND_UNKNOWN ? (enum selkie_member_kind)row->kind : machines_read_kind(data, size);
    if (machines_is_local_kind(node, &row->identity, kind) || lacks_signed_data(node, row, kind)) {
        return;
    }
    struct entry entry = {.address = row->identity, .traits = selkie_kind_is_program(kind) ? 0 : traits};
    if (!is_hearsay(row)) {
        const bool is_silent = row->standing == SELKIE_STANDING_FAILED || row->standing == SELKIE_STANDING_FORGOTTEN ||
                               row->standing == SELKIE_STANDING_ABSENT || row->standing == SELKIE_STANDING_SUSPECT;
        if ((entry.traits & NOT_CLIENT) != 0) {
            entry.traits |= traits_of_kind(kind) | weigh_data(node, data, size);
        }
        if (is_silent) {
            entry.traits |= DATED;
        }
        entry.silent_us = measure_silence(survey, row);
    }
    if (survey->entries != NULL) {
        survey->entries[survey->entry_count++] = entry;
    } else if ((entry.traits & (AGENT | LIVE)) != LIVE) { /* it may share the machine of another live member */
        count_job_machine(survey, &entry);
    }
}

/* ---- The pass over all members ---- */

static void count_machines(struct survey *survey) {
    const selkie_node *node = survey->node;
    const size_t size = node->rows.by_address.count * sizeof *survey->entries;
    if (size == 0) {
        return;
    }
    survey->has_agent = knows_agent(node);
    survey->entries = node_allocate(node, size);
    FOR_EACH_ROW (node, row) {
        unsigned traits = find_traits_of_record(survey, row);
        if (row->remembered != NULL) {
            traits |= find_traits_of_entry(survey, row);
        }
        if (survey->filter.scope == SELKIE_CENSUS_JOBS) {
            add_entry_for_jobs(survey, row, traits);
        } else if (traits != 0) {
            add_entry(survey, &row->identity, traits);
        }
    }
    if (survey->entries != NULL) {
        count_entries(survey);
        node_release(node, survey->entries, size);
    }
}

static void count_machines_and_majority(struct survey *survey) {
    const selkie_node *node = survey->node;
    const size_t size = (node->rows.by_address.count + 1) * sizeof *survey->machines;
    survey->stopped_ms = find_time_of_stop(node);
    survey->machines = node_allocate(node, size);
    count_machines(survey);

    const bool is_disposable = forgetting_read_time(node->tags.data, node->tags.size) != 0;
    const struct entry self = {.address = *node_self(node), .traits = LIVE};
    list_for_majority(survey, &self, is_disposable ? MAJORITY_DISPOSABLE : MAJORITY_PERMANENT);
    const bool has_all_lists = survey->machines != NULL && survey->entry_count > 0;
    if (has_all_lists) {
        const uint64_t pause_us = max_u64(PAUSE_FAILED_AFTERS * node->impairment.failed_after_us,
                                          PAUSE_PROBE_PERIODS * node->impairment.probe_period_us);
        survey->count.has_majority = majority_is_held(survey->machines, survey->machine_count, pause_us);
    } else {
        survey->count.has_majority = majority_tally_is_certain(&survey->tally);
    }
    if (survey->machines != NULL) {
        node_release(node, survey->machines, size);
    }
}

/* ---- The state (P45.2) ---- */

enum sought_seed { POSSIBLE_SERVER, POSSIBLE_STORE };

/* The seeds of the snapshot (P33.5) include members that it does not describe. */
static bool has_snapshot_seed_elsewhere(const selkie_node *node, enum sought_seed sought) {
    for (uint32_t i = 0; i < node->snapshot.count; i++) {
        const struct snapshot_seed *seed = &node->snapshot.seeds[i];
        const bool is_sought = sought == POSSIBLE_STORE
                                   ? seed->may_have_store
                                   : seed->kind != SELKIE_KIND_CLIENT && !snapshot_seed_has_left(node, seed);
        if (is_sought && !machines_is_local_kind(node, &seed->address, seed->kind)) {
            return true;
        }
    }
    return false;
}

bool census_remembers_store_elsewhere(const selkie_node *node) {
    return has_snapshot_seed_elsewhere(node, POSSIBLE_STORE);
}

static enum selkie_contact decide_contact(const selkie_node *node, const struct selkie_census *count,
                                          const struct seed_count *seeds) {
    if (machines_reach_another(node)) {
        return SELKIE_IN_CONTACT;
    }
    if (census_suggests_partition(count)) {
        return SELKIE_CUT_OFF;
    }
    if (count->has_met_machine) {
        return SELKIE_ALONE;
    }
    const bool has_lead = count->expects_machine || count->missing > 0 || seeds->has_lan;
    return has_lead || has_snapshot_seed_elsewhere(node, POSSIBLE_SERVER) ? SELKIE_SEARCHING : SELKIE_ALONE;
}

static struct selkie_census take_census(const selkie_node *node, const struct selkie_census_filter *filter) {
    struct survey survey = {.node = node, .filter = *filter, .now_us = selkie_node_now(node)};
    struct selkie_census *count = &survey.count;
    const struct seed_count seeds = seed_count_take(node, NULL);
    if (filter->scope == SELKIE_CENSUS_JOBS) {
        count_machines_and_majority(&survey);
    } else {
        count_machines(&survey);
    }
    count->unanswered_seeds = seeds.all - seeds.answered;
    count->is_own_seed = seeds.has_own;
    count->has_met_machine = node->machines.has_met_machine || machines_reach_another(node);
    count->has_only_silent_seeds = seeds.silent > 0 && !count->has_met_machine && !survey.knows_machine;
    if (count->has_only_silent_seeds) {
        count->missing = max_u32(count->missing, seeds.silent);
        if (seeds.silent > 1) {
            count->has_majority = false;
        }
    }
    /* A seed on this machine may be another agent. But if a program answers there, it may be all that there is. */
    const bool has_only_local_programs = survey.has_local_program && !machines_reach_another(node);
    count->expects_machine = seeds.has_remote || (seeds.has_local && !has_only_local_programs) || count->absent > 0;
    count->contact = decide_contact(node, count, &seeds);
    return *count;
}

/* ---- Public calls ---- */

struct selkie_census selkie_node_census(const selkie_node *node, const struct selkie_census_filter *given) {
    struct selkie_census_filter filter = given != NULL ? *given : (struct selkie_census_filter){.recent_us = 0};
    if (filter.recent_us == 0) {
        filter.recent_us = LONG_AGO_US;
    }
    if (filter.awaits != NULL || filter.reaches != NULL || node->depth > 0) {
        return take_census(node, &filter);
    }
    struct census_cache *cache = (struct census_cache *)&node->census;
    if (!cache->is_valid || cache->filter.scope != filter.scope || cache->filter.recent_us != filter.recent_us) {
        *cache = (struct census_cache){.is_valid = true, .filter = filter, .count = take_census(node, &filter)};
    }
    return cache->count;
}

bool selkie_node_is_only_member(const selkie_node *node) {
    return selkie_active_count(node->engine) == 0;
}

bool selkie_node_is_in_contact(const selkie_node *node) {
    return machines_reach_another(node);
}

bool selkie_node_has_witness(const selkie_node *node) {
    if (!machines_reach_another(node)) {
        return false;
    }
    if (machines_reach_server(node)) {
        return true;
    }
    const struct selkie_census count = selkie_node_census(node, NULL);
    return count.live_servers > 0 || count.missing < 2 || count.live >= count.missing + count.silent_clients;
}
