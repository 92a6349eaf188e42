/* The words that describe an instance. */
#include "agent/checks/named_check.h"
#include "agent/instances/instance_options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

static void assert_canonical(const char *words, const char *expected) {
    struct instance_spec spec;
    struct error error;
    if (!instance_spec_read(&spec, words, &error)) {
        fail_msg("%s: %s", words, error.text);
    }
    char *canonical = instance_spec_format(&spec);
    assert_string_equal(canonical, expected);
    free(canonical);
    instance_spec_free(&spec);
}

TEST(the_canonical_words_are_read_as_the_same_instance) {
    static const char *const cases[][2] = {
        {"web:8080", "web:8080"},
        {" Db:172.17.0.2:5432 strict ", "Db:172.17.0.2:5432 strict=yes"},
        {"node_exporter:db-1.example:none id=a check-ttl=5s", "node_exporter:db-1.example:none id=a check-ttl=5s"},
        {"web:[fd00::2]:none", "web:[fd00::2]:none"},
        {"db:[fd00:0::2]:5432 strict=no", "db:[fd00::2]:5432"},
        {"web:1 tag=a weight=65535 tag=b,A,c check=TCP check-port=2",
         "web:1 tag=a,b,c weight=65535 check=tcp check-port=2"},
        {"web:1 check-grace=1m check-failures=3 check-timeout=500ms check-every=2s check-status=200-299,404 "
         "check-host=a.example:80 check-path=/a?b=c",
         "web:1 check-path=/a?b=c check-host=a.example:80 check-status=200-299,404 check-every=2s check-timeout=500ms "
         "check-failures=3 check-grace=60s"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_canonical(cases[i][0], cases[i][1]);
        assert_canonical(cases[i][1], cases[i][1]);
    }
}

/* Earlier releases have stored such paths. */
TEST(the_stored_words_have_no_quotes) {
    assert_canonical("web:80 check-path=/a?b=\"c\",d:1,", "web:80 check-path=/a?b=\"c\",d:1,");
}

TEST(mistakes_are_explained) {
    static const char *const cases[][2] = {
        {"", "has no port"},
        {"web tag=a", "\"web\" has no port"},
        {"my/web:80", "\"my/web\" is not a service name"},
        {"web:10.0.0.5", "\"10.0.0.5\" is not a port"},
        {"web:10.0.0.256:80", "\"10.0.0.256\" is not a host name or an IP address"},
        {"web:fd00::2:80", "such as 172.17.0.2 or [2001:db8::5]"},
        {"web:0.0.0.0:80", "leave the address out"},
        {"web:10.0.0.5:0", "\"0\" is not a port"},
        {"web:80 tags=a", "did you mean tag?"},
        {"web:80 tag", "tag needs a value"},
        {"web:80 tag=a\x7f", "without control characters"},
        {"web:80 id=a id=b", "id: it is given twice"},
        {"web:80 meta=a", "KEY=VALUE is expected"},
        {"web:80 meta=a=1 meta=a=2", "a is given twice"},
        {"web:none check=tcp", "no port to check"},
        {"web:80 check=tcp check-https", "needs both"},
        {"web:80 check-ttl=10ms", "at least 1s"},
        {"web:80 tag=a,", "tag: \"\" is not a tag"},
        {"web:80 weight=0", "weight: "},
        {"web:80 weight=65536", "weight: "},
        {"web:80 weight=1 weight=2", "weight: it is given twice"},
        {"web:80 check=/bin/true", "Only the agent's setting `check` can run a program"},
        {"web:80 check-path=health", "begins with /"},
        {"web:80 check-path=/\xc3\xa4", "percent-encoded"},
        {"web:80 check-path=/ check=tcp", "cannot be used together"},
        {"web:80 check=tcp check-host=a", "need an HTTP check"},
        {"web:80 check-every=1s", "but no check"},
        {"web:80 check-port=1", "but no check"},
        {"web:80 check=tcp check-every=10ms", "at least 100ms"},
        {"web:80 check=tcp check-failures=0", "check-failures: "},
        {"web:80 check-path=/ check-status=200,", "is not a list of statuses"},
        {"web:80 check-path=/ check-status=299-200", "is not a list of statuses"},
        {"web:80 check-path=/ check-status=2000", "is not a list of statuses"},
        {"web:80 check-path=/ check-status=", "is not a list of statuses"},
    };
    struct instance_spec spec;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct error error = {0};
        if (instance_spec_read(&spec, cases[i][0], &error) || strstr(error.text, cases[i][1]) == NULL) {
            fail_msg("%s: %s", cases[i][0], error.text);
        }
    }
}

TEST(a_value_cannot_add_words_or_headers) {
    static const char *const cases[][2] = {
        {"tag", "a\nstrict"}, {"check-path", "/ strict"}, {"check-path", "/\r\nX: y"}, {"check-host", "a\r\nX: y"}};
    struct instance_spec spec;
    struct error error;
    assert_false(instance_spec_init(&spec, "web:80 strict", &error));
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_true(instance_spec_init(&spec, "web:80", &error));
        assert_false(instance_spec_set(&spec, cases[i][0], cases[i][1], &error));
    }
}

TEST(only_the_listed_statuses_are_accepted) {
    struct check_options options = {.every_ms = 0};
    struct error error;
    assert_true(check_options_accept(&options, 200) && check_options_accept(&options, 299));
    assert_false(check_options_accept(&options, 300));
    assert_true(check_options_set(&options, "status", "301-302,404", &error));
    for (unsigned status = 0; status < 1000; status++) {
        assert_int_equal(check_options_accept(&options, status), status == 301 || status == 302 || status == 404);
    }
}

/* Returns a value that the option accepts, as JSON. */
static json_t *sample_of(const struct instance_option *option) {
    static const char *const texts[] = {"200", "HEAD"};
    struct error ignored;
    if (option->type == OPTION_YES_OR_NO) {
        return json_false();
    }
    if (option->type != OPTION_TEXT) {
        return json_integer(7);
    }
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (option->validate == NULL || option->validate(texts[i], &ignored)) {
            return json_string(texts[i]);
        }
    }
    fail_msg("add a valid text for %s", option->word);
    return NULL;
}

static void assert_same_value(const struct instance_option *option, const struct check_options *a,
                              const struct check_options *b) {
    assert_memory_equal((const char *)a + option->offset, (const char *)b + option->offset, option->size);
}

TEST(every_option_of_a_check_is_the_same_in_all_its_places_and_is_inherited) {
    INSTANCE_OPTIONS_EACH (option, ON_CHECK_LINE | ON_NAMED_CHECK) {
        struct check_options expected = {.every_ms = 0}, heir = {.every_ms = 0};
        struct target target;
        struct error error;
        char buffer[VALUE_TEXT_SIZE], line[100];
        json_t *check = json_pack("{ssso}", "http", "http://:1/", check_option_field(option), sample_of(option));
        const json_t *sample = json_object_get(check, check_option_field(option));
        const char *value = instance_option_from_json(option, sample, buffer, &error);
        assert_true(check_option_set(option, &expected, value, &error));
        assert_false(check_options_are_empty(&expected));

        snprintf(line, sizeof line, "http://:1/ %s=%s", check_option_word(option), value);
        assert_int_equal(target_read(&target, line, &error), (option->places & ON_CHECK_LINE) != 0);
        if ((option->places & ON_CHECK_LINE) != 0) {
            assert_same_value(option, &target.options, &expected);
        }
        assert_int_equal(named_check_read(&target, check, &error), (option->places & ON_NAMED_CHECK) != 0);
        if ((option->places & ON_NAMED_CHECK) != 0) {
            assert_same_value(option, &target.options, &expected);
        }
        check_options_inherit(&heir, &expected);
        assert_same_value(option, &heir, &expected);
        json_decref(check);
    }
}
