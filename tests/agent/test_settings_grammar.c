/* The promise of docs/configuration.md: a value arrives byte for byte, or its line is refused, and it never changes
 * another option. Random values go into each option, bare and in quotes, through a file, a flag and a variable. */
#include "agent/checks/target.h"
#include "agent/settings/options.h"
#include "cli/config_file.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/seed.h"
#include "common/test.h"

#define NO_BREAK_SPACE "\xc2\xa0"
#define CURLY_QUOTE "\xe2\x80\x9c"

enum { ROUNDS = 1500, TEXT_SIZE = 400 };

static struct agent_options options;

/* ---- Reading a setting ---- */

static bool read_setting(const char *name, const char *value, unsigned source, struct error *error) {
    char line[2 * TEXT_SIZE];
    agent_options_free(&options);
    memset(&options, 0, sizeof options);
    options.source = source;
    if (source == SOURCE_FILE) {
        snprintf(line, sizeof line, "%s %s   # it's \"only\" a comment\n", name, value);
        return config_file_parse(line, "f", &agent_settings, &options, error);
    }
    const struct found_setting found = setting_groups_find(&agent_settings, name);
    return found_setting_read(&found, &options, value, error);
}

/* Returns the instances as their words and details, separated by "; ". The caller frees the text. */
static char *describe_instances(void) {
    char *text = memory_copy("");
    const struct instance_spec *spec;
    for (struct service_cursor cursor = {0}; (spec = service_settings_next(&options, &cursor)) != NULL;) {
        char *words = instance_spec_format(spec), *details = json_dumps(spec->details, JSON_COMPACT);
        memory_append(&words, " ", details != NULL ? details : "");
        memory_append(&text, "; ", words);
        free(words);
        free(details);
    }
    return text;
}

/* ---- Random values ---- */

static uint64_t random_state;

static size_t draw(size_t bound) {
    random_state = random_state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (size_t)(random_state >> 33) % bound;
}

/* Mostly a valid value, with signs and parts of other options around it. */
static void make_value(char value[TEXT_SIZE], const char *valid) {
    static const char *const pieces[] = {"=",
                                         ",",
                                         ":",
                                         "-",
                                         "#",
                                         "?",
                                         "'",
                                         "\"",
                                         "@",
                                         "..",
                                         ";",
                                         "\\",
                                         " ",
                                         " #",
                                         "\t",
                                         "a",
                                         "7",
                                         "/",
                                         "=\"",
                                         "='",
                                         "\",",
                                         "b:2",
                                         "check=tcp",
                                         "strict",
                                         "\xc2\xb5",
                                         "\xe2\x80\x93",
                                         "\xef\xbc\x92",
                                         NO_BREAK_SPACE,
                                         CURLY_QUOTE};
    value[0] = '\0';
    const size_t count = draw(5), valid_at = draw(3) > 0 ? 0 : draw(6);
    for (size_t i = 0; i <= count; i++) {
        strcat(value, i == valid_at ? valid : "");
        strcat(value, i < count ? pieces[draw(sizeof pieces / sizeof *pieces)] : "");
    }
}

/* Returns the quote in which the grammar can hold the value, or "" for none. Returns NULL if this round has none. */
static const char *choose_quote(const char *value) {
    static const char *const quotes[] = {"", "\"", "'"};
    const char *quote = quotes[draw(3)];
    if (quote[0] != '\0') {
        return strstr(value, quote) == NULL ? quote : NULL;
    }
    const bool has_blank = strpbrk(value, " \t") != NULL || strstr(value, NO_BREAK_SPACE) != NULL;
    return has_blank || value[0] == '"' || value[0] == '\'' ? NULL : quote;
}

/* A place for a value: the setting's text is `before`, the value, and `after`. */
struct place_of_value {
    const char *setting, *before, *after, *valid;
    bool (*is_valid)(const struct place_of_value *place, const char *value); /* NULL: it is not known */
    bool (*has_arrived)(const struct place_of_value *place, const char *value);
    const struct instance_option *option;
};

static void try_values(const struct place_of_value *place) {
    unsigned accepted = 0;
    random_state = shifted_seed(1);
    for (unsigned round = 0; round < ROUNDS; round++) {
        char value[TEXT_SIZE], text[2 * TEXT_SIZE];
        struct error error = {0};
        make_value(value, place->valid);
        const char *quote = choose_quote(value);
        if (quote == NULL) {
            continue;
        }
        snprintf(text, sizeof text, "%s%s%s%s%s", place->before, quote, value, quote, place->after);
        const unsigned source = SOURCE_FILE + (unsigned)draw(3);
        if (!read_setting(place->setting, text, source, &error)) {
            if (quote[0] != '\0' && place->is_valid != NULL && place->is_valid(place, value)) {
                fail_msg("%s %s is refused: %s", place->setting, text, error.text);
            }
            continue;
        }
        accepted++;
        if (!place->has_arrived(place, value)) {
            fail_msg("%s %s has changed in source %u", place->setting, text, source);
        }
    }
    assert_true(accepted > ROUNDS / 50);
}

static const char *valid_value_of(const struct instance_option *option) {
    static const char *const texts[][2] = {
        {"id", "a"},         {"tag", "a"},           {"meta", "a"},           {"check", "grpc/a"},
        {"check-path", "/"}, {"check-host", "a.b"},  {"check-status", "200"}, {"check-warning-status", "429"},
        {"check-port", "7"}, {"check-method", "GET"}};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (strcmp(texts[i][0], option->word) == 0) {
            return texts[i][1];
        }
    }
    assert_int_not_equal(option->type, OPTION_TEXT); /* a new text needs a row */
    if (option->type == OPTION_DURATION) {
        return "7s";
    }
    return option->type == OPTION_COUNT ? "7" : "yes";
}

/* ---- `service` ---- */

/* Builds the instance as `selkie register` does, which splits nothing. */
static bool register_instance(struct instance_spec *spec, const struct place_of_value *place, const char *value) {
    char text[2 * TEXT_SIZE];
    struct error error;
    snprintf(text, sizeof text, "%s%s", place->option->type == OPTION_META ? "k=" : "", value);
    assert_true(instance_spec_init(spec, "web:80", &error));
    assert_true(instance_spec_set(spec, "meta", "first=x y", &error));
    const bool is_valid = instance_spec_set(spec, place->option->word, text, &error);
    assert_true(instance_spec_set(spec, "meta", "last=it's", &error));
    if (!spec->has_own_check) {
        assert_true(instance_spec_set(spec, "check-path", "/up", &error));
    }
    return is_valid;
}

static bool is_valid_on_instance(const struct place_of_value *place, const char *value) {
    struct instance_spec spec;
    struct error error;
    const bool is_valid = register_instance(&spec, place, value) && instance_spec_validate(&spec, &error);
    instance_spec_free(&spec);
    return is_valid && spec.check_options.remove_after_ms == 0;
}

static bool has_arrived_on_instance(const struct place_of_value *place, const char *value) {
    /* A number cannot have this text, so it is the list `weight=7,b:2`. */
    if (!place->option->is_free_form && strchr(value, ',') != NULL && strstr(value, "b:2") != NULL) {
        return true;
    }
    struct instance_spec expected;
    struct service_cursor cursor = {0};
    const bool is_same = register_instance(&expected, place, value) &&
                         instance_spec_has_same_options(service_settings_next(&options, &cursor), &expected);
    instance_spec_free(&expected);
    return is_same && service_settings_next(&options, &cursor) == NULL;
}

TEST(a_value_in_a_service_line_arrives_or_is_refused) {
    INSTANCE_OPTIONS_EACH (option, ON_INSTANCE) {
        char before[TEXT_SIZE];
        if (strcmp(option->word, "remove-after") == 0) { /* only for registrations */
            continue;
        }
        snprintf(before, sizeof before, "web:80 meta=first='x y' %s=%s", option->word,
                 option->type == OPTION_META ? "k=" : "");
        const bool is_check = strcmp(option->word, "check") == 0 || strcmp(option->word, "check-path") == 0;
        const char *after = is_check ? " meta=last=\"it's\"" : " meta=last=\"it's\" check-path=/up";
        try_values(&(struct place_of_value){"service", before, after, valid_value_of(option), is_valid_on_instance,
                                            has_arrived_on_instance, option});
    }
}

/* ---- `check` and `on` ---- */

static bool has_arrived_on_check(const struct place_of_value *place, const char *value) {
    struct target target, expected;
    struct error error;
    assert_true(target_read(&target, check_target(text_list_first(&options.checks.lines)), &error));
    assert_true(target_read(&expected, "http://a/up", &error));
    const size_t without_padding = offsetof(struct check_options, verify_tls) + sizeof target.options.verify_tls;
    return check_option_set(place->option, &expected.options, value, &error) && target.kind == CHECK_HTTP &&
           memcmp(&target.options, &expected.options, without_padding) == 0 && target.path_length == strlen("/up");
}

TEST(a_value_in_a_check_line_arrives_or_is_refused) {
    INSTANCE_OPTIONS_EACH (option, ON_CHECK_LINE) {
        char before[TEXT_SIZE];
        snprintf(before, sizeof before, "web=%s=", check_option_word(option));
        try_values(&(struct place_of_value){"check", before, " http://a/up", valid_value_of(option), NULL,
                                            has_arrived_on_check, option});
    }
}

static bool is_any_text(const struct place_of_value *place, const char *value) {
    (void)place;
    (void)value;
    return true;
}

static bool has_arrived_at_program(const struct place_of_value *place, const char *value) {
    const char *program = options.seed_commands.texts;
    struct error error;
    if (strcmp(place->setting, "check") == 0) {
        program = check_target(text_list_first(&options.checks.lines));
    } else if (strcmp(place->setting, "on") == 0) {
        program = handler_program(text_list_first(&options.handlers));
        if (!handler_list_check(&options.handlers, &error)) { /* the start refuses it */
            return true;
        }
    }
    struct invocation invocation = invocation_make(program, false);
    char **words = invocation.words;
    const bool is_same = strncmp(words[1], "--name=", strlen("--name=")) == 0 &&
                         strcmp(words[1] + strlen("--name="), value) == 0 && words[2] != NULL &&
                         strcmp(words[2], "a \"b\"") == 0 && words[3] == NULL;
    invocation_free(&invocation);
    return is_same;
}

TEST(an_argument_of_a_program_arrives_or_is_refused) {
    static const char *const lines[][2] = {
        {"check", "web=./a --name="}, {"on", "event=./a --name="}, {"join", "exec:./a --name="}};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        try_values(&(struct place_of_value){lines[i][0], lines[i][1], " 'a \"b\"'", "a", is_any_text,
                                            has_arrived_at_program, NULL});
    }
}

static bool has_arrived_in_filter(const struct place_of_value *place, const char *value) {
    char expected[2 * TEXT_SIZE];
    struct error error;
    if (!handler_list_check(&options.handlers, &error)) { /* the start refuses it */
        return true;
    }
    snprintf(expected, sizeof expected, "%s%s=./a", place->before, value);
    return strcmp(text_list_first(&options.handlers), expected) == 0;
}

TEST(a_filter_of_a_handler_arrives_or_is_refused) {
    static const char *const filters[] = {"event:", "member-join:role="};
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++) {
        try_values(&(struct place_of_value){"on", filters[i], "=./a", "a", NULL, has_arrived_in_filter, NULL});
    }
}

/* ---- `election` and `client-socket` ---- */

static bool has_arrived_in_election(const struct place_of_value *place, const char *value) {
    const struct election_setting *election = &options.elections.items[0];
    struct error error;
    uint64_t number;
    bool is_yes;
    if (election->quorum != 2 || options.elections.count != 1) {
        return false;
    }
    if (strstr(place->before, "service") != NULL) {
        return strcmp(election->service, value) == 0;
    }
    if (strstr(place->before, "priority") != NULL) {
        return parse_count(value, 0, UINT32_MAX, &number, &error) && number == election->priority;
    }
    if (strstr(place->before, "lease") != NULL) {
        return parse_duration(value, &number, &error) && number == election->lease_us;
    }
    return parse_yes_or_no(value, &is_yes, &error) && is_yes == (election->is_supervised || election->is_witness);
}

TEST(a_value_in_an_election_line_arrives_or_is_refused) {
    static const char *const lines[][2] = {{"db service=", "a"},
                                           {"db priority=", "7"},
                                           {"db lease=", "7s"},
                                           {"db supervised=", "yes"},
                                           {"db witness=", "yes"}};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        try_values(&(struct place_of_value){"election", lines[i][0], " quorum=2", lines[i][1], NULL,
                                            has_arrived_in_election, NULL});
    }
}

static bool has_arrived_on_socket(const struct place_of_value *place, const char *value) {
    const struct client_socket_setting *socket = &options.client_sockets.items[0];
    const bool is_group = strstr(place->before, "group") != NULL;
    return options.client_sockets.count == 1 && strcmp(socket->group, is_group ? value : "web") == 0 &&
           strcmp(socket->rights, is_group ? "store-read" : value) == 0;
}

TEST(a_value_in_a_client_socket_line_arrives_or_is_refused) {
    try_values(&(struct place_of_value){"client-socket", "/s group=", " allow=store-read", "a", NULL,
                                        has_arrived_on_socket, NULL});
    try_values(&(struct place_of_value){"client-socket", "/s allow=", " group=web", "service:a", NULL,
                                        has_arrived_on_socket, NULL});
}

/* ---- Chosen lines ---- */

TEST(commas_separate_instances_and_stay_within_values) {
    static const char *const cases[][2] = {
        {"a:1, b:2,c:3 , d:4 ,e:5,", "a:1; b:2; c:3; d:4; e:5"},
        {"\"a:1\", 'b:2'", "a:1; b:2"},
        {"a:1 check=tcp,b:2 strict,c:3 tag=x,y, d:4", "a:1 check=tcp; b:2 strict=yes; c:3 tag=x,y; d:4"},
        {"a:1 tag=x,strict", "a:1 tag=x,strict"},
        {"a:1 tag=\"x\",b:2", "a:1 tag=x; b:2"},
        {"a:1 check-path=/up?x=1,y:2,id=3 check-status=200,404,b:2",
         "a:1 check-path=/up?x=1,y:2,id=3 check-status=200,404; b:2"},
        {"a:1 meta=peers=\"b:2,c:3\" check=tcp", "a:1 check=tcp {\"meta\":{\"peers\":\"b:2,c:3\"}}"},
        {"a:1 meta=version= check=tcp", "a:1 check=tcp {\"meta\":{\"version\":\"\"}}"},
        {"a:1 meta=lang=C# meta=\"owner=O'Brien\"" NO_BREAK_SPACE "check=tcp",
         "a:1 check=tcp {\"meta\":{\"lang\":\"C#\",\"owner\":\"O'Brien\"}}"},
        {"a:1 check-path=/q?up{job=\"db\"}", "a:1 check-path=/q?up{job=\"db\"}"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        for (unsigned source = SOURCE_FILE; source <= SOURCE_FLAGS; source++) {
            struct error error;
            if (!read_setting("service", cases[i][0], source, &error)) {
                fail_msg("%s: %s", cases[i][0], error.text);
            }
            char *instances = describe_instances();
            assert_string_equal(instances, cases[i][1]);
            free(instances);
        }
    }
}

TEST(a_line_with_two_readings_is_refused_without_its_secret) {
    static const char *const cases[][3] = {
        {"service", "a:1 tag=canary,check=tcp", "check follows a comma"},
        {"service", "a:1 check-every=2s,check-path=/?token=SECRET", "check-path follows a comma"},
        {"service", "a:1 tag=canary, check-path=/?token=SECRET", "\"check-path\" is not an instance"},
        {"service", "a:1,check-path=/?token=SECRET:1", "\"check-path\" is not an instance"},
        {"service", "a:1 meta=peers=b:2,c:3 check=tcp", "meta: an instance may follow the comma"},
        {"service", "a:1 meta=list=a,", "meta: the line ends with a comma"},
        {"service", "a:1 tag= check=tcp", "tag: \"\" is not a tag"},
        {"service", "a:1 tag=rule=\"Host(`a`)\"", "tag: quotes enclose only a part"},
        {"service", "a:1 meta=a=\"x check=tcp meta=b=\"y\"", "meta: text follows the closing quote"},
        {"service", "a:1 check-path='/?token=SECRET", "check-path: "},
        {"service", "a:1 meta=team=" CURLY_QUOTE "a" CURLY_QUOTE, "curly quote"},
        {"service", "a:1 check-path=/?token=SECRET --check-every 5s", "did you mean check-every?"},
        {"service", "a : 1", "has no port"},
        {"check", "a=./b --password \"SECRET\"x", "text follows the closing quote"},
        {"join", "exec:./b \"SECRET\",x", "text follows the closing quote"},
        {"on", "event:deploy*=./a SECRET", "not a pattern"},
        {"on", "event:=./a", "an empty filter"},
        {"on", "service:a/b=./a", "matches no instance"},
        {"on", "member-join:service=web=./a", "write service:NAME=PROGRAM"},
        {"on", "member-join:role=db,member-left=./a", "after the last event"},
        {"service", "a:1 check-path=/up,strict", "strict follows a comma"},
        {"service", "a:1 id=a,check-https,b", "check-https follows a comma"},
        {"client-socket", "/s,allow=store-read", "an option follows a comma"},
        {"on", "event:deploy ./a --token=SECRET", "is not a handler"},
        {"on", "member-join:role=db ./a --token=SECRET", "is not a handler"},
        {"on", "member-join:=db=./a", "an empty filter"},
        {"check", "a=./b -p'SECRET", "put the whole argument in quotes"},
        {"check", "a=./b SECRET's dogs'", "put the whole argument in quotes"},
        {"check", "a=./b {\"a\":1,\"SECRET b\":2}", "put the whole argument in quotes"},
        {"check", "a=./b a\\.SECRET\\ b", "put the whole argument in quotes"},
        {"check", "a=sudo /usr/bin/ssh db cat /srv/\"SECRET b\"/pid", "the whole remote command"},
        {"http", "127.0.0.1 :9000", "a port follows a space"},
        {"service", "a:1 check-every=5s;check-path=/up?token=SECRET", "check-every: unexpected ?"},
        {"service", "a:1 check-port=80/up?token=SECRET", "check-port: unexpected ?"},
        {"check", "a=every=5s,http://a/?token=SECRET", "every: unexpected ?"},
        {"check", "a=every=5s \"http://a/?token=SECRET\"", "write the URL without quotes"},
        {"on", "event:\"a,b\"=./a", "cannot have a comma or ="},
        {"consul-anonymous", "kv:a* catalog", "not a wildcard"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        for (unsigned source = SOURCE_FILE; source <= SOURCE_FLAGS; source++) {
            struct error error = {0};
            const bool is_accepted = read_setting(cases[i][0], cases[i][1], source, &error);
            if (is_accepted || strstr(error.text, cases[i][2]) == NULL || strstr(error.text, "SECRET") != NULL) {
                fail_msg("%s %s: %s", cases[i][0], cases[i][1], error.text);
            }
        }
    }
}

TEST(a_part_of_an_argument_is_quoted_as_in_a_shell_and_other_signs_stay) {
    static const char *const cases[][2] = {
        {"/srv/\"my app\"/pid x", "[/srv/my app/pid][x]"},
        {"/srv/'my app'/\"Bob's pid\"", "[/srv/my app/Bob's pid]"},
        {"/srv/my\\ new\\ app/pid x", "[/srv/my new app/pid][x]"},
        {"--file=/srv/\"my app\"", "[--file=/srv/my app]"},
        {"-p'secret' -H\"Host: a\" -d' ' -p'a\\b'", "[-psecret][-HHost: a][-d ][-pa\\b]"},
        /* A shell would change the following arguments, but they work as they are. */
        {"O'Brien D'Arcy", "[O'Brien][D'Arcy]"},
        {"O'Brien '/a b' \"it's\"", "[O'Brien][/a b][it's]"},
        {"{\"a\":1} {\"b\":\"c\"} up{job=\"db\"}", "[{\"a\":1}][{\"b\":\"c\"}][up{job=\"db\"}]"},
        {"s/\"a\"/b/ 5\" \"a b\"", "[s/\"a\"/b/][5\"][a b]"},
        {"a\\.b \\ / c\\\\ a\\\"b c\\\"d", "[a\\.b][\\][/][c\\\\][a\\\"b][c\\\"d]"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        for (unsigned source = SOURCE_FILE; source <= SOURCE_FLAGS; source++) {
            char line[TEXT_SIZE], arguments[TEXT_SIZE] = "";
            struct error error;
            snprintf(line, sizeof line, "web=./check %s", cases[i][0]);
            if (!read_setting("check", line, source, &error)) {
                fail_msg("%s: %s", line, error.text);
            }
            struct invocation invocation = invocation_make(check_target(text_list_first(&options.checks.lines)), false);
            for (char **word = invocation.words + 1; *word != NULL; word++) {
                strcat(strcat(strcat(arguments, "["), *word), "]");
            }
            invocation_free(&invocation);
            assert_string_equal(arguments, cases[i][1]);
        }
    }
}

TEST(a_second_line_is_no_part_of_a_value) {
    struct error error;
    assert_false(read_setting("check", "a=./b\nc=./d", SOURCE_ENVIRONMENT, &error));
    assert_true(read_setting("check", "a=sh -c 'b\nc'\n", SOURCE_ENVIRONMENT, &error));
    assert_false(read_setting("service", "a:1\n  tag=canary check=tcp", SOURCE_FILE, &error));
}

TEST(a_program_alone_keeps_its_inner_quotes_in_a_file) {
    struct error error;
    assert_true(read_setting("check", "web=\"'/opt/my app/check'\"", SOURCE_FILE, &error));
    struct invocation invocation = invocation_make(check_target(text_list_first(&options.checks.lines)), false);
    assert_string_equal(invocation.words[0], "/opt/my app/check");
    invocation_free(&invocation);
}

TEST(a_blank_separates_the_items_of_a_list) {
    struct error error;
    assert_true(read_setting("consul-anonymous", "kv: catalog", SOURCE_FILE, &error));
    assert_memory_equal(options.consul.anonymous, "kv:\0catalog\0", sizeof "kv:\0catalog\0");
    assert_true(read_setting("http", ":80 ::1 , :81", SOURCE_ENVIRONMENT, &error));
    assert_string_equal(options.http, ":80 ::1,:81");
}
