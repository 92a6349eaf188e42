/* `selkie kv endorse`. */
#include "cli/printable.h"
#include "commands/kv_request.h"
#include "selkie/schedule.h"

#include <stdlib.h>

#define HOLDERS_WAIT_US SELKIE_S(3)

enum { HOLDERS_PAUSE_MS = 100 };

json_t *kv_request_endorsement(const struct client_options *options, json_t *body, int *code, struct error *error) {
    json_t *records = json_array();
    for (bool has_more = true; has_more;) {
        json_t *page = client_request(options, "POST", "/v1/kv/endorse", json_incref(body), code, error);
        if (page == NULL) {
            json_decref(records);
            records = NULL;
            break;
        }
        (void)json_array_extend(records, json_object_get(page, "records"));
        has_more = json_is_string(json_object_get(page, "next"));
        (void)json_object_set(body, "after", json_object_get(page, "next"));
        json_decref(page);
    }
    json_decref(body);
    return records;
}

/* "endorsed flags/checkout by web-1" */
static void print_record(const json_t *record, bool is_dry_run) {
    const char *outcome = is_dry_run ? "would endorse" : "endorsed";
    printf("%s", json_flag_of(record, "allowed") ? outcome : "may not endorse");
    if (json_flag_of(record, "deleted")) {
        printf(" the delete of");
    }
    printable_print(" ", json_text_of(record, "key"));
    printable_print(" by ", json_text_of(record, "author"));
    putchar('\n');
}

/* Members announce their orphans until our endorsements have reached them, so give them `wait_us` for that. */
static void warn_of_remaining_orphans(const struct kv_options *options, uint64_t wait_us) {
    const uint64_t deadline_us = selkie_clock_us() + wait_us;
    struct error ignored;
    int code;
    json_t *status = NULL;
    do {
        json_decref(status);
        status = kv_request_status(options, &code, &ignored);
    } while (json_array_size(json_object_get(status, "orphan_holders")) > 0 &&
             client_pause_before(deadline_us, HOLDERS_PAUSE_MS));
    kv_warn_of_orphan_holders(status);
    json_decref(status);
}

int kv_action_endorse(const struct kv_options *options, const char *const *words, struct error *error) {
    int code = EXIT_FAILURE;
    json_t *body = json_object();
    (void)words;
    json_put(body, "dry_run", json_boolean(options->dry_run));
    json_t *records = kv_request_endorsement(&options->common, body, &code, error);
    if (records == NULL) {
        return code;
    }
    size_t i, refused = 0;
    const json_t *record;
    json_array_foreach(records, i, record) {
        refused += !json_flag_of(record, "allowed");
        if (!options->common.json) {
            print_record(record, options->dry_run);
        }
    }
    if (options->common.json) {
        json_print(stdout, json_pack("{sO}", "records", records));
    } else if (json_array_size(records) == 0) {
        puts("no record needs an endorsement");
    }
    const bool has_endorsed_all = !options->dry_run && refused == 0 && json_array_size(records) > 0;
    json_decref(records);
    if (!options->dry_run && !kv_confirm(options, &code, error)) {
        return code;
    }
    warn_of_remaining_orphans(options, has_endorsed_all ? HOLDERS_WAIT_US : 0);
    if (refused > 0) {
        error_set(error,
                  "this member lacks the right for %zu of the records: repeat this on a member with store:*. "
                  "If that member does not have them, first run `selkie kv merge FILE` there with a copy of this "
                  "member's --kv-file, or set or delete these keys there",
                  refused);
    }
    return refused > 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
