/* Fuzzes the file of an authority, and ledgers. No error repeats anything of the file, which may be secret. */
#include <string.h>

#include "commands/authority/ledger.h"
#include "fuzz/input.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct authority_file authority = {.path = "file"};
    struct ledger_line line;
    struct error error = {0};
    char *text = input_text(&(struct input){bytes, size});
    if (authority_parse(&authority, text, &error)) {
        FUZZ_MUST(strlen(authority.fingerprint) == SELKIE_FINGERPRINT_SIZE - 1);
    } else {
        FUZZ_MUST(error.text[0] != '\0' && strstr(error.text, "0f0f") == NULL);
    }
    FUZZ_MUST(secret_file_check_path(text, &error) || strstr(error.text, "0f0f") == NULL);
    for (const char *rest = text; ledger_next_line(&rest, &line);) {
        FUZZ_MUST(memchr(line.text, '\n', line.length) == NULL && rest >= line.text + line.length);
        FUZZ_MUST(line.kind != LEDGER_REVOCATION || (line.name[0] != '\0' && line.authority[0] != '\0'));
    }
    free(text);
    return 0;
}
