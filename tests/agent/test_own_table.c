/* The table of own instances, and what it publishes. */
#define _POSIX_C_SOURCE 200809L
#include "agent/base/own_member.h"
#include "agent/instances/own_states.h"
#include "agent/registry/contents.h"
#include "selkie/private/kv.h"
#include "served.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"
#include "selkie/private/agent.h"

static struct served served;
static struct own_table table;
static struct error error;

static int start(void **state) {
    (void)state;
    served_init_with_store(&served, 8192);
    table = (struct own_table){.node = served.agent.member.node};
    return 0;
}

static int start_with_room(void **state) {
    (void)state;
    served_init_with_store(&served, 32 << 20);
    table = (struct own_table){.node = served.agent.member.node};
    return 0;
}

static int stop(void **state) {
    (void)state;
    own_table_free(&table);
    served_free(&served);
    return 0;
}

static void put_as(struct definition definition, const char *words) {
    assert_true(instance_spec_read(&definition.spec, words, &error));
    assert_int_equal(own_table_put(&table, &(struct own_request){.definition = &definition}, &error), SERVICE_OK);
    instance_spec_free(&definition.spec);
}

static void put(const char *words) {
    put_as((struct definition){.is_resumed = true}, words);
}

static void commit(void) {
    assert_int_equal(own_table_commit(&table, &error), SERVICE_OK);
}

/* Lists the entries of member data, and then the records. */
static const char *published(void) {
    static char text[1000];
    const struct selkie_node_member self = own_member(table.node);
    struct selkie_node_instance instance;
    struct selkie_kv_entry entry;
    uint32_t digest = 0;
    int size = 0;
    text[0] = '\0';
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(&self, &cursor, &instance);) {
        size += snprintf(text + size, 100, "%s:%u %s;", instance.service, selkie_inet_port(&instance.address),
                         selkie_service_state_name(instance.state));
    }
    for (const struct selkie_kv_entry *at = NULL; selkie_node_kv_next(table.node, RECORD_PREFIX, at, &entry);
         at = &entry) {
        struct instance_record *record = record_decode(entry.key, entry.value, entry.value_size);
        size += snprintf(text + size, 100, "[%s %u %s%s%s]", record->id, record->port,
                         record_status_name(record_worst_status(record)), record->is_draining ? " drained" : "",
                         record->is_strict_implied ? " implied" : "");
        digest += record_key_digest(entry.key);
        free(record);
    }
    assert_int_equal(selkie_node_record_digest(&self), digest);
    return text;
}

static void fill_reserved_space(void) {
    char key[32];
    const struct selkie_kv_entry filler = {.struct_size = sizeof filler, .key = key};
    unsigned count = 0;
    do {
        snprintf(key, sizeof key, SELKIE_KV_RESERVED_PREFIX "%u", count++);
    } while (selkie_node_kv_set_reserved(table.node, &filler) == 0);
}

static void set_status(const char *id, enum check_status status) {
    own_table_set_checks(&table, own_table_look_up(&table, id), &(struct record_check){"c", "", "tcp", status}, 1);
}

#define TABLE_TEST(name) TEST_WITH(name, start, stop)

TABLE_TEST(an_abort_publishes_the_table_as_it_was) {
    put("web:80 id=a");
    put("db:1");
    assert_string_equal(published(), "");
    commit();
    own_table_drain(&table, own_table_look_up(&table, "db:1"), "");
    own_table_remove(&table, own_table_look_up(&table, "db:1"));
    put("api:81 id=a");
    assert_int_equal(own_table_publish(&table, &error), SERVICE_OK);
    assert_string_equal(published(), "api:81 passing;[a 81 passing]");
    own_table_abort(&table);
    assert_string_equal(published(), "db:1 draining;web:80 passing;[a 80 passing]");
}

TABLE_TEST(a_refused_instance_evicts_no_client) {
    put_as((struct definition){.client_socket = "/web"}, "web:80");
    commit();
    fill_reserved_space();
    table.is_unsaved = false;
    put("web:80 id=a");
    assert_int_equal(own_table_commit(&table, &error), SERVICE_STORE_FULL);
    assert_int_equal(error.code, OWN_SPACE_FULL);
    assert_string_equal(published(), "web:80 passing;");
    assert_false(table.is_unsaved);
}

TABLE_TEST(a_full_reserved_space_takes_changes_of_status) {
    char reason[200] = "";
    memset(reason, 'r', sizeof reason - 1);
    put("web:80 id=a");
    set_status("a", STATUS_PASSING);
    commit();
    fill_reserved_space();
    set_status("a", STATUS_CRITICAL);
    own_table_drain(&table, own_table_look_up(&table, "a"), reason);
    commit();
    assert_string_equal(published(), "web:80 draining;[a 80 critical drained]");
}

TABLE_TEST(a_renewal_writes_neither_the_record_nor_the_file) {
    struct selkie_kv_status before, after;
    put("web:80 id=a");
    commit();
    table.is_unsaved = false;
    selkie_node_kv_get_status(table.node, &before);
    put("web:80 id=a");
    commit();
    selkie_node_kv_get_status(table.node, &after);
    assert_int_equal(after.digest, before.digest);
    assert_false(table.is_unsaved);
}

TABLE_TEST(only_an_inactive_registration_keeps_its_drain_for_over_an_hour) {
    struct definition inactive = {.is_resumed = true};
    json_t *contents = json_pack("{s{s{ss}s{ss}}}", "states", "operator a:1", "drain", "", "operator b:1", "drain", "");
    own_states_restore(&table, contents);
    json_decref(contents);
    assert_true(instance_spec_read(&inactive.spec, "a:1", &error));
    (void)own_table_put_inactive(&table, &inactive);
    own_states_expire(&table);
    put("a:1");
    put("b:1");
    commit();
    assert_string_equal(published(), "a:1 draining;b:1 passing;");
}

TABLE_TEST(a_status_that_a_reboot_has_ended_is_never_published) {
    struct definition definition = {.is_resumed = true};
    json_t *contents = json_pack("{s{s{s{ss}ss}}}", "states", "operator a", "checks", "c", "passing", "boot_id", "1");
    table.boot_id[0] = '2';
    own_states_restore(&table, contents);
    json_decref(contents);
    assert_true(instance_spec_read(&definition.spec, "web:80 id=a", &error));
    const struct own_request request = {.definition = &definition,
                                        .checks = &(struct record_check){"c", "", "ttl", STATUS_PASSING},
                                        .ends_at_reboot = &(bool){true},
                                        .check_count = 1};
    assert_int_equal(own_table_put(&table, &request, &error), SERVICE_OK);
    instance_spec_free(&definition.spec);
    commit();
    assert_string_equal(published(), "web:80 failing;[a 80 critical]");
}

static void put_definition(void *context, const struct definition *definition) {
    (void)context;
    assert_int_equal(own_table_put(&table, &(struct own_request){.definition = definition}, &error), SERVICE_OK);
    commit();
}

TABLE_TEST(an_implied_strict_is_stored_outside_the_definition) {
    struct definition definition;
    json_t *body = json_pack("{ssss}", "service", "web:80", "strict", "implied");
    assert_true(definition_read(&definition, body, TRUST_OF_CLIENTS, &error));
    put_definition(NULL, &definition);
    char *text = registry_contents_format(&table);
    assert_non_null(strstr(text, "\\\"strict\\\":true"));
    json_t *contents = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    own_table_remove(&table, own_table_look_up(&table, "web:80"));
    assert_true(registry_contents_read(contents, put_definition, NULL, &error));
    assert_string_equal(published(), "web:80 passing;[web:80 80 passing implied]");
    json_decref(contents);
    json_decref(body);
    free(text);
}

static void fill_member_data(void) {
    char key[8];
    unsigned count = 0;
    do {
        snprintf(key, sizeof key, "%u", count++);
    } while (selkie_node_set_tag(table.node, key, "0123456789012345678901234567890123456789") == 0);
    assert_int_equal(selkie_node_set_tag(table.node, "0", "0123456789"), 0);
}

static const char *entry_state(void) {
    struct selkie_node_entry entry;
    commit();
    assert_true(own_table_find_entry(&table, own_id(own_table_look_up(&table, "a")), &entry));
    return selkie_service_state_name(entry.instance.state);
}

/* Readers show no record at an endpoint as better than its entry. */
TABLE_TEST(an_entry_has_the_state_of_an_instance_whose_tags_do_not_fit) {
    char words[200];
    put("web:80 id=a");
    own_table_drain(&table, own_table_look_up(&table, "a"), "");
    assert_string_equal(entry_state(), "draining");
    fill_member_data();
    snprintf(words, sizeof words, "web:80 id=b tag=a%059u tag=b%059u", 0U, 0U);
    put(words);
    assert_string_equal(entry_state(), "passing");
    assert_false(own_table_look_up(&table, "b")->is_in_member_data);
    own_table_drain(&table, own_table_look_up(&table, "b"), "");
    assert_string_equal(entry_state(), "draining");
    own_table_drain(&table, own_table_look_up(&table, "b"), NULL);
    assert_string_equal(entry_state(), "passing");
    own_table_remove(&table, own_table_look_up(&table, "b"));
    assert_string_equal(entry_state(), "draining");
}

static const char *entry_tags(void) {
    struct selkie_node_entry entry;
    commit();
    assert_true(own_table_find_entry(&table, own_id(own_table_look_up(&table, "a")), &entry));
    return entry.instance.tags;
}

static void put_replica(void) {
    put("db:5432 id=a tag=primary,master,read-write");
    put("db:5432 id=b tag=replica");
    set_status("a", STATUS_CRITICAL);
    set_status("b", STATUS_PASSING);
    assert_string_equal(entry_tags(), "replica");
}

TABLE_TEST(an_entry_has_only_the_tags_of_the_instances_whose_state_it_has) {
    put_replica();
    set_status("a", STATUS_WARNING);
    assert_string_equal(entry_tags(), "primary,master,read-write,replica");
    own_table_drain(&table, own_table_look_up(&table, "a"), "");
    assert_string_equal(entry_tags(), "replica");
}

TABLE_TEST(an_entry_follows_its_roles_in_full_member_data) {
    char words[20];
    unsigned port = 0;
    put_replica();
    do {
        snprintf(words, sizeof words, "filler:%u", ++port);
        put(words);
        commit();
    } while (own_table_look_up(&table, words)->is_in_member_data);
    set_status("b", STATUS_CRITICAL);
    assert_string_equal(entry_tags(), "primary,master,read-write,replica");
    set_status("b", STATUS_PASSING);
    assert_string_equal(entry_tags(), "replica");
    own_table_remove(&table, own_table_look_up(&table, "b"));
    assert_string_equal(entry_tags(), "primary,master,read-write");
}

TABLE_TEST(a_refusal_names_the_row_among_many) {
    fill_reserved_space();
    put("db:1");
    put("web:80 id=a");
    put("db:2");
    assert_int_equal(own_table_publish(&table, &error), SERVICE_STORE_FULL);
    assert_ptr_equal(table.refused, own_table_look_up(&table, "a"));
    own_table_abort(&table);
    assert_null(table.refused);
    assert_string_equal(published(), "");
    assert_int_equal(table.groups.count, 0);
}

TABLE_TEST(one_change_cannot_add_both_forms_of_an_endpoint) {
    const struct selkie_inet self = own_member(table.node).address;
    struct definition alias = {.is_resumed = true};
    put("web:80");
    assert_true(instance_spec_read(&alias.spec, "web:80", &error));
    memcpy(alias.spec.id.address.ip, self.ip, sizeof self.ip);
    assert_int_equal(own_table_put(&table, &(struct own_request){.definition = &alias}, &error), SERVICE_INVALID);
    assert_non_null(strstr(error.text, "exists already as web:80"));
}

enum { NEARLY_ALL = MEMBER_RECORDS_MAX - 1 }; /* a new record is written before the old one goes */

static void put_all_records(const char *service) {
    char words[100];
    for (unsigned i = 0; i < NEARLY_ALL; i++) {
        snprintf(words, sizeof words, "%s:%u id=i%u", service, 1000 + i, i);
        put(words);
    }
}

TEST_WITH(thousands_of_records_can_change_their_service_at_once, start_with_room, stop) {
    put_all_records("web");
    commit();
    put_all_records("api");
    commit();
    assert_int_equal(table.records.by_key.count, NEARLY_ALL);
    assert_int_equal(list_length(&table.rows), NEARLY_ALL);
    assert_true(own_table_is_published(&table));
    assert_true(own_table_look_up(&table, "i0")->is_in_member_data);
}

static unsigned commit_in_steps(void) {
    unsigned steps = 0;
    do {
        assert_int_equal(own_table_commit_step(&table, &error), SERVICE_OK);
        steps++;
    } while (table.has_backlog);
    return steps;
}

static void drain_all(const char *reason) {
    OWN_INSTANCES_EACH (each, &table) {
        own_table_drain(&table, each, reason);
    }
}

TEST_WITH(steps_publish_the_same_drain_as_one_commit, start_with_room, stop) {
    put_all_records("web");
    assert_int_equal(commit_in_steps(), 1); /* new rows do not wait */
    const uint32_t passing = table.records.state_digest;
    drain_all("");
    commit();
    const uint32_t draining = table.records.state_digest;
    drain_all(NULL);
    assert_int_equal(commit_in_steps(), MEMBER_RECORDS_MAX / OWN_STEP_MAX);
    assert_int_equal(table.records.state_digest, passing);

    drain_all("");
    assert_int_equal(own_table_commit_step(&table, &error), SERVICE_OK);
    assert_false(own_table_is_published(&table));
    commit();
    assert_int_equal(table.records.state_digest, draining);
    assert_true(own_table_is_published(&table));
}

TEST_WITH(an_abort_between_steps_revives_no_removed_instance, start_with_room, stop) {
    put_all_records("web");
    commit();
    OWN_INSTANCES_EACH (each, &table) {
        own_table_remove(&table, each);
    }
    assert_int_equal(own_table_commit_step(&table, &error), SERVICE_OK);
    assert_true(table.has_backlog);
    assert_true(table.records.by_key.count > 0);
    assert_null(own_table_look_up(&table, "i4000"));
    put("web:80 id=new");
    own_table_abort(&table);
    assert_string_equal(published(), "");
    assert_true(list_is_empty(&table.rows));
}

TEST_WITH(an_instance_can_return_before_its_step, start_with_room, stop) {
    put_all_records("web");
    commit();
    OWN_INSTANCES_EACH (each, &table) {
        own_table_remove(&table, each);
    }
    assert_int_equal(own_table_commit_step(&table, &error), SERVICE_OK);
    put("web:5000 id=i4000");
    (void)commit_in_steps();
    assert_int_equal(table.records.by_key.count, 1);
    assert_non_null(own_table_look_up(&table, "i4000")->written);
    assert_true(own_table_is_published(&table));
}

TABLE_TEST(the_digest_of_a_registration_may_use_the_room_for_maintenance) {
    char pad[901] = "";
    struct definition definition = {.is_resumed = true};
    memset(pad, 'p', sizeof pad - 1);
    assert_int_equal(selkie_node_set_tag(table.node, "pad", pad), 0);
    assert_true(instance_spec_read(&definition.spec, "web:80 id=a", &error));
    assert_int_equal(own_table_put(&table, &(struct own_request){.definition = &definition}, &error), SERVICE_OK);
    instance_spec_free(&definition.spec);
    commit();
    assert_string_equal(published(), "[a 80 passing]"); /* it also compares the digest */
}

/* An evicted row still has its checks and its stream, whose callbacks must not meet it. */
TEST(the_retry_of_an_election_commits_its_evictions_at_once) {
    struct agent *agent = &served.agent;
    struct own_table *own = &agent->services.table;
    served_init_with_store(&served, 0);
    unsigned count = 0;
    do {
        struct definition definition = {.spec.id.address.port = {0, 80}};
        snprintf(definition.spec.id.service, sizeof definition.spec.id.service, "web-%040u", count++);
        assert_int_equal(own_table_put(own, &(struct own_request){.definition = &definition}, &error), SERVICE_OK);
    } while (services_commit(&agent->services, &error) == SERVICE_OK);
    const struct instance_id newest = *own_id(CONTAINER_OF(own->rows.last, struct own_instance, link));
    assert_non_null(own_table_find(own, &newest));

    /* The timer of the elections finds three that the node has refused, and the next commit is not due for long. */
    elections_use_settings(&agent->elections, &agent->options);
    agent->options.elections.count = 3;
    for (unsigned i = 0; i < 3; i++) {
        snprintf(agent->options.elections.items[i].name, ELECTION_NAME_SIZE, "e%060u", i);
        agent->options.elections.items[i].quorum = 1;
    }
    error_set(&agent->elections.join_error, "no room");
    agent->services.results_due_ms = uv_now(&agent->loop) + 3600000;
    (void)uv_run(&agent->loop, UV_RUN_NOWAIT);
    assert_null(own_table_find(own, &newest));
    assert_true(list_is_empty(&own->changed));
    served_free(&served);
}
