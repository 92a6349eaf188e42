/* selkie/uv.h: a member gets its file of revocations after the start. */
#define _POSIX_C_SOURCE 200809L
#define SELKIE_NO_DEPRECATED
#include "selkie/uv.h"
#include "selkie/credential.h"

#include "check.h"

#include <string.h>
#include <unistd.h>

static const unsigned char authority[SELKIE_AUTHORITY_SIZE] = {1}, secret[64] = {2};
static selkie_uv handle;

static void write_revocation(char *path) {
    char line[SELKIE_CREDENTIAL_SIZE];
    CHECK(selkie_revocation_issue(line, authority, "web-1", 5000) == NULL);
    FILE *file = fdopen(mkstemp(path), "w");
    CHECK(file != NULL && fputs(line, file) >= 0 && fclose(file) == 0);
}

static bool is_web_revoked(void) {
    struct selkie_cursor cursor = {0};
    struct selkie_revocation revocation;
    return selkie_node_next_revocation(handle.node, &cursor, &revocation) && strcmp(revocation.name, "web-1") == 0;
}

int main(void) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {3};
    const struct selkie_host host = {.struct_size = sizeof host};
    const struct selkie_node_options node = {.struct_size = sizeof node, .host = &host, .keys = key, .key_count = 1};
    const struct selkie_uv_options options = {.struct_size = sizeof options, .bind = "127.0.0.1:0", .node = &node};
    char credential[SELKIE_CREDENTIAL_SIZE], path[] = "/tmp/selkie-revocations-XXXXXX";
    write_revocation(path);
    CHECK(selkie_uv_init(uv_default_loop(), &handle) == 0);
    CHECK(selkie_uv_revocations_load(&handle, path) == UV_EINVAL);

    CHECK(selkie_uv_start(&handle, &options) == 0);
    CHECK(selkie_credential_issue(credential, authority, "db-1", "all", SELKIE_SERIAL_STEP, secret) == NULL);
    CHECK(selkie_node_set_credential(handle.node, credential) == 0 && !is_web_revoked());
    CHECK(selkie_uv_revocations_load(&handle, path) == 0 && is_web_revoked());
    CHECK(selkie_uv_revocations_load(&handle, "another") == UV_EINVAL);

    selkie_uv_close(&handle, NULL);
    CHECK(uv_run(uv_default_loop(), UV_RUN_DEFAULT) == 0 && unlink(path) == 0);
    return 0;
}
