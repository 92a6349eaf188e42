/* The options of a node, also from programs that were built with older or newer headers. */
#include "selkie/node.h"

#include <stdlib.h>
#include <string.h>

#include "common/test.h"
#include "selkie/private/members.h"
#include "selkie/services.h"

static uint64_t now(void *ctx) {
    (void)ctx;
    return 1;
}

static int send_to(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)ctx, (void)to, (void)bytes, (void)size;
    return 0;
}

static struct selkie_host host;
static struct selkie_node_options options;

static void set_address(const char *text) {
    assert_true(selkie_inet_parse(&options.address, text));
}

static int set_up(void **state) {
    (void)state;
    host = (struct selkie_host){.struct_size = sizeof host, .now = now, .send = send_to};
    options = (struct selkie_node_options){.struct_size = sizeof options, .host = &host};
    set_address("127.0.0.1:7946");
    return 0;
}

static void expect(int error, const char *complaint) {
    selkie_node *node = NULL;
    const char *said = selkie_node_options_validate(&options);
    assert_int_equal(selkie_node_new(&node, &options), error);
    assert_true((node != NULL) == (error == 0));
    assert_true((said != NULL) == (complaint != NULL));
    if (complaint != NULL && strstr(said, complaint) == NULL) {
        fail_msg("expected a complaint about %s, not: %s", complaint, said);
    }
    selkie_node_free(node);
    (void)set_up(NULL);
}

TEST_WITH(the_error_names_the_missing_or_invalid_option, set_up, NULL) {
    unsigned char key[SELKIE_KEY_SIZE] = {1};
    struct selkie_config config;
    expect(0, NULL);
    options.host = NULL;
    expect(SELKIE_NODE_E_INVALID, "host");
    host.now = NULL;
    expect(SELKIE_NODE_E_INVALID, "host");
    host.send = NULL;
    expect(SELKIE_NODE_E_INVALID, "host");
    set_address("0.0.0.0:7946");
    expect(SELKIE_NODE_E_INVALID, "address");
    set_address("127.0.0.1:0");
    expect(SELKIE_NODE_E_INVALID, "port");
    selkie_inet_set_generation(&options.address, (uint64_t)1 << 48);
    expect(SELKIE_NODE_E_INVALID, "generation");
    selkie_inet_set_generation(&options.address, ((uint64_t)1 << 48) - 1);
    expect(0, NULL);
    for (uint32_t size = 499; size <= 1401; size += 902 / 2) {
        options.max_datagram_size = size;
        expect(size == 950 ? 0 : SELKIE_NODE_E_INVALID, size == 950 ? NULL : "max_datagram_size");
    }
    options.key_count = SELKIE_KEYS_MAX + 1;
    options.keys = key;
    expect(SELKIE_NODE_E_INVALID, "keys");
    options.key_count = 1;
    expect(SELKIE_NODE_E_INVALID, "keys");
    static const char *const files[] = {"0123456789abcdef0123456789ABCDEF", "# the key of our cluster\n01234567",
                                        "\r\n\n0123456789abcdef0123456789abc"};
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        options.keys = (const unsigned char *)files[i];
        options.key_count = 1;
        expect(SELKIE_NODE_E_INVALID, "keys: this is the text of a key file");
    }
    options.keys = (const unsigned char *)"any other thirty-two bytes do it";
    options.key_count = 1;
    expect(0, NULL);
    selkie_config_lan(&config, 10);
    config.probe_period_us = 0;
    options.config = &config;
    expect(SELKIE_NODE_E_INVALID, "probe_period");
}

TEST_WITH(failed_after_has_limits, set_up, NULL) {
    static const char complaint[] = "failed_after_us: expected probe_period_us (1 s by default) to an hour";
    options.failed_after_us = SELKIE_S(1);
    expect(0, NULL);
    options.failed_after_us = SELKIE_NODE_FAILED_AFTER_MAX;
    expect(0, NULL);
    options.failed_after_us = SELKIE_S(1) - 1;
    expect(SELKIE_NODE_E_INVALID, complaint);
    options.failed_after_us = SELKIE_NODE_FAILED_AFTER_MAX + 1;
    expect(SELKIE_NODE_E_INVALID, complaint);
}

TEST_WITH(forget_after_is_at_most_a_day, set_up, NULL) {
    options.forget_after_us = SELKIE_S(86400);
    expect(0, NULL);
    options.forget_after_us = SELKIE_S(86400) + 1;
    expect(SELKIE_NODE_E_INVALID, "forget_after_us: expected up to a day");
}

static selkie_node *start_disposable(size_t struct_size) {
    selkie_node *node;
    options.struct_size = struct_size;
    options.forget_after_us = SELKIE_S(10);
    assert_int_equal(selkie_node_new(&node, &options), 0);
    return node;
}

static size_t measure_space_for_tags(selkie_node *node) {
    char value[SELKIE_DATA_MAX] = "";
    size_t length = 0;
    while (selkie_node_set_tag(node, "filler", value) == 0) {
        value[length++] = 'x';
    }
    return length;
}

static void ignore_message(void *ctx, const struct selkie_node_message *message) {
    (void)ctx, (void)message;
}

TEST_WITH(forget_after_takes_up_to_nine_bytes_unless_the_program_does_not_know_it, set_up, NULL) {
    for (int accepts_messages = 0; accepts_messages <= 1; accepts_messages++) {
        host.message = accepts_messages ? ignore_message : NULL; /* without it, tags may displace the byte of flags */
        selkie_node *older = start_disposable(offsetof(struct selkie_node_options, forget_after_us));
        selkie_node *node = start_disposable(sizeof options);
        assert_int_equal(measure_space_for_tags(older) - measure_space_for_tags(node), accepts_messages ? 8 : 9);
        assert_int_equal(selkie_node_row(older, &options.address).forget_after_us, 0);
        assert_int_equal(selkie_node_row(node, &options.address).forget_after_us, SELKIE_S(10));
        selkie_node_free(older);
        selkie_node_free(node);
    }
}

TEST_WITH(failed_after_configures_the_engine, set_up, NULL) {
    static struct selkie_config config;
    selkie_node *node;
    selkie_config_lan(&config, 10);
    config.confirmed_down_after_us = SELKIE_S(7);
    options.config = &config;
    for (uint64_t given_us = 0; given_us <= SELKIE_S(3); given_us += SELKIE_S(3)) {
        struct selkie_config used;
        options.failed_after_us = given_us;
        assert_int_equal(selkie_node_new(&node, &options), 0);
        selkie_get_config(selkie_node_engine(node), &used);
        assert_int_equal(used.confirmed_down_after_us, given_us != 0 ? given_us : SELKIE_S(7));
        selkie_node_free(node);
    }
}

TEST_WITH(only_safe_options_let_others_reach_the_node, set_up, NULL) {
    static const char *const reachable[] = {"10.0.0.1:7946", "[2001:db8::1]:7946", "[::2]:7946", "128.0.0.1:7946"};
    static const char *const loopback[] = {"127.0.0.1:7946", "127.9.9.9:1", "[::1]:7946"};
    unsigned char key[SELKIE_KEY_SIZE] = {1};
    for (size_t i = 0; i < sizeof loopback / sizeof *loopback; i++) {
        set_address(loopback[i]);
        expect(0, NULL);
    }
    for (size_t i = 0; i < sizeof reachable / sizeof *reachable; i++) {
        set_address(reachable[i]);
        expect(SELKIE_NODE_E_INSECURE, NULL);
        set_address(reachable[i]);
        options.trusted_network = true;
        expect(0, NULL);
        set_address(reachable[i]);
        options.keys = key;
        options.key_count = 1;
        expect(0, NULL);
        set_address(reachable[i]);
        options.keys = key;
        options.key_count = 1;
        options.plaintext = SELKIE_PLAINTEXT_ACCEPT;
        expect(SELKIE_NODE_E_INSECURE, NULL);
    }
}

static void *resize(void *ctx, void *memory, size_t old_size, size_t new_size) {
    (void)ctx, (void)old_size;
    return new_size > 0 ? realloc(memory, new_size) : (free(memory), NULL);
}

/* The structs of a program that knows one more field than this library. */
struct newer {
    struct newer_options {
        struct selkie_node_options known;
        uint64_t more;
    } options;
    struct newer_host {
        struct selkie_host known;
        uint64_t more;
    } host;
    struct newer_config {
        struct selkie_config known;
        uint64_t more;
    } config;
    struct newer_allocator {
        struct selkie_allocator known;
        uint64_t more;
    } allocator;
};

TEST_WITH(a_newer_program_can_only_set_what_the_library_knows, set_up, NULL) {
    struct newer newer = {{options, 0}, {host, 0}, {.more = 0}, {{.resize = resize}, 0}};
    selkie_config_lan(&newer.config.known, 10);
    newer.options.known.struct_size = sizeof newer.options;
    newer.host.known.struct_size = sizeof newer.host;
    newer.config.known.struct_size = sizeof newer.config;
    newer.allocator.known.struct_size = sizeof newer.allocator;
    newer.options.known.host = &newer.host.known;
    newer.options.known.config = &newer.config.known;
    newer.options.known.allocator = &newer.allocator.known;
    const struct {
        uint64_t *more;
        const char *complaint;
    } fields[] = {{&newer.options.more, "options"},
                  {&newer.host.more, "host"},
                  {&newer.config.more, "config"},
                  {&newer.allocator.more, "allocator"}};
    selkie_node *node;
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        *fields[i].more = 1;
        assert_int_equal(selkie_node_new(&node, &newer.options.known), SELKIE_NODE_E_INVALID);
        assert_non_null(strstr(selkie_node_options_validate(&newer.options.known), fields[i].complaint));
        *fields[i].more = 0;
    }
    assert_int_equal(selkie_node_new(&node, &newer.options.known), 0);
    struct {
        struct selkie_node_query known;
        uint64_t more;
    } query = {{.struct_size = sizeof query, .name = "who"}, 1};
    uint64_t number;
    assert_int_equal(selkie_node_send_query(node, &query.known, &number), SELKIE_NODE_E_INVALID);
    query.more = 0;
    assert_int_equal(selkie_node_send_query(node, &query.known, &number), 0);
    selkie_node_free(node);
}

TEST_WITH(an_older_program_leaves_out_what_it_does_not_know, set_up, NULL) {
    options.struct_size = offsetof(struct selkie_node_options, max_datagram_size);
    options.max_datagram_size = 1; /* it has something else there */
    expect(0, NULL);
    host.struct_size = offsetof(struct selkie_host, random);
    memset(&host.random, 0xff, sizeof host.random);
    expect(0, NULL);
    options.struct_size = 0;
    expect(SELKIE_NODE_E_INVALID, "struct_size");
}

TEST_WITH(an_older_program_gets_only_what_it_knows, set_up, NULL) {
    selkie_node *node;
    struct selkie_node_member whole, part;
    assert_int_equal(selkie_node_new(&node, &options), 0);
    memset(&part, 0xff, sizeof part);
    assert_true(selkie_node_find(node, &options.address, &whole));
    size_t size = offsetof(struct selkie_node_member, is_self);
    assert_true(selkie_node_find_(node, &options.address, &part, size));
    assert_int_equal(part.struct_size, size);
    assert_memory_equal(&part.address, &whole.address, sizeof whole.address);
    assert_int_equal(*((unsigned char *)&part + size), 0xff);
    selkie_node_free(node);
}

TEST(every_enum_value_has_a_name) {
    assert_string_equal(selkie_node_error_name(SELKIE_NODE_E_BAD_SEED), "BAD_SEED");
    assert_string_equal(selkie_node_error_name(0), "OK");
    assert_string_equal(selkie_node_error_name(-1000), "UNKNOWN");
    assert_string_equal(selkie_node_strerror(-1000), "unknown error");
    assert_string_equal(selkie_node_strerror(SELKIE_NODE_E_NO_MEMORY), "out of memory");
    assert_string_equal(selkie_node_change_name(SELKIE_NODE_FORGOTTEN), "forgotten");
    assert_string_equal(selkie_node_change_name(SELKIE_NODE_CHANGE_COUNT), "unknown");
    assert_string_equal(selkie_member_status_name(SELKIE_MEMBER_FAILED), "failed");
    assert_string_equal(selkie_member_status_name((enum selkie_member_status)4), "unknown");
}

/* This file includes no other header of selkie. */
TEST(the_recommended_clock_comes_with_the_header) {
    uint64_t before_us = selkie_clock_us();
    assert_true(selkie_clock_us() >= before_us);
}
