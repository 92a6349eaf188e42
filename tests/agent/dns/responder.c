#include "responder.h"

#include <string.h>

struct dns_settings settings;
struct dns_responder responder;
struct dns_reply reply;
char text[DIG_TEXT_SIZE];

/* ---- Members ---- */

static struct selkie_node_member members[MEMBERS_MAX];
static selkie_node *nodes[MEMBERS_MAX]; /* only to encode the instances of a member */
static size_t member_count;

static bool find_member(const void *context, const struct selkie_inet *address, struct selkie_node_member *member) {
    (void)context;
    for (size_t i = 0; i < member_count; i++) {
        if (selkie_inet_same_address(&members[i].address, address)) {
            *member = members[i];
            return true;
        }
    }
    return false;
}

struct selkie_node_member *add(const char *name, const char *address, const char *tags) {
    struct selkie_node_member *member = &members[member_count++];
    *member = (struct selkie_node_member){.struct_size = sizeof *member, .name = name, .tags = tags};
    assert_true(selkie_inet_parse(&member->address, address));
    directory_follow(&responder.directory, &member->address);
    return member;
}

static uint64_t now(void *context) {
    (void)context;
    return SELKIE_S(1);
}

static int send_nothing(void *context, const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)context, (void)to, (void)bytes, (void)size;
    return 0;
}

void offer(struct selkie_node_member *member, const char *service, const char *address,
           struct selkie_node_instance instance) {
    static const struct selkie_host host = {.struct_size = sizeof host, .now = now, .send = send_nothing};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host};
    selkie_node **node = &nodes[member - members];
    struct selkie_cursor cursor = {0};
    struct selkie_node_member self;
    if (*node == NULL) {
        assert_true(selkie_inet_parse(&options.address, "127.0.0.1:7946"));
        assert_int_equal(selkie_node_new(node, &options), 0);
    }
    instance.struct_size = sizeof instance;
    instance.service = service;
    assert_true(selkie_inet_parse(&instance.address, address));
    assert_int_equal(selkie_node_set_instance(*node, &instance), 0);
    assert_int_equal(selkie_node_drain_instance(*node, service, &instance.address, instance.is_draining), 0);
    assert_true(selkie_node_next(*node, &cursor, &self));
    member->services = self.services;
    directory_follow(&responder.directory, &member->address);
}

int responder_set_up(void **state) {
    (void)state;
    member_count = 0;
    settings = (struct dns_settings){.domain = DNS_DEFAULT_DOMAIN};
    responder = (struct dns_responder){.settings = &settings, .directory = {.find = find_member}};
    return selkie_inet_parse(&responder.local_address, "10.0.0.1:7946") ? 0 : -1;
}

int responder_tear_down(void **state) {
    const struct directory *directory = &responder.directory;
    (void)state;
    directory_clear(&responder.directory);
    for (size_t i = 0; i < member_count; i++) {
        selkie_node_free(nodes[i]);
        nodes[i] = NULL;
    }
    return directory->entries == NULL && directory->members == NULL && directory->routable_count == 0 ? 0 : -1;
}

/* ---- Clients ---- */

const char *ask_as(unsigned kind, const char *name, unsigned type, unsigned udp_size) {
    uint8_t question[DIG_QUESTION_SIZE];
    struct dns_client client = {.is_local = (kind & LOCAL) != 0, .uses_tcp = (kind & OVER_TCP) != 0};
    const char *from = client.is_local ? "127.0.0.1:1" : (kind & PRIVATE) != 0 ? "172.17.0.2:1" : "198.51.100.7:1";
    assert_true(selkie_inet_parse(&client.from, from));
    assert_true(selkie_inet_parse(&client.at, client.is_local ? "127.0.0.1:8600" : "10.0.0.99:8600"));
    size_t size = dig_ask(question, name, type, udp_size);
    dns_answer(&responder, &client, question, size, &reply);
    assert_true(dig_read(text, reply.bytes, reply.size));
    assert_in_range(reply.size, 12, client.uses_tcp ? 65535 : kind != 0 ? 8192 : 4 * size);
    return text;
}

const char *ask(const char *name, unsigned type) {
    return ask_as(LOCAL, name, type, 8192);
}

size_t count(const char *what) {
    size_t found = 0;
    for (const char *at = text; (at = strstr(at, what)) != NULL; at++) {
        found++;
    }
    return found;
}
