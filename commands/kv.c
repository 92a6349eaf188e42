/* `selkie kv`: its actions, and which flags each of them takes. */
#include "commands/kv.h"

#include "agent/kv/waits.h"
#include "cli/suggestion.h"
#include "commands/commands.h"
#include "commands/kv_request.h"
#include "selkie/kv.h"

#include <string.h>

enum { WORDS_MAX = 2, RESPONSE_MARGIN_S = 15 };

/* The `id` of each flag. */
enum {
    FLAG_TTL = 1 << 0,
    FLAG_EPHEMERAL = 1 << 1,
    FLAG_WAIT = 1 << 2,
    FLAG_STALE = 1 << 3,
    FLAG_PREFIX = 1 << 4,
    FLAG_REPLACE = 1 << 5,
    FLAG_DRY_RUN = 1 << 6,
    FLAG_FORCE = 1 << 7,
    FLAG_ORPHANS = 1 << 8,
    FLAG_MISSING = 1 << 9,
    FLAGS_FOR_PREFIXES = FLAG_WAIT | FLAG_STALE | FLAG_DRY_RUN | FLAG_FORCE
};

/* The first row that fits applies. */
static const struct kv_action_row {
    const char *name;
    unsigned selector; /* the flag that selects this form of the action; 0: none */
    const char *title, *words;
    size_t least_words, most_words;
    unsigned flags;
    kv_action *run;
} kv_actions[] = {
    {"set", 0, "set", "KEY VALUE", 2, 2, FLAG_TTL | FLAG_EPHEMERAL | FLAG_WAIT | FLAG_STALE, kv_action_set},
    {"get", 0, "get", "KEY", 1, 1, FLAG_STALE, kv_action_get},
    {"delete", FLAG_PREFIX, "delete --prefix", "PREFIX", 1, 1, FLAGS_FOR_PREFIXES, kv_action_delete_prefix},
    {"delete", 0, "delete", "KEY", 1, 1, FLAG_EPHEMERAL | FLAG_WAIT | FLAG_STALE, kv_action_delete},
    {"list", 0, "list", "[PREFIX]", 0, 1, FLAG_STALE | FLAG_ORPHANS, kv_action_list},
    {"watch", 0, "watch", "[PREFIX]", 0, 1, FLAG_STALE, kv_action_watch},
    {"export", 0, "export", "[PREFIX]", 0, 1, FLAG_STALE, kv_action_export},
    {"import", FLAG_REPLACE, "import --replace", "PREFIX FILE", 2, 2, FLAGS_FOR_PREFIXES, kv_action_replace},
    {"import", FLAG_MISSING, "import --missing", "FILE", 1, 1, FLAG_WAIT | FLAG_STALE | FLAG_DRY_RUN | FLAG_FORCE,
     kv_action_import},
    {"import", 0, "import", "FILE", 1, 1, FLAG_WAIT | FLAG_STALE | FLAG_DRY_RUN, kv_action_import},
    {"init", 0, "init", "", 0, 0, 0, kv_action_init},
    {"merge", 0, "merge", "FILE", 1, 1, 0, kv_action_merge},
    {"endorse", 0, "endorse", "", 0, 0, FLAG_WAIT | FLAG_DRY_RUN, kv_action_endorse}};

#define KV_FLAG(field, kind, least, most, id)                                                                          \
    (kind), (least), (most), offsetof(struct kv_options, field), sizeof(((struct kv_options *)0)->field), NULL, NULL,  \
        (id)

/* A TTL can be longer than other durations. */
static bool read_ttl_flag(void *values, const struct setting *setting, const char *text, struct error *error) {
    static const char expected[] = "not a TTL: write a number with a unit, as in 20s or 2h, from 1ms to 3650d";
    struct kv_options *options = values;
    (void)setting;
    return parse_duration_up_to(text, SELKIE_KV_TTL_MAX, expected, &options->ttl_us, error) &&
           (options->ttl_us >= SELKIE_MS(1) || error_set(error, "\"%s\" is %s", text, expected));
}

static const struct setting kv_flags[] = {
    {"ttl", "TIME", "set: delete the entry after this time", SETTING_FUNCTION, 0, 0,
     offsetof(struct kv_options, ttl_us), sizeof(uint64_t), NULL, read_ttl_flag, FLAG_TTL},
    {"ephemeral", NULL, "set, delete: use this member's own entry, which exists only while the member is alive",
     KV_FLAG(ephemeral, SETTING_SWITCH, 0, 1, FLAG_EPHEMERAL)},
    {"wait", NULL, "set, delete, import, endorse: wait until the write is on all live members, and on two disks",
     KV_FLAG(wait, SETTING_SWITCH, 0, 1, FLAG_WAIT)},
    {"disks", "N", "with --wait: fail unless the write is in files on this many machines",
     KV_FLAG(disks, SETTING_COUNT, 0, SELKIE_KV_DISKS_MAX, FLAG_WAIT)},
    {"timeout", "TIME", "with --wait: fail after this time instead of 5 s",
     KV_FLAG(timeout_us, SETTING_DURATION, SELKIE_MS(1), SELKIE_S(KV_CONFIRM_TIMEOUT_MAX_S), FLAG_WAIT)},
    {"stale", NULL, "get, list, watch, export, import, set, delete: go ahead although the agent may lack entries",
     KV_FLAG(stale, SETTING_SWITCH, 0, 1, FLAG_STALE)},
    {"prefix", NULL, "delete: delete all shared entries whose keys begin with the argument",
     KV_FLAG(prefix, SETTING_SWITCH, 0, 1, FLAG_PREFIX)},
    {"replace", NULL, "import: also delete the shared entries with the prefix that the file lacks",
     KV_FLAG(replace, SETTING_SWITCH, 0, 1, FLAG_REPLACE)},
    {"missing", NULL, "import: set only the keys that the store lacks",
     KV_FLAG(missing, SETTING_SWITCH, 0, 1, FLAG_MISSING)},
    {"dry-run", NULL, "delete --prefix, import, endorse: print what would change, and change nothing",
     KV_FLAG(dry_run, SETTING_SWITCH, 0, 1, FLAG_DRY_RUN)},
    {"force", NULL,
     "delete --prefix, import --replace: accept an empty prefix, or a file without entries. "
     "import --missing: go on although other members may have newer values",
     KV_FLAG(force, SETTING_SWITCH, 0, 1, FLAG_FORCE)},
    {"orphans", NULL,
     "list: show only the entries that are not replicated, because no valid credential has signed them",
     KV_FLAG(orphans, SETTING_SWITCH, 0, 1, FLAG_ORPHANS)},
    SETTING_END};

static bool has_flags(const struct arguments *arguments, unsigned flags) {
    for (size_t i = 0; i < arguments->flag_count; i++) {
        flags &= ~arguments->flags[i].found.setting->id;
    }
    return flags == 0;
}

static const struct kv_action_row *find_action(const struct arguments *arguments, struct error *error) {
    const char *name = arguments->words[0].text;
    struct suggestion suggestion = suggestion_for(name);
    for (size_t i = 0; i < sizeof kv_actions / sizeof *kv_actions; i++) {
        if (strcmp(kv_actions[i].name, name) == 0 && has_flags(arguments, kv_actions[i].selector)) {
            return &kv_actions[i];
        }
        suggestion_add(&suggestion, kv_actions[i].name);
    }
    error_set(error, "unknown action \"%s\"", name);
    suggestion_complete(&suggestion, "",
                        "set, get, delete, list, watch, export, import, init, merge or endorse is expected", error);
    return NULL;
}

/* A word too many is not quoted, since it may be a part of a secret. */
static bool check_usage(const struct kv_action_row *action, const struct arguments *arguments, struct error *error) {
    size_t count = arguments->word_count - 1;
    if (count < action->least_words || count > action->most_words) {
        const char *amount = count < action->least_words ? "few" : "many";
        const char *space = action->most_words > 0 ? " " : "";
        return error_set(error, "too %s arguments: `selkie kv %s%s%s` is expected", amount, action->title, space,
                         action->words);
    }
    for (size_t i = 0; i < arguments->flag_count; i++) {
        const struct setting *flag = arguments->flags[i].found.setting;
        if ((flag->id & ~(action->flags | action->selector)) != 0) {
            return error_set(error, "--%s does not apply to %s: see `selkie help kv`", flag->name, action->title);
        }
    }
    return true;
}

static bool check_wait_flags(const struct kv_options *options, struct error *error) {
    if (options->timeout_us != 0 && !options->wait) {
        return error_set(error, "--timeout needs --wait");
    }
    if (options->disks == 0) {
        return true;
    }
    if (options->ephemeral) {
        return error_set(error, "--disks does not apply to an ephemeral entry, which is in no file");
    }
    return options->wait || error_set(error, "--disks needs --wait");
}

/* After `set`, what looks like a flag may be a secret. */
static void explain_unknown_flag(const struct arguments *arguments, struct error *error) {
    if (arguments->word_count > 0 && strcmp(arguments->words[0].text, "set") == 0) {
        error_set(error, "unknown flag: put -- before a key or a value that begins with a dash, as in "
                         "`selkie kv set -- offset -5`, or see `selkie help kv`");
    }
}

static int run_action(void *values, const struct arguments *arguments, struct error *error) {
    struct kv_options *options = values;
    const char *words[WORDS_MAX + 1] = {NULL};
    const struct kv_action_row *action = find_action(arguments, error);
    if (action == NULL || !check_usage(action, arguments, error) || !check_wait_flags(options, error)) {
        return EXIT_USAGE;
    }
    for (size_t i = 1; i < arguments->word_count; i++) {
        words[i - 1] = arguments->words[i].text;
    }
    options->common.wait_s += (unsigned)(options->timeout_us / SELKIE_S(1));
    const int code = action->run(options, words, error);
    if (code == EXIT_SUCCESS) { /* afterwards, since a seed may answer while the action waits */
        kv_warn_if_alone(options);
    }
    return code;
}

const struct command kv_command = {
    .name = "kv",
    .summary = "read, change or watch the key-value store",
    .main = client_main,
    .words = "ACTION",
    .description =
        "Uses the key-value store that all members replicate. It is eventually consistent: of two concurrent writes,\n"
        "the later one wins. A key has up to 255 bytes, and a value up to 16 KiB. Put -- before a key or a value that\n"
        "begins with a dash.\n\n"
        "Actions\n"
        "  set KEY VALUE               write an entry; the value - reads standard input\n"
        "  get KEY                     print the shared value, or exit with status 1 if there is none\n"
        "  delete KEY                  delete an entry\n"
        "  list [PREFIX]               list the entries, sorted by key\n"
        "  watch [PREFIX]              print the entries, then `synced`, then each change\n"
        "  export [PREFIX]             print the shared entries as JSON\n"
        "  import FILE                 write the entries of an export; the file - is standard input\n"
        "  init                        begin the store of a new cluster before half of its seeds run\n"
        "  merge FILE                  merge a store's file, such as one that the agent has kept aside\n"
        "  endorse                     sign the records that are unsigned, revoked or from another authority\n"
        "\n"
        "`selkie kv delete --prefix PREFIX` deletes all shared entries with the prefix, and\n"
        "`selkie kv import --replace PREFIX FILE` makes them equal to the file.\n",
    .flags = {.title = "Flags of actions", .settings = kv_flags},
    .least_words = 1,
    .most_words = SIZE_MAX,
    .options = &(struct kv_options){.common.wait_s = KV_SYNC_TIMEOUT_S + RESPONSE_MARGIN_S},
    .explain_unknown_flag = explain_unknown_flag,
    .run = run_action};
