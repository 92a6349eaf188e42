/* selkie/file.h: a new file, a replaced one, links, and an error. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/file.h"

#include "check.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool has(const char *path, const char *expected, mode_t mode) {
    char text[100] = "";
    struct stat status;
    FILE *file = fopen(path, "r");
    CHECK(file != NULL && fread(text, 1, sizeof text - 1, file) > 0 && fclose(file) == 0 && stat(path, &status) == 0);
    return strcmp(text, expected) == 0 && (status.st_mode & 0777) == mode;
}

int main(void) {
    char directory[] = "/tmp/selkie-api-XXXXXX";
    bool is_in_place = false;
    CHECK(mkdtemp(directory) != NULL && chdir(directory) == 0);
    CHECK(selkie_file_replace("file", "one", 3, NULL) == 0 && has("file", "one", 0600));
    CHECK(chmod("file", 0640) == 0 && symlink("file", "symbolic") == 0);
    CHECK(selkie_file_replace("symbolic", "two", 3, &is_in_place) == 0 && !is_in_place && has("file", "two", 0640));
    CHECK(link("file", "hard") == 0);
    CHECK(selkie_file_replace("hard", "3", 1, &is_in_place) == 0 && is_in_place && has("file", "3", 0640));
    CHECK(selkie_file_replace("missing/file", "four", 4, NULL) < 0);
    CHECK(unlink("file") == 0 && unlink("symbolic") == 0 && unlink("hard") == 0 && rmdir(directory) == 0);
    return 0;
}
