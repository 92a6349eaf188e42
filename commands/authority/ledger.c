#include "commands/authority/ledger.h"

#include "agent/base/path.h"
#include "cli/memory.h"
#include "cli/output_file.h"
#include "cli/plain_text.h"
#include "cli/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define HEADING "# The ledger of a selkie authority: its certificates and revocations. It has no secrets.\n"

enum { CERTIFICATE_DIGITS = 256, SIGNATURE_DIGITS = 128, RIGHTS_MAX = 400 };

/* ---- The file ---- */

/* Beside the file itself, so that all symbolic links to an authority share one ledger. */
static char *path_of_ledger(const char *authority_path) {
    char *target = path_resolve(authority_path), *path = path_with_suffix(target, ".log");
    free(target);
    return path;
}

static bool set_system_error(const char *path, struct error *error) {
    return error_set(error, "the ledger %s: %s", path, strerror(errno));
}

/* Some file systems cannot sync a directory. */
static void sync_directory_of(const char *path) {
    char *copy = memory_copy(path);
    const int directory = open(dirname(copy), O_RDONLY | O_CLOEXEC);
    if (directory >= 0) {
        (void)authority_sync(directory);
        close(directory);
    }
    free(copy);
}

bool ledger_create(const char *authority_path, struct error *error) {
    char *path = path_of_ledger(authority_path);
    const int file = open(path, O_WRONLY | O_APPEND | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    const bool good = file >= 0 && write_fully(file, HEADING, strlen(HEADING)) && authority_sync(file);
    if (good) {
        sync_directory_of(path);
    } else if (errno == EEXIST) {
        error_set(error, "%s is the ledger of an earlier authority: move it away, or choose another name", path);
    } else {
        set_system_error(path, error);
    }
    if (file >= 0) {
        close(file);
    }
    if (file >= 0 && !good) {
        (void)unlink(path);
    }
    free(path);
    return good;
}

static bool is_regular_file(const char *path) {
    struct stat about;
    return stat(path, &about) == 0 && S_ISREG(about.st_mode);
}

static bool find_ledger(struct ledger *ledger, const char *authority_path, const char *given, struct error *error) {
    if (given[0] != '\0') { /* never created, because a mistyped path would start an empty ledger */
        ledger->path = memory_copy(given);
        return secret_file_check_path(given, error) &&
               (is_regular_file(given) || error_set(error, "--ledger %s: an existing regular file is expected", given));
    }
    if (!is_regular_file(authority_path)) {
        return error_set(error, "%s is no regular file, so the ledger is not beside it: add --ledger FILE",
                         authority_path);
    }
    ledger->path = path_of_ledger(authority_path);
    if (access(ledger->path, F_OK) != 0 && ledger_create(authority_path, &(struct error){0})) {
        fprintf(stderr, "selkie: warning: the ledger %s was missing: keep it with the authority\n", ledger->path);
    }
    return true;
}

/* Appending would damage an authority or a credential. */
static bool is_other_file(const char *text) {
    return ledger_has_line(text, LEDGER_DAMAGED) && strncmp(text, HEADING, strlen(HEADING)) != 0;
}

bool ledger_open(struct ledger *ledger, const char *authority_path, const char *given, struct error *error) {
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    *ledger = (struct ledger){0};
    if (!find_ledger(ledger, authority_path, given, error)) {
        return false;
    }
    ledger->file = fopen(ledger->path, "a+");
    if (ledger->file == NULL || fcntl(fileno(ledger->file), F_SETLKW, &lock) != 0 ||
        fseek(ledger->file, 0, SEEK_SET) != 0) {
        return set_system_error(ledger->path, error);
    }
    ledger->text = text_file_read_from(ledger->file, ledger->path, error);
    if (ledger->text != NULL && given[0] != '\0' && is_other_file(ledger->text)) {
        return error_set(error, "--ledger %s: this is not the ledger of an authority", given);
    }
    return ledger->text != NULL;
}

void ledger_close(struct ledger *ledger) {
    if (ledger->file != NULL) {
        (void)fclose(ledger->file);
    }
    free(ledger->text);
    free(ledger->path);
    *ledger = (struct ledger){0};
}

bool ledger_append(struct ledger *ledger, const char *text, struct error *error) {
    const int file = fileno(ledger->file);
    const off_t old_size = lseek(file, 0, SEEK_END);
    const size_t length = strlen(ledger->text);
    const bool lacks_newline = length > 0 && ledger->text[length - 1] != '\n';
    const size_t newline_size = lacks_newline ? 1 : 0;
    const size_t line_size = strcspn(text, "\n") + 1;
    if (write_fully(file, "\n", newline_size) && write_fully(file, text, line_size) && authority_sync(file)) {
        if (lacks_newline) {
            memory_append(&ledger->text, "", "\n");
        }
        return true;
    }
    set_system_error(ledger->path, error);
    if (old_size >= 0 && ftruncate(file, old_size) != 0) {
        error_prefix(error, "a part of a line remains in ");
    }
    return false;
}

/* ---- Lines ---- */

/* The library computes fingerprints only for `authority` lines. The gate key does not matter. */
static bool find_fingerprint(char fingerprint[SELKIE_FINGERPRINT_SIZE], const char *key) {
    struct selkie_credential_info info;
    char line[SELKIE_CREDENTIAL_SIZE];
    snprintf(line, sizeof line, "authority %s %s", key, key);
    const bool is_valid = selkie_credential_read(&info, line, NULL) == NULL;
    memcpy(fingerprint, info.trusted[0], SELKIE_FINGERPRINT_SIZE);
    return is_valid;
}

/* The fourth word is the rights of a certificate, or the authority of a revocation. */
static void parse_line(struct ledger_line *line, const char *text) {
    char keyword[16] = "", number[21] = "", fourth[RIGHTS_MAX + 1] = "", last[CERTIFICATE_DIGITS + 2] = "", extra;
    const int count = sscanf(text, "%15s %64s %20s %400s %257s %c", keyword, line->name, number, fourth, last, &extra);
    const bool has_number = strspn(number, "0123456789") == strlen(number);
    line->number = has_number ? strtoull(number, NULL, 10) : 0;
    if (text[0] == '\0' || text[0] == '#') {
        line->kind = LEDGER_COMMENT;
    } else if (count == 5 && has_number && strcmp(keyword, "certificate") == 0 && strlen(last) == CERTIFICATE_DIGITS) {
        line->kind = LEDGER_CERTIFICATE;
    } else if (count == 5 && has_number && strcmp(keyword, "revocation") == 0 && strlen(last) == SIGNATURE_DIGITS &&
               find_fingerprint(line->authority, fourth)) {
        line->kind = LEDGER_REVOCATION;
    } else {
        line->kind = LEDGER_DAMAGED;
    }
}

bool ledger_next_line(const char **text, struct ledger_line *line) {
    if (**text == '\0') {
        return false;
    }
    *line = (struct ledger_line){.text = *text, .length = strcspn(*text, "\n")};
    char *trimmed = plain_trimmed(line->text, line->length);
    parse_line(line, trimmed);
    free(trimmed);
    *text += line->length + (line->text[line->length] == '\n');
    return true;
}

bool ledger_has_line(const char *text, enum ledger_kind kind) {
    for (struct ledger_line line; ledger_next_line(&text, &line);) {
        if (line.kind == kind) {
            return true;
        }
    }
    return false;
}

bool ledger_is_whole(const char *text) {
    return strncmp(text, HEADING, strlen(HEADING)) == 0 || ledger_has_line(text, LEDGER_CERTIFICATE);
}

/* ---- Serials ---- */

static void raise_to(struct name_history *history, uint64_t *highest, uint64_t number) {
    history->is_known = true;
    *highest = number > *highest ? number : *highest;
}

/* A damaged line must not delay a revocation. It counts as a certificate, so that the revocation covers it. */
static void add_ledger(struct name_history *history, const struct ledger *ledger) {
    struct ledger_line line;
    const char *text = ledger->text;
    for (unsigned number = 1, damaged = 0; ledger_next_line(&text, &line); number++) {
        if (line.kind == LEDGER_DAMAGED && damaged++ < LEDGER_WARNINGS_MAX) {
            fprintf(stderr, "selkie: warning: %s:%u: this line is damaged\n", ledger->path, number);
        }
        if (line.kind != LEDGER_COMMENT && strcmp(line.name, history->name) == 0) {
            raise_to(history, line.kind == LEDGER_REVOCATION ? &history->before : &history->serial, line.number);
        }
    }
}

static bool is_about(const json_t *item, const char *name, const char *fingerprint) {
    return strcmp(json_text_of(item, "name"), name) == 0 && strcmp(json_text_of(item, "authority"), fingerprint) == 0;
}

struct name_history name_history_find(const char *name, const struct ledger *ledger, const json_t *view,
                                      const char *fingerprint) {
    struct name_history history = {.name = name};
    size_t i;
    const json_t *item;
    add_ledger(&history, ledger);
    history.ledger_serial = history.serial;
    json_array_foreach(json_object_get(view, "members"), i, item) {
        const json_t *certificate = json_object_get(item, "certificate");
        if (is_about(certificate, name, fingerprint)) {
            raise_to(&history, &history.serial, json_count_of(certificate, "serial"));
        }
    }
    json_array_foreach(json_object_get(view, "revocations"), i, item) {
        if (is_about(item, name, fingerprint)) {
            raise_to(&history, &history.before, json_count_of(item, "before"));
        }
    }
    return history;
}

/* Returns where a text first has the certificate of this line, or NULL. */
static const char *find_certificate(const char *text, const struct ledger_line *line) {
    char *trimmed = plain_trimmed(line->text, line->length);
    const char *found = strstr(text, trimmed + strlen(trimmed) - CERTIFICATE_DIGITS);
    free(trimmed);
    return found;
}

uint64_t ledger_find_rival(const struct ledger *ledger, const char *name, const char *credential, uint64_t serial) {
    const char *text = ledger->text;
    uint64_t rival = 0, kept = credential != NULL ? serial : 0;
    for (struct ledger_line line; ledger_next_line(&text, &line);) {
        if (line.kind != LEDGER_CERTIFICATE || strcmp(line.name, name) != 0) {
            continue;
        }
        const bool is_repeated = find_certificate(ledger->text, &line) < line.text; /* in ledgers that were joined */
        if (credential == NULL && !is_repeated) {
            rival = kept > rival ? kept : rival;
            kept = line.number;
        } else if (credential != NULL && find_certificate(credential, &line) == NULL) {
            rival = line.number > rival ? line.number : rival;
        }
    }
    return rival >= kept ? rival : 0;
}

static uint64_t next_number(const struct name_history *history) {
    const uint64_t now = credential_clock_us();
    const uint64_t highest = history->serial > history->before ? history->serial : history->before;
    if (now > highest) {
        return now;
    }
    return highest < UINT64_MAX ? highest + 1 : highest;
}

uint64_t name_history_next_serial(const struct name_history *history) {
    const uint64_t below_step = (next_number(history) - 1) | (SELKIE_SERIAL_STEP - 1);
    return below_step < UINT64_MAX ? below_step + 1 : below_step;
}

uint64_t name_history_next_before(const struct name_history *history) {
    const uint64_t number = next_number(history);
    return number % SELKIE_SERIAL_STEP != 0 ? number : number + 1;
}
