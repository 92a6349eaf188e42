/* Checks the files, and writes them after the run. */
#include "lab/page/picture_files.h"

#include "cli/memory.h"
#include "cli/output_file.h"
#include "lab/page/page.h"

#include <stdlib.h>
#include <string.h>

/* ---- Asking for files ---- */

static bool add(struct picture_files *files, struct picture_file file, struct error *error) {
    if (file.path[0] == '\0' || strcmp(file.path, "-") == 0) {
        return error_set(error, "the name of a file is expected");
    }
    if (files->count == PICTURE_FILES_MAX) {
        return error_set(error, "at most %d files can be written", PICTURE_FILES_MAX);
    }
    for (size_t i = 0; i < files->count; i++) {
        if (strcmp(files->list[i].path, file.path) == 0) {
            return error_set(error, "another page or chart goes to the same file");
        }
    }
    files->list[files->count++] = file;
    return true;
}

bool picture_files_add_page(struct picture_files *files, const char *path, struct error *error) {
    return add(files, (struct picture_file){.path = path}, error);
}

bool picture_files_add_chart(struct picture_files *files, const char *text, struct error *error) {
    const char *equals = strchr(text, '=');
    if (equals == NULL || equals == text) {
        return error_set(error, "the name of a chart and a file are expected, as in informed=chart.svg");
    }
    return add(files, (struct picture_file){text, (size_t)(equals - text), equals + 1}, error);
}

/* ---- Checking ---- */

static bool refuse_name(const struct picture_file *file, const struct page_charts *charts, struct error *error) {
    char names[300] = "";
    for (size_t i = 0; i < charts->count; i++) {
        size_t size = strlen(names);
        snprintf(names + size, sizeof names - size, "%s%s", i > 0 ? ", " : "", charts->list[i].name);
    }
    return error_set(error, "--svg: unknown chart \"%.*s\": the charts of %s are %s",
                     (int)(file->chart_length < 40 ? file->chart_length : 40), file->chart,
                     charts == &run_charts ? "one run" : "many runs", names);
}

bool picture_files_check_names(const struct picture_files *files, bool has_many_runs, struct error *error) {
    const struct page_charts *charts = has_many_runs ? &sweep_charts : &run_charts;
    for (size_t i = 0; i < files->count; i++) {
        const struct picture_file *file = &files->list[i];
        if (file->chart != NULL && page_chart_find(charts, file->chart, file->chart_length) == NULL) {
            return refuse_name(file, charts, error);
        }
    }
    return true;
}

bool picture_files_check_paths(const struct picture_files *files, struct error *error) {
    for (size_t i = 0; i < files->count; i++) {
        if (!output_file_check(files->list[i].path, error)) {
            return false;
        }
    }
    return true;
}

/* ---- Writing ---- */

static void write_picture(FILE *out, const struct picture_file *file, const struct shown *shown) {
    if (file->chart != NULL) {
        page_chart_write(out, page_chart_find(page_charts_for(shown), file->chart, file->chart_length), shown);
    } else if (shown->run != NULL) {
        write_run_page(out, shown);
    } else {
        write_sweep_page(out, shown);
    }
}

static bool write_file(const struct picture_file *file, const struct shown *shown, struct error *error) {
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    if (out == NULL) {
        memory_exhausted();
    }
    write_picture(out, file, shown);
    if (fclose(out) != 0) {
        memory_exhausted();
    }
    bool good = output_file_write(file->path, text, size, error);
    free(text);
    return good;
}

bool picture_files_write(const struct picture_files *files, const struct shown *shown, struct error *error) {
    bool good = true;
    for (size_t i = 0; i < files->count; i++) {
        struct error ignored;
        good = write_file(&files->list[i], shown, good ? error : &ignored) && good;
    }
    return good;
}
