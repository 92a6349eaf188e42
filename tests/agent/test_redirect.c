/* Where a redirect leads. Nothing connects to these names. */
#define _POSIX_C_SOURCE 200809L
#include "agent/checks/redirect.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/test.h"

static void expect_path(const char *url, unsigned status, const char *location, const char *expected) {
    struct target target;
    struct error error;
    assert_true(target_read(&target, url, &error));
    char *path = redirect_path(&target, status, location);
    assert_string_equal(path != NULL ? path : "none", expected);
    free(path);
}

TEST(references_resolve_as_in_rfc_3986) {
    static const char *const cases[][2] = {{"g", "/b/c/g"},
                                           {"./g", "/b/c/g"},
                                           {"g/", "/b/c/g/"},
                                           {"/g", "/g"},
                                           {"?y", "/b/c/d?y"},
                                           {"#s", "/b/c/d?q/r"},
                                           {"g?y#s", "/b/c/g?y"},
                                           {".", "/b/c/"},
                                           {"..", "/b/"},
                                           {"../g", "/b/g"},
                                           {"../../../g", "/g"},
                                           {"..g", "/b/c/..g"},
                                           {"g?y/../x", "/b/c/g?y/../x"},
                                           {"/g//h:i", "/g//h:i"},
                                           {"//a", "/"},
                                           {"HTTP://A:80?y", "/?y"},
                                           {"/ \r\n\xff%41", "/%20%0D%0A%FF%41"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        expect_path("http://a/b/c/d?q/r", 302, cases[i][0], cases[i][1]);
    }
    expect_path("http://a", 301, "g", "/g");
    expect_path("http://a?q", 303, "#s", "/?q");
}

static void expect_origin(const char *url, const char *location, const char *expected) {
    struct target target, next;
    struct error error;
    char text[1000] = "none";
    assert_true(target_read(&target, url, &error));
    assert_null(redirect_to_other_origin(&target, 304, location, &next));
    char *path = redirect_to_other_origin(&target, 301, location, &next);
    if (path != NULL) {
        snprintf(text, sizeof text, "%s %s %u %s host=%s", next.uses_tls ? "https" : "http", next.host, next.port, path,
                 next.options.host);
    }
    assert_string_equal(text, expected);
    free(path);
}

TEST(another_origin_is_a_plain_http_or_https_url) {
    static const char *const others[] = {
        "/g",           "https://a@/", "https://:1/", "https://a:0/", "https://a host=b",
        "grpc://a:1/b", "ftp://a/",    "./x//y",      "///g",         "http:/a"};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        expect_origin("http://a/", others[i], "none");
    }
    expect_origin("http://a:8080/ host=shop", "HTTPS://A/not encoded", "https a 443 /not%20encoded host=shop");
    expect_origin("http://a:8080/ host=shop", "http://b:81/g", "http b 81 /g host=");
    expect_origin("http://a/", "http://a:80@b:81/g@h", "http b 81 /g@h host=");
    expect_origin("http://a/", "//user:p@ss@a/g", "http a 80 /g host=");
    expect_origin("https://a/", "//b", "https b 443 / host=");
    expect_origin("https://a/", "http://a", "http a 80 / host=");
    expect_origin("http://[::1]/", "https://[::1]:8443?q", "https ::1 8443 /?q host=");
}

TEST(headers_never_lose_their_tls) {
    struct target target = {.host = "a", .port = 443, .uses_tls = true, .path = "", .headers = json_object()}, next;
    assert_null(redirect_to_other_origin(&target, 301, "http://a/", &next));
    json_decref(target.headers);
}

TEST(a_path_alone_never_leaves_the_server) {
    static const char *const others[] = {
        "", "//b/", "///g", "http://a:81/", "http://a.b/", "http://a:80@b/", "https://a:80/", "g:h"};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        expect_path("http://a/", 302, others[i], "none");
    }
    expect_path("http://a/", 304, "/g", "none");
    expect_path("http://a:8080/", 302, "http://a/g", "none");
    expect_path("https://a/", 302, "http://a:443/g", "none");
    expect_path("http://a/ host=shop", 302, "http://user:secret@shop/g@h", "/g@h");
    expect_path("https://[::1]/", 307, "https://[::1]/g", "/g");
    expect_path("http://a:8080/ host=shop", 308, "http://shop/g", "/g");
}
