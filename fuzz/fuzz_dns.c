/* Fuzzes the questions of DNS clients. Whatever comes, an answer is a valid message, has at most the size that this
 * client may get, and repeats the question. The first byte of the input chooses the kind of client, and whether
 * the agent is joining. */
#include <string.h>

#include "agent/dns/answer.h"
#include "fuzz/input.h"
#include "tests/agent/dns/dig.h"

enum { LOCAL = 1, OVER_TCP = 2, PRIVATE = 4, JOINING = 8, CROWD_SIZE = 100 };

static const struct selkie_node_member members[] = {
    {.name = "web-1", .tags = "service=web\0port=8080\0", .address = {.ip = {[10] = 0xff, 0xff, 10, 0, 0, 1}}},
    {.name = "db.eu.1", .tags = "service=web\0port=8081\0", .address = {.ip = {[10] = 0xff, 0xff, 10, 0, 0, 2}}},
    {.name = "a b", .tags = "service=db\0port=5432\0", .address = {.ip = {0x20, 1, 13, 0xb8, [15] = 3}}},
    {.name = "web-1", .tags = "service=web\0", .address = {.ip = {0x20, 1, 13, 0xb8, [15] = 4}}},
    {.name = "", .tags = "", .address = {.ip = {[10] = 0xff, 0xff, 127, 0, 0, 1}}, .is_self = true},
};

/* More members offer the service "crowd" than fit into a datagram. */
static struct selkie_inet crowd_address(unsigned index) {
    return (struct selkie_inet){.ip = {[10] = 0xff, 0xff, 10, 0, 1, (uint8_t)index}};
}

static bool find_member(const void *context, const struct selkie_inet *address, struct selkie_node_member *member) {
    const struct selkie_inet in_crowd = crowd_address(address->ip[15]);
    (void)context;
    if (selkie_inet_same_address(&in_crowd, address)) {
        *member = (struct selkie_node_member){.name = "", .tags = "service=crowd\0port=80\0", .address = in_crowd};
        return true;
    }
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        if (selkie_inet_same_address(&members[i].address, address)) {
            *member = members[i];
            return true;
        }
    }
    return false;
}

/* The first member leads `web`. */
static const struct listing *find_leader(const struct directory *directory, const char *election) {
    return strcmp(election, "web") == 0 ? directory_find_listing(directory, &members[0].address, "web") : NULL;
}

static void must_be_valid(const struct dns_reply *reply, const uint8_t *question, size_t size) {
    static char text[DIG_TEXT_SIZE];
    FUZZ_MUST(dig_read(text, reply->bytes, reply->size));
    FUZZ_MUST(memcmp(reply->bytes, question, 2) == 0);
    if (reply->result != DNS_WAS_INVALID) {
        size_t end = 12;
        while (question[end] != 0) {
            end += 1U + question[end];
        }
        FUZZ_MUST(end + 5 <= size && memcmp(reply->bytes + 12, question + 12, end + 5 - 12) == 0);
    }
}

static void add_members(struct directory *directory) {
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        directory_follow(directory, &members[i].address);
    }
    for (unsigned i = 0; i < CROWD_SIZE; i++) {
        const struct selkie_inet address = crowd_address(i);
        directory_follow(directory, &address);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    static const struct dns_settings settings = {.domain = DNS_DEFAULT_DOMAIN, .ttl_s = 5};
    static struct dns_responder responder = {
        .settings = &settings, .directory = {.find = find_member}, .find_leader = find_leader};
    static struct dns_reply reply;
    struct input input = {bytes, size};
    unsigned kind = input_u8(&input);
    struct dns_client client = {.is_local = (kind & LOCAL) != 0, .uses_tcp = (kind & OVER_TCP) != 0};
    static bool has_members;
    client.from.ip[0] = (kind & PRIVATE) != 0 ? 0xfd : 0x20;
    responder.is_joining = (kind & JOINING) != 0;
    if (!has_members) {
        add_members(&responder.directory);
        has_members = true;
    }
    size_t left = input.left;
    uint8_t *question = malloc(left > 0 ? left : 1); /* so that each byte too many is noticed */
    FUZZ_MUST(question);
    left = input_copy(&input, question, left);
    dns_answer(&responder, &client, question, left, &reply);
    FUZZ_MUST(client.uses_tcp || reply.size <= ((kind & (LOCAL | PRIVATE)) != 0 ? 8192 : 4 * left));
    if (reply.size > 0) {
        must_be_valid(&reply, question, left);
    }
    free(question);
    return 0;
}
