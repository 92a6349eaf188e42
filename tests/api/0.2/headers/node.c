/* selkie/node.h: services, long answers, copies of members, seeds, a change of address, and the new errors. */
#include "selkie/node.h"

#include "cluster.h"

static unsigned changes[SELKIE_NODE_CHANGE_COUNT]; /* that member 0 was told of */
static char answer[SELKIE_NODE_MESSAGE_MAX + 1];
static struct selkie_node_reply replies[MEMBERS];

static void on_change(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    CHECK(change != SELKIE_NODE_ACCUSED || member->has_accuser);
    if (member_of(ctx) == 0 && change < SELKIE_NODE_CHANGE_COUNT)
        changes[change]++;
}

static void on_question(void *ctx, const struct selkie_node_question *question) {
    selkie_node *node = nodes[member_of(ctx)];
    CHECK(selkie_node_answer(node, question->query, answer, sizeof answer) == SELKIE_NODE_E_EVENT_TOO_LARGE);
    if (member_of(ctx) == 1)
        CHECK(selkie_node_answer_cut(node, question->query, answer, sizeof answer) == 0);
    else
        CHECK(selkie_node_answer(node, question->query, answer, SELKIE_NODE_MESSAGE_MAX) == 0);
}

static void on_reply(void *ctx, const struct selkie_node_reply *reply) {
    (void)ctx;
    if (reply->kind == SELKIE_REPLY_ANSWER)
        replies[selkie_sim_member_at(sim, &reply->member)] = *reply;
}

static void on_look_up(void *ctx, uint32_t lookup, const char *name) {
    if (strcmp(name, "srv:_selkie._udp.example") == 0)
        selkie_node_found(nodes[member_of(ctx)], lookup, address_of(1), 1);
    else
        selkie_node_not_found(nodes[member_of(ctx)], lookup, "no such name");
}

static const char *explain_service(void *ctx, const char *service) {
    (void)ctx;
    return service;
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    static const char *const names[MEMBERS] = {"a", "b", "c", "d"};
    static struct selkie_config config;
    selkie_config_lan(&config, MEMBERS);
    config.observe |= SELKIE_OBSERVE_MEMBER_ACCUSED;
    host->changed = on_change;
    host->asked = on_question;
    host->replied = on_reply;
    host->look_up = on_look_up;
    host->explain_service = explain_service;
    options->name = names[member];
    options->config = &config;
    options->failed_after_us = SELKIE_S(10);
}

static void names(void) {
    static const struct {
        int error, value;
        const char *name;
    } errors[] = {
        {SELKIE_NODE_E_UNKNOWN_SERVICE, -16, "UNKNOWN_SERVICE"},
        {SELKIE_NODE_E_FORKED, -17, "FORKED"},
        {SELKIE_NODE_E_MESSAGE_TOO_LARGE, -18, "MESSAGE_TOO_LARGE"},
        {SELKIE_NODE_E_NO_MESSAGES, -19, "NO_MESSAGES"},
        {SELKIE_NODE_E_MEMBER_DOWN, -20, "MEMBER_DOWN"},
        {SELKIE_NODE_E_NO_OWNER, -21, "NO_OWNER"},
        {SELKIE_NODE_E_NO_KEY, -30, "NO_KEY"},
    };
    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++)
        CHECK(errors[i].error == errors[i].value && !strcmp(selkie_node_error_name(errors[i].error), errors[i].name));
    CHECK(strcmp(selkie_node_change_name(SELKIE_NODE_MOVED), "moved") == 0);
    CHECK(strcmp(selkie_node_change_name(SELKIE_NODE_SERVICES), "services") == 0);
    CHECK(strcmp(selkie_node_change_name(SELKIE_NODE_ACCUSED), "accused") == 0);
    CHECK(strcmp(selkie_service_state_name(SELKIE_SERVICE_PASSING), "passing") == 0);
    CHECK(strcmp(selkie_service_state_name(SELKIE_SERVICE_FAILING), "failing") == 0);
    CHECK(strcmp(selkie_service_state_name(SELKIE_SERVICE_DRAINING), "draining") == 0);
    CHECK(SELKIE_NODE_FAILED_AFTER_MAX == SELKIE_S(3600));
}

/* Returns a service of a member. Its name is NULL if the member has no such service. */
static struct selkie_node_service service_of(const struct selkie_node_member *member, const char *name) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_service service;
    while (selkie_node_next_service(member, &cursor, &service))
        if (strcmp(service.name, name) == 0)
            return service;
    return (struct selkie_node_service){.name = NULL};
}

static void services(void) {
    struct selkie_node_member member, copy;
    char room[2000];
    CHECK(selkie_node_set_service(nodes[1], "no label", 80, true) == SELKIE_NODE_E_INVALID);
    CHECK(selkie_node_drain_service(nodes[1], "web", true) == SELKIE_NODE_E_UNKNOWN_SERVICE);
    CHECK(selkie_node_set_tag(nodes[1], "service", "mail") == 0 && selkie_node_set_tag(nodes[1], "port", "25") == 0);
    settle();
    CHECK(selkie_node_set_service(nodes[1], "web", 80, true) == 0);
    CHECK(selkie_node_set_service(nodes[1], "db", 5432, false) == 0);
    CHECK(selkie_node_drain_service(nodes[1], "web", true) == 0);
    settle();
    CHECK(changes[SELKIE_NODE_SERVICES] > 0 && selkie_node_find(nodes[0], address_of(1), &member));
    size_t size = selkie_node_copy_member(&copy, &member, room, sizeof room);
    CHECK(size <= sizeof room && size > selkie_node_services_size(&member) && selkie_node_services_size(&member) > 0);

    CHECK(selkie_node_remove_service(nodes[1], "db") == 0);
    CHECK(selkie_node_remove_service(nodes[1], "db") == SELKIE_NODE_E_UNKNOWN_SERVICE);
    settle();
    CHECK(selkie_node_find(nodes[0], address_of(1), &member) && service_of(&member, "db").name == NULL);
    const struct selkie_node_service web = service_of(&copy, "web"), db = service_of(&copy, "db");
    CHECK(strcmp(copy.name, "b") == 0 && web.state == SELKIE_SERVICE_DRAINING && web.is_passing && web.port == 80);
    CHECK(db.struct_size > 0 && db.state == SELKIE_SERVICE_FAILING && !db.is_passing && db.port == 5432);
    CHECK(service_of(&copy, "mail").port == 25 && service_of(&copy, "mail").state == SELKIE_SERVICE_PASSING);
}

static void long_answers(void) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "dump"};
    uint64_t number;
    CHECK(selkie_node_send_query(nodes[0], &query, &number) == 0);
    settle();
    CHECK(replies[1].is_cut && replies[1].answer_size == SELKIE_NODE_MESSAGE_MAX);
    CHECK(!replies[2].is_cut && replies[2].answer_size == SELKIE_NODE_MESSAGE_MAX);
}

static void seeds(void) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    CHECK(selkie_node_join(nodes[0], "srv:_selkie._udp.example,missing.example,10.0.0.1") == 0);
    settle();
    CHECK(selkie_node_next_seed(nodes[0], &cursor, &seed) && strcmp(seed.text, "srv:_selkie._udp.example") == 0);
    CHECK(seed.is_member && !seed.is_self && seed.silent_for_us == 0 && seed.complaint == NULL);
    CHECK(seed.struct_size > 0 && seed.address_count == 1 && selkie_sim_member_at(sim, &seed.address) == 1);
    CHECK(selkie_node_next_seed(nodes[0], &cursor, &seed) && !seed.is_member && seed.complaint != NULL);
    CHECK(selkie_node_next_seed(nodes[0], &cursor, &seed) && seed.is_self);
    CHECK(!selkie_node_next_seed(nodes[0], &cursor, &seed));
}

static void a_failure(void) {
    struct selkie_node_member member;
    uint64_t crashed_us = selkie_node_now(nodes[0]);
    selkie_sim_crash(sim, 3);
    selkie_node_unreachable(nodes[0], address_of(3));
    settle();
    CHECK(selkie_node_find(nodes[0], address_of(3), &member) && member.status == SELKIE_MEMBER_FAILED);
    CHECK(member.since_us > crashed_us && member.since_us <= selkie_node_now(nodes[0]));
    CHECK(changes[SELKIE_NODE_ACCUSED] > 0);
}

/* ---- A node outside the simulator, which would replace `search` ---- */

static int send_nowhere(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)ctx, (void)to, (void)bytes, (void)size;
    return 0;
}

static int search(void *ctx, const void *bytes, size_t size) {
    *(bool *)ctx = bytes != NULL && size > 0;
    return 0;
}

static uint64_t simulated_now(void *ctx) {
    (void)ctx;
    return selkie_sim_now(sim);
}

static void an_address_comes_late(void) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    char fingerprint[SELKIE_FINGERPRINT_SIZE];
    bool has_searched = false;
    const struct selkie_host host = {
        .struct_size = sizeof host, .ctx = &has_searched, .now = simulated_now, .send = send_nowhere, .search = search};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host, .trusted_network = true};
    struct selkie_node_member self;
    selkie_node *node;
    options.address = selkie_inet_placeholder(7946);
    CHECK(selkie_node_new(&node, &options) == 0 && selkie_node_join(node, "lan") == SELKIE_NODE_E_NO_KEY);
    CHECK(selkie_node_add_key(node, key) == 0 && selkie_node_join(node, "lan") == 0);
    CHECK(selkie_node_move(node, address_of(3)) == 0 && selkie_node_find(node, address_of(3), &self) && self.is_self);
    for (int i = 0; i < 60 && !has_searched; i++) {
        selkie_sim_run(sim, SELKIE_S(1));
        selkie_node_wake(node);
    }
    CHECK(has_searched && strspn(selkie_key_fingerprint(key, fingerprint), "0123456789abcdef") == 16);
    selkie_node_free(node);
}

int main(void) {
    names();
    form_cluster();
    services();
    long_answers();
    seeds();
    a_failure();
    an_address_comes_late();
    selkie_sim_free(sim);
    return 0;
}
