/* Replaces the agent's credential file, reloads the agent, and restores the file if the agent refuses. The command
 * writes the file itself: the secret must not pass through the API, and the agent may be unable to write there. */
#include "commands/credential_install.h"

#include "agent/base/secret_access.h"
#include "agent/settings/credential.h"
#include "cli/memory.h"
#include "cli/plain_text.h"
#include "cli/platform/sockets.h"
#include "cli/text_file.h"
#include "commands/authority/ledger.h"
#include "commands/credential_view.h"
#include "commands/member_list.h"
#include "selkie/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PACKAGED_USER "selkie"
#define PACKAGED_SETTINGS "/etc/selkie/"
#define FUTURE_US SELKIE_S(60)

struct installation {
    const struct client_options *options;
    json_t *agent; /* the response to GET /v1/agent; NULL: no agent is running */
    const char *path;
    bool is_path_from_agent;
    char *directory;
    char *old_text; /* NULL: there was no file */
    mode_t old_mode;
    gid_t old_group;
    char *text;
    struct selkie_credential_info info; /* of `text` */
    bool is_in_place;
    bool is_deferred; /* a revoked agent refuses a new authority until it comes with a new certificate */
};

static void warn(const char *text) {
    fprintf(stderr, "selkie credential: warning: %s\n", text);
}

/* ---- The new text ---- */

/* Appends the lines of `from` that begin with this word, unless *text has them. Returns true if there are any. */
static bool copy_lines(char **text, const char *from, const char *keyword) {
    bool has_any = false;
    while (*from != '\0') {
        const size_t length = strcspn(from, "\n");
        char *line = plain_trimmed(from, length);
        if (strcspn(line, " \t") == strlen(keyword) && strncmp(line, keyword, strlen(keyword)) == 0) {
            has_any = true;
            memory_append(&line, "", "\n");
            memory_append(text, "", strstr(*text, line) == NULL ? line : "");
        }
        free(line);
        from += length + (from[length] == '\n');
    }
    return has_any;
}

static bool has_line(const char *text, const char *keyword) {
    char *lines = memory_copy("");
    const bool has_any = copy_lines(&lines, text, keyword);
    free(lines);
    return has_any;
}

static char *read_source(const char *source, struct error *error) {
    struct selkie_credential_info info;
    const char *title = strcmp(source, "-") == 0 ? "standard input" : source;
    char *text = secret_file_read(source, error);
    if (text == NULL) {
        return NULL;
    }
    const char *failure = selkie_credential_read(&info, text, NULL);
    if (failure == NULL) {
        if (has_line(text, "secret")) {
            secret_access_warn(NULL, source);
        }
        return text;
    }
    if (text[plain_blanks(text)] == '\0') {
        error_set(error, "%s is empty: the output of `selkie credential new` is expected", title);
    } else if (has_line(text, AUTHORITY_KEYWORD)) {
        error_set(error,
                  "%s is an authority, which must stay off the members: the output of `selkie credential new` "
                  "or `selkie authority public` is expected",
                  title);
    } else if (!has_line(text, "secret") && (has_line(text, "certificate") || has_line(text, "revocation"))) {
        error_set(error, "%s has no secret, like a ledger: the output of `selkie credential new` is expected", title);
    } else if (info.line > 0) {
        error_set(error, "%s:%u: %s", title, (unsigned)info.line, failure);
    } else {
        error_set(error, "%s: %s", title, failure);
    }
    free(text);
    return NULL;
}

/* A source with `authority` lines alone keeps the member's certificate. New authorities go last. */
static bool merge_texts(struct installation *install, const char *source, struct error *error) {
    const char *old = install->old_text != NULL ? install->old_text : "";
    const char *identity = has_line(source, "certificate") ? source : old;
    install->text = memory_copy("");
    (void)copy_lines(&install->text, identity, "secret");
    (void)copy_lines(&install->text, identity, "certificate");
    (void)copy_lines(&install->text, old, "authority");
    (void)copy_lines(&install->text, source, "authority");
    const char *failure = selkie_credential_read(&install->info, install->text, NULL);
    return failure == NULL || error_set(error, "cannot keep the lines of %s: %s", install->path, failure);
}

/* ---- Mix-ups ---- */

/* Such a credential would work only as long as the agent's sessions last. A new authority is trusted first. */
static bool check_issuer(const struct installation *install, const struct selkie_credential_info *old,
                         struct error *error) {
    return old->trusted_count == 0 || credential_trusts(old, install->info.authority) ||
           error_set(
               error,
               "this machine does not trust the authority %s of this credential: check SELKIE_AUTHORITY, or first "
               "install the output of `selkie authority public` on all members",
               install->info.authority);
}

/* Only the members of a group share a name. */
static bool check_new_name(const struct installation *install, const struct selkie_credential_info *old,
                           struct error *error) {
    const char *name = install->info.name;
    const bool is_renamed = install->agent != NULL && name[0] != '*' && strcmp(name, old->name) != 0;
    json_t *view = is_renamed ? credential_view_try(install->options) : NULL;
    bool is_taken = false;
    size_t i;
    const json_t *member;
    json_array_foreach(json_object_get(view, "members"), i, member) {
        const bool is_other = member_is_live(member) && !json_flag_of(member, "self");
        is_taken |= is_other && strcmp(json_text_of(member, "name"), name) == 0;
    }
    json_decref(view);
    return !is_taken || error_set(error, "%s is another live member: issue a credential for this machine", name);
}

static bool check_identity(const struct installation *install, struct error *error) {
    struct selkie_credential_info old;
    if (install->old_text == NULL || selkie_credential_read(&old, install->old_text, NULL) != NULL) {
        old = (struct selkie_credential_info){.trusted_count = 0};
    }
    return check_issuer(install, &old, error) && check_new_name(install, &old, error);
}

/* ---- Revocations ---- */

static bool is_revoked_in(const char *path, const char *credential) {
    struct selkie_credential_info info;
    struct error ignored;
    struct stat about;
    char *lines = stat(path, &about) == 0 && S_ISREG(about.st_mode) ? text_file_read(path, &ignored) : NULL;
    const bool is_revoked =
        lines != NULL && selkie_credential_read(&info, credential, lines) == NULL && info.is_revoked;
    free(lines);
    return is_revoked;
}

/* A stopped agent cannot name its file of revocations. It is usually in the directory of the credential. */
static bool is_revoked(const struct installation *install) {
    const char *named = json_text_of(json_object_get(install->agent, "credential"), "revocations_file");
    bool is_found = is_revoked_in(named, install->text);
    DIR *directory = opendir(install->directory);
    for (const struct dirent *entry; directory != NULL && !is_found && (entry = readdir(directory)) != NULL;) {
        const char *suffix = strrchr(entry->d_name, '.');
        char *path = memory_copy(install->directory);
        memory_append(&path, "/", entry->d_name);
        is_found = suffix != NULL && strcmp(suffix, ".revocations") == 0 && is_revoked_in(path, install->text);
        free(path);
    }
    if (directory != NULL) {
        closedir(directory);
    }
    return is_found;
}

/* ---- The file ---- */

static bool find_agent(struct installation *install, int *code, struct error *error) {
    struct error failure;
    install->agent = client_request(install->options, "GET", "/v1/agent", NULL, code, &failure);
    return install->agent != NULL || *code == EXIT_NO_AGENT || error_set(error, "%s", failure.text);
}

static bool choose_path(struct installation *install, const char *target, struct error *error) {
    const char *variable = getenv("SELKIE_CREDENTIAL");
    const char *used = json_text_of(json_object_get(install->agent, "credential"), "file");
    install->is_path_from_agent = false;
    if (target[0] != '\0') {
        install->path = target;
    } else if (variable != NULL && variable[0] != '\0') {
        install->path = variable;
    } else if (used[0] != '\0') {
        install->path = used;
        install->is_path_from_agent = true;
    } else {
        install->path = PACKAGED_CREDENTIAL;
    }
    if (!secret_file_check_path(install->path, error)) {
        return false;
    }
    char *copy = memory_copy(install->path);
    install->directory = memory_copy(dirname(copy));
    free(copy);
    if (access(install->directory, F_OK) != 0) {
        return error_set(error, "%s: %s: name the agent's credential file with --file", install->directory,
                         strerror(errno));
    }
    return true;
}

/* Neither a mistyped path nor a compromised agent may make root overwrite or create another kind of file. */
static bool read_old_file(struct installation *install, struct error *error) {
    struct stat about;
    if (stat(install->path, &about) != 0) {
        if (errno == ENOENT && !install->is_path_from_agent) {
            return true;
        }
        return error_set(error, "%s: %s: check --file, or run as root", install->path, strerror(errno));
    }
    if (!S_ISREG(about.st_mode)) {
        return error_set(error, "%s: a regular file is expected", install->path);
    }
    const char *text = install->old_text = text_file_read(install->path, error);
    if (text == NULL) {
        return false;
    }
    install->old_mode = about.st_mode & (S_IRWXU | S_IRWXG | S_IRWXO);
    install->old_group = about.st_gid;
    if (selkie_credential_read(&install->info, text, NULL) == NULL) {
        return true;
    }
    const bool is_empty_or_damaged =
        text[plain_blanks(text)] == '\0' || has_line(text, "authority") || has_line(text, "secret");
    if (is_empty_or_damaged && !install->is_path_from_agent) {
        return true;
    }
    return error_set(error, "%s is not a credential, so it is not replaced: name the right file with --file",
                     install->path);
}

/* Returns the user who must be able to read a new file, or 0. */
static uid_t find_agent_user(const struct installation *install) {
    struct error ignored;
    bool no_agent;
    uid_t uid = 0;
    const int agent = control_socket_connect(install->options->socket, &no_agent, &ignored);
    if (agent >= 0) {
        uid = socket_peer_uid(agent, &uid) ? uid : 0;
        close(agent);
    } else if (strncmp(install->path, PACKAGED_SETTINGS, strlen(PACKAGED_SETTINGS)) == 0) {
        const struct passwd *user = getpwnam(PACKAGED_USER);
        uid = user != NULL ? user->pw_uid : 0;
    }
    return uid;
}

/* The functions that write return 0 or an errno. */
static int write_new_text(struct installation *install) {
    return -selkie_file_save(install->path, install->text, strlen(install->text), &install->is_in_place);
}

static int restore_old_text(struct installation *install) {
    if (install->old_text == NULL) {
        return unlink(install->path) == 0 ? 0 : errno;
    }
    const int failed = -selkie_file_save(install->path, install->old_text, strlen(install->old_text), NULL);
    return failed == 0 && chmod(install->path, install->old_mode) != 0 ? errno : failed;
}

/* Changes the owner of a file that root has created, for example with `sudo tee`. */
static int hand_over(const char *path, uid_t user) {
    struct stat about;
    const int file = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (file < 0) {
        return 0; /* it is missing, or a link */
    }
    const bool is_roots = fstat(file, &about) == 0 && about.st_uid == 0 && about.st_nlink == 1;
    const int failed = is_roots && fchown(file, user, (gid_t)-1) != 0 ? errno : 0;
    close(file);
    return failed;
}

/* Root makes sure that the agent can read the file. In another user's directory it acts as that user, who then cannot
 * redirect the write with a symbolic link. */
static int write_for_agent(struct installation *install, int (*write_text)(struct installation *install)) {
    struct stat directory;
    if (geteuid() != 0 || stat(install->directory, &directory) != 0) {
        return write_text(install);
    }
    if (directory.st_uid == 0) {
        const bool was_private = install->old_text != NULL && (install->old_mode & S_IROTH) == 0;
        const int failed = write_text(install);
        return failed != 0 || was_private ? failed : hand_over(install->path, find_agent_user(install));
    }
    const gid_t own_group = getegid(), group = install->old_text != NULL ? install->old_group : directory.st_gid;
    int failed = hand_over(install->path, directory.st_uid);
    if (failed == 0) {
        failed = setegid(group) == 0 && seteuid(directory.st_uid) == 0 ? write_text(install) : errno;
    }
    return seteuid(0) == 0 && setegid(own_group) == 0 ? failed : errno;
}

/* Returns the response to the reload, JSON null if there was none, or NULL after an error. */
static json_t *replace_and_reload(struct installation *install, struct error *error) {
    struct error refusal;
    int code, failed = write_for_agent(install, write_new_text);
    if (failed != 0) {
        error_set(error, "cannot write %s: %s", install->path, strerror(failed));
        return NULL;
    }
    secret_access_warn(NULL, install->path);
    if (install->is_deferred) {
        return json_null();
    }
    json_t *response = client_request(install->options, "POST", "/v1/reload", NULL, &code, &refusal);
    if (response != NULL || code == EXIT_NO_AGENT) {
        return response != NULL ? response : json_null();
    }
    failed = write_for_agent(install, restore_old_text);
    if (failed != 0) {
        error_set(error, "cannot restore %s (%s) after the reload failed: %s", install->path, strerror(failed),
                  refusal.text);
        return NULL;
    }
    /* Until a reload succeeds, `selkie status` reports the refused one as a problem. */
    struct error ignored;
    json_decref(client_request(install->options, "POST", "/v1/reload", NULL, &code, &ignored));
    error_set(error, "nothing was installed, because the reload failed: %s", refusal.text);
    return NULL;
}

/* A lost ssh connection or Ctrl-C must not leave a refused file behind. */
static json_t *replace_without_signals(struct installation *install, struct error *error) {
    sigset_t all, before;
    sigfillset(&all);
    (void)sigprocmask(SIG_BLOCK, &all, &before);
    json_t *response = replace_and_reload(install, error);
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    return response;
}

/* ---- The report ---- */

static bool is_in_use(const struct installation *install) {
    struct stat used, written;
    json_t *agent = client_try_agent_info(install->options);
    const bool is_same = stat(json_text_of(json_object_get(agent, "credential"), "file"), &used) == 0 &&
                         stat(install->path, &written) == 0 && used.st_dev == written.st_dev &&
                         used.st_ino == written.st_ino;
    json_decref(agent);
    return is_same;
}

/* Returns the serial of the replaced certificate, or 0 if that had another name or authority. */
static uint64_t find_replaced_serial(const struct installation *install) {
    struct selkie_credential_info old;
    const bool is_same = install->old_text != NULL && selkie_credential_read(&old, install->old_text, NULL) == NULL &&
                         strcmp(old.name, install->info.name) == 0 &&
                         strcmp(old.authority, install->info.authority) == 0;
    return is_same ? old.serial : 0;
}

static void print_warnings(const struct installation *install, const json_t *reload) {
    struct error text;
    char issued[SERIAL_TEXT_SIZE];
    const json_t *warnings = json_object_get(reload, "warnings");
    const json_t *waiting = json_object_get(reload, "waiting_for_restart");
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        warn(json_string_value(json_array_get(warnings, i)));
    }
    for (size_t i = 0; i < json_array_size(waiting); i++) {
        error_set(&text, "%s changed: restart the agent to apply it", json_string_value(json_array_get(waiting, i)));
        warn(text.text);
    }
    if (install->info.serial > credential_clock_us() + FUTURE_US) {
        error_set(&text, "the credential is dated %s, in the future: check the clocks here and at the authority",
                  serial_format(issued, install->info.serial));
        warn(text.text);
    }
    const uint64_t replaced = find_replaced_serial(install);
    if (install->info.serial < replaced) {
        error_set(
            &text,
            "the credential is dated before the one that it replaces, which `selkie revoke --keep` would therefore "
            "miss: issue another after %s, or with a ledger that has the replaced one",
            serial_format(issued, replaced + SELKIE_S(1))); /* the text drops the fraction */
        warn(text.text);
    }
    if (install->is_in_place) {
        warn("the file could not be replaced atomically, and was written in place");
    }
}

static void print_report(const struct installation *install, const json_t *reload) {
    const bool is_running = !json_is_null(reload), is_used = is_running && is_in_use(install);
    const char *name = install->info.name;
    print_warnings(install, reload);
    if (install->options->json) {
        json_t *report = json_object();
        json_put(report, "file", json_text(install->path));
        json_put(report, "name", json_text_or_null(name[0] != '\0' ? name : NULL));
        json_put(report, "in_use", json_boolean(is_used));
        json_print(stdout, report);
        return;
    }
    if (name[0] != '\0') {
        printf("%s has the credential of %s", install->path, name);
    } else {
        printf("%s has no certificate", install->path);
    }
    const unsigned trusted = install->info.trusted_count;
    printf(", and trusts %u %s\n", trusted, trusted == 1 ? "authority" : "authorities");
    if (is_used) {
        printf("the agent has reloaded it\n");
    } else if (install->is_deferred) {
        printf("the agent is revoked, and does not use it yet: now install a new credential\n");
    } else if (is_running) {
        printf("the agent does not use it yet: it needs the setting `credential %s`, and then `selkie reload`\n",
               install->path);
    } else {
        printf("no agent is running: it needs the setting `credential %s`, and then `selkie validate` checks it\n",
               install->path);
    }
}

/* ---- The action ---- */

static int install_text(struct installation *install, const char *source, const char *target, struct error *error) {
    int code;
    if (!find_agent(install, &code, error)) {
        return code;
    }
    if (!choose_path(install, target, error) || !read_old_file(install, error) ||
        !merge_texts(install, source, error)) {
        return EXIT_FAILURE;
    }
    if (has_line(source, "certificate") && !check_identity(install, error)) {
        return EXIT_FAILURE;
    }
    if (has_line(source, "certificate") && is_revoked(install)) {
        error_set(error, "this credential of %s is revoked: issue a new one", install->info.name);
        return EXIT_FAILURE;
    }
    install->is_deferred =
        !has_line(source, "certificate") && json_flag_of(json_object_get(install->agent, "credential"), "revoked");
    json_t *reload = replace_without_signals(install, error);
    if (reload == NULL) {
        return EXIT_FAILURE;
    }
    print_report(install, reload);
    json_decref(reload);
    return EXIT_SUCCESS;
}

int credential_install(const struct client_options *options, const char *source, const char *target,
                       struct error *error) {
    struct installation install = {.options = options};
    char *text = read_source(source, error);
    const int code = text != NULL ? install_text(&install, text, target, error) : EXIT_USAGE;
    free(text);
    free(install.text);
    free(install.old_text);
    free(install.directory);
    json_decref(install.agent);
    return code;
}
