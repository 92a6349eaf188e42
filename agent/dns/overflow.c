#include "agent/dns/overflow.h"

#include "agent/catalog/instance.h"
#include "agent/catalog/member_records.h"
#include "agent/instances/instance.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static int compare_endpoints(const struct catalog_instance *a, const struct catalog_instance *b) {
    const int order = strcasecmp(a->record.service, b->record.service);
    return order != 0 ? order : memcmp(&a->endpoint, &b->endpoint, SELKIE_INET_ADDR_SIZE);
}

/* Of the instances at one endpoint, the most usable comes first. */
static int compare_overflow(const void *a, const void *b) {
    const struct catalog_instance *one = *(const struct catalog_instance *const *)a;
    const struct catalog_instance *other = *(const struct catalog_instance *const *)b;
    int order = compare_endpoints(one, other);
    order = order != 0 ? order : one->record.is_draining - other->record.is_draining;
    return order != 0 ? order : (int)one->status - (int)other->status;
}

static void append_labels(char labels[INSTANCE_TAGS_SIZE], const struct instance_record *record) {
    size_t used = strlen(labels);
    for (size_t i = 0; i < record->tag_count; i++) {
        if (service_name_is_valid(record->tags[i]) && used + 1 + strlen(record->tags[i]) < INSTANCE_TAGS_SIZE) {
            used +=
                (size_t)snprintf(labels + used, INSTANCE_TAGS_SIZE - used, used > 0 ? ",%s" : "%s", record->tags[i]);
        }
    }
}

void overflow_list(void *context, const struct selkie_node_member *member, overflow_visitor *visit, void *visitor) {
    const struct member_records *records = member_records_find(context, &member->address);
    if (records == NULL) {
        return;
    }
    struct member_instances merged = member_instances_merge(member, records);
    const struct catalog_instance **sorted = memory_resize(NULL, merged.count + 1, sizeof(void *));
    size_t count = 0;
    for (size_t i = 0; i < merged.count; i++) {
        if (merged.items[i].is_in_dns && !merged.items[i].is_in_member_data) {
            sorted[count++] = &merged.items[i];
        }
    }
    qsort(sorted, count, sizeof(void *), compare_overflow);
    for (size_t first = 0, i = 0; first < count; first = i) {
        char labels[INSTANCE_TAGS_SIZE] = "";
        for (; i < count && compare_endpoints(sorted[first], sorted[i]) == 0; i++) {
            append_labels(labels, &sorted[i]->record);
        }
        struct selkie_node_instance instance = catalog_instance_for_node(sorted[first], member);
        instance.tags = labels;
        visit(visitor, &instance);
    }
    free(sorted);
    member_instances_free(&merged);
}
