/* Only the silence of a third machine makes a failed member doubtful, and time alone does not end a cut. */
#include "reader.h"
#include "selkie/private/agent.h"

enum { WEB = 7, OTHER = 6, PROGRAM = 5, DEFAULT_KEEP_S = 900 };

static bool is_web_kept(void) {
    assert_true(member_at(WEB)->is_failed);
    return catalog_is_kept(catalog, service("web")->instances.items[0]);
}

/* The program shares the machine of the agent `beside`. */
static void start_program(unsigned program, unsigned beside) {
    network.members[program].address = network.members[beside].address;
    selkie_inet_set_port(&network.members[program].address, 20000);
    network.options.name = "program";
    network.options.runs_jobs = false;
    network_start(&network, program, "10.0.0.2:7946");
    network.options.runs_jobs = true;
}

static void start_site_with_program(unsigned program, unsigned beside, unsigned keep_s) {
    set_up_network();
    start_reader_keeping(nullptr, keep_s);
    network.members[PROGRAM].address = network.members[program].address; /* which may be that of the seed */
    for (unsigned i = READER + 1; i < MEMBERS; i++) {
        if (i != program) {
            start_numbered(i);
        }
    }
    start_program(program, beside);
    run_ms(20000);
    assert_true(member_at(program) != nullptr && !member_at(program)->is_agent);
    OFFER(WEB, "web");
}

static void start_site(unsigned beside, unsigned keep_s) {
    start_site_with_program(PROGRAM, beside, keep_s);
}

#define SITE_TEST(name) TEST_WITH(name, nullptr, tear_down)

SITE_TEST(a_machine_that_is_back_is_no_sign_of_a_cut) {
    start_site(WEB, KEEP_S);
    crash(OTHER);
    start_numbered(OTHER);
    RUN_UNTIL(!member_at(OTHER)->is_failed, 5)
    crash(WEB);
    assert_false(is_web_kept());
}

SITE_TEST(a_machine_that_is_back_without_its_program_ends_the_doubt) {
    start_site(OTHER, KEEP_S);
    network_crash(&network, PROGRAM);
    crash(OTHER);
    crash(WEB);
    assert_true(is_web_kept() && member_at(PROGRAM)->is_failed);
    start_numbered(OTHER);
    RUN_UNTIL(!is_web_kept(), 15)
}

SITE_TEST(a_program_that_fails_beside_its_agent_is_no_sign_of_a_cut) {
    start_site(OTHER, KEEP_S);
    crash(PROGRAM);
    crash(WEB);
    assert_false(is_web_kept());
}

/* A wrong key or a broken upgrade stops only the agents, and the servers go on working. */
SITE_TEST(an_agent_that_fails_beside_its_program_is_a_sign_of_a_cut) {
    start_site(OTHER, KEEP_S);
    crash(OTHER);
    crash(WEB);
    run_ms(30000);
    assert_true(is_web_kept());
}

SITE_TEST(a_false_suspicion_brings_no_crashed_member_back) {
    start_site(WEB, KEEP_S);
    crash(WEB);
    run_ms(3000);
    hear_of_suspicion(OTHER);
    for (unsigned ms = 0; ms < 5000; ms += STEP_MS) {
        run_ms(STEP_MS);
        assert_false(is_web_kept());
    }
}

/* Returns at the end of the limit. */
static void stay_in_cut(unsigned first_behind, unsigned keep_s) {
    network.partition = first_behind;
    RUN_UNTIL(member_at(WEB)->is_failed, 60)
    run_ms((keep_s - 1) * 1000);
    assert_true(is_web_kept());
    run_ms(15000);
}

SITE_TEST(an_agent_that_nobody_answers_keeps_the_others_beyond_the_limit) {
    start_site(WEB, DEFAULT_KEEP_S);
    stay_in_cut(READER + 1, DEFAULT_KEEP_S);
    run_ms(120000);
    assert_true(is_web_kept());
    assert_int_equal(view->readiness, CATALOG_READY);

    network_crash(&network, WEB);
    network_crash(&network, OTHER);
    network.partition = 0;
    RUN_UNTIL(!is_web_kept(), 120)
}

static void restart_reader(unsigned awaited, unsigned after_s) {
    char *saved = catalog_save(catalog);
    network_crash(&network, READER);
    catalog_free(catalog);
    network_run(&network, SELKIE_S(after_s));
    start_reader_keeping(saved, DEFAULT_KEEP_S);
    free(saved);
    RUN_UNTIL(member_at(awaited) != nullptr, 150)
    run_ms(30000);
}

SITE_TEST(a_restart_beyond_the_limit_does_not_end_the_cut) {
    start_site(WEB, DEFAULT_KEEP_S);
    stay_in_cut(READER + 1, DEFAULT_KEEP_S);
    restart_reader(WEB, 0);
    assert_true(is_web_kept());
}

/* The program has run through the whole cut, and answers that the members behind it have failed long ago. */
/* Rules: P33.14 */
SITE_TEST(a_restart_beside_a_program_does_not_end_the_cut) {
    start_site_with_program(READER + 1, READER, DEFAULT_KEEP_S);
    run_ms(30000); /* until the snapshot has the instance */
    network.partition = READER + 2;
    restart_reader(WEB, DEFAULT_KEEP_S + 120);
    assert_true(is_web_kept());
}

/* The program tells the restarted agent of a suspicion, which may be as old as the failure of the other machine. */
SITE_TEST(a_restart_does_not_end_a_doubt_that_rests_on_a_suspicion) {
    enum { LOCAL = READER + 1, ONE, ANOTHER, COUNT };
    set_up_network_of(COUNT);
    start_reader_keeping(nullptr, DEFAULT_KEEP_S);
    network.members[ONE].address = network.members[LOCAL].address; /* of the seed */
    start_numbered(ONE);
    start_numbered(ANOTHER);
    start_program(LOCAL, READER);
    run_ms(30000);
    network_crash(&network, ONE);
    RUN_UNTIL(member_at(ONE)->is_suspect, 20)
    network.partition = ONE;
    RUN_UNTIL(member_at(ONE)->may_be_partitioned && member_at(ANOTHER)->is_suspect, 60)

    /* A pause makes the suspicion outlast the 30 s in which two failures belong together. */
    network.members[READER].paused_until = network.members[LOCAL].paused_until = network.now + SELKIE_S(60);
    run_ms(60100);
    assert_true(member_at(ANOTHER)->is_suspect);
    restart_reader(ONE, 0);
    assert_true(member_at(ONE)->may_be_partitioned);
}

SITE_TEST(the_limit_ends_the_doubt_of_an_agent_that_gets_answers) {
    start_site(WEB, DEFAULT_KEEP_S);
    stay_in_cut(PROGRAM, DEFAULT_KEEP_S);
    assert_false(is_web_kept());
}

SITE_TEST(a_short_limit_has_no_exception) {
    start_site(WEB, KEEP_S);
    stay_in_cut(READER + 1, KEEP_S);
    assert_false(is_web_kept());
}

SITE_TEST(a_disposable_member_has_no_exception) {
    start_site(WEB, DEFAULT_KEEP_S);
    assert_int_equal(selkie_node_set_forget_after(node_of(WEB), SELKIE_S(60)), 0);
    run_ms(3000);
    stay_in_cut(READER + 1, DEFAULT_KEEP_S);
    assert_false(is_web_kept());
}

SITE_TEST(a_disposable_member_stays_a_sign_of_the_cut_across_a_restart) {
    enum { DISPOSABLE = READER + 1, LASTING, COUNT };
    set_up_network_of(COUNT);
    start_reader_keeping(nullptr, DEFAULT_KEEP_S);
    start_numbered(DISPOSABLE);
    start_numbered(LASTING);
    assert_int_equal(selkie_node_set_forget_after(node_of(DISPOSABLE), SELKIE_S(60)), 0);
    run_ms(30000);
    network.partition = READER + 1;
    run_ms(100);
    hear_of_suspicion(LASTING); /* so that it fails first */
    RUN_UNTIL(member_at(LASTING)->may_be_partitioned && member_at(DISPOSABLE)->is_suspect, 60)
    network.members[READER].paused_until = network.now + SELKIE_S(60); /* so the two failures are far apart */
    run_ms((DEFAULT_KEEP_S + 180) * 1000);
    assert_true(member_at(LASTING)->may_be_partitioned && !member_at(DISPOSABLE)->may_be_partitioned);
    restart_reader(LASTING, 0);
    assert_true(member_at(LASTING)->may_be_partitioned && !member_at(DISPOSABLE)->may_be_partitioned);
}

SITE_TEST(a_pair_keeps_nothing_although_the_peer_has_a_program) {
    start_site(WEB, KEEP_S);
    for (unsigned i = READER + 1; i < WEB; i++) {
        if (i != PROGRAM) {
            assert_int_equal(selkie_node_leave(node_of(i), SELKIE_S(1)), 0);
        }
    }
    run_ms(20000);
    network.partition = READER + 1;
    RUN_UNTIL(member_at(WEB)->is_failed, 60)
    for (unsigned ms = 0; ms < 30000; ms += STEP_MS) {
        assert_false(is_web_kept());
        run_ms(STEP_MS);
    }
}
