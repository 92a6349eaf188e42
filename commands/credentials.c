/* `selkie credentials`: lists the certificates of the members, the trusted authorities and the revocations. */
#include "cli/table.h"
#include "commands/commands.h"
#include "commands/credential_view.h"
#include "commands/member_list.h"

#include <stdlib.h>
#include <string.h>

struct credentials_options {
    struct client_options common;
    bool check;
};

static int compare_names(const void *a, const void *b) {
    return strcmp(json_text_of(*(json_t *const *)a, "name"), json_text_of(*(json_t *const *)b, "name"));
}

static void print_table(const json_t *list, const char *const *titles,
                        void (*add_row)(struct table *, const json_t *)) {
    struct table table;
    unsigned columns = 0;
    while (titles[columns] != NULL) {
        columns++;
    }
    table_begin(&table, columns, columns);
    for (unsigned i = 0; i < columns; i++) {
        table_add(&table, titles[i]);
    }
    json_t **sorted = member_list_sort(list, compare_names);
    for (size_t i = 0; i < json_array_size(list); i++) {
        add_row(&table, sorted[i]);
    }
    free(sorted);
    table_end(&table, stdout);
}

static void add_member(struct table *table, const json_t *member) {
    enum { CERTIFICATE_COLUMNS = 5 };
    const json_t *certificate = json_object_get(member, "certificate");
    char issued[SERIAL_TEXT_SIZE];
    table_add(table, member_title(member));
    table_add(table, json_flag_of(certificate, "revoked") ? "revoked" : json_text_of(member, "status"));
    if (!json_is_object(certificate)) {
        for (unsigned i = 0; i < CERTIFICATE_COLUMNS; i++) {
            table_add(table, "-");
        }
        return;
    }
    table_add(table, json_text_of(certificate, "name"));
    table_add(table, serial_format(issued, json_count_of(certificate, "serial")));
    table_add(table, json_text_of(certificate, "authority"));
    table_add(table, json_flag_of(certificate, "trusts_key") ? "yes" : "no");
    table_add(table, json_text_of(certificate, "rights"));
}

static void add_revocation(struct table *table, const json_t *revocation) {
    char before[SERIAL_TEXT_SIZE];
    table_add(table, json_text_of(revocation, "name"));
    table_add(table, serial_format(before, json_count_of(revocation, "before")));
    table_add(table, json_text_of(revocation, "authority"));
}

static void print_view(const json_t *view) {
    static const char *const member_titles[] = {"MEMBER",    "STATUS",     "CERTIFICATE", "ISSUED",
                                                "AUTHORITY", "TRUSTS KEY", "RIGHTS",      NULL};
    static const char *const revocation_titles[] = {"REVOKED", "ISSUED BEFORE", "AUTHORITY", NULL};
    const json_t *trusted = json_object_get(view, "trusted"), *revocations = json_object_get(view, "revocations");
    print_table(json_object_get(view, "members"), member_titles, add_member);
    if (json_array_size(trusted) == 0) {
        printf("\nThis agent trusts no authority");
    } else {
        printf("\nThis agent trusts the %s", json_array_size(trusted) == 1 ? "authority" : "authorities");
    }
    for (size_t i = 0; i < json_array_size(trusted); i++) {
        printf("%s %s", i > 0 ? "," : "", json_string_value(json_array_get(trusted, i)));
    }
    printf(".\n");
    if (json_array_size(revocations) > 0) {
        printf("\n");
        print_table(revocations, revocation_titles, add_revocation);
    }
}

static int list_credentials(void *values, const struct arguments *arguments, struct error *error) {
    const struct credentials_options *options = values;
    int code;
    (void)arguments;
    if (options->check) {
        return credentials_check(&options->common, error);
    }
    json_t *view = credential_view_get(&options->common, &code, error);
    if (view == NULL) {
        return code;
    }
    if (options->common.json) {
        json_print(stdout, json_incref(view));
    } else {
        print_view(view);
    }
    json_decref(view);
    return EXIT_SUCCESS;
}

static const struct setting credentials_flags[] = {
    {"check", NULL,
     "list what blocks the next pass of a migration to a new authority, and exit with 1 if anything does",
     SETTING_FIELD(struct credentials_options, check, SETTING_SWITCH, 0, 1)},
    SETTING_END};

const struct command credentials_command = {
    .name = "credentials",
    .summary = "list the members' credentials, and the revocations",
    .main = client_main,
    .description =
        "Lists the certified name, issue date and rights of each member, the authorities that the local agent trusts,\n"
        "and the revocations that it holds.\n",
    .flags = {.title = "Migration", .settings = credentials_flags},
    .options = &(struct credentials_options){.check = false},
    .run = list_credentials};
