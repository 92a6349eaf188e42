/* The fallbacks of processes.h. */
#include "cli/platform/processes.h"

#include <errno.h>

bool process_control_is_complete(void) {
    return false;
}

void process_own_path(char *path, size_t size) {
    (void)size;
    path[0] = '\0';
}

void process_read_boot_id(char id[BOOT_ID_SIZE]) {
    id[0] = '\0';
}

void process_set_name(const char *name) {
    (void)name;
}

void process_adopt_orphans(void) {
}

void process_die_with_parent(void) {
}

void process_continue_without_parent(void) {
}

void process_share_heap(void) {
}

void process_return_large_blocks(void) {
}

void process_return_free_memory(void) {
}

void process_set_undumpable(void) {
}

void pipe_kill_on_close(int end, pid_t target) {
    (void)end, (void)target;
}

bool process_table_is_ours(void) {
    return false;
}

bool process_table_find(pid_t process, struct process_info *info) {
    (void)process, (void)info;
    return false;
}

void process_table_each(void (*visit)(void *context, pid_t process), void *context) {
    (void)visit, (void)context;
}

void process_mark(pid_t process, pid_t owner) {
    (void)process, (void)owner;
}

bool process_has_mark(pid_t process, pid_t owner) {
    (void)process, (void)owner;
    return false;
}

int kill_timer_init(void) {
    return ENOSYS;
}

void kill_timer_set(uint64_t deadline_us) {
    (void)deadline_us;
}
