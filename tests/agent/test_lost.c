/* The memory of lost instances. */
#define _POSIX_C_SOURCE 200809L
#include "agent/discovery/lost.h"
#include "agent/discovery/lost_records.h"
#include "served.h"

#include <stdio.h>

#include "common/test.h"

enum { MEMBERS = 100 };

static struct served served;

static void crash_member(struct lost_instances *lost, unsigned number) {
    char name[20];
    snprintf(name, sizeof name, "job-%u", number);
    const struct catalog_instance instance = {.record = {.service = name, .id = name, .host = "", .port = 80},
                                              .expects_record = true};
    const struct catalog_instance *items[] = {&instance};
    struct catalog_member before = {.name = name, .has_name = true, .tags = "", .instances = {items, 1}};
    assert_true(selkie_inet_parse(&before.address, "10.0.1.0:7946"));
    before.address.ip[15] = (uint8_t)number;
    selkie_inet_set_generation(&before.address, 1);
    struct catalog_member after = before;
    after.is_failed = true;
    lost_follow_change(lost, &(struct catalog_change){.kind = SELKIE_NODE_FAILED, .before = &before, .after = &after});
}

static void pass_hours(unsigned hours) {
    served.now += hours * SELKIE_S(UINT64_C(3600));
    selkie_node_wake(served.agent.member.node);
    (void)catalog_tick(served.agent.catalog);
}

TEST(losses_take_no_memory_after_a_day_although_nobody_reads_them) {
    struct lost_instances *lost = &served.agent.lost;
    served_init(&served);
    for (unsigned i = 0; i < MEMBERS; i++) {
        crash_member(lost, i);
    }
    pass_hours(23);
    crash_member(lost, MEMBERS);
    lost_review(lost);
    assert_int_equal(json_object_size(lost->records), MEMBERS + 1);
    pass_hours(2);
    lost_review(lost);
    assert_int_equal(json_object_size(lost->records), 1);
    pass_hours(23);
    lost_review(lost);
    assert_null(lost->records);
    served_free(&served);
}

TEST(the_losses_of_failed_members_do_not_count_as_announced) {
    struct lost_instances *lost = &served.agent.lost;
    served_init(&served);
    crash_member(lost, 0);
    assert_int_equal(lost_count_announced(lost), 0);
    lost_announce(lost, &(struct instance_id){.service = "web", .address.port = {0, 80}}, "ttl-expired");
    assert_int_equal(lost_count_announced(lost), 1);
    served_free(&served);
}

/* Any member can write such a record, and the page's search fails on a value that is not text. */
TEST(the_optional_texts_of_a_record_are_texts) {
    static const char *const fields[] = {"address", "instance_id"};
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        json_t *record = json_pack("{ss ss ss ss ss ss ss}", "name", "web", "id", "web:80", "state", "lost", "member",
                                   "web-1", "member_address", "10.0.0.1:7946", "cause", "ttl-expired", "since", "");
        assert_true(loss_is_valid(record));
        assert_int_equal(json_object_set_new(record, fields[i], json_integer(80)), 0);
        assert_false(loss_is_valid(record));
        json_decref(record);
    }
}

/* The page's search would take the field for a list. */
TEST(a_listed_record_has_no_tags) {
    struct lost_instances *lost = &served.agent.lost;
    served_init(&served);
    crash_member(lost, 0);
    void *first = json_object_iter(json_object_get(lost->records, "job-0"));
    char key[200], text[1000];
    snprintf(key, sizeof key, "%s", json_object_iter_key(first));
    snprintf(text, sizeof text, "{\"tags\": 5, %s", loss_find(lost, key).text + 1);
    loss_remember(lost, key, (struct loss_record){.text = text});
    json_t *list = lost_list(lost, &(struct service_filter){0});
    assert_int_equal(json_array_size(list), 1);
    assert_null(json_object_get(json_array_get(list, 0), "tags"));
    json_decref(list);
    served_free(&served);
}
