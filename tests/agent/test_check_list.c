/* --check, as operators write it. */
#include "agent/checks/check_list.h"
#include "agent/checks/target.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

TEST(hosts_and_ports_are_parsed) {
    static const struct {
        const char *text;
        enum check_kind kind;
        const char *host;
        unsigned port;
        const char *path;
    } cases[] = {
        {"tcp:8080", CHECK_TCP, "", 8080, ""},
        {"tcp", CHECK_TCP, "", 0, ""},
        {"tcp every=1s", CHECK_TCP, "", 0, ""},
        {"every=1s tcp:80 timeout=1s", CHECK_TCP, "", 80, ""},
        {"http:/health?a=b status=404", CHECK_HTTP, "", 0, "/health?a=b"},
        {"http://:81 host=a", CHECK_HTTP, "", 81, ""},
        {"tcp://db-1:5432", CHECK_TCP, "db-1", 5432, ""},
        {"TCP:[::1]:80", CHECK_TCP, "::1", 80, ""},
        {"tcp:[fe80::1%eth0]:80", CHECK_TCP, "fe80::1%eth0", 80, ""},
        {"http://localhost:8080/health", CHECK_HTTP, "localhost", 8080, "/health"},
        {"HTTP://10.0.0.5", CHECK_HTTP, "10.0.0.5", 80, ""},
        {"http://a_b?x=/:1#top", CHECK_HTTP, "a_b", 80, "?x=/:1"},
        {"http://[2001:db8::5]/", CHECK_HTTP, "2001:db8::5", 80, "/"},
        {"http://[::1]:65535/a:b@c", CHECK_HTTP, "::1", 65535, "/a:b@c"},
    };
    struct target target;
    struct error error;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_true(target_read(&target, cases[i].text, &error));
        assert_int_equal(target.kind, cases[i].kind);
        assert_string_equal(target.host, cases[i].host);
        assert_int_equal(target.port, cases[i].port);
        assert_int_equal(target.path_length, strlen(cases[i].path));
        assert_memory_equal(target.path, cases[i].path, target.path_length);
    }
}

TEST(all_else_is_a_program) {
    static const char *const cases[] = {"curl -fsS localhost:8080/health", "./check", "tcpdump",
                                        "sh -c 'a=1; exit $a'"};
    struct target target;
    struct error error;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_true(target_read(&target, cases[i], &error));
        assert_int_equal(target.kind, CHECK_PROGRAM);
        assert_string_equal(target.program, cases[i]);
    }
}

TEST(mistakes_are_explained) {
    static char long_host[400] = "web=tcp:";
    const char *const cases[][2] = {
        {"web", "SERVICE=CHECK is expected"},
        {"=tcp:80", "SERVICE=CHECK is expected"},
        {"web=", "a program, tcp:HOST:PORT or http://HOST:PORT/PATH is expected"},
        {"web=  ", "a program, tcp:HOST:PORT"},
        {"web=8080", "did you mean tcp:8080?"},
        {"web=tcp:", "\"\" has no port"},
        {"web=tcp:db-1", "\"db-1\" has no port"},
        {"web=tcp:::1", "\"::1\" has no port"},
        {"web=tcp:0", "\"0\" is not a port"},
        {"web=tcp:65536", "\"65536\" is not a port"},
        {"web=tcp:db-1:5432x", "\"5432x\" is not a port"},
        {"web=tcp:99999999999999999999", "is not a port"},
        {"web=tcp evry=1s", "did you mean every?"},
        {"web=tcp every=1s now", "unexpected text after an option"},
        {"web=every=1s tcp every=2s", "every: it is given twice"},
        {"web=every=1s", "a program, tcp:HOST:PORT"},
        {"web=status=404 ./check", "status only applies to HTTP checks"},
        {"web:http=tcp", "SERVICE=CHECK is expected"},
        {"web=tcp:a b:80", "unexpected text after \"a\""},
        {"web=tcp:[]:80", "\"[]\" is not a host"},
        {long_host, "at most 253 bytes"},
        {"web=ttl:500ms", "at least 1s"},
        {"web=method=POST https://localhost", "GET or HEAD"},
        {"web=tcp verify-tls=no", "verify-tls only applies to HTTP and gRPC checks"},
        {"web=http://a:/", "\"\" is not a port"},
        {"web=http://a/b c", "%20 for a space"},
        {"web=http://a/\r\nHost:", "must be percent-encoded"},
        {"web=http://a/\xc3\xa4", "must be percent-encoded"},
        {"web=http://me:secret@a/", "credentials in the URL are not supported"},
    };
    static struct check_list list;
    memset(long_host + strlen(long_host), 'a', 300);
    memcpy(long_host + 308, ":80", 4);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct error error = {0};
        assert_false(check_list_add(&list, cases[i][0], &error));
        if (strstr(error.text, cases[i][1]) == NULL) {
            fail_msg("%s: %s", cases[i][0], error.text);
        }
    }
    assert_string_equal(text_list_first(&list.lines), "");
}

static unsigned count_checks(const struct check_list *list, const char *instance) {
    struct instance_id id;
    struct error error;
    unsigned count = 0;
    assert_true(instance_id_read(&id, instance, &error));
    for (const char *check = NULL; (check = check_list_next(list, &id, check)) != NULL;) {
        count++;
    }
    return count;
}

TEST(a_list_knows_which_instances_have_checks) {
    static struct check_list list;
    struct error error;
    assert_true(check_list_add(&list, "web=tcp", &error));
    assert_true(check_list_add(&list, "Web:81=tcp", &error));
    assert_true(check_list_add(&list, "web:[fd00::2]:81=tcp", &error));
    assert_int_equal(count_checks(&list, "WEB:80"), 1);
    assert_int_equal(count_checks(&list, "web:81"), 2);
    assert_int_equal(count_checks(&list, "web:[fd00::1]:81"), 2);
    assert_int_equal(count_checks(&list, "web:[fd00::2]:81"), 3);
    assert_int_equal(count_checks(&list, "we:81"), 0);
    check_list_free(&list);
}

TEST(a_check_connects_to_the_address_that_clients_use) {
    static const struct {
        const char *text;
        bool has_own_address, is_behind_nat;
        const char *resolved;
    } cases[] = {
        {"tcp", false, false, "tcp:[fd00::5]:80"},
        {"tcp:80", false, false, "tcp:[fd00::5]:80"},
        {"tcp:80", false, true, "tcp:localhost:80"},
        {"tcp:81", false, false, "tcp:localhost:81"},
        {"tcp:81", true, false, "tcp:[fd00::5]:81"},
        {"tcp://:81", false, false, "tcp:[fd00::5]:81"},
        {"tcp:localhost:80", true, false, "tcp:localhost:80"},
        {"http:/a?secret", false, false, "http://[fd00::5]:80/a"},
        {"http://:81/a", false, true, "http://localhost:81/a"},
        {"http://b/a every=1s", true, false, "http://b:80/a"},
    };
    struct target target;
    struct error error;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct target_instance instance = {.has_own_address = cases[i].has_own_address,
                                           .is_behind_nat = cases[i].is_behind_nat};
        assert_true(selkie_inet_parse(&instance.address, "[fd00::5]:80"));
        assert_true(target_read(&target, cases[i].text, &error));
        target_resolve(&target, &instance);
        char *name = target_public_name(&target);
        assert_string_equal(name, cases[i].resolved);
        free(name);
    }
}

TEST(shell_syntax_and_bare_addresses_are_mistakes) {
    static const char *const cases[][2] = {
        {"a | b", "sh -c"},
        {"a && b", "sh -c"},
        {"a || b", "sh -c"},
        {"a ; b", "sh -c"},
        {"a x; b", "sh -c"},
        {"a > b", "sh -c"},
        {"a 2>&1", "sh -c"},
        {"a >/dev/null", "sh -c"},
        {"sh -c 'a' | b", "sh -c"},
        {"localhost:8080", "tcp:"},
        {"10.0.0.5:80/health", "http://"},
        {"sh -c 'a | b; c'", NULL},
        {"a '|' \";\"", NULL},
        {"pgrep a|b", NULL},
        {"a -w >5", NULL},
        {"./a:80", NULL},
        {"tcp:80", NULL},
    };
    struct target target;
    struct error error;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_true(target_read(&target, cases[i][0], &error));
        const char *mistake = target_mistake(&target), *expected = cases[i][1];
        if (expected != NULL ? mistake == NULL || strstr(mistake, expected) == NULL : mistake != NULL) {
            fail_msg("%s: %s", cases[i][0], mistake != NULL ? mistake : "no mistake");
        }
    }
}

TEST(the_checks_of_an_instance_keep_their_order_in_a_long_list) {
    static const char *const selectors[] = {"web:DB.example:80", "WEB", "web:80", "web", "web:db.example:80"};
    enum { COUNT = sizeof selectors / sizeof *selectors, OTHERS = 1000 };
    struct check_list list = {.lines = {0}};
    struct instance_id id;
    struct error error;
    char text[100];
    for (unsigned i = 0; i < COUNT; i++) {
        snprintf(text, sizeof text, "%s=./%u", selectors[i], i);
        assert_true(check_list_add(&list, text, &error));
        for (unsigned other = 0; other < OTHERS; other++) {
            snprintf(text, sizeof text, "web:%u=./other", 1000 + other);
            assert_true(check_list_add(&list, text, &error));
        }
    }
    assert_true(instance_id_read(&id, "web:db.example:80", &error) && instance_id_set_given(&id, "shop", &error));
    const char *check = NULL;
    for (unsigned i = 0; i < COUNT; i++) {
        check = check_list_next(&list, &id, check);
        assert_non_null(check);
        snprintf(text, sizeof text, "./%u", i);
        assert_string_equal(check_target(check), text);
    }
    assert_null(check_list_next(&list, &id, check));
    check_list_free(&list);
}
