#include "selkie/credential.h"

#include <string.h>

#include "common/test.h"

TEST(a_right_grants_what_it_names_and_no_more) {
    static const struct {
        const char *rights, *right;
        bool is_allowed;
    } cases[] = {
        {"all", "operate", true},
        {"all", "tag:owner-id=a", true},
        {"all", "unknown", false},
        {"none", "store-read", false},
        {"owner,operate", "operate", true},
        {"operates,allx,later:*", "operate", false},
        {"service:web", "service:WEB", true},
        {"service:web", "service:web2", false},
        {"service:web", "service:we", false},
        {"service:web", "vote:web", false},
        {"service:Web-*", "service:web-1", true},
        {"service:web-*", "service:web", false},
        {"service:", "service:", false},
        {"vote:*", "vote:", true},
        {"vote:db*", "vote:", false},
        {"event:Deploy", "event:deploy", false},
        {"tag:zone=*", "tag:zone=a", true},
        {"tag:zone=*", "tag:zones=a", false},
        {"tag:*", "tag:owner-id=a", false},
        {"tag:owner-id*", "tag:owner-id=a", false},
        {"tag:owner-id=*", "tag:owner-id=a", true},
        {"tag:owner-id=a", "tag:owner-id=a", true},
        {"job:*", "job:backup", true},
        {"job:back*", "job:backup", false},
        {"job:backup", "store-read", true},
        {"store:flags/*", "store-read", true},
        {"store:flags/*", "store:flags", false},
        {"store:flags/*", "store:", false},
        {"store-read", "store:flags", false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (selkie_rights_allow(cases[i].rights, cases[i].right) != cases[i].is_allowed) {
            fail_msg("%s and %s", cases[i].rights, cases[i].right);
        }
    }
}

TEST(mistakes_in_a_list_are_named) {
    static const char *const cases[][2] = {
        {"", "unknown right \"\""},
        {"owner,", "unknown right \"\""},
        {"owner,stor:a", "unknown right \"stor:a\""},
        {"owner, operate", "without spaces"},
        {"store:", "invalid right \"store:\""},
        {"store:*/a", "one final *"},
        {"job:a*", "a whole name"},
        {"service:a/b", "letters, digits"},
        {"tag:zone", "KEY=VALUE"},
    };
    char errmsg[SELKIE_ERRMSG_SIZE], longest[402] = "store:";
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_non_null(selkie_rights_validate(cases[i][0], errmsg));
        assert_non_null(strstr(errmsg, cases[i][1]));
    }
    memset(longest + 6, 'a', 394);
    assert_null(selkie_rights_validate(longest, errmsg));
    longest[400] = 'a';
    assert_non_null(selkie_rights_validate(longest, errmsg));
}
