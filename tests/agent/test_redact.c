/* What remains of commands, URLs and output when secrets are removed. */
#include "agent/base/redact.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/test.h"

TEST(only_the_program_or_the_bare_url_is_shown) {
    static const char *const cases[][2] = {
        {"", ""},
        {"/usr/bin/check", "/usr/bin/check"},
        {"curl -u me:secret", "curl"},
        {"curl\t--token\tsecret", "curl"},
        {"PGPASSWORD=secret psql", "PGPASSWORD"},
        {"https://db-1:8443/health?key=secret", "https://db-1:8443/health"},
        {"https://db-1/#secret", "https://db-1/"},
        {"redis://:secret@db-1", "redis"},
        {"redis://me:se?c/r=et@db-1", "redis"},
        {"/opt/node@18/bin/check a:b@c", "/opt/node@18/bin/check"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char shown[100];
        snprintf(shown, sizeof shown, "%.*s", redact_length(cases[i][0]), cases[i][0]);
        assert_string_equal(shown, cases[i][1]);
    }
}

TEST(output_that_repeats_an_argument_is_masked) {
    static const struct {
        char *argument;
        const char *output, *redacted;
    } cases[] = {
        {"secret", "", ""},
        {"secret", "no database", "no database"},
        {"secret", "secret is wrong, not secretsecret", "*** is wrong, not ***"},
        {"secret", "truncated after secr", "truncated after ***"},
        {"--token=secret", "bad token secret", "bad token ***"},
        {"-psecret", "password secret refused", "password *** refused"},
        {"a:b=c", "cannot use a:b=c", "cannot use ***"},
        {"https://me:secret@db-1/?key=other", "me: secret, other", "me: ***, ***"},
        {"-h", "try -h", "try -h"},
        {"login 'secret' || echo login failed; exit 1", "failed: secret", "failed: ***"},
        {"echo secret | login", "secret is wrong", "*** is wrong"},
        {"echo checking || login secret", "checking secret", "checking ***"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char *const secrets[] = {"", cases[i].argument, NULL};
        char *redacted = redact_output(cases[i].output, secrets);
        assert_string_equal(redacted, cases[i].redacted);
        free(redacted);
    }
}
