/* The ledger of an authority, FILE.log: the `certificate` and `revocation` lines of all that it has issued. */
#ifndef SELKIE_COMMANDS_AUTHORITY_LEDGER_H
#define SELKIE_COMMANDS_AUTHORITY_LEDGER_H

#include "agent/settings/credential_file.h"
#include "cli/json.h"
#include "commands/authority/authority.h"

/* What the ledger and the agent know about one certified name. */
struct name_history {
    const char *name;
    bool is_known;          /* it has a certificate or a revocation */
    uint64_t serial;        /* the highest of its certificates */
    uint64_t ledger_serial; /* the same for the ledger alone */
    uint64_t before;        /* the highest of its revocations */
};

struct ledger {
    char *path, *text;
    FILE *file; /* holds the lock */
};

enum { LEDGER_WARNINGS_MAX = 10 /* of bad lines in one file */ };

enum ledger_kind { LEDGER_COMMENT, LEDGER_CERTIFICATE, LEDGER_REVOCATION, LEDGER_DAMAGED };

struct ledger_line {
    enum ledger_kind kind;
    const char *text;
    size_t length;                           /* without the newline */
    char name[AUTHORITY_NAME_SIZE];          /* these two also of a damaged line, as far as it has them */
    uint64_t number;                         /* the serial, or `before` */
    char authority[SELKIE_FINGERPRINT_SIZE]; /* of a revocation */
};

/* Fails if the ledger exists. Also syncs the directory. */
bool ledger_create(const char *authority_path, struct error *error);

/* Waits for the lock, and reads the ledger: `given`, or if that is empty the one beside the authority. Close it after
 * an error too. */
bool ledger_open(struct ledger *ledger, const char *authority_path, const char *given, struct error *error);
void ledger_close(struct ledger *ledger);

/* Appends the first line of `text`, and syncs it. */
bool ledger_append(struct ledger *ledger, const char *text, struct error *error);

/* Reads a line and advances *text, without checking signatures. Returns false at the end. */
bool ledger_next_line(const char **text, struct ledger_line *line);

bool ledger_has_line(const char *text, enum ledger_kind kind);

/* Tells a ledger from the output of `selkie revoke --print`. */
bool ledger_is_whole(const char *text);

/* `view` is as in client/credential_view.h, or NULL. Warns of damaged lines. */
struct name_history name_history_find(const char *name, const struct ledger *ledger, const json_t *view,
                                      const char *fingerprint);

/* Returns the highest serial of the name's other certificates if that is at least `serial`, or else 0. `credential` is
 * the text that has the one with this serial. NULL: compares with the certificate that the ledger lists last. */
uint64_t ledger_find_rival(const struct ledger *ledger, const char *name, const char *credential, uint64_t serial);

/* These return the wall-clock time, raised above all of the history. Only a serial is a multiple of SELKIE_SERIAL_STEP,
 * so that members recognise `revoke --keep`. */
uint64_t name_history_next_serial(const struct name_history *history);
uint64_t name_history_next_before(const struct name_history *history);

#endif
