/* Instances of services and maintenance: what other members see, what version 0.2 sees, and what a restart keeps. */
#include "node/fixture.h"

#include "node/members/instance_list.h"
#include "node/members/services.h"
#include "node/members/tags.h"

#include <stdio.h>
#include <string.h>

#include "common/node_calls.h"
#include "common/test.h"
#include "selkie/private/agent.h"
#include "selkie/private/members.h"

static void form(unsigned count, uint64_t seed) {
    form_cluster(count, seed);
    network_run(&network, SELKIE_S(2));
}

static void restart(unsigned member) {
    network_crash(&network, member);
    network_start(&network, member, "10.0.0.1");
}

/* "172.17.0.2:80", or "0.0.0.0:80" for the member's address. Valid until the next call. */
static const struct selkie_inet *at(const char *text) {
    static struct selkie_inet address;
    assert_true(selkie_inet_parse(&address, text));
    return &address;
}

static struct selkie_node_instance instance_at(const char *service, const char *address) {
    return (struct selkie_node_instance){
        .struct_size = sizeof(struct selkie_node_instance), .service = service, .address = *at(address)};
}

static void set(unsigned member, const char *service, const char *address, enum selkie_health health) {
    struct selkie_node_instance instance = instance_at(service, address);
    instance.health = health;
    assert_int_equal(selkie_node_set_instance(node_of(member), &instance), 0);
}

static struct selkie_node_member find(unsigned member, unsigned other) {
    struct selkie_node_member found;
    assert_true(selkie_node_find(node_of(member), &network.members[other].address, &found));
    return found;
}

/* "web 10.0.0.2:80 passing, ..." */
static const char *describe(const struct selkie_node_member *member) {
    static char text[8000];
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance instance;
    size_t size = 0;
    text[0] = '\0';
    while (selkie_node_next_instance(member, &cursor, &instance)) {
        char address[SELKIE_INET_TEXT_SIZE];
        size += (size_t)snprintf(
            text + size, sizeof text - size, "%s%s %s %s", size > 0 ? ", " : "", instance.service,
            selkie_inet_format(&instance.address, address),
            instance.health == SELKIE_HEALTH_UNCHECKED ? "unchecked" : selkie_service_state_name(instance.state));
    }
    return text;
}

static const char *seen_by(unsigned member, unsigned other) {
    const struct selkie_node_member found = find(member, other);
    return describe(&found);
}

static const unsigned char *data_of(unsigned member, size_t *size) {
    const selkie *engine = selkie_node_engine(node_of(member));
    return selkie_member_data(engine, selkie_identity(engine), size);
}

/* "web:80 passing, ...", as owners and the metrics of the node see them. */
static const char *services_of(unsigned member) {
    static char text[2000];
    const struct selkie_node_member self = find(member, member);
    struct selkie_cursor cursor = {0};
    struct service service;
    size_t length = 0;
    text[0] = '\0';
    while (services_next(&self, &cursor, &service)) {
        length +=
            (size_t)snprintf(text + length, sizeof text - length, "%s%s:%u %s", length > 0 ? ", " : "", service.name,
                             service.port, selkie_service_state_name(services_state(&self, service.flags)));
    }
    return text;
}

NETWORK_TEST(all_members_see_each_instance_with_its_properties) {
    form(3, 1);
    struct selkie_node_instance instance = instance_at("web", "[fd00::5]:8080");
    instance.tags = "canary,v2";
    instance.weight = 300;
    instance.is_strict = true;
    assert_int_equal(selkie_node_set_instance(node_of(1), &instance), 0);
    set(1, "web", "172.17.0.2:80", SELKIE_HEALTH_FAILING);
    set(1, "web", "0.0.0.0:81", SELKIE_HEALTH_UNCHECKED);
    set(1, "api", "0.0.0.0:7000", SELKIE_HEALTH_PASSING);
    network_run(&network, SELKIE_S(1));
    assert_string_equal(seen_by(2, 1), "api 10.0.0.2:7000 passing, web 10.0.0.2:81 unchecked, "
                                       "web 172.17.0.2:80 failing, web [fd00::5]:8080 passing");

    struct selkie_node_member member = find(2, 1), copy;
    char buffer[2 * SELKIE_DATA_MAX];
    assert_true(selkie_node_copy_member(&copy, &member, buffer, sizeof buffer) <= sizeof buffer);
    network_free(&network);
    struct selkie_cursor cursor = {0};
    assert_true(selkie_node_next_instance(&copy, &cursor, &instance));
    assert_true(!instance.has_own_address && !instance.is_strict && instance.weight == 1 && *instance.tags == '\0');
    for (unsigned i = 0; i < 3; i++) {
        assert_true(selkie_node_next_instance(&copy, &cursor, &instance));
    }
    assert_true(instance.has_own_address && instance.is_strict && instance.weight == 300);
    assert_true(selkie_node_instance_has_tag(&instance, "Canary") && selkie_node_instance_has_tag(&instance, "v2"));
    assert_false(selkie_node_instance_has_tag(&instance, "v") || selkie_node_instance_has_tag(&instance, "canary,v2"));
}

NETWORK_TEST(a_name_alone_means_all_instances) {
    form(1, 2);
    selkie_node *node = node_of(0);
    set(0, "web", "0.0.0.0:80", SELKIE_HEALTH_PASSING);
    set(0, "WEB", "172.17.0.2:80", SELKIE_HEALTH_PASSING);
    assert_int_equal(selkie_node_drain_instance(node, "web", at("0.0.0.0:81"), true), SELKIE_NODE_E_UNKNOWN_SERVICE);
    assert_int_equal(selkie_node_drain_instance(node, "web", at("172.17.0.2:80"), true), 0);
    set(0, "WEB", "172.17.0.2:80", SELKIE_HEALTH_PASSING); /* an update keeps the draining */
    assert_string_equal(seen_by(0, 0), "web 10.0.0.1:80 passing, WEB 172.17.0.2:80 draining");
    assert_int_equal(selkie_node_drain_instance(node, "web", NULL, true), 0);
    assert_string_equal(seen_by(0, 0), "web 10.0.0.1:80 draining, WEB 172.17.0.2:80 draining");
    assert_int_equal(selkie_node_remove_instance(node, "web", at("0.0.0.0:80")), 0);
    set(0, "web", "0.0.0.0:80", SELKIE_HEALTH_PASSING); /* a removal forgets it */
    assert_string_equal(seen_by(0, 0), "web 10.0.0.1:80 passing, WEB 172.17.0.2:80 draining");
    assert_int_equal(selkie_node_remove_instance(node, "web", NULL), 0);
    assert_string_equal(seen_by(0, 0), "");
}

NETWORK_TEST(a_service_is_its_most_usable_instance_at_the_members_address) {
    form(1, 4);
    set(0, "db", "172.17.0.3:5432", SELKIE_HEALTH_PASSING);
    set(0, "web", "172.17.0.2:79", SELKIE_HEALTH_PASSING);
    assert_string_equal(services_of(0), "");
    set(0, "web", "0.0.0.0:80", SELKIE_HEALTH_UNCHECKED);
    assert_string_equal(services_of(0), "web:80 failing");
    set(0, "web", "0.0.0.0:81", SELKIE_HEALTH_PASSING);
    assert_string_equal(services_of(0), "web:81 passing");
    assert_int_equal(selkie_node_drain_instance(node_of(0), "web", at("0.0.0.0:81"), true), 0);
    assert_string_equal(services_of(0), "web:80 failing");
}

/* Rules: P31.45 */
NETWORK_TEST(maintenance_drains_every_instance) {
    form(2, 5);
    selkie_node *node = node_of(1);
    set(1, "web", "0.0.0.0:80", SELKIE_HEALTH_PASSING);
    assert_int_equal(selkie_node_set_maintenance(node, "two\nlines"), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_node_set_maintenance(node, "kernel update"), 0);
    set(1, "db", "172.17.0.3:5432", SELKIE_HEALTH_PASSING);
    set(1, "api", "0.0.0.0:7000", SELKIE_HEALTH_PASSING);
    network_run(&network, SELKIE_S(1));
    struct selkie_node_member member = find(0, 1);
    assert_string_equal(selkie_node_maintenance(&member), "kernel update");
    assert_string_equal(seen_by(0, 1),
                        "api 10.0.0.2:7000 draining, db 172.17.0.3:5432 draining, web 10.0.0.2:80 draining");
    assert_string_equal(services_of(1), "api:7000 draining, web:80 draining");

    unsigned changes = network.members[0].changes[SELKIE_NODE_SERVICES];
    assert_int_equal(selkie_node_set_maintenance(node, NULL), 0);
    network_run(&network, SELKIE_S(1));
    member = find(0, 1);
    assert_null(selkie_node_maintenance(&member));
    assert_int_equal(network.members[0].changes[SELKIE_NODE_SERVICES], changes + 1);
    assert_string_equal(seen_by(0, 1),
                        "api 10.0.0.2:7000 passing, db 172.17.0.3:5432 passing, web 10.0.0.2:80 passing");
}

/* Rules: P33.12 */
NETWORK_TEST(draining_and_maintenance_survive_a_restart) {
    form(2, 6);
    set(1, "web", "172.17.0.2:80", SELKIE_HEALTH_PASSING);
    set(1, "web", "172.17.0.3:80", SELKIE_HEALTH_PASSING);
    assert_int_equal(selkie_node_drain_instance(node_of(1), "web", at("172.17.0.3:80"), true), 0);
    assert_int_equal(selkie_node_set_maintenance(node_of(1), "disk"), 0);
    for (unsigned run = 0; run < 2; run++) { /* the second one before the instances are set again */
        restart(1);
        const struct selkie_node_member self = find(1, 1);
        assert_string_equal(selkie_node_maintenance(&self), "disk");
    }
    assert_int_equal(selkie_node_set_maintenance(node_of(1), NULL), 0);
    restart(1);
    set(1, "web", "172.17.0.2:80", SELKIE_HEALTH_PASSING);
    set(1, "web", "172.17.0.3:80", SELKIE_HEALTH_PASSING);
    assert_string_equal(seen_by(1, 1), "web 172.17.0.2:80 passing, web 172.17.0.3:80 draining");
    assert_int_equal(selkie_node_drain_instance(node_of(1), "web", NULL, false), 0);
    restart(1);
    set(1, "web", "172.17.0.3:80", SELKIE_HEALTH_PASSING);
    assert_string_equal(seen_by(1, 1), "web 172.17.0.3:80 passing");
}

NETWORK_TEST(a_later_container_does_not_inherit_the_draining_of_its_address) {
    form(1, 7);
    set(0, "web", "172.17.0.2:80", SELKIE_HEALTH_PASSING);
    set(0, "web", "172.17.0.3:80", SELKIE_HEALTH_PASSING);
    assert_int_equal(selkie_node_drain_instance(node_of(0), "web", NULL, true), 0);
    restart(0);
    assert_int_equal(selkie_node_remove_instance(node_of(0), "web", at("172.17.0.2:80")), 0);
    set(0, "web", "172.17.0.2:80", SELKIE_HEALTH_PASSING);
    network_run(&network, SELKIE_S(3600));
    set(0, "web", "172.17.0.3:80", SELKIE_HEALTH_PASSING);
    assert_string_equal(seen_by(0, 0), "web 172.17.0.2:80 passing, web 172.17.0.3:80 passing");
}

/* Adds instances with their own addresses until the member is full. Returns how many fit. */
static unsigned fill(bool has_one_name) {
    unsigned count = 0;
    for (;; count++) {
        char name[32], address[32];
        snprintf(name, sizeof name, "service-%02u", has_one_name ? 0 : count);
        snprintf(address, sizeof address, "172.17.0.%u:8080", count + 2);
        const struct selkie_node_instance instance = instance_at(name, address);
        int error = selkie_node_set_instance(node_of(1), &instance);
        if (error != 0) {
            assert_int_equal(error, SELKIE_NODE_E_TOO_LARGE);
            return count;
        }
    }
}

NETWORK_TEST(a_full_member_can_still_fail_drain_and_begin_maintenance) {
    char reason[SELKIE_NODE_REASON_MAX + 1] = "";
    memset(reason, 'x', SELKIE_NODE_REASON_MAX);
    for (unsigned has_one_name = 0; has_one_name < 2; has_one_name++) {
        form(2, 8);
        assert_in_range(fill(has_one_name), has_one_name ? 100 : 45, 110);
        set(1, "service-00", "172.17.0.2:8080", SELKIE_HEALTH_FAILING);
        assert_int_equal(selkie_node_drain_instance(node_of(1), "service-00", NULL, true), 0);
        assert_int_equal(selkie_node_set_maintenance(node_of(1), reason), 0);
        assert_int_equal(selkie_node_set_tag(node_of(1), "weight", "0"), 0);
        network_run(&network, SELKIE_S(2));
        char own[8000];
        snprintf(own, sizeof own, "%s", seen_by(1, 1));
        assert_string_equal(seen_by(0, 1), own);
        network_free(&network);
    }
}

NETWORK_TEST(invalid_instances_are_refused) {
    static const char *const bad_tags[] = {",", "a,", ",a", "a,,b", "a b", "a.b", "-a"};
    form(1, 9);
    struct selkie_node_instance instance = instance_at("web", "172.17.0.2:80");
    for (size_t i = 0; i < sizeof bad_tags / sizeof *bad_tags; i++) {
        instance.tags = bad_tags[i];
        assert_int_equal(selkie_node_set_instance(node_of(0), &instance), SELKIE_NODE_E_INVALID);
    }
    const struct selkie_node_instance others[] = {instance_at("web", "172.17.0.2:0"),
                                                  instance_at(NULL, "0.0.0.0:80"),
                                                  instance_at("a.b", "0.0.0.0:80"),
                                                  {.service = "web"}};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_int_equal(selkie_node_set_instance(node_of(0), &others[i]), SELKIE_NODE_E_INVALID);
    }
    assert_int_equal(selkie_node_set_instance(node_of(0), NULL), SELKIE_NODE_E_INVALID);
    assert_string_equal(seen_by(0, 0), "");
}

/* Rules: P31.38 P31.43 P31.44 */
NETWORK_TEST(the_format_of_instances_is_stable) {
    char sample[] = "\1name\0\0\2"
                    "\0"
                    "\1\x17\0\1m\0"
                    "web\0\0\x50\0"
                    "\0\xdd\x90\x1f\xac\x11\0\2\5\0v2\0";
    network_init(&network, 1, 10);
    network.options.name = "name";
    network.options.runs_jobs = true;
    network_start(&network, 0, "");
    struct selkie_node_instance instance = instance_at("web", "172.17.0.2:8080");
    instance.tags = "v2";
    instance.weight = 5;
    instance.is_strict = true;
    instance.health = SELKIE_HEALTH_UNCHECKED;
    set(0, "web", "0.0.0.0:80", SELKIE_HEALTH_PASSING);
    assert_int_equal(selkie_node_set_instance(node_of(0), &instance) | selkie_node_set_maintenance(node_of(0), "m"), 0);
    size_t size;
    const unsigned char *data = data_of(0, &size);
    assert_int_equal(size, sizeof sample - 1);
    assert_memory_equal(data, sample, size);
    for (size_t cut = 9; cut < size; cut++) { /* without the whole section, the plain list counts */
        assert_ptr_equal(tags_read(sample, cut).services, sample + 8);
    }
    sample[size - 2] = '.'; /* an invalid entry ends the list */
    const struct selkie_node_member member = {.tags = "", .services = tags_read(sample, size).services};
    assert_string_equal(describe(&member), "web [::]:80 draining");
}

/* Rules: P31.38 */
NETWORK_TEST(unknown_sections_are_skipped_and_known_ones_survive_changes) {
    static const char later[] = "\1\0\0\x0b\0"
                                "\x7f\2\0\1\1"
                                "\2\1\0x";
    assert_int_equal(tags_read_section(later, sizeof later - 1, SECTION_ELECTIONS).left, 1);
    assert_int_equal(tags_read_section(later, sizeof later - 1, SECTION_INSTANCES).left, 0);
    form(1, 11);
    set(0, "web", "172.17.0.2:80", SELKIE_HEALTH_PASSING);
    assert_int_equal(vote_in(node_of(0), ELECTION, 1), 0);
    assert_int_equal(selkie_node_set_tag(node_of(0), "role", "db"), 0);
    network_run(&network, SELKIE_S(10));
    assert_string_equal(seen_by(0, 0), "web 172.17.0.2:80 passing");
}

/* Rules: P31.52 */
NETWORK_TEST(marks_and_the_digest_survive_other_changes) {
    form(2, 12);
    struct selkie_node_entry entry = {.instance = instance_at("web", "0.0.0.0:81"), .has_record = true};
    assert_int_equal(selkie_node_announce_records(node_of(0), 0x04030201, 0), 0);
    assert_int_equal(selkie_node_set_entry(node_of(0), &entry), 0);
    set(0, "web", "0.0.0.0:80", SELKIE_HEALTH_PASSING);
    set(0, "web", "0.0.0.0:82", SELKIE_HEALTH_PASSING);
    assert_int_equal(selkie_node_set_maintenance(node_of(0), "r"), 0);
    network_run(&network, SELKIE_S(2));
    const struct selkie_node_member member = find(1, 0);
    static const char expected[] = "\1\x19\0\3r\0web\0\0P\0\0\0Q\0\0\0R\0!\4\1\1\2\3\4";
    assert_int_equal(selkie_node_services_size(&member), sizeof expected - 1);
    assert_memory_equal(member.services, expected, sizeof expected - 1);
    assert_int_equal(selkie_node_record_digest(&member), 0x04030201);
    unsigned count = 0;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_entry(&member, &cursor, &entry); count++) {
        assert_int_equal(entry.has_record, selkie_inet_port(&entry.instance.address) == 81);
    }
    assert_int_equal(count, 3);
}

/* Returns the length of the longest value that the tag can have, and leaves the tag with that value. */
static size_t fill_with_tag(selkie_node *node) {
    char value[SELKIE_DATA_MAX] = "";
    size_t length = 0;
    while (selkie_node_set_tag(node, "filler", value) == 0) {
        value[length++] = 'x';
    }
    return length - 1;
}

/* Rules: P31.57 */
NETWORK_TEST(the_state_of_the_records_gives_way_to_tags) {
    form(2, 13);
    selkie_node *node = node_of(0);
    const struct selkie_inet address = find(0, 0).address;
    assert_int_equal(selkie_node_announce_records(node, 1, 0), 0);
    const size_t length_without_state = fill_with_tag(node);
    assert_int_equal(selkie_node_announce_records(node, 1, 2), SELKIE_NODE_E_TOO_LARGE);
    assert_int_equal(selkie_node_set_tag(node, "filler", NULL), 0);
    assert_int_equal(selkie_node_announce_records(node, 1, 2), 0);
    assert_int_equal(selkie_node_set_tag(node, "filler", "short"), 0);
    assert_int_equal(selkie_node_row(node, &address).record_state, 2);
    assert_int_equal(fill_with_tag(node), length_without_state);
    assert_int_equal(selkie_node_row(node, &address).record_state, 0);
}
