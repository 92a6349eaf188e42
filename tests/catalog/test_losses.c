/* How the losses of a service are counted. network/long_losses.py has restarts of real agents. */
#include "agent/discovery/lost.h"
#include "agent/runtime/loss_causes.h"
#include "reader.h"
#include "selkie/private/kv.h"

enum { SURVIVOR = 1, FIRST, SECOND, SPARE, PROGRAM, FIRST_PORT = 40000 };

static struct lost_instances lost;
static bool has_own_instance;

static void follow_change(void *context, const struct catalog_change *change) {
    lost_follow_change(context, change);
}

static void follow_entry(void *context, const struct selkie_kv_entry *entry) {
    (void)context;
    catalog_follow_entry(catalog, entry);
    lost_follow_entry(&lost, entry);
}

static void on_host(struct member *member, struct selkie_host *host) {
    if (member == &network.members[READER]) {
        host->kv_changed = follow_entry;
    }
}

static void review(void) {
    lost_review(&lost);
}

static bool has_endpoint(void *, const struct instance_id *) {
    return has_own_instance;
}

static bool is_of_client(void *, const struct instance_id *) {
    return false;
}

static void start_counting_reader(void) {
    static struct catalog_observer observer;
    lost_free(&lost);
    lost = (struct lost_instances){};
    start_reader(NULL);
    lost = (struct lost_instances){
        .node = node_of(READER), .catalog = catalog, .has_endpoint = has_endpoint, .is_of_client = is_of_client};
    observer = (struct catalog_observer){.changed = follow_change, .context = &lost};
    catalog_observe(catalog, &observer);
}

/* The survivor, the first and the second member each have web:80. */
static int set_up_site(void **) {
    set_up_network();
    network.on_host = on_host;
    after_tick = review;
    has_own_instance = true;
    start_counting_reader();
    for (unsigned member = SURVIVOR; member <= SPARE; member++) {
        start_numbered(member);
    }
    run_ms(20000);
    for (unsigned member = SURVIVOR; member <= SECOND; member++) {
        OFFER(member, "web");
    }
    return 0;
}

static int tear_down_site(void **state) {
    lost_free(&lost);
    return tear_down(state);
}

#define SITE_TEST(name) TEST_WITH(name, set_up_site, tear_down_site)

/* `members` has the name of each loss's member and a space, the latest first. */
static void expect_losses(const char *members) {
    char names[100] = "";
    json_t *list = lost_list(&lost, &(struct service_filter){}), *loss;
    size_t i;
    json_array_foreach(list, i, loss) {
        snprintf(names + strlen(names), sizeof names - strlen(names), "%s ", json_text_of(loss, "member"));
        assert_null(json_object_get(loss, "endpoints"));
    }
    json_decref(list);
    assert_string_equal(names, members);
}

static struct selkie_node_instance web_at(uint16_t port) {
    struct selkie_node_instance instance = {.struct_size = sizeof instance, .service = "web"};
    selkie_inet_set_port(&instance.address, port);
    return instance;
}

static void add_server(unsigned member, uint16_t port) {
    const struct selkie_node_instance instance = web_at(port);
    assert_int_equal(selkie_node_set_instance(node_of(member), &instance), 0);
    run_ms(3000);
}

static void remove_server(unsigned member, uint16_t port) {
    const struct selkie_node_instance instance = web_at(port);
    assert_int_equal(selkie_node_remove_instance(node_of(member), "web", &instance.address), 0);
    run_ms(3000);
}

static void restart(unsigned member) {
    start_numbered(member);
    add_server(member, 80);
    RUN_UNTIL(!member_at(member)->is_failed && member_at(member)->instances.count == 1, 20)
}

SITE_TEST(a_survivor_that_restarts_on_another_port_ends_no_loss) {
    crash(FIRST);
    remove_server(SURVIVOR, 80);
    expect_losses("m2 "); /* the service lacks two, but has lost only one */
    add_server(SURVIVOR, 81);
    expect_losses("m2 ");
}

SITE_TEST(each_replacement_hides_the_oldest_loss_and_the_last_ends_all) {
    crash(FIRST);
    crash(SECOND);
    expect_losses("m3 m2 ");
    add_server(SPARE, 80);
    expect_losses("m3 ");
    add_server(SPARE, 81);
    remove_server(SPARE, 80); /* a later scale-in revives nothing */
    expect_losses("");
}

SITE_TEST(the_number_of_a_loss_outlasts_the_return_of_its_instance) {
    crash(FIRST);  /* notes three endpoints */
    crash(SECOND); /* notes two */
    restart(FIRST);
    expect_losses("m3 ");
    crash(FIRST); /* notes two, in place of its first loss */
    restart(FIRST);
    expect_losses("m3 ");
}

SITE_TEST(a_member_that_was_only_paused_hides_no_crash_of_that_time) {
    network.members[FIRST].paused_until = UINT64_MAX;
    RUN_UNTIL(member_at(FIRST)->is_failed, 20)
    crash(SECOND);
    network.members[FIRST].paused_until = 0;
    RUN_UNTIL(!member_at(FIRST)->is_failed, 60)
    run_ms(3000);
    expect_losses("m3 ");
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(node_of(member), SELKIE_S(1)), 0);
    run_ms(3000);
    network_crash(&network, member);
}

SITE_TEST(a_member_that_returns_from_a_rolling_restart_hides_no_crash_of_that_time) {
    leave(FIRST);
    crash(SECOND);
    for (unsigned round = 0; round < 2; round++) {
        restart(FIRST);
        expect_losses("m3 ");
        leave(FIRST);
    }
    restart(FIRST);
    add_server(SPARE, 80); /* its later restarts have raised nothing */
    expect_losses("");
}

SITE_TEST(a_member_that_has_left_for_good_needs_no_replacement) {
    leave(FIRST);
    crash(SECOND);
    add_server(SPARE, 80);
    expect_losses("");
}

SITE_TEST(a_drained_instance_of_a_failed_member_needs_no_replacement) {
    add_server(FIRST, 81);
    const struct selkie_inet drained = web_at(81).address;
    assert_int_equal(selkie_node_drain_instance(node_of(FIRST), "web", &drained, true), 0);
    run_ms(3000);
    crash(FIRST);
    expect_losses("m2 ");
    add_server(SPARE, 80);
    expect_losses("");
}

/* Each run has a port of its own, as with a free port. */
static void start_program(uint16_t run) {
    network.options.runs_jobs = false;
    selkie_inet_set_port(&network.members[PROGRAM].address, FIRST_PORT + run);
    network.options.name = NULL;
    network_date(&network, PROGRAM);
    network_start(&network, PROGRAM, "10.0.0.2:7946");
    add_server(PROGRAM, 80);
    RUN_UNTIL(member_at(PROGRAM) != NULL && member_at(PROGRAM)->instances.count == 1, 20)
}

SITE_TEST(a_program_that_is_back_before_its_crash_is_detected_is_neither_lost_nor_a_replacement) {
    start_program(0);
    crash(FIRST);
    network_crash(&network, PROGRAM);
    start_program(1);
    run_ms(30000);
    expect_losses("m2 ");
}

/* ---- Losses in the store ---- */

#define OWN_KEY "selkie/lost/web/10.0.0.1:7946/web:80"
#define SECONDS_KEY "selkie/lost/web/10.0.0.4:7946/web:80"

static const char *value_of(const char *key) {
    struct selkie_kv_entry entry;
    return selkie_node_kv_get(node_of(SPARE), key, &entry) ? entry.value : NULL;
}

static void announce_own_loss(void) {
    lost_announce(&lost, &(struct instance_id){.service = "web", .address = web_at(80).address}, "command-failed");
    has_own_instance = false;
    run_ms(1000); /* its removal is not published yet */
    remove_server(READER, 80);
}

/* `more_fields` is empty for an agent of version 0.15. */
static void announce_loss_of_second(const char *more_fields) {
    char text[300];
    snprintf(text, sizeof text,
             "{\"name\":\"web\",\"id\":\"web:80\",\"state\":\"lost\",\"member\":\"m3\",\"member_address\":"
             "\"10.0.0.4:7946\",\"cause\":\"ttl-expired\",\"since\":\"\"%s}",
             more_fields);
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = SECONDS_KEY,
                                          .value = text,
                                          .value_size = strlen(text),
                                          .ttl_us = SELKIE_S(UINT64_C(86400))};
    assert_int_equal(selkie_node_kv_set_reserved(node_of(SECOND), &entry), 0);
    run_ms(1000); /* the store is faster than gossip */
    remove_server(SECOND, 80);
}

SITE_TEST(a_listed_loss_has_only_the_known_fields_of_its_entry) {
    announce_loss_of_second(",\"endpoints\":3,\"weight\":{},\"checks\":1");
    expect_losses("m3 ");
    json_auto_t *list = lost_list(&lost, &(struct service_filter){});
    assert_null(json_object_get(json_array_get(list, 0), "weight"));
    assert_null(json_object_get(json_array_get(list, 0), "checks"));
}

/* Returns the cause that the second member's loss gives to a removal of that age. */
static const char *explain_removal(uint64_t age_us) {
    static struct history history;
    char time[LOG_TIME_SIZE];
    memset(&history, 0, sizeof history);
    history_init(&history);
    const struct selkie_node_member member = catalog_describe_member(member_at(SECOND));
    struct event_instance instance = {.data = web_at(80)};
    instance.data.tags = "";
    const struct agent_event event = agent_event_from_service(&member, &instance, true);
    (void)history_add_event(&history, log_time_ago(time, age_us), &event);
    loss_cause_amend_history(&lost, &history, SECONDS_KEY);
    struct history_position position = history_end(&history);
    return history_previous(&history, &position)->event.loss_cause;
}

SITE_TEST(a_loss_does_not_explain_a_removal_from_before_it) {
    announce_loss_of_second(",\"endpoints\":3"); /* which takes 4 s */
    assert_non_null(explain_removal(SELKIE_S(1)));
    assert_null(explain_removal(SELKIE_S(10)));
}

SITE_TEST(an_agent_deletes_its_entry_when_another_member_replaces_the_instance) {
    add_server(READER, 80);
    announce_own_loss();
    assert_non_null(strstr(value_of(OWN_KEY), "\"endpoints\":4"));
    expect_losses("reader ");
    add_server(SPARE, 80);
    assert_null(value_of(OWN_KEY));
}

SITE_TEST(an_entry_is_closed_while_other_losses_need_its_number) {
    add_server(READER, 80);
    announce_own_loss();
    announce_loss_of_second(",\"endpoints\":3");
    has_own_instance = true;
    add_server(READER, 80);
    assert_string_equal(value_of(OWN_KEY), "{\"replaced_by\":\"\",\"endpoints\":4}");
    assert_int_equal(lost_forget_own(&lost, &(struct instance_id){.service = "web"}, false), 0); /* a stop script */
    expect_losses("m3 ");
}

/* Only the reader's instances remain, so it is the first agent of the service. */
static void leave_the_service_to_the_reader(void) {
    remove_server(SURVIVOR, 80);
    remove_server(FIRST, 80);
    add_server(READER, 80);
}

SITE_TEST(a_replacement_deletes_an_entry_of_version_0_15) {
    leave_the_service_to_the_reader();
    announce_loss_of_second("");
    expect_losses("m3 ");
    add_server(READER, 81);
    assert_null(value_of(SECONDS_KEY));
}

SITE_TEST(an_entry_is_left_to_its_writer_while_that_is_live) {
    leave_the_service_to_the_reader();
    announce_loss_of_second(",\"endpoints\":2");
    add_server(READER, 81);
    expect_losses("");
    assert_non_null(value_of(SECONDS_KEY));
    crash(SECOND);
    run_ms(3000);
    assert_null(value_of(SECONDS_KEY));
}

/* ---- Restarts of the reader ---- */

static void stop_reader(void) {
    run_ms(15000); /* until the snapshot is written */
    network_crash(&network, READER);
    catalog_free(catalog);
}

static void restart_reader(void) {
    network_run(&network, SELKIE_S(20));
    start_counting_reader();
    run_ms(40000);
}

SITE_TEST(a_member_that_fails_while_the_reader_is_down_loses_its_instances) {
    stop_reader();
    network_crash(&network, FIRST);
    restart_reader();
    expect_losses("m2 ");
    add_server(SPARE, 80);
    expect_losses("");
}

SITE_TEST(the_loss_does_not_wait_if_gossip_says_that_the_member_has_failed) {
    stop_reader();
    network_crash(&network, FIRST);
    start_counting_reader();
    RUN_UNTIL(catalog_find_row(catalog, &network.members[FIRST].address).standing == SELKIE_STANDING_FAILED, 20)
    expect_losses("m2 ");
}

SITE_TEST(a_restart_revives_no_loss_of_a_member_that_had_failed_before) {
    crash(FIRST);
    add_server(SPARE, 80);
    stop_reader();
    restart_reader();
    assert_true(member_at(FIRST)->is_failed);
    expect_losses("");
}

SITE_TEST(a_member_that_was_drained_while_the_reader_was_down_loses_nothing) {
    stop_reader();
    assert_int_equal(selkie_node_set_maintenance(node_of(FIRST), "retired"), 0);
    network_run(&network, SELKIE_S(3));
    network_crash(&network, FIRST);
    restart_reader();
    assert_true(member_at(FIRST)->is_failed);
    expect_losses("");
}
