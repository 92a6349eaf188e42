/* Replaces files safely: for host.write_snapshot and host.store_keys of selkie/node.h. On Windows, paths are UTF-8.
 * Do not cancel a thread (pthread_cancel) that may be inside one of these calls: it would keep a lock. */
#ifndef SELKIE_FILE_H
#define SELKIE_FILE_H

#include <stdbool.h>

#include "selkie/basics.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Replaces the contents of a file, or creates a file that only its owner can read. After a power failure the file has
 * the old or the new contents. It keeps its owner and access rights, and a symbolic link keeps its target. Returns 0 or
 * a libuv error: uv_strerror. After an error the file has its old contents, or, if only the fsync of its directory
 * failed, new contents that a power failure may undo. Several threads and processes may replace one file at once.
 *
 * On Linux and Windows, the access rights include the ACL. If Linux refuses it, because the user namespace lacks one of
 * its users, only the owner, the group and the others keep their rights. On a file system whose mount options set the
 * rights of all files, such as an SMB share, a new file has those rights.
 *
 * The new contents first go to the temporary file PATH.selkie.new, which is then renamed. Some files cannot be
 * replaced atomically, for example one that is mounted into a container by itself, or has several names (hard links).
 * Such a file is overwritten in place, so a power failure can damage it. *is_in_place reports whether that happened;
 * `is_in_place` may be NULL. Writers lock such a file, and fail with UV_EAGAIN after waiting 5 s for the lock. */
SELKIE_API int selkie_file_replace(const char *path, const void *bytes, size_t size, bool *is_in_place) SELKIE_CHECK;

/* Like selkie_file_replace, for files that may have secrets. Prefer this function for snapshots and key files.
 * - It first removes the access of others from the file's mode, as `chmod o=` does. The group and the ACL keep their
 *   rights. If the caller does not own the file, or the file system refuses chmod, the file is written anyway.
 * - A file with hard links is replaced atomically too. Its other names, such as those in a backup, keep the old
 *   contents. */
SELKIE_API int selkie_file_save(const char *path, const void *bytes, size_t size, bool *is_in_place) SELKIE_CHECK;

#ifdef __cplusplus
}
#endif
#endif
