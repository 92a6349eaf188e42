/* --check, as operators write it. */
#include "agent/checks/check_list.h"
#include "agent/checks/target.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void hosts_and_ports_are_parsed(void **state) {
    static const struct {
        const char *text;
        enum target_kind kind;
        const char *host;
        unsigned port;
        const char *path;
    } cases[] = {
        {"tcp:8080", TARGET_TCP, "localhost", 8080, ""},
        {"tcp://db-1:5432", TARGET_TCP, "db-1", 5432, ""},
        {"TCP:[::1]:80", TARGET_TCP, "::1", 80, ""},
        {"tcp:[fe80::1%eth0]:80", TARGET_TCP, "fe80::1%eth0", 80, ""},
        {"http://localhost:8080/health", TARGET_HTTP, "localhost", 8080, "/health"},
        {"HTTP://10.0.0.5", TARGET_HTTP, "10.0.0.5", 80, ""},
        {"http://a_b?x=/:1#top", TARGET_HTTP, "a_b", 80, "?x=/:1"},
        {"http://[2001:db8::5]/", TARGET_HTTP, "2001:db8::5", 80, "/"},
        {"http://[::1]:65535/a:b@c", TARGET_HTTP, "::1", 65535, "/a:b@c"},
    };
    struct target target;
    struct error error;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_true(target_read(&target, cases[i].text, &error));
        assert_int_equal(target.kind, cases[i].kind);
        assert_string_equal(target.host, cases[i].host);
        assert_int_equal(target.port, cases[i].port);
        assert_int_equal(target.path_length, strlen(cases[i].path));
        assert_memory_equal(target.path, cases[i].path, target.path_length);
    }
}

static void all_else_is_a_program(void **state) {
    static const char *const cases[] = {"curl -fsS localhost:8080/health", "./check", "tcpdump",
                                        "sh -c 'a=1; exit $a'"};
    struct target target;
    struct error error;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_true(target_read(&target, cases[i], &error));
        assert_int_equal(target.kind, TARGET_PROGRAM);
        assert_string_equal(target.program, cases[i]);
    }
}

static void mistakes_are_explained(void **state) {
    static char long_host[400] = "web=tcp:";
    const char *const cases[][2] = {
        {"web", "SERVICE=CHECK is expected"},
        {"=tcp:80", "SERVICE=CHECK is expected"},
        {"web=", "a program, tcp:PORT or http://HOST:PORT/PATH is expected"},
        {"web=  ", "a program, tcp:PORT"},
        {"web=8080", "did you mean tcp:8080?"},
        {"web=tcp:", "\"\" has no port"},
        {"web=tcp:db-1", "\"db-1\" has no port"},
        {"web=tcp:::1", "\"::1\" has no port"},
        {"web=tcp:0", "\"0\" is not a port"},
        {"web=tcp:65536", "\"65536\" is not a port"},
        {"web=tcp:db-1:5432x", "\"5432x\" is not a port"},
        {"web=tcp:99999999999999999999", "is not a port"},
        {"web=tcp::80", "\"\" is not a host"},
        {"web=tcp:a b:80", "unexpected text after \"a\""},
        {"web=tcp:[]:80", "\"[]\" is not a host"},
        {long_host, "at most 253 bytes"},
        {"web=https://localhost", "use a program, such as curl -fsS https://localhost"},
        {"web=http://", "\"\" is not a host"},
        {"web=http://:80/", "\"\" is not a host"},
        {"web=http://a:/", "\"\" is not a port"},
        {"web=http://a/b c", "%20 for a space"},
        {"web=http://a/\r\nHost:", "must be percent-encoded"},
        {"web=http://a/\xc3\xa4", "must be percent-encoded"},
        {"web=http://me:secret@a/", "credentials in the URL are not supported"},
    };
    static struct check_list list;
    (void)state;
    memset(long_host + strlen(long_host), 'a', 300);
    memcpy(long_host + 308, ":80", 4);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct error error = {""};
        assert_false(check_list_add(&list, cases[i][0], &error));
        if (strstr(error.text, cases[i][1]) == NULL) {
            fail_msg("%s: %s", cases[i][0], error.text);
        }
    }
    assert_int_equal(list.texts[0], '\0');
}

static void a_list_knows_which_services_have_checks(void **state) {
    static struct check_list list;
    struct error error;
    (void)state;
    assert_true(check_list_add(&list, "web=tcp:1", &error));
    assert_true(check_list_add(&list, "Db=tcp:2", &error));
    assert_true(check_list_has(&list, "WEB"));
    assert_true(check_list_has(&list, "db"));
    assert_false(check_list_has(&list, "we"));
    assert_false(check_list_has(&list, "web=tcp:1"));
    assert_false(check_list_has(&list, ""));
}

static void a_list_has_a_limit(void **state) {
    static struct check_list list;
    static char text[1001] = "web=";
    struct error error;
    unsigned count = 0;
    (void)state;
    memset(text + 4, 'x', sizeof text - 5);
    while (check_list_add(&list, text, &error)) {
        count++;
    }
    assert_int_equal(count, CHECKS_SIZE / sizeof text);
    assert_non_null(strstr(error.text, "the checks exceed the limit of 32766 characters in total"));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hosts_and_ports_are_parsed), cmocka_unit_test(all_else_is_a_program),
        cmocka_unit_test(mistakes_are_explained),     cmocka_unit_test(a_list_knows_which_services_have_checks),
        cmocka_unit_test(a_list_has_a_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
