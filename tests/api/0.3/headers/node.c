/* What selkie/node.h has gained, in a simulated cluster: life_cycle.h, services.h, election.h, requests.h, and the new
 * parts of leader.h, messages.h and owners.h. */
#include "cluster.h"

#define IS(text, expected) (strcmp((text), (expected)) == 0)

enum { SCRATCH_SIZE = 64, JOB_RUNNER = 3 }; /* that member accepts neither messages nor requests */

static struct {
    enum selkie_node_state state;
    struct selkie_node_election election;
    struct selkie_node_message request; /* that is open */
    struct selkie_node_response response;
    char payload[16];
    unsigned owner_changes, messages, responses, stores;
    uint64_t cancelled, undelivered;
    int lost;
} seen[MEMBERS];

static bool is_at(const struct selkie_inet *address, uint32_t member) {
    return memcmp(address, address_of(member), sizeof *address) == 0;
}

static void on_state(void *ctx, enum selkie_node_state state) {
    seen[member_of(ctx)].state = state;
}

static void on_left(void *ctx, bool heard) {
    CHECK(heard && seen[member_of(ctx)].state == SELKIE_NODE_STATE_LEFT);
    seen[member_of(ctx)].undelivered = selkie_node_undelivered(nodes[member_of(ctx)]);
}

static void on_owners(void *ctx) {
    seen[member_of(ctx)].owner_changes++;
}

static void on_election(void *ctx, const struct selkie_node_election *election) {
    seen[member_of(ctx)].election = *election;
}

static void on_store(void *ctx, const void *snapshot, size_t size) {
    CHECK(snapshot != NULL && size > 0);
    seen[member_of(ctx)].stores++;
    selkie_node_stored(nodes[member_of(ctx)]);
}

static void on_message(void *ctx, const struct selkie_node_message *message) {
    CHECK(message->redeliveries == 0 && message->timeout_us == 0 && message->key == NULL);
    memset(message->scratch, 1, SCRATCH_SIZE);
    seen[member_of(ctx)].messages++;
    if (IS(message->name, "bad"))
        selkie_node_reject(nodes[member_of(ctx)], message->id);
}

static void on_lost(void *ctx, const struct selkie_inet *receiver, int why, const struct selkie_node_message *message) {
    CHECK(receiver != NULL && IS(message->name, "bad"));
    seen[member_of(ctx)].lost = why;
}

static void on_request(void *ctx, const struct selkie_node_message *request) {
    seen[member_of(ctx)].request = *request;
}

static void on_response(void *ctx, const struct selkie_node_response *response) {
    CHECK(response->payload_size < sizeof seen->payload);
    memcpy(seen[member_of(ctx)].payload, response->payload, response->payload_size + 1);
    seen[member_of(ctx)].response = *response;
    seen[member_of(ctx)].responses++;
}

static void on_cancelled(void *ctx, uint64_t request) {
    seen[member_of(ctx)].cancelled = request;
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    options->name = (const char *[]){"a", "b", "c", "d"}[member];
    options->runs_jobs = member == JOB_RUNNER;
    options->message_timeout_us = 4 * SELKIE_NODE_MESSAGE_TIMEOUT_MIN;
    options->max_deliveries = SELKIE_NODE_DELIVERIES_MAX;
    options->join_timeout_us = SELKIE_NODE_JOIN_TIMEOUT_MAX;
    host->state_changed = on_state;
    host->left = on_left;
    host->owners_changed = on_owners;
    host->election = on_election;
    host->store = on_store;
    host->confirms_stores = true;
    if (member == JOB_RUNNER)
        return;
    host->message = on_message;
    host->message_scratch_size = SCRATCH_SIZE;
    host->lost = on_lost;
    host->request = on_request;
    host->response = on_response;
    host->cancelled = on_cancelled;
}

static void check_constants(void) {
    static const struct {
        int error;
        const char *name;
    } errors[] = {
#define E(name) {SELKIE_NODE_E_##name, #name}
        E(ADDRESS_IN_USE), E(BAD_KEY_FILE), E(SYSTEM), E(DELIVERY_LIMIT), E(TIMEOUT), E(RESET), E(REJECTED),
        E(NO_REQUESTS), E(DEADLINE), E(CANCELLED), E(UNKNOWN_REQUEST), E(UNDELIVERED), E(UNKNOWN_ELECTION),
        E(NO_LEADER), E(NOT_CANDIDATE), E(NO_KV), E(KV_TOO_LARGE), E(KV_FULL), E(KV_NOT_STORED), E(KV_UNCONFIRMED),
        E(BAD_KV_FILE)};
    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++)
        CHECK(errors[i].error < 0 && IS(selkie_node_error_name(errors[i].error), errors[i].name));
    CHECK(IS(selkie_node_state_name(SELKIE_NODE_STATE_JOINING), "joining"));
    CHECK(IS(selkie_candidacy_name(SELKIE_CANDIDACY_NOT_VOTER), "not-voter"));
    CHECK(IS(selkie_candidacy_name(SELKIE_CANDIDACY_SEVERAL_INSTANCES), "several-instances"));
    CHECK(SELKIE_NODE_CLUSTER_ELECTIONS_MAX >= 256 && SELKIE_NODE_ELECTION_NAME_MAX == 63);
}

/* ---- Instances --------------------------------------------------------------------------------------------------- */

/* Returns member 0 as member 1 sees it. */
static struct selkie_node_member first_member(void) {
    struct selkie_node_member member;
    settle();
    CHECK(selkie_node_find_name(nodes[1], "a", &member) && is_at(&member.address, 0));
    return member;
}

/* Returns its instance at this port. `service` is NULL if there is none. */
static struct selkie_node_instance instance_at(uint16_t port) {
    const struct selkie_node_member member = first_member();
    struct selkie_node_instance instance;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(&member, &cursor, &instance);)
        if (selkie_inet_port(&instance.address) == port)
            return instance;
    return (struct selkie_node_instance){.service = NULL};
}

static int set_instance(uint32_t member, const char *service, uint16_t port, enum selkie_health health) {
    struct selkie_node_instance instance = {.struct_size = sizeof instance, .service = service, .health = health};
    selkie_inet_set_port(&instance.address, port);
    return selkie_node_set_instance(nodes[member], &instance);
}

static void check_instances(void) {
    struct selkie_node_instance got, own = {.struct_size = sizeof own, .service = "web", .tags = "canary,v2",
                                            .weight = 5, .is_strict = true, .health = SELKIE_HEALTH_PASSING};
    CHECK(selkie_inet_parse(&own.address, "10.9.0.1:80") && selkie_node_set_instance(nodes[0], &own) == 0);
    CHECK(set_instance(0, "web", 81, SELKIE_HEALTH_UNCHECKED) == 0);
    CHECK(set_instance(0, "no label", 81, SELKIE_HEALTH_PASSING) == SELKIE_NODE_E_INVALID);
    got = instance_at(80);
    CHECK(IS(got.service, "web") && IS(got.tags, "canary,v2") && got.weight == 5 && got.is_strict);
    CHECK(got.has_own_address && !got.is_draining && got.state == SELKIE_SERVICE_PASSING);
    CHECK(selkie_node_instance_has_tag(&got, "CANARY") && !selkie_node_instance_has_tag(&got, "v"));

    CHECK(selkie_node_drain_instance(nodes[0], "web", &own.address, true) == 0);
    CHECK(selkie_node_drain_instance(nodes[0], "mail", NULL, true) == SELKIE_NODE_E_UNKNOWN_SERVICE);
    got = instance_at(80);
    CHECK(got.is_draining && got.state == SELKIE_SERVICE_DRAINING && got.health == SELKIE_HEALTH_PASSING);
    got = instance_at(81);
    CHECK(!got.has_own_address && got.weight == 1 && got.health == SELKIE_HEALTH_UNCHECKED);
    CHECK(got.state == SELKIE_SERVICE_FAILING);

    char reason[SELKIE_NODE_REASON_MAX + 1] = {0};
    memset(reason, 'r', SELKIE_NODE_REASON_MAX);
    CHECK(selkie_node_set_maintenance(nodes[0], reason) == 0);
    got = instance_at(81);
    CHECK(got.state == SELKIE_SERVICE_DRAINING && !got.is_draining);
    struct selkie_node_member member = first_member();
    CHECK(IS(selkie_node_maintenance(&member), reason) && selkie_node_set_maintenance(nodes[0], NULL) == 0);
    member = first_member();
    CHECK(selkie_node_maintenance(&member) == NULL && !selkie_node_find_name(nodes[1], "nobody", &member));

    CHECK(selkie_node_remove_instance(nodes[0], "web", &own.address) == 0);
    CHECK(instance_at(80).service == NULL && instance_at(81).service != NULL);
    CHECK(selkie_node_remove_instance(nodes[0], "web", NULL) == 0 && instance_at(81).service == NULL);
}

/* ---- Elections --------------------------------------------------------------------------------------------------- */

static struct selkie_node_election db_at(uint32_t member) {
    struct selkie_node_election election;
    CHECK(selkie_node_election(nodes[member], "db", &election) && IS(election.name, "db"));
    return election;
}

static void check_candidacy(void) {
    struct selkie_node_election_options options = {
        .struct_size = sizeof options, .name = "DB", .quorum = 2, .service = "db", .stop_timeout_us = UINT64_MAX};
    CHECK(selkie_node_set_candidate(nodes[0], "db", true) == SELKIE_NODE_E_UNKNOWN_ELECTION);
    for (uint32_t member = 0; member < 3; member++) {
        options.priority = member == 0 ? SELKIE_NODE_PRIORITY_MAX : member;
        CHECK(selkie_node_join_election(nodes[member], &options) == 0);
    }
    settle();
    CHECK(db_at(0).candidacy == SELKIE_CANDIDACY_NO_INSTANCE && db_at(0).term == 0);
    CHECK(db_at(3).candidacy == SELKIE_CANDIDACY_NOT_VOTER && db_at(3).candidates == 0);
    CHECK(selkie_node_transfer_leader(nodes[3], "db", NULL) == SELKIE_NODE_E_NO_LEADER);
    CHECK(set_instance(0, "db", 1, SELKIE_HEALTH_FAILING) == 0 && db_at(0).candidacy == SELKIE_CANDIDACY_FAILING);
    CHECK(set_instance(0, "db", 2, SELKIE_HEALTH_FAILING) == 0);
    CHECK(db_at(0).candidacy == SELKIE_CANDIDACY_SEVERAL_INSTANCES);
    CHECK(selkie_node_set_service(nodes[0], "db", 5432, true) == 0);
    CHECK(selkie_node_drain_instance(nodes[0], "db", NULL, true) == 0);
    CHECK(db_at(0).candidacy == SELKIE_CANDIDACY_DRAINING);
    CHECK(selkie_node_set_candidate(nodes[0], "db", false) == 0 && db_at(0).candidacy == SELKIE_CANDIDACY_SUSPENDED);
    CHECK(selkie_node_set_candidate(nodes[0], "db", true) == 0);
    CHECK(selkie_node_drain_instance(nodes[0], "db", NULL, false) == 0);
    settle();
    CHECK(set_instance(1, "db", 5433, SELKIE_HEALTH_PASSING) == 0);
    settle();
}

static void check_handover(void) {
    const struct selkie_node_election first = db_at(0);
    struct selkie_node_instance instance;
    CHECK(first.is_self && !first.must_stop && first.lease_us > 0 && first.term > 0 && IS(first.service, "db"));
    CHECK(first.quorum == 2 && first.voters == 3 && first.candidates == 2 && first.backoff_us == 0);
    CHECK(first.candidacy == SELKIE_CANDIDACY_CANDIDATE && first.priority == SELKIE_NODE_PRIORITY_MAX);
    CHECK(seen[3].election.term == first.term && is_at(&seen[3].election.leader, 0) && seen[0].stores > 0);
    CHECK(selkie_node_leader_instance(nodes[3], "db", &instance) && selkie_inet_port(&instance.address) == 5432);

    CHECK(selkie_node_transfer_leader(nodes[3], "db", address_of(2)) == SELKIE_NODE_E_NOT_CANDIDATE);
    CHECK(selkie_node_transfer_leader(nodes[3], "db", address_of(1)) == 0);
    settle();
    CHECK(seen[0].election.must_stop && db_at(0).is_self && !db_at(1).is_self);
    selkie_node_confirm_stop(nodes[0], "db", first.term);
    settle();
    const struct selkie_node_election second = db_at(1);
    CHECK(second.is_self && second.term > first.term);

    CHECK(selkie_node_step_down(nodes[1], "db", second.term) == 0);
    CHECK(db_at(1).candidacy == SELKIE_CANDIDACY_BACKING_OFF && db_at(1).backoff_us > 0);
    selkie_node_confirm_stop(nodes[1], "db", second.term);
    settle();
    CHECK(db_at(0).is_self && selkie_node_raise_election_term(nodes[3], "db", SELKIE_NODE_RAISED_TERM_MAX) == 0);
    settle();
    selkie_node_confirm_stop(nodes[0], "db", seen[0].election.term);
    settle();
    CHECK(db_at(3).term > SELKIE_NODE_RAISED_TERM_MAX && db_at(3).term <= SELKIE_NODE_TERM_MAX);
}

static void check_unnamed_election(void) {
    struct selkie_node_leader leader;
    struct selkie_node_election election;
    struct selkie_cursor cursor = {0};
    CHECK(selkie_node_set_can_lead(nodes[3], true, 1) == 0);
    settle();
    CHECK(selkie_node_leader_voters(nodes[0]) == 1 && selkie_node_leader(nodes[0], &leader));
    const uint64_t raised = leader.term + 1000000000;
    CHECK(selkie_node_raise_term(nodes[0], SELKIE_NODE_RAISED_TERM_MAX + 1) == SELKIE_NODE_E_INVALID);
    CHECK(selkie_node_raise_term(nodes[0], raised) == 0);
    settle();
    CHECK(selkie_node_next_election(nodes[0], &cursor, &election) && IS(election.name, "") && election.term > raised);
    CHECK(selkie_node_next_election(nodes[0], &cursor, &election) && IS(election.name, "db"));
    CHECK(!selkie_node_next_election(nodes[0], &cursor, &election));

    for (unsigned i = 0; i < SELKIE_NODE_ELECTIONS_MAX; i++) {
        const struct selkie_node_election_options options = {sizeof options, (char[]){(char)('a' + i), 0}, 0, 0, "", 0};
        CHECK(selkie_node_join_election(nodes[3], &options) == 0);
    }
    CHECK(selkie_node_leave_election(nodes[3], "a") == 0);
    settle();
    CHECK(!selkie_node_election(nodes[0], "a", &election) && selkie_node_election(nodes[3], "b", &election));
    CHECK(election.is_self && election.lease_us == UINT64_MAX);
}

/* ---- Messages, requests and owners ------------------------------------------------------------------------------- */

static const struct selkie_node_message get = {
    .struct_size = sizeof get, .name = "get", .payload = "?", .payload_size = 1, .number = 7};
static const struct selkie_node_message bad = {.struct_size = sizeof bad, .name = "bad"};

static uint32_t owner_of_key(void) {
    struct selkie_inet owner;
    size_t alive;
    CHECK(selkie_node_job_owners(nodes[0], "job", 3, NULL, &owner, 1, &alive) == 1);
    CHECK(is_at(&owner, JOB_RUNNER) && alive == 1);
    CHECK(selkie_node_owners(nodes[0], "key", 3, "role=cache", &owner, 1) == 1);
    return is_at(&owner, 1) ? 1 : 2;
}

static void check_messages(void) {
    const unsigned changes = seen[0].owner_changes;
    CHECK(selkie_node_set_tag(nodes[1], "role", "cache") == 0 && selkie_node_set_tag(nodes[2], "role", "cache") == 0);
    CHECK(selkie_node_set_tag(nodes[2], "owner-id", "disk-2") == 0);
    settle();
    CHECK(seen[0].owner_changes > changes && selkie_node_send_to_all_among(nodes[1], "role=cache", &get) == 0);
    CHECK(selkie_node_send(nodes[0], address_of(1), &bad) == 0 && selkie_node_undelivered(nodes[0]) == 1);
    settle();
    CHECK(seen[0].messages == 0 && seen[1].messages == 1 && seen[2].messages == 1);
    CHECK(seen[0].lost == SELKIE_NODE_E_REJECTED && selkie_node_undelivered(nodes[0]) == 0);
}

static void respond(uint32_t member, int error, const char *payload) {
    CHECK(selkie_node_respond(nodes[member], seen[member].request.id, error, payload, strlen(payload)) == 0);
    settle();
}

static void check_requests(void) {
    const uint32_t owner = owner_of_key(), next = 3 - owner;
    const struct selkie_node_response *response = &seen[0].response;
    uint64_t id = 0;
    CHECK(selkie_node_request_owner(nodes[0], "key", 3, "role=cache", &get, SELKIE_NODE_REQUEST_TIMEOUT_MAX, &id) == 0);
    settle();
    const struct selkie_node_message *request = &seen[owner].request;
    CHECK(id != 0 && IS(request->key, "key") && request->key_size == 3 && IS(request->payload, "?"));
    CHECK(request->timeout_us > 0 && request->redeliveries == 0 && is_at(&request->sender, 0));
    CHECK(selkie_node_set_available(nodes[owner], false) == 0);
    settle();
    CHECK(owner_of_key() == next && seen[next].request.redeliveries == 1);
    respond(next, 0, "value");
    respond(owner, 0, "late");
    CHECK(seen[0].responses == 1 && response->request == id && response->number == 7 && response->error == 0);
    CHECK(IS(seen[0].payload, "value") && is_at(&response->responder, next));
    CHECK(selkie_node_set_available(nodes[owner], true) == 0);

    CHECK(selkie_node_request(nodes[0], address_of(1), &get, SELKIE_S(600), NULL) == 0);
    settle();
    id = seen[1].request.id;
    CHECK(seen[1].request.key == NULL);
    respond(1, SELKIE_NODE_E_REJECTED, "why");
    CHECK(response->error == SELKIE_NODE_E_REJECTED && IS(seen[0].payload, "why"));
    CHECK(selkie_node_respond(nodes[1], id, 0, "", 0) == SELKIE_NODE_E_UNKNOWN_REQUEST);

    CHECK(selkie_node_request(nodes[0], address_of(1), &get, SELKIE_S(600), &id) == 0);
    settle();
    selkie_node_cancel(nodes[0], id);
    settle();
    CHECK(response->error == SELKIE_NODE_E_CANCELLED && seen[1].cancelled == seen[1].request.id);
    respond(1, 0, "");

    CHECK(selkie_node_request(nodes[0], address_of(1), &get, 0, NULL) == 0);
    settle();
    CHECK(response->error == SELKIE_NODE_E_DEADLINE && seen[1].cancelled == seen[1].request.id);
    respond(1, 0, "");
}

static void check_counters(void) {
    struct selkie_node_stats first, second;
    selkie_node_get_stats(nodes[0], &first);
    selkie_node_get_stats(nodes[1], &second);
    CHECK(first.requests_sent == 4 && first.requests_failed == 3 && second.requests_received == 4);
    CHECK(second.messages_rejected >= 1 && first.messages_redelivered <= 1 && first.message_stalls == 0);
    CHECK(first.quorum_warnings == 0 && first.owner_id_warnings == 0 && first.elections_timed_out < 100);
}

static void check_life_cycle(void) {
    CHECK(seen[0].state == SELKIE_NODE_STATE_JOINED && selkie_node_get_state(nodes[0]) == SELKIE_NODE_STATE_JOINED);
    CHECK(selkie_node_send(nodes[0], address_of(1), &bad) == 0 && selkie_node_leave(nodes[0], SETTLE_US) == 0);
    CHECK(selkie_node_get_state(nodes[0]) == SELKIE_NODE_STATE_LEAVING);
    CHECK(selkie_node_set_available(nodes[0], true) == SELKIE_NODE_E_LEAVING);
    settle();
    CHECK(selkie_node_get_state(nodes[0]) == SELKIE_NODE_STATE_LEFT && seen[0].undelivered == 1);
    selkie_sim_crash(sim, 0);
    selkie_sim_start(sim, 0);
    CHECK(selkie_node_get_state(nodes[0]) == SELKIE_NODE_STATE_ALONE && selkie_node_join(nodes[0], "10.0.0.2") == 0);
    CHECK(selkie_node_get_state(nodes[0]) == SELKIE_NODE_STATE_JOINING);
    settle();
    CHECK(seen[0].state == SELKIE_NODE_STATE_JOINED);
}

int main(void) {
    check_constants();
    form_cluster();
    check_instances();
    check_messages();
    check_requests();
    check_counters();
    check_life_cycle();
    check_candidacy();
    check_handover();
    check_unnamed_election();
    selkie_sim_free(sim);
    return 0;
}
