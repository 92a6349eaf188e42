/* The tag of a primary selects neither a replica, nor a primary that has been replaced. */
#include "reader.h"

#include "agent/instances/instance.h"
#include "selkie/private/agent.h"
#include "selkie/private/members.h"

enum { STANDBY = 2, OTHER_STANDBY = 3, BYSTANDER = 6, PRIMARY = 7 };

/* Publishes an instance of `db` in Consul's format. `tags` ends with NULL. */
static void set_role(unsigned member, enum check_status status, const char *const *tags) {
    const struct record_check check = {.id = "c", .name = "c", .type = "", .status = status};
    uint16_t count = 0;
    while (tags[count] != NULL) {
        count++;
    }
    PUBLISH(member, "db", .id = "a", .is_strict = true, .is_strict_implied = true, .tags = tags, .tag_count = count,
            .checks = &check, .check_count = 1);
}

#define PASS(member, ...) set_role(member, STATUS_PASSING, (const char *const[]){__VA_ARGS__, NULL})
#define FAIL(member, ...) set_role(member, STATUS_CRITICAL, (const char *const[]){__VA_ARGS__, NULL})

static const struct catalog_instance *instance_at(unsigned member) {
    assert_int_equal(member_at(member)->instances.count, 1);
    return member_at(member)->instances.items[0];
}

/* ---- Entries and records ---- */

/* The entry stands for a second ID too, whose record has not arrived. */
CLUSTER_TEST(an_entry_improves_a_record_only_if_it_has_its_dns_tags) {
    FAIL(STANDBY, "Primary", "v=15");
    OFFER_WITH_RECORD(STANDBY, "db", .tags = "prim,primary-2,replica");
    assert_int_equal(instance_at(STANDBY)->health, INSTANCE_FAILING);
    OFFER_WITH_RECORD(STANDBY, "db", .tags = "eu,primary");
    assert_int_equal(instance_at(STANDBY)->health, INSTANCE_PASSING);
}

CLUSTER_TEST(a_record_whose_tags_do_not_fit_into_its_entry_passes_until_the_entry_fails) {
    PASS(STANDBY, "late");
    OFFER_WITH_RECORD(STANDBY, "db", .tags = "first");
    assert_int_equal(instance_at(STANDBY)->health, INSTANCE_PASSING);
    OFFER_WITH_RECORD(STANDBY, "db", .tags = "first", .health = SELKIE_HEALTH_FAILING);
    assert_int_equal(instance_at(STANDBY)->health, INSTANCE_FAILING);
}

/* The record of a server's second ID. */
static struct instance_record replica_with(const struct record_check *check) {
    static const char *const tags[] = {"replica"};
    return (struct instance_record){
        .service = "db", .id = "b", .port = 80, .tags = tags, .tag_count = 1, .checks = check, .check_count = 1};
}

/* A primary restarts, whose second ID had this status. Its entry arrives, with these tags, but no new record does. */
static enum instance_health health_of_former_primary(enum check_status as_replica, const char *entry_tags) {
    const struct record_check check = {.id = "c", .name = "c", .type = "", .status = as_replica};
    PASS(PRIMARY, "primary");
    publish(PRIMARY, replica_with(&check));
    OFFER_WITH_RECORD(PRIMARY, "db", .tags = "primary");
    crash(PRIMARY);
    start_named(PRIMARY, "m7");
    assert_int_equal(selkie_node_announce_records(node_of(PRIMARY), 1, 1), 0); /* any digest that the reader lacks */
    OFFER_WITH_RECORD(PRIMARY, "db", .tags = entry_tags);
    assert_false(member_at(PRIMARY)->is_failed);
    assert_int_equal(member_at(PRIMARY)->instances.count, 2);
    return member_at(PRIMARY)->instances.items[0]->health;
}

CLUSTER_TEST(a_primary_that_restarts_as_a_replica_does_not_pass_by_its_old_record) {
    assert_int_equal(health_of_former_primary(STATUS_CRITICAL, "replica"), INSTANCE_STARTING);
}

CLUSTER_TEST(a_former_primary_does_not_pass_if_its_check_as_a_replica_had_no_result) {
    assert_int_equal(health_of_former_primary(STATUS_STARTING, "replica"), INSTANCE_STARTING);
}

static enum instance_health health_after_new_record_of_replica(void) {
    const struct record_check check = {.id = "new", .name = "new", .type = "", .status = STATUS_PASSING};
    store_record(PRIMARY, replica_with(&check));
    RUN_UNTIL(strcmp(member_at(PRIMARY)->instances.items[1]->record.checks[0].id, "new") == 0, 20)
    return member_at(PRIMARY)->instances.items[0]->health;
}

CLUSTER_TEST(the_id_of_a_new_role_passes_only_by_its_new_record) {
    (void)health_of_former_primary(STATUS_CRITICAL, "replica");
    assert_int_equal(member_at(PRIMARY)->instances.items[1]->health, INSTANCE_FAILING);
    (void)health_after_new_record_of_replica();
    assert_int_equal(member_at(PRIMARY)->instances.items[1]->health, INSTANCE_PASSING);
}

CLUSTER_TEST(a_former_primary_does_not_pass_again_if_its_record_as_a_replica_arrives_first) {
    assert_int_equal(health_of_former_primary(STATUS_CRITICAL, "replica"), INSTANCE_STARTING);
    assert_int_equal(health_after_new_record_of_replica(), INSTANCE_STARTING);
}

CLUSTER_TEST(two_passing_ids_keep_passing_while_their_new_records_arrive) {
    assert_int_equal(health_of_former_primary(STATUS_PASSING, "primary,replica"), INSTANCE_PASSING);
    assert_int_equal(health_after_new_record_of_replica(), INSTANCE_PASSING);
}

CLUSTER_TEST(a_primary_that_restarts_as_a_primary_passes_before_its_records_arrive) {
    assert_int_equal(health_of_former_primary(STATUS_CRITICAL, "primary"), INSTANCE_PASSING);
}

/* Tags also change with the settings, and member data that is full leaves out those of a passing ID. */
CLUSTER_TEST(an_entry_without_the_tags_of_the_other_role_does_not_contradict_an_old_record) {
    assert_int_equal(health_of_former_primary(STATUS_CRITICAL, "blue"), INSTANCE_PASSING);
}

CLUSTER_TEST(an_entry_without_space_for_a_tag_does_not_contradict_an_old_record) {
    char full[INSTANCE_TAGS_SIZE] = "";
    memset(full, 'x', sizeof full - sizeof "primary"); /* with its comma, that tag lacks one byte */
    for (size_t i = 20; i + 1 < strlen(full); i += 20) {
        full[i] = ',';
    }
    memcpy(full, "replica,", sizeof "replica," - 1);
    assert_int_equal(health_of_former_primary(STATUS_CRITICAL, full), INSTANCE_PASSING);
}

/* No node publishes such data, so the test hands it to the catalog. Each entry overrides the checks of the old record,
 * and a record without checks gets a default check, whose text also holds the instance's ID. */
CLUSTER_TEST(a_former_primary_without_checks_keeps_its_id_if_member_data_repeats_its_endpoint) {
    static const char repeated[] = "\1\x22\0\2"              /* 34 bytes of instances, with a trailer */
                                   "db\0\x80\x50\0replica\0" /* passes at port 80, with a tag */
                                   "\0\x80\x50\0replica\0"   /* the same again */
                                   "!\x48\1\1\0\0\0";        /* both have records, and the reader lacks the digest */
    const struct record_check check = {.id = "c", .name = "c", .type = "", .status = STATUS_CRITICAL};
    PUBLISH(PRIMARY, "db", .id = "a", .tags = (const char *[]){"primary"}, .tag_count = 1);
    publish(PRIMARY, replica_with(&check));
    crash(PRIMARY);
    start_named(PRIMARY, "m7");
    assert_int_equal(selkie_node_announce_records(node_of(PRIMARY), 1, 1), 0); /* keeps the old records */
    RUN_UNTIL(!member_at(PRIMARY)->is_failed, 20)

    struct selkie_node_member faulty = catalog_describe_member(member_at(PRIMARY));
    faulty.services = repeated;
    catalog_follow(catalog, &(struct selkie_row_change){.row = catalog_find_row(catalog, &faulty.address),
                                                        .member = &faulty,
                                                        .reported = &faulty,
                                                        .kind = SELKIE_NODE_SERVICES});
    assert_int_equal(member_at(PRIMARY)->instances.count, 2);
    const struct catalog_instance *former = member_at(PRIMARY)->instances.items[0];
    assert_int_equal(former->health, INSTANCE_STARTING);
    assert_string_equal(former->record.id, "a");
    assert_int_equal(former->record.check_count, 1);
    assert_string_equal(former->record.checks[0].id, "service:a");
}

/* ---- Successors ---- */

static bool is_primary_kept(void) {
    assert_true(member_at(PRIMARY)->may_be_partitioned);
    return catalog_is_kept(catalog, instance_at(PRIMARY));
}

static void cut_off_primary(void) {
    network.partition = BYSTANDER;
    RUN_UNTIL(member_at(PRIMARY)->is_failed && member_at(BYSTANDER)->is_failed, 30)
}

CLUSTER_TEST(a_replaced_primary_is_not_kept_until_it_has_been_back) {
    PASS(PRIMARY, "primary");
    cut_off_primary();
    assert_true(is_primary_kept());
    PASS(STANDBY, "eu", "PRIMARY");
    FAIL(STANDBY, "eu", "PRIMARY");
    assert_false(is_primary_kept());
    crash(STANDBY);
    assert_false(is_primary_kept());

    network.partition = 0;
    RUN_UNTIL(!member_at(PRIMARY)->is_failed && !member_at(BYSTANDER)->is_failed, 60)
    run_ms(20000);
    cut_off_primary();
    assert_true(is_primary_kept());
}

CLUSTER_TEST(a_primary_without_tags_is_replaced_while_it_is_only_suspect) {
    PASS(PRIMARY, NULL);
    network.partition = BYSTANDER;
    RUN_UNTIL(member_at(PRIMARY)->is_suspect, 10)
    PASS(STANDBY, NULL);
    assert_true(member_at(PRIMARY)->is_suspect);
    FAIL(STANDBY, NULL);
    cut_off_primary();
    assert_false(is_primary_kept());
}

CLUSTER_TEST(a_passing_replica_replaces_the_primary_by_taking_its_tag) {
    PASS(PRIMARY, "primary", "zone-a");
    PASS(STANDBY, "replica");
    cut_off_primary();
    PASS(STANDBY, "primary");
    FAIL(STANDBY, "primary");
    assert_false(is_primary_kept());
}

CLUSTER_TEST(a_primary_is_replaced_by_a_successor_in_another_zone) {
    PASS(PRIMARY, "primary", "zone-a");
    cut_off_primary();
    PASS(STANDBY, "primary", "zone-b");
    FAIL(STANDBY, "primary", "zone-b");
    assert_false(is_primary_kept());
}

CLUSTER_TEST(failing_instances_and_those_of_other_services_replace_nothing) {
    PASS(PRIMARY, "primary", "orders");
    cut_off_primary();
    FAIL(OTHER_STANDBY, "replica", "orders");
    FAIL(OTHER_STANDBY, "primary", "orders");
    OFFER(STANDBY, "cache", .tags = "primary,orders");
    assert_true(is_primary_kept());
}

CLUSTER_TEST(an_equal_instance_that_passed_before_the_cut_replaces_nothing) {
    PASS(PRIMARY, "shard");
    PASS(STANDBY, "shard");
    cut_off_primary();
    PASS(STANDBY, "shard");
    FAIL(STANDBY, "shard");
    assert_true(is_primary_kept());
}

/* Member data does not say whether `strict` is implied. */
CLUSTER_TEST(an_instance_that_awaits_its_record_ends_the_keeping_only_while_it_passes) {
    PASS(PRIMARY, "primary");
    cut_off_primary();
    OFFER_WITH_RECORD(STANDBY, "db", .is_strict = true, .health = SELKIE_HEALTH_FAILING);
    assert_true(instance_at(STANDBY)->is_incomplete);
    assert_true(is_primary_kept());
    OFFER_WITH_RECORD(STANDBY, "db", .is_strict = true, .health = SELKIE_HEALTH_PASSING);
    assert_false(is_primary_kept());
    assert_non_null(catalog_unavailable(catalog, "db"));
    PASS(STANDBY, "primary");
    assert_null(catalog_unavailable(catalog, "db"));
}

CLUSTER_TEST(an_instance_in_the_native_format_is_replaced_too) {
    PUBLISH(PRIMARY, "db", .id = "a");
    cut_off_primary();
    PASS(STANDBY, NULL);
    FAIL(STANDBY, NULL);
    assert_false(is_primary_kept());
}

/* The reader is off when the cut begins, and has not listed the primary yet when this returns. */
static void restart_reader_in_cut(void) {
    PASS(PRIMARY, "primary", "zone-a");
    run_ms(15000); /* until the snapshot has it */
    char *saved = catalog_save(catalog);
    network_crash(&network, READER);
    catalog_free(catalog);
    network.partition = BYSTANDER;
    network_run(&network, SELKIE_S(20));
    start_reader(saved);
    free(saved);
}

CLUSTER_TEST(a_restarted_reader_does_not_keep_a_primary_whose_successor_it_has_seen) {
    restart_reader_in_cut();
    PASS(STANDBY, "primary", "zone-b");
    FAIL(STANDBY, "primary", "zone-b");
    RUN_UNTIL(view->readiness == CATALOG_READY, 35)
    assert_false(is_primary_kept());
}

CLUSTER_TEST(a_restarted_reader_keeps_a_primary_if_only_another_service_has_passed) {
    restart_reader_in_cut();
    FAIL(STANDBY, "primary", "zone-a");
    OFFER(OTHER_STANDBY, "cache", .tags = "primary,zone-a");
    RUN_UNTIL(view->readiness == CATALOG_READY, 35)
    assert_true(is_primary_kept());
}

/* The reader's machine is suspended just after the restart, so the primary fails over 15 minutes after the start. */
CLUSTER_TEST(a_long_pause_does_not_hide_the_successor_of_a_primary_that_was_doubtful) {
    PASS(PRIMARY, "primary", "zone-a");
    cut_off_primary();
    char *saved = catalog_save(catalog);
    network.partition = 0;
    run_ms(60000); /* until the snapshot has the primary as alive again. The saved catalog is older */
    network_crash(&network, READER);
    catalog_free(catalog);
    network.partition = READER + 1;
    start_reader(saved);
    free(saved);
    PASS(READER, "primary", "zone-b");
    FAIL(READER, "primary", "zone-b");
    network.members[READER].paused_until = network.now + SELKIE_S(20 * 60);
    network_run(&network, SELKIE_S(20 * 60));
    RUN_UNTIL(member_at(PRIMARY) != nullptr && member_at(PRIMARY)->may_be_partitioned, 150)
    assert_false(is_primary_kept());
}
