#include "node/credentials/file.h"

#include <stdio.h>
#include <string.h>

#include "common/authority.h"
#include "common/test.h"

/* The formats of version 0.4, which never change. */
static const char sample[] =
    "secret 4a507efec4d1b0bd02906dae5b771e501c2351c90ac9b764d90eb86c162a92fbcf0ffda9770b113e4bcafc4482de9cfba29db"
    "b54ee5a833ff17f391e6a3c3cb4\n"
    "certificate *.web 1700000000000000 service:web,store-read e6b6d473b88e63ccc94735b46c4971e3bf69f59990c005e4ba"
    "3d668b0bd40a5d801a204fe0bd0289e00ec77a268a3743f1427fc3e9120ef1af681fd71967af729e56dea18ffab2b5abc8956cf56d68"
    "9b8eb9e3480007e74e0feba7aa19f626807c5ea50f53eb7931e9d4f176648eff7cfa7249332a079e5b1d2f76e43ebd4f09\n"
    "authority fc795875ba1a2d287a7b9c1e66f106099b9d480abd6f8b9d493772859b4885aa 55e30ec3b5729a7ae4b4389411b594bb4"
    "14a96af9cb58fa70ec7166316cbad34\n";
static const char sample_revocation[] =
    "revocation *.web 1700000000000001 fc795875ba1a2d287a7b9c1e66f106099b9d480abd6f8b9d493772859b4885aa 068d1eb9d"
    "3713c731a3ba10c4e4c3e8b31423915bdb3b03cb93180e6a3aad0ca429c743f6928784d19d59bbc7778c6f6b80de4344443d565917a7"
    "36fcaf62705\n";

static struct selkie_credential_info info;

TEST(the_formats_are_stable) {
    assert_string_equal(authority_credential(0, "*.web", "service:web,store-read", 1700000000000000), sample);
    assert_string_equal(authority_revocation(0, "*.web", 1700000000000001), sample_revocation);
    assert_null(selkie_credential_read(&info, sample, sample_revocation));
    assert_string_equal(info.name, "*.web");
    assert_string_equal(info.rights, "service:web,store-read");
    assert_true(info.serial == 1700000000000000 && info.is_revoked && info.trusted_count == 1);
    assert_string_equal(info.authority, info.trusted[0]);
}

TEST(any_line_ending_ends_a_comment_or_a_line) {
    char credential[sizeof sample + 20], revocations[sizeof sample_revocation + 20];
    snprintf(credential, sizeof credential, "# prod\r\xef\xbb\xbf%s", sample);
    *strchr(credential, '\n') = '\r';
    snprintf(revocations, sizeof revocations, "# ledger\r%s", sample_revocation);
    assert_null(selkie_credential_read(&info, credential, revocations));
    assert_true(info.is_revoked);
    assert_non_null(selkie_credential_read(&info, "\r\n\r\n\n\r# prod\rx", NULL));
    assert_int_equal(info.line, 6); /* CRLF counts once */
}

TEST(a_revocation_covers_lower_serials_of_its_name_and_authority) {
    const struct {
        unsigned authority;
        const char *name;
        uint64_t before;
    } others[] = {{0, "*.web", 1700000000000000}, {1, "*.web", UINT64_MAX}, {0, "web", UINT64_MAX}};
    char forged[sizeof sample_revocation];
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        const char *line = authority_revocation(others[i].authority, others[i].name, others[i].before);
        assert_null(selkie_credential_read(&info, sample, line));
        assert_false(info.is_revoked);
    }
    memcpy(forged, sample_revocation, sizeof forged);
    forged[strlen("revocation *.web ")] = '2';
    assert_null(selkie_credential_read(&info, sample, forged));
    assert_false(info.is_revoked);
}

/* Every field of the first two lines is signed, or belongs to a key that is. Some bits of an X25519 secret are unused. */
TEST(a_changed_certificate_or_seed_is_refused) {
    const size_t unchecked_from = strlen("secret ") + 2 * (size_t)SEED_SIZE, line_2 = strcspn(sample, "\n");
    char changed[sizeof sample];
    for (size_t i = 0; i < (size_t)(strstr(sample, "\nauthority") - sample); i++) {
        memcpy(changed, sample, sizeof sample);
        changed[i] = changed[i] == '1' ? '2' : '1';
        assert_true((i >= unchecked_from && i < line_2) || selkie_credential_read(&info, changed, NULL) != NULL);
    }
}

TEST(files_from_editors_are_read) {
    char text[2 * sizeof sample] = "\xef\xbb\xbf# web\r\n\r\n";
    for (const char *c = sample; *c != '\0'; c++) {
        snprintf(text + strlen(text), 6, *c == '\n' ? " \r%c\t" : "%c", *c);
    }
    assert_null(selkie_credential_read(&info, text, NULL));
    assert_string_equal(info.name, "*.web");
}

TEST(an_error_names_its_line) {
    char text[3 * sizeof sample];
    snprintf(text, sizeof text, "%s%s", sample, sample);
    assert_non_null(strstr(selkie_credential_read(&info, text, NULL), "a second credential"));
    assert_int_equal(info.line, 4);
    assert_non_null(strstr(selkie_credential_read(&info, strchr(sample, '\n'), NULL), "without its secret"));
    assert_non_null(strstr(selkie_credential_read(&info, "", NULL), "no authority line"));
    assert_int_equal(info.line, 0);
}

TEST(no_member_is_covered_by_two_names) {
    static const char *const valid[] = {"db-1", "*.web", "db.example.com"};
    static const char *const invalid[] = {"", "DB", "a.web", "*", "*.a.b", "a*", "-a", "a..b.c", "a.b.c.", "a b"};
    static const char *const members[] = {"db-1", "a.web", "db.example.com"};
    static const char *const uncovered[] = {"", "*.web", ".web", "a.b.web", "A.web", "a.webs", "web", "db-10"};
    char text[SELKIE_CREDENTIAL_SIZE];
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        assert_non_null(selkie_revocation_issue(text, authority_secret(0), invalid[i], 1));
    }
    for (size_t i = 0; i < 3; i++) {
        assert_true(certified_name_is_valid(valid[i]));
        for (size_t j = 0; j < 3; j++) {
            assert_int_equal(certified_name_covers(valid[i], members[j]), i == j);
        }
        for (size_t j = 0; j < sizeof uncovered / sizeof *uncovered; j++) {
            assert_false(certified_name_covers(valid[i], uncovered[j]));
        }
    }
}

TEST(the_largest_credential_fits_its_buffer) {
    char name[CERTIFIED_NAME_MAX + 1] = {0}, rights[RIGHTS_MAX + 1] = "store:";
    memset(name, 'n', CERTIFIED_NAME_MAX);
    memset(rights + 6, 'r', RIGHTS_MAX - 6);
    const char *credential = authority_credential(0, name, rights, UINT64_MAX - 1);
    const char *revocation = authority_revocation(0, name, UINT64_MAX);
    assert_null(selkie_credential_read(&info, credential, revocation));
    assert_true(info.is_revoked && strlen(revocation) < sizeof((struct selkie_revocation *)NULL)->line);
}
