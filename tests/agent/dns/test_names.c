/* What the names in questions mean, and which names of members are those of hosts. */
#include "agent/base/address_text.h"
#include "agent/dns/names.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

struct name_case {
    const char *name;
    enum name_kind kind;
    const char *meaning; /* the key, and a tag after a space; NULL: there is none */
};

static void assert_meanings(const struct name_case *cases, size_t count) {
    for (size_t i = 0; i < count; i++) {
        char meaning[2 * DNS_NAME_SIZE];
        struct name name;
        names_read(&name, cases[i].name, "selkie", "dc1");
        snprintf(meaning, sizeof meaning, "%s%s%s", name.key, name.tag[0] != '\0' ? " " : "", name.tag);
        if (name.kind != cases[i].kind || (cases[i].meaning != NULL && strcmp(meaning, cases[i].meaning) != 0)) {
            fail_msg("%s: kind %d, %s", cases[i].name, name.kind, meaning);
        }
    }
}

TEST(each_name_has_its_meaning) {
    static const struct name_case cases[] = {
        {"selkie", NAME_DOMAIN, NULL},
        {"ns.selkie", NAME_SERVER, NULL},
        {"node.selkie", NAME_EMPTY_NONTERMINAL, NULL},
        {"_tcp.service.selkie", NAME_EMPTY_NONTERMINAL, NULL},
        {"web-1.node.selkie", NAME_MEMBER, "web-1.node"},
        {"db.eu.1.node.selkie", NAME_MEMBER, "db.eu.1.node"},
        {"db\1eu.1.node.selkie", NAME_MEMBER, "db.eu.1.node"},
        {"node.node.selkie", NAME_MEMBER, "node.node"},
        {"0a000005.addr.selkie", NAME_MEMBER, "0a000005.addr"},
        {"web.service.selkie", NAME_SERVICE, "web.service"},
        {"_web._tcp.service.selkie", NAME_SERVICE, "web.service"},
        {"_web._udp.service.selkie", NAME_SERVICE, "web.service"},
        {"_web._tcp.selkie", NAME_SERVICE, "web.service"},
        {"_web._v2.service.selkie", NAME_SERVICE, "web.service v2"},
        {"v2.web.service.selkie", NAME_SERVICE, "web.service v2"},
        {"_v2.service.selkie", NAME_EMPTY_NONTERMINAL, NULL},
        {"_v2.selkie", NAME_EMPTY_NONTERMINAL, NULL},
        {"_.service.selkie", NAME_MISSING, NULL},
        {"_web._.service.selkie", NAME_MISSING, NULL},
        {"_v2.web.service.selkie", NAME_SERVICE, "web.service _v2"},
        {"v2\1web.service.selkie", NAME_MISSING, NULL},
        {"8081.0a000005.addr.selkie", NAME_MEMBER, "0a000005.addr"},
        {"10000005.addr.selkie", NAME_MEMBER, "10000005.addr"},
        {"leader.selkie", NAME_EMPTY_NONTERMINAL, NULL},
        {"db.leader.selkie", NAME_LEADER, "db"},
        {"_db._tcp.leader.selkie", NAME_LEADER, "db"},
        {"v2.db.leader.selkie", NAME_MISSING, NULL},
        {"_a_b._tcp.service.selkie", NAME_SERVICE, "a_b.service"},
        {"v2.eu.web.service.selkie", NAME_SERVICE, "web.service v2.eu"},
        {"_web._v2\1eu.selkie", NAME_SERVICE, "web.service v2.eu"},
        {"web.selkie", NAME_MISSING, NULL},
        {"5.0.0.10.in-addr.arpa", NAME_ADDRESS, "0a000005.addr"},
        {"261.0.0.10.in-addr.arpa", NAME_FOREIGN, NULL},
        {"0.10.in-addr.arpa", NAME_FOREIGN, NULL},
        {"", NAME_FOREIGN, NULL},
        {"arpa", NAME_FOREIGN, NULL},
        {"myselkie", NAME_FOREIGN, NULL},
        {"node\1selkie", NAME_FOREIGN, NULL},
        {"web.service.selkie.example", NAME_FOREIGN, NULL},
    };
    assert_meanings(cases, sizeof cases / sizeof *cases);
}

TEST(a_name_may_have_the_own_datacenter) {
    static const struct name_case cases[] = {
        {"dc1.selkie", NAME_EMPTY_NONTERMINAL, NULL},
        {"service.dc1.selkie", NAME_EMPTY_NONTERMINAL, NULL},
        {"v2.web.service.dc1.selkie", NAME_SERVICE, "web.service v2"},
        {"_web._tcp.service.dc1.selkie", NAME_SERVICE, "web.service"},
        {"_web._v2.dc1.selkie", NAME_SERVICE, "web.service v2"},
        {"dc1.node.dc1.selkie", NAME_MEMBER, "dc1.node"},
        {"0a000005.addr.dc1.selkie", NAME_MEMBER, "0a000005.addr"},
        {"db.leader.dc1.selkie", NAME_LEADER, "db"},
        {"web.service.dc2.selkie", NAME_MISSING, NULL},
        {"web.service.dc1.dc1.selkie", NAME_MISSING, NULL},
        {"dc.selkie", NAME_EMPTY_NONTERMINAL, NULL},
        {"dc1.dc.selkie", NAME_EMPTY_NONTERMINAL, NULL},
        {"service.dc1.dc.selkie", NAME_EMPTY_NONTERMINAL, NULL},
        {"v2.web.service.dc1.dc.selkie", NAME_SERVICE, "web.service v2"},
        {"_web._tcp.service.dc1.dc.selkie", NAME_SERVICE, "web.service"},
        {"web-1.node.dc1.dc.selkie", NAME_MEMBER, "web-1.node"},
        {"web.service.dc2.dc.selkie", NAME_MISSING, NULL},
        {"web.service.dc.selkie", NAME_MISSING, NULL},
    };
    assert_meanings(cases, sizeof cases / sizeof *cases);
}

TEST(addresses_have_two_names) {
    static const struct {
        const char *address, *name, *reversed;
    } cases[] = {
        {"10.0.250.5:1", "0a00fa05.addr", "5.250.0.10.in-addr.arpa"},
        {"[2001:db8::a5]:1", "20010db80000000000000000000000a5.addr",
         "5.a.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char key[DNS_NAME_SIZE];
        struct selkie_inet address;
        assert_true(selkie_inet_parse(&address, cases[i].address));
        names_by_address(&address, key);
        assert_string_equal(key, cases[i].name);
        struct name name;
        names_read(&name, cases[i].reversed, "selkie", "dc1");
        assert_int_equal(name.kind, NAME_ADDRESS);
        assert_string_equal(name.key, key);
    }
}

TEST(hosts_have_letters_digits_and_hyphens) {
    static const char *const hosts[] = {"a", "Web-1", "a_b", "_a", "100", "db.eu.1", "xn--nme-qla"};
    static const char *const others[] = {"",     "a b", "n\xc3\xa4me", "-a", "a-", "a.-b",
                                         "a..b", ".a",  "a.",          ".",  "a!", "a\\b"};
    char label[65];
    for (size_t i = 0; i < sizeof hosts / sizeof *hosts; i++) {
        assert_true(address_text_is_host_name(hosts[i]));
    }
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_false(address_text_is_host_name(others[i]));
    }
    memset(label, 'a', 64);
    label[64] = '\0';
    assert_false(address_text_is_host_name(label));
    assert_true(address_text_is_host_name(label + 1));
}

/* As bytes, a question has at most 255: a name of a member, ".node", a domain such as ".x", and two more. */
TEST(names_that_are_too_long_are_refused) {
    char name[256], key[DNS_NAME_SIZE];
    memset(name, 'A', sizeof name);
    name[246] = '\0';
    assert_true(names_by_name(name, key));
    assert_int_equal(strlen(key), 251);
    assert_string_equal(key + 245, "a.node");
    name[246] = 'A';
    name[247] = '\0';
    assert_false(names_by_name(name, key));
    name[247] = 'A';
    name[255] = '\0';
    assert_false(names_by_name(name, key));
    assert_false(names_by_name("", key));
}

TEST(a_datacenter_hides_no_name) {
    struct name name;
    names_read(&name, "web.service.selkie", "selkie", "service");
    assert_int_equal(name.kind, NAME_SERVICE);
    names_read(&name, "ns.selkie", "selkie", "ns");
    assert_int_equal(name.kind, NAME_SERVER);
    names_read(&name, "web.service.dc1.consul", "dc1.consul", "dc1");
    assert_int_equal(name.kind, NAME_SERVICE);
    names_read(&name, "web.service.dc.selkie", "selkie", "dc");
    assert_int_equal(name.kind, NAME_SERVICE);
    names_read(&name, "web.service.dc.dc.selkie", "selkie", "dc");
    assert_int_equal(name.kind, NAME_SERVICE);
}
