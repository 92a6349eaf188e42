/* What the node has gained in version 0.7, in a simulated cluster. */
#define SELKIE_NO_DEPRECATED
#include "cluster.h"

enum { SEED = 0, JOINER = 1, PROGRAM = 2, AGENT = 3 }; /* all but AGENT keep state for keys */
enum { DISK_FULL = 1 };

#define CACHES "role=cache"

static const unsigned char cluster_key[SELKIE_KEY_SIZE] = {1};
static bool accepts_contacts;
static unsigned contact_requests, contact_replies, requests, responses;
static uint64_t request_tenure;
static char snapshot[4096]; /* of JOINER */
static size_t snapshot_size;

static bool on_contact(void *ctx, const struct selkie_inet *address, bool is_request) {
    const uint32_t self = member_of(ctx), other = selkie_sim_member_at(sim, address);
    contact_requests += is_request && self == SEED && other == JOINER;
    contact_replies += !is_request && self == JOINER && other == SEED;
    return accepts_contacts;
}

static void on_snapshot(void *ctx, const void *bytes, size_t size) {
    if (member_of(ctx) == JOINER) {
        CHECK(size <= sizeof snapshot);
        memcpy(snapshot, bytes, size);
        snapshot_size = size;
    }
}

static bool is_owner(uint32_t member, const void *key, size_t key_size) {
    struct selkie_inet owner;
    return selkie_node_owners(nodes[member], key, key_size, CACHES, &owner, 1) == 1 &&
           selkie_inet_same_address(&owner, address_of(member));
}

static void on_request(void *ctx, const struct selkie_node_message *request) {
    selkie_node *node = nodes[member_of(ctx)];
    CHECK(is_owner(member_of(ctx), request->key, request->key_size));
    requests++;
    request_tenure = selkie_node_tenure(node, request->key, request->key_size);
    CHECK(selkie_node_respond(node, request->id, 0, "", 0) == 0);
}

static void on_response(void *ctx, const struct selkie_node_response *response) {
    (void)ctx;
    responses += response->error == 0;
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    options->keys = cluster_key;
    options->key_count = 1;
    host->contact = on_contact;
    host->write_snapshot = on_snapshot;
    if (member == AGENT) {
        options->runs_jobs = true;
        return;
    }
    options->owns_among = CACHES;
    host->request = on_request;
    host->response = on_response;
    if (member == JOINER && snapshot_size > 0) {
        options->snapshot = snapshot;
        options->snapshot_size = snapshot_size;
    }
}

static void form_after_refused_contacts(void) {
    static const struct selkie_sim_nodes program = {.struct_size = sizeof program, .start = start_member};
    struct selkie_node_member member;
    char seed[] = "10.0.0.1:7946";
    sim = selkie_sim_new_nodes(SELKIE_SIM_OPTIONS(.members = MEMBERS, .seed = 7), &program);
    for (uint32_t i = 0; i < MEMBERS; i++)
        selkie_sim_start(sim, i);
    CHECK(selkie_node_join(nodes[SEED], "") == 0 && selkie_node_join(nodes[JOINER], seed) == 0);
    settle();
    CHECK(contact_requests > 0 && contact_replies == 0 && !selkie_node_find(nodes[SEED], address_of(JOINER), &member));

    accepts_contacts = true;
    CHECK(selkie_node_join(nodes[PROGRAM], seed) == 0 && selkie_node_join(nodes[AGENT], seed) == 0);
    settle();
    CHECK(contact_replies > 0 && selkie_node_find(nodes[SEED], address_of(JOINER), &member));
}

static void check_former_address(void) {
    CHECK(selkie_node_former_address(nodes[JOINER]) == NULL && snapshot_size > 0);
    selkie_sim_restart(sim, JOINER);
    const struct selkie_inet *former = selkie_node_former_address(nodes[JOINER]);
    CHECK(former != NULL && selkie_inet_same_address(former, address_of(JOINER)));
    CHECK(selkie_node_join(nodes[JOINER], "") == 0);
    settle();
}

static uint64_t tenure_at(uint32_t member, uint32_t key) {
    return selkie_node_tenure(nodes[member], &key, sizeof key);
}

static void set_role(uint32_t member, const char *role) {
    CHECK(selkie_node_set_tag(nodes[member], "role", role) == 0);
    settle();
}

/* Returns the tenure of the key at the member that has handled the request. */
static uint64_t request_key(uint32_t key) {
    const struct selkie_node_message get = {.struct_size = sizeof get, .name = "get"};
    requests = responses = 0;
    CHECK(selkie_node_request_owner(nodes[PROGRAM], &key, sizeof key, CACHES, &get, SETTLE_US, NULL) == 0);
    settle();
    CHECK(requests == 1 && responses == 1);
    return request_tenure;
}

static void check_tenures(void) {
    uint32_t key = 0; /* JOINER owns it while it is a cache, and otherwise SEED does */
    set_role(SEED, "cache");
    set_role(JOINER, "cache");
    while (!is_owner(JOINER, &key, sizeof key))
        CHECK(++key < 1000);
    const uint64_t first = request_key(key);
    CHECK(first != 0 && tenure_at(JOINER, key) == first && request_key(key) == first);

    /* An empty filter selects all members. */
    struct selkie_inet owners[MEMBERS];
    CHECK(selkie_node_owners(nodes[SEED], &key, sizeof key, "", owners, MEMBERS) == MEMBERS);

    /* A request with another filter reaches a member that does not own the key, which does not handle it. */
    const struct selkie_node_message get = {.struct_size = sizeof get, .name = "get"};
    set_role(PROGRAM, "other");
    requests = responses = 0;
    CHECK(selkie_node_request_owner(nodes[SEED], &key, sizeof key, "role=other", &get, SELKIE_S(5), NULL) == 0);
    settle();
    CHECK(requests == 0 && responses == 0);

    /* The tenure stays when the key moves away, and changes when it comes back. */
    set_role(JOINER, NULL);
    const uint64_t of_seed = request_key(key);
    set_role(JOINER, "cache");
    CHECK(tenure_at(SEED, key) == of_seed && request_key(key) != first);

    /* Without `owns_among`, each call returns a new number. */
    const uint64_t without_option = tenure_at(AGENT, key);
    CHECK(without_option != 0 && tenure_at(AGENT, key) != without_option);
}

static void check_problems(void) {
    CHECK(selkie_node_set_problem(nodes[AGENT], DISK_FULL) == 0);
    settle();
    CHECK(selkie_node_problem(nodes[SEED], address_of(AGENT)) == DISK_FULL);
    CHECK(selkie_node_problem(nodes[SEED], address_of(PROGRAM)) == 0);
    CHECK(selkie_node_set_problem(nodes[AGENT], 0) == 0);
    settle();
    CHECK(selkie_node_problem(nodes[SEED], address_of(AGENT)) == 0);
}

static void check_expected_back(void) {
    const struct selkie_node_election_options db = {.struct_size = sizeof db, .name = "db", .quorum = 1};
    const char *election = NULL;
    CHECK(selkie_node_join_election(nodes[AGENT], &db) == 0);
    settle();
    CHECK(!selkie_node_is_expected_back(nodes[SEED], address_of(AGENT), NULL));
    CHECK(selkie_node_leave(nodes[AGENT], SETTLE_US) == 0 && selkie_node_leave(nodes[PROGRAM], SETTLE_US) == 0);
    settle();
    CHECK(selkie_node_is_expected_back(nodes[SEED], address_of(AGENT), &election));
    CHECK(election != NULL && strcmp(election, "db") == 0);
    CHECK(!selkie_node_is_expected_back(nodes[SEED], address_of(PROGRAM), NULL));
}

int main(void) {
    form_after_refused_contacts();
    check_former_address();
    check_tenures();
    check_problems();
    check_expected_back();
    selkie_sim_free(sim);
    return 0;
}
