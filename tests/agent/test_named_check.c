/* The objects of the list `checks`. Nothing here opens a socket. */
#define _POSIX_C_SOURCE 200809L
#include "agent/checks/named_check.h"

#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "common/test.h"

/* Single quotes stand for double quotes. */
static json_t *parse(const char *text) {
    char copy[400];
    snprintf(copy, sizeof copy, "%s", text);
    for (char *quote = copy; (quote = strchr(quote, '\'')) != NULL;) {
        *quote = '"';
    }
    json_t *list = json_loads(copy, JSON_ALLOW_NUL, NULL);
    assert_non_null(list);
    return list;
}

static void assert_refused(const char *text, const char *reason) {
    struct error error = {0};
    json_t *list = parse(text);
    if (named_checks_validate(list, TRUST_OF_CLIENTS, &error) || strstr(error.text, reason) == NULL ||
        strstr(error.text, "secret")) {
        fail_msg("%s: \"%s\"", text, error.text);
    }
    json_decref(list);
}

TEST(all_fields_are_read) {
    json_t *object = parse("{'id': 'a', 'name': 'b', 'notes': 'c\\nd', 'http': 'https://shop/a?b', 'tcp': null, "
                           "'every_s': 1.5, 'timeout_s': 9, 'failures': 3, 'successes': 4, 'initial_status': 'warning',"
                           "'method': 'HEAD', 'headers': {'host': ['x.example']}, 'verify_tls': false, "
                           "'status': '200-399', 'warning_status': '429', 'remove_after_s': 60}");
    struct target target;
    struct error error;
    const struct check_options *options = &target.options;
    assert_true(named_check_read(&target, object, &error));
    assert_true(target.kind == CHECK_HTTP && target.uses_tls && target.port == 443);
    assert_true(options->every_ms == 1500 && options->timeout_ms == 9000 && options->remove_after_ms == 60000);
    assert_true(options->failures == 3 && options->successes == 4 && target.initial_state == STATUS_WARNING);
    assert_true(check_options_accept(options, 302) && check_options_warn(options, 429));
    assert_string_equal(options->method, "HEAD");
    assert_string_equal(options->host, "x.example");
    assert_string_equal(options->verify_tls, "no");
    json_decref(object);
}

TEST(invalid_checks_are_refused_without_quoting_secrets) {
    static const char *const cases[][2] = {
        {"{}", "a list"},
        {"[1]", "one of"},
        {"[{'tcp': ':1', 'ttl_s': 1}]", "one of"},
        {"[{'args': ['sh']}]", "args"},
        {"[{'http': '/bin/true'}]", "URL"},
        {"[{'http': 'file:///etc/passwd'}]", "URL"},
        {"[{'http': 'http://a/?secret every=100ms'}]", "URL"},
        {"[{'http': 'http://a/?secret\\r\\nX: y'}]", "control"},
        {"[{'http': 'http://me:secret@a/'}]", "credentials"},
        {"[{'tcp': '8080'}]", "HOST:PORT"},
        {"[{'tcp': ':1 every=100ms'}]", "HOST:PORT"},
        {"[{'tcp': ':1', 'every_s': 0.9}]", "from 1 to"},
        {"[{'ttl_s': 1e30}]", "366 days"},
        {"[{'tcp': ':1', 'headers': {}}]", "only apply"},
        {"[{'tcp': ':1', 'tls_server_name': 'a'}]", "only applies"},
        {"[{'http': 'https://a', 'tls_server_name': 'secret/'}]", "host name"},
        {"[{'http': 'https://a', 'tls_server_name': 1}]", "a string"},
        {"[{'tcp': ':1', 'failures': '1'}]", "whole number"},
        {"[{'tcp': ':1', 'initial_status': 'good'}]", "passing, warning"},
        {"[{'http': 'http://a', 'method': 'POST'}]", "GET or HEAD"},
        {"[{'http': 'http://a', 'headers': {'A': ['secret\\nurl = x']}}]", "control"},
        {"[{'http': 'http://a', 'headers': {'A: b\\r\\nC': ['secret']}}]", "header names"},
        {"[{'http': 'http://a', 'headers': {'@file': ['']}}]", "header names"},
        {"[{'http': 'http://a', 'headers': {'content-length': ['5']}}]", "no body"},
        {"[{'http': 'https://a', 'headers': {'Host': ['secret@b/']}}]", "host name"},
        {"[{'ttl_s': 1, 'id': 'a\\u0000b'}]", "control"},
        {"[{'ttl_s': 1, 'id': 'a'}, {'ttl_s': 2, 'id': 'a'}]", "check 2: the ID"},
        {"[{'tcp': '169.254.7.7:80'}]", "link-local"},
        {"[{'http': 'https://[fe80::7%lo]/'}]", "link-local"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_refused(cases[i][0], cases[i][1]);
    }
}

static bool is_refused(const char *ip) {
    struct sockaddr_storage address;
    assert_true(uv_ip4_addr(ip, 1, (struct sockaddr_in *)&address) == 0 ||
                uv_ip6_addr(ip, 1, (struct sockaddr_in6 *)&address) == 0);
    return target_refuses_address(&address);
}

TEST(only_link_local_and_multicast_addresses_are_refused) {
    static const char *const cases[][2] = {{"169.254.0.0", "169.253.255.255"},
                                           {"169.254.255.255", "169.255.0.0"},
                                           {"224.0.0.0", "223.255.255.255"},
                                           {"239.255.255.255", "127.0.0.1"},
                                           {"::ffff:169.254.7.7", "::ffff:10.0.0.1"},
                                           {"febf::1", "fd00::1"},
                                           {"ff02::1", "::1"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_true(is_refused(cases[i][0]));
        assert_false(is_refused(cases[i][1]));
    }
}

TEST(checks_without_a_host_stay_at_the_instance) {
    json_t *local = parse("[{'tcp': ':1'}, {'http': 'https://:1/a'}, {'http': 'http:///a'}, {'ttl_s': 1}]");
    json_t *remote = parse("[{'ttl_s': 1}, {'http': 'http://localhost/'}]");
    assert_true(!named_checks_name_host(local) && named_checks_count_tls(local) == 1);
    assert_true(named_checks_name_host(remote) && named_checks_count_tls(remote) == 0);
    json_decref(local);
    json_decref(remote);
}

static void put_host(void *out, const char *name, const char *value) {
    if (strcmp(name, "Host") == 0) {
        memory_append(out, ", ", value);
    }
}

TEST(the_host_header_has_no_default_port) {
    static const char *const cases[][2] = {
        {"{'http': 'http://shop/'}", "shop"},
        {"{'http': 'https://shop/'}", "shop"},
        {"{'http': 'http://[fd00::80]:80/'}", "[fd00::80]"},
        {"{'http': 'http://shop:8080/'}", "shop:8080"},
        {"{'http': 'http://shop:443/'}", "shop:443"},
        {"{'http': 'https://shop:80/'}", "shop:80"},
        {"{'http': 'http://shop/', 'headers': {'Host': ['shop:80']}}", "shop:80"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        json_t *object = parse(cases[i][0]);
        struct target target;
        struct error error;
        char *host = memory_copy("");
        assert_true(named_check_read(&target, object, &error));
        target_put_headers(&target, &host, put_host);
        assert_string_equal(host, cases[i][1]);
        free(host);
        json_decref(object);
    }
}
