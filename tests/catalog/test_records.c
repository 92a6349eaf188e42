/* Instance records, and how the catalog merges them with member data. */
#include "agent/events/views.h"
#include "common/authority.h"
#include "reader.h"
#include "selkie/private/agent.h"
#include "selkie/private/kv.h"

static void set_record(const char *id, enum check_status status) {
    PUBLISH(READER, "web", .id = id, .checks = &(struct record_check){.id = "c", .status = status}, .check_count = 1);
}

static void set_in_member_data(enum selkie_health health, bool has_record) {
    offer(READER, (struct selkie_node_instance){.service = "web", .health = health}, has_record);
}

/* "a passing, b critical" */
static const char *listed(void) {
    static char text[1000];
    const struct catalog_instances own = catalog_update(catalog)->self->instances;
    text[0] = '\0';
    for (size_t i = 0, size = 0; i < own.count; i++) {
        assert_int_equal(own.items[i]->status, own.items[i]->record.checks[0].status);
        if (!own.items[i]->is_incomplete) {
            size += (size_t)snprintf(text + size, sizeof text - size, "%s%s %s", i > 0 ? ", " : "",
                                     own.items[i]->record.id, record_status_name(own.items[i]->status));
        }
    }
    return text;
}

static void lose_record(const char *id) {
    char key[RECORD_KEY_SIZE];
    const struct selkie_kv_entry entry = {
        .key = record_key("web", id, key), .member = view->self->address, .is_ephemeral = true};
    catalog_follow_entry(catalog, &entry);
    run_ms(2600);
}

/* Rules: P31.53 */
TEST(the_format_of_records_is_stable) {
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
                                           .checks = &(struct record_check){"c", "n", "ttl", STATUS_WARNING},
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

CLUSTER_TEST(a_marked_instance_is_hidden_until_its_record_arrives) {
    set_in_member_data(SELKIE_HEALTH_PASSING, true);
    assert_string_equal(listed(), "");
    set_in_member_data(SELKIE_HEALTH_PASSING, false);
    assert_string_equal(listed(), "web:80 passing");
    set_in_member_data(SELKIE_HEALTH_PASSING, true);
    assert_string_equal(listed(), "web:80 passing"); /* it was listed already */
    set_record("a", STATUS_WARNING);
    assert_string_equal(listed(), "a warning");
    lose_record("a");
    assert_string_equal(listed(), "");
}

CLUSTER_TEST(member_data_decides_the_health_of_an_instance_that_it_describes_alone) {
    set_record("a", STATUS_PASSING);
    set_in_member_data(SELKIE_HEALTH_FAILING, true);
    assert_string_equal(listed(), "a critical");
    set_record("a", STATUS_CRITICAL);
    set_in_member_data(SELKIE_HEALTH_PASSING, true);
    assert_string_equal(listed(), "a passing");
    set_record("b", STATUS_PASSING);
    assert_string_equal(listed(), "a critical, b passing");
}

CLUSTER_TEST(no_instance_is_healthier_than_member_data_says_of_its_endpoint) {
    set_record("a", STATUS_CRITICAL);
    set_in_member_data(SELKIE_HEALTH_UNCHECKED, true);
    assert_string_equal(listed(), "a starting");
    set_record("b", STATUS_PASSING);
    assert_string_equal(listed(), "a critical, b starting");
    assert_int_equal(selkie_node_drain_instance(node_of(READER), "web", NULL, true), 0);
    assert_int_equal(catalog_update(catalog)->self->instances.items[1]->health, INSTANCE_DRAINING);
}

static void write_raw(const char *key, const void *value, size_t size, bool is_ephemeral) {
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = key, .value = value, .value_size = size, .is_ephemeral = is_ephemeral};
    assert_int_equal(selkie_node_kv_set_reserved(node_of(READER), &entry), 0);
}

CLUSTER_TEST(only_the_invalid_record_is_ignored) {
    unsigned char bytes[SELKIE_KV_VALUE_MAX];
    char key[RECORD_KEY_SIZE];
    const struct instance_record record = {.id = "x", .service = "web", .drain_reason = "\xff"};
    set_record("a", STATUS_PASSING);
    write_raw(record_key("web", "x", key), bytes, record_encode(&record, bytes), true);
    assert_string_equal(listed(), "a passing");
    const size_t size = record_encode(&(struct instance_record){.id = "x", .service = "web"}, bytes);
    for (size_t cut = 0; cut < size; cut++) {
        write_raw(key, bytes, cut, true);
        assert_string_equal(listed(), "a passing");
    }
    write_raw(key, bytes, size, false);                       /* a shared entry has no member */
    write_raw(record_key("db", "x", key), bytes, size, true); /* the right to db must not publish web */
    assert_int_equal(catalog_update(catalog)->self->instances.count, 1);
}

static void receive(unsigned member, unsigned number, size_t tag_size) {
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
    entry.member = member_at(member)->address;
    catalog_follow_entry(catalog, &entry);
}

static size_t count_of(unsigned member) {
    (void)catalog_update(catalog);
    return member_at(member)->instances.count;
}

CLUSTER_TEST(the_records_of_each_member_are_bounded) {
    for (unsigned i = 0; i < MEMBER_RECORDS_MAX + 10; i++) {
        receive(2, i, 1);
    }
    for (unsigned i = 0; i < 200; i++) {
        receive(3, i, 15000);
    }
    receive(4, 0, 1);
    assert_int_equal(count_of(2), MEMBER_RECORDS_MAX);
    assert_in_range(count_of(3), 130, MEMBER_RECORD_BYTES_MAX / 15000);
    assert_int_equal(count_of(4), 1);
}

/* The store stops showing the records of a failed member. */
static void crash_with_records(unsigned member, unsigned count) {
    char key[RECORD_KEY_SIZE], id[16];
    for (unsigned i = 0; i < count; i++) {
        receive(member, i, 15000);
    }
    crash(member);
    for (unsigned i = 0; i < count; i++) {
        snprintf(id, sizeof id, "%u", i);
        const struct selkie_kv_entry entry = {
            .key = record_key("web", id, key), .member = member_at(member)->address, .is_ephemeral = true};
        catalog_follow_entry(catalog, &entry);
    }
    run_ms(3000);
}

TEST_WITH(the_oldest_failures_lose_their_records_at_the_limit, NULL, tear_down) {
    enum { FIRST = 2, END = FIRST + 20, RECORDS = 130 }; /* 2 MB each, so 32 MiB hold 16 members */
    char name[16];
    set_up_network_of(END);
    start_reader(NULL);
    for (unsigned i = 1; i < END; i++) {
        snprintf(name, sizeof name, "m%u", i);
        start_named(i, name);
    }
    run_ms(20000);
    for (unsigned i = FIRST; i < END; i++) {
        crash_with_records(i, RECORDS);
    }
    assert_int_equal(count_of(FIRST), 0);
    for (unsigned i = END - 15; i < END; i++) {
        assert_int_equal(count_of(i), RECORDS);
    }
}

/* A key names no member, so a peer can use the key of another member's record. */
CLUSTER_TEST(a_peer_cannot_damage_or_replace_the_records_of_others) {
    char key[RECORD_KEY_SIZE];
    struct selkie_kv_entry entry = {
        .key = record_key("web", "0", key), .value = "\1\xff", .value_size = 2, .is_ephemeral = true};
    set_record("0", STATUS_PASSING);
    assert_string_equal(listed(), "0 passing");
    receive(2, 0, 1);
    receive(3, 0, 1);
    receive(3, 1, 1);
    entry.member = member_at(3)->address;
    catalog_follow_entry(catalog, &entry);
    assert_int_equal(count_of(2), 1);
    assert_int_equal(count_of(3), 1);
    assert_string_equal(member_at(3)->instances.items[0]->record.id, "1");
    assert_string_equal(listed(), "0 passing");
}

static bool is_in_dns(const char *name, const char *host) {
    PUBLISH(READER, name, .id = name, .host = host);
    json_t *shown = view_service(catalog, service(name)->instances.items[0]);
    const bool result = json_is_true(json_object_get(shown, "in_dns"));
    json_decref(shown);
    return result;
}

CLUSTER_TEST(an_instance_is_not_in_dns_if_no_dns_name_can_hold_its_service_or_its_host) {
    char label[65] = {0};
    assert_true(is_in_dns("a", "") && is_in_dns("b", "db.example.com.") && is_in_dns("c", "2001:db8::5"));
    assert_true(is_in_dns("d", memset(label, 'x', 63)));
    assert_false(is_in_dns("a..b", ""));
    assert_false(is_in_dns("e", "a..b"));
    assert_false(is_in_dns("f", memset(label, 'x', 64)));
}

/* ---- Rights ---- */

static void certify(unsigned member, const char *name, const char *rights, uint64_t serial) {
    snprintf(network.members[member].credential, sizeof network.members[member].credential, "%s",
             authority_credential(0, name, rights, serial));
}

/* With a digest that never matches, the records of its previous run stay. */
static void return_with_wrong_digest(const char *rights) {
    set_up_network();
    certify(READER, "reader", "all", 1);
    certify(1, "m1", "service:pay,store-read", 1);
    start_named(1, "m1");
    start_reader(NULL);
    PUBLISH(1, "pay", .id = "p");
    RUN_UNTIL(service("pay") != NULL, 20)
    crash(1);
    certify(1, "m1", rights, 5);
    start_named(1, "m1");
    assert_int_equal(selkie_node_announce_records(node_of(1), 12345, 0), 0);
    RUN_UNTIL(member_at(1) != NULL && !member_at(1)->is_failed, 40)
}

TEST_WITH(a_kept_record_ends_with_the_right_to_its_service, NULL, tear_down) {
    return_with_wrong_digest("store-read");
    assert_null(service("pay"));
    crash(1);
    assert_null(service("pay"));
}

TEST_WITH(a_kept_record_ends_when_its_signer_is_revoked, NULL, tear_down) {
    return_with_wrong_digest("service:pay,store-read");
    run_ms(10000);
    assert_non_null(service("pay"));
    assert_int_equal(selkie_node_revoke(node_of(READER), authority_revocation(0, "m1", 5)), 0);
    RUN_UNTIL(service("pay") == NULL, 1)
    assert_non_null(member_at(1));
}

TEST_WITH(a_kept_record_outlives_the_credential_that_its_member_has_replaced, NULL, tear_down) {
    set_up_network();
    certify(READER, "reader", "all", 1);
    certify(1, "m1", "service:pay,store-read", 1);
    start_named(1, "m1");
    start_reader(NULL);
    PUBLISH(1, "pay", .id = "p");
    RUN_UNTIL(service("pay") != NULL, 20)
    certify(1, "m1", "service:pay,store-read", 5);
    assert_int_equal(selkie_node_set_credential(node_of(1), network.members[1].credential), 0);
    run_ms(5000);
    assert_int_equal(selkie_node_revoke(node_of(READER), authority_revocation(0, "m1", 5)), 0);
    run_ms(5000);
    crash(1);
    RUN_UNTIL(member_at(1)->is_failed, 40)
    run_ms(5000);
    assert_int_equal(member_at(1)->instances.count, 1);
}

/* The reader loses the shared key while member 1 has no credential. */
static void lose_key_early(void) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    set_up_network();
    network.options.keys = key;
    network.options.key_count = 1;
    certify(READER, "reader", "all", 1);
    start_named(1, "m1");
    start_reader(NULL);
    assert_int_equal(selkie_node_set_credential(node_of(1), authority_line(0)), 0);
    PUBLISH(1, "pay", .id = "p");
    RUN_UNTIL(service("pay") != NULL && !service("pay")->instances.items[0]->is_incomplete, 20)
    assert_int_equal(selkie_node_remove_key(node_of(READER), key), 0);
}

static void expect_pay_for(unsigned duration_ms) {
    for (unsigned ms = 0; ms < duration_ms; ms += STEP_MS) {
        run_ms(STEP_MS);
        assert_true(service("pay") != NULL && !service("pay")->instances.items[0]->is_incomplete);
        assert_false(member_at(1)->is_failed);
    }
}

TEST_WITH(a_member_stays_listed_if_the_loss_of_the_key_overtakes_its_signed_data, NULL, tear_down) {
    lose_key_early();
    expect_pay_for(200);
    assert_int_equal(selkie_node_set_credential(node_of(1), authority_credential(0, "m1", "all", 1)), 0);
    expect_pay_for(10000);
}

static void count_failures(void *count, const struct catalog_change *change) {
    *(unsigned *)count += change->reported != NULL && change->kind == SELKIE_NODE_FAILED;
}

TEST_WITH(a_member_without_a_credential_fails_2_s_after_the_loss_of_the_key, NULL, tear_down) {
    unsigned failures = 0;
    struct catalog_observer observer = {.changed = count_failures, .context = &failures};
    lose_key_early();
    catalog_observe(catalog, &observer);
    expect_pay_for(1900);
    run_ms(700);
    assert_true(member_at(1) == NULL && service("pay") == NULL);
    assert_int_equal(failures, 1);
    catalog_unobserve(catalog, &observer);
}
