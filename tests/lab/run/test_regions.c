/* Regions: members that are far from others. */
#include "lab/flags.h"

#include "common/test.h"

TEST(members_of_other_regions_are_far) {
    static const char near[] = "--members 40 --duration 30s", far[] = "--members 40 --duration 30s --region us=m20-39";
    struct result *one = result_of(near), *two = result_of(far);
    assert_true(one->hash != two->hash);
    assert_int_equal(two->alarms.about_healthy.suspects, 0);
    free_result(two);
    two = result_of("--members 40 --duration 30s --region us=all"); /* nobody is outside */
    assert_true(one->hash == two->hash);
    free_result(one);
    free_result(two);
}

TEST(a_region_can_be_cut_off) {
    struct result *result = result_of("--members 40 --region us=40% --split us@5s,for=40s --duration 90s --checks");
    assert_int_equal(result->subject_count, 16);
    for (uint32_t i = 0; i < 16; i++) {
        assert_int_equal(result->subjects[i].informed, 24);
    }
    assert_int_equal(result->violations, 0);
    assert_true(result->agreed);
    free_result(result);
}

/* Regions are drawn apart from other members. */
TEST(the_same_members_crash_with_and_without_regions) {
    struct result *one = result_of("--members 40 --crash 4@5s --duration 10s"),
                  *two = result_of("--members 40 --crash 4@5s --duration 10s --region us=50% --region asia=20%");
    for (uint32_t i = 0; i < 4; i++) {
        assert_int_equal(one->subjects[i].member, two->subjects[i].member);
    }
    free_result(one);
    free_result(two);
}
