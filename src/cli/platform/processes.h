/* What only Linux can do with processes. processes_portable.c has the fallbacks, and docs/processes.md says what users
 * lose with them. */
#ifndef SELKIE_CLI_PLATFORM_PROCESSES_H
#define SELKIE_CLI_PLATFORM_PROCESSES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* False with the fallbacks. A command that promises to kill processes must then refuse or warn. */
bool process_control_is_complete(void);

/* ---- This process. The fallbacks do nothing ---- */

/* Writes the path of the running program, or "". */
void process_own_path(char *path, size_t size);

/* Writes the ID that the kernel drew when it booted, or "". */
enum { BOOT_ID_SIZE = 37 };
void process_read_boot_id(char id[BOOT_ID_SIZE]);

/* Sets the name by which `ps` and `killall` know this process. */
void process_set_name(const char *name);

/* Makes this process the parent of its orphaned descendants. */
void process_adopt_orphans(void);

/* Makes the kernel kill this process when its parent exits. */
void process_die_with_parent(void);

/* Makes the kernel continue this process, if it is stopped, when its parent exits. */
void process_continue_without_parent(void);

/* Prevents a core dump even where RLIMIT_CORE does not. */
void process_set_undumpable(void);

/* Makes threads reuse the memory that other threads have freed. Call it before the first thread starts. */
void process_share_heap(void);

/* Makes free() give large blocks back to the system. */
void process_return_large_blocks(void);

/* Gives the unused pages of the heap back to the system. */
void process_return_free_memory(void);

/* Makes the kernel send a signal to `target`, which is as for kill(2), when the other end of a pipe is closed. Clearing
 * the status flags of `end` cancels that. */
void pipe_signal_on_close(int end, pid_t target, int number);

/* ---- The process table. The fallback is empty ----
 *
 * The table can be that of an outer PID namespace, so its IDs need not be those that kill(2) takes. */

struct process_info {
    pid_t id, parent;
    bool is_stopped;
    bool is_zombie;
};

/* Returns the table's ID of this process, or 0. */
pid_t process_table_self(void);

/* Translates the table's ID of a descendant into our namespace. Returns 0 if the process is gone. */
pid_t process_table_translate(pid_t listed);

bool process_table_find(pid_t listed, struct process_info *info);
void process_table_each(void (*visit)(void *context, const struct process_info *info), void *context);

/* ---- A timer with which the kernel kills this process, even if it is stopped ----
 *
 * Process 1 of a container is continued instead, and has to act on its deadline itself. */

/* Returns 0 or an errno. The fallback returns ENOSYS. The timer lasts as long as the process. */
int kill_timer_init(void);

/* `deadline_us` is a time of selkie_clock_with_sleep_us. 0: never. */
void kill_timer_set(uint64_t deadline_us);

#endif
