/* Where a redirect leads. Nothing connects to these names. */
#define _POSIX_C_SOURCE 200809L
#include "agent/checks/redirect.h"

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

static uint16_t tls_port(const char *url, unsigned status, const char *location) {
    struct target target;
    struct error error;
    assert_true(target_read(&target, url, &error));
    return redirect_tls_port(&target, status, location);
}

TEST(a_check_switches_to_https_only_on_the_host_of_its_url) {
    static const char *const others[] = {"/g",          "http://a:443/", "https://b/",      "https://a@b/",
                                         "https://:1/", "https://a:0/",  "https://a host=b"};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_int_equal(tls_port("http://a/ host=b", 301, others[i]), 0);
    }
    assert_int_equal(tls_port("http://a/", 304, "https://a/"), 0);
    assert_int_equal(tls_port("https://a/", 301, "https://a:8443/"), 0);
    assert_int_equal(tls_port("http://a:8080/", 301, "HTTPS://A/not encoded"), 443);
    assert_int_equal(tls_port("http://[::1]/", 308, "https://[::1]:8443?q"), 8443);
}

TEST(a_redirect_never_leaves_the_server) {
    static const char *const others[] = {
        "", "//b/", "///g", "http://a:81/", "http://a.b/", "http://a:80@b/", "https://a:80/", "g:h"};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        expect_path("http://a/", 302, others[i], "none");
    }
    expect_path("http://a/", 304, "/g", "none");
    expect_path("http://a:8080/", 302, "http://a/g", "none");
    expect_path("https://a/", 302, "http://a:443/g", "none");
    expect_path("https://[::1]/", 307, "https://[::1]/g", "/g");
    expect_path("http://a:8080/ host=shop", 308, "http://shop/g", "/g");
}
