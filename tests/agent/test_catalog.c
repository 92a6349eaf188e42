/* Instance records, and how the catalog merges them with member data. */
#define _POSIX_C_SOURCE 200809L
#include "agent/catalog/old_catalog.h"
#include "agent/catalog/member_records.h"
#include "served.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

static struct served served;
static struct agent *const agent = &served.agent;

static int start(void **state) {
    (void)state;
    served_init_with_store(&served, 8192);
    return 0;
}

static int stop(void **state) {
    (void)state;
    served_free(&served);
    return 0;
}

static int publish(const char *id, enum record_status status, const char *drain_reason) {
    const struct record_check check = {.id = "c", .status = status};
    const struct instance_record record = {.id = id,
                                           .service = "web",
                                           .port = 80,
                                           .is_draining = drain_reason != NULL,
                                           .drain_reason = drain_reason,
                                           .checks = &check,
                                           .check_count = 1};
    unsigned char bytes[SELKIE_KV_VALUE_MAX];
    char key[RECORD_KEY_SIZE];
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = record_key("web", id, key),
                                          .value = bytes,
                                          .value_size = record_encode(&record, bytes),
                                          .is_ephemeral = true,
                                          .may_be_reserved = true};
    return selkie_node_kv_set(agent->member.node, &entry);
}

static void set_in_member_data(enum selkie_health health, bool has_record) {
    struct selkie_node_instance instance = {
        .struct_size = sizeof instance, .service = "web", .health = health, .has_record = has_record};
    selkie_inet_set_port(&instance.address, 80);
    assert_int_equal(selkie_node_set_instance(agent->member.node, &instance), 0);
    notify_own_data(agent);
}

/* "a passing, b critical" */
static const char *listed(void) {
    static char text[1000];
    const struct catalog_instances web = service_catalog_find(service_catalog_read(agent), "WEB");
    text[0] = '\0';
    for (size_t i = 0, size = 0; i < web.count; i++) {
        assert_int_equal(web.items[i]->status, web.items[i]->record.checks[0].status);
        size += (size_t)snprintf(text + size, sizeof text - size, "%s%s %s", i > 0 ? ", " : "", web.items[i]->record.id,
                                 record_status_name(web.items[i]->status));
    }
    return text;
}

/* Rules: P31.53 */
static void the_format_of_records_is_stable(void **state) {
    (void)state;
    static const char expected[] = "\1\1\1\1\1\5\x50\0\2\0\3\0"
                                   "a/1\0Web\0h\0r\0t\0k\0v\0lan\0x\0\7\0c\0n\0ttl\0\1";
    const struct instance_record record = {.id = "a/1",
                                           .service = "Web",
                                           .host = "h",
                                           .port = 80,
                                           .weight = 2,
                                           .warning_weight = 3,
                                           .is_strict = true,
                                           .is_draining = true,
                                           .drain_reason = "r",
                                           .tags = (const char *[]){"t"},
                                           .meta = &(struct record_meta){"k", "v"},
                                           .tagged_addresses = &(struct record_address){"lan", "x", 7},
                                           .checks = &(struct record_check){"c", "n", "ttl", RECORD_WARNING},
                                           .tag_count = 1,
                                           .meta_count = 1,
                                           .tagged_address_count = 1,
                                           .check_count = 1};
    unsigned char bytes[SELKIE_KV_VALUE_MAX];
    char key[RECORD_KEY_SIZE];
    assert_int_equal(record_encode(&record, bytes), sizeof expected - 1);
    assert_memory_equal(bytes, expected, sizeof expected - 1);
    assert_string_equal(record_key("Web", "a", key), "selkie/services/web/af63dc4c8601ec8c");
    assert_int_equal(record_key_digest(key), 0x12903a9a);
}

static void a_marked_instance_is_hidden_until_its_record_arrives(void **state) {
    (void)state;
    set_in_member_data(SELKIE_HEALTH_PASSING, true);
    assert_string_equal(listed(), "");
    set_in_member_data(SELKIE_HEALTH_PASSING, false);
    assert_string_equal(listed(), "web:80 passing");
    set_in_member_data(SELKIE_HEALTH_PASSING, true);
    assert_string_equal(listed(), "web:80 passing"); /* it was listed already */
    assert_int_equal(publish("a", RECORD_WARNING, NULL), 0);
    assert_string_equal(listed(), "a warning");
    char key[RECORD_KEY_SIZE];
    assert_int_equal(selkie_node_kv_delete_reserved(agent->member.node, record_key("web", "a", key), true), 0);
    assert_string_equal(listed(), "");
}

static void member_data_decides_the_health_of_an_instance_that_it_describes_alone(void **state) {
    (void)state;
    assert_int_equal(publish("a", RECORD_PASSING, NULL), 0);
    set_in_member_data(SELKIE_HEALTH_FAILING, true);
    assert_string_equal(listed(), "a critical");
    assert_int_equal(publish("a", RECORD_CRITICAL, NULL), 0);
    set_in_member_data(SELKIE_HEALTH_PASSING, true);
    assert_string_equal(listed(), "a passing");
    assert_int_equal(publish("b", RECORD_PASSING, NULL), 0);
    assert_string_equal(listed(), "a critical, b passing");
}

static void write_raw(const char *key, const void *value, size_t size, bool is_ephemeral) {
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = key,
                                          .value = value,
                                          .value_size = size,
                                          .is_ephemeral = is_ephemeral,
                                          .may_be_reserved = true};
    assert_int_equal(selkie_node_kv_set(agent->member.node, &entry), 0);
}

static void only_the_invalid_record_is_ignored(void **state) {
    (void)state;
    unsigned char bytes[SELKIE_KV_VALUE_MAX];
    char key[RECORD_KEY_SIZE];
    const struct instance_record record = {.id = "x", .service = "web", .drain_reason = "\xff"};
    assert_int_equal(publish("a", RECORD_PASSING, NULL), 0);
    write_raw(record_key("web", "x", key), bytes, record_encode(&record, bytes), true);
    assert_string_equal(listed(), "a passing");
    const size_t size = record_encode(&(struct instance_record){.id = "x", .service = "web"}, bytes);
    for (size_t cut = 0; cut < size; cut++) {
        write_raw(key, bytes, cut, true);
        assert_string_equal(listed(), "a passing");
    }
    write_raw(key, bytes, size, false);                       /* a shared entry has no member */
    write_raw(record_key("db", "x", key), bytes, size, true); /* the right to db must not publish web */
    assert_int_equal(service_catalog_read(agent)->instances.count, 1);
}

static void receive(const char *member, unsigned number, size_t tag_size) {
    static char tag[16000];
    unsigned char bytes[SELKIE_KV_VALUE_MAX];
    char key[RECORD_KEY_SIZE], id[16];
    snprintf(id, sizeof id, "%u", number);
    memset(tag, 't', tag_size);
    tag[tag_size] = '\0';
    const struct instance_record record = {.id = id, .service = "web", .tags = (const char *[]){tag}, .tag_count = 1};
    struct selkie_kv_entry entry = {.key = record_key("web", id, key),
                                    .value = bytes,
                                    .value_size = record_encode(&record, bytes),
                                    .is_ephemeral = true};
    assert_true(selkie_inet_parse(&entry.member, member));
    member_records_follow_entry(agent, &entry);
}

static size_t count_of(const char *member) {
    struct selkie_inet address;
    assert_true(selkie_inet_parse(&address, member));
    return member_records_find(agent, &address)->count;
}

static void the_records_of_each_member_are_bounded(void **state) {
    (void)state;
    for (unsigned i = 0; i < MEMBER_RECORDS_MAX + 10; i++) {
        receive("10.0.0.2:1", i, 1);
    }
    for (unsigned i = 0; i < 200; i++) {
        receive("10.0.0.3:1", i, 15000);
    }
    receive("10.0.0.4:1", 0, 1);
    assert_int_equal(count_of("10.0.0.2:1"), MEMBER_RECORDS_MAX);
    assert_in_range(count_of("10.0.0.3:1"), 130, MEMBER_RECORD_BYTES_MAX / 15000);
    assert_int_equal(count_of("10.0.0.4:1"), 1);
}

/* A key names no member, so a peer can use the key of another member's record. */
static void a_peer_cannot_damage_or_replace_the_records_of_others(void **state) {
    (void)state;
    char key[RECORD_KEY_SIZE];
    struct selkie_kv_entry entry = {
        .key = record_key("web", "0", key), .value = "\1\xff", .value_size = 2, .is_ephemeral = true};
    assert_int_equal(publish("0", RECORD_PASSING, NULL), 0);
    assert_string_equal(listed(), "0 passing");
    receive("10.0.0.2:1", 0, 1);
    receive("10.0.0.3:1", 0, 1);
    receive("10.0.0.3:1", 1, 1);
    assert_true(selkie_inet_parse(&entry.member, "10.0.0.3:1"));
    member_records_follow_entry(agent, &entry);
    assert_int_equal(count_of("10.0.0.2:1"), 1);
    assert_null(member_records_find_key(agent, &entry.member, key));
    assert_non_null(member_records_find_key(agent, &entry.member, record_key("web", "1", key)));
    assert_string_equal(listed(), "0 passing");
}

#define CATALOG_TEST(name) cmocka_unit_test_setup_teardown(name, start, stop)

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_format_of_records_is_stable),
        CATALOG_TEST(a_marked_instance_is_hidden_until_its_record_arrives),
        CATALOG_TEST(member_data_decides_the_health_of_an_instance_that_it_describes_alone),
        CATALOG_TEST(only_the_invalid_record_is_ignored),
        CATALOG_TEST(the_records_of_each_member_are_bounded),
        CATALOG_TEST(a_peer_cannot_damage_or_replace_the_records_of_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
