/* `selkie kv endorse`. */
#include "agent/client/kv_request.h"
#include "cli/printable.h"

#include <stdlib.h>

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
    printf("%s%s", json_flag_of(record, "allowed") ? outcome : "may not endorse",
           json_flag_of(record, "deleted") ? " the delete of" : "");
    printable_print(" ", json_text_of(record, "key"));
    printable_print(" by ", json_text_of(record, "author"));
    putchar('\n');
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
    json_decref(records);
    if (!options->dry_run && !kv_confirm(options, &code, error)) {
        return code;
    }
    if (refused > 0) {
        error_set(error,
                  "this member lacks the right for %zu of the records: repeat this on a member with store:*. "
                  "If that member does not have them, set or delete these keys there",
                  refused);
    }
    return refused > 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
