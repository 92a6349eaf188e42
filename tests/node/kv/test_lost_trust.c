/* The ephemeral entries of a member whose authority is no longer trusted. */
#include "node/kv/certified.h"

enum { OWN_ENTRIES = 200 }; /* the review signs 64 of them in each step */

/* Rules: P41.5. The review goes through the entries member by member, so each member observes once. */
STORES_TEST(the_entries_of_a_distrusted_member_are_hidden_before_the_review_reaches_them) {
    for (unsigned observer = 0; observer < 2; observer++) {
        /* Member i has a certificate from authority i, and also trusts the other authority. */
        certified_init(RIGHTS_OF("", ""), LIMIT);
        for (unsigned i = 0; i < 2; i++) {
            char credential[2 * SELKIE_CREDENTIAL_SIZE];
            snprintf(credential, sizeof credential, "%s%s", authority_credential(i, i == 0 ? "m0" : "m1", "all", 1),
                     authority_line(1 - i));
            certified_set_credential(i, credential);
            certified_start(i, 0);
        }
        stores_set_ephemeral(1 - observer, "other", "1");
        stores_until_equal(SELKIE_S(20));
        for (unsigned i = 0; i < OWN_ENTRIES; i++) {
            stores_set_ephemeral(observer, stores_key(i), "1");
        }
        assert_int_equal(stores_status(observer).entries, OWN_ENTRIES + 1);

        /* The new credential lacks the other authority, and its new certificate has to sign all own entries. */
        certified_issue(observer, observer, "all", 2);
        assert_int_equal(stores_status(observer).entries, OWN_ENTRIES);
    }
}
