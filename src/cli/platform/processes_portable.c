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

void pipe_signal_on_close(int end, pid_t target, int number) {
    (void)end, (void)target, (void)number;
}

pid_t process_table_self(void) {
    return 0;
}

pid_t process_table_translate(pid_t listed) {
    return listed;
}

bool process_table_find(pid_t listed, struct process_info *info) {
    (void)listed, (void)info;
    return false;
}

void process_table_each(void (*visit)(void *context, const struct process_info *info), void *context) {
    (void)visit, (void)context;
}

int kill_timer_init(void) {
    return ENOSYS;
}

void kill_timer_set(uint64_t deadline_us) {
    (void)deadline_us;
}
