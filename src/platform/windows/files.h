/* platform/files.h on Windows. A descriptor is one of the C library, as in libuv. */
#ifndef SELKIE_PLATFORM_WINDOWS_FILES_H
#define SELKIE_PLATFORM_WINDOWS_FILES_H

#include <aclapi.h>
#include <fcntl.h>
#include <io.h>
#include <limits.h>
#include <sddl.h>
#include <stdio.h>
#include <string.h>

/* As on POSIX, others may read, write, rename and remove a file that is open. */
enum { WINDOWS_SHARE_ALL = FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE };

static inline BOOL windows_widen(const char *path, wchar_t wide[PLATFORM_PATH_SIZE]) {
    return MultiByteToWideChar(CP_UTF8, MB_ERR_INVALID_CHARS, path, -1, wide, PLATFORM_PATH_SIZE) != 0;
}

static inline HANDLE windows_handle(int file) {
    return (HANDLE)_get_osfhandle(file);
}

/* ---- Access rights ---- */

/* Returns a descriptor that admits only this process's user and the system, and inherits nothing from the directory.
 * The caller frees it with LocalFree. NULL: an error. */
static inline PSECURITY_DESCRIPTOR windows_private_access(void) {
    union {
        TOKEN_USER token;
        char bytes[sizeof(TOKEN_USER) + SECURITY_MAX_SID_SIZE];
    } user;
    PSECURITY_DESCRIPTOR access = NULL;
    HANDLE token;
    DWORD size;
    char *sid, text[256];
    if (!OpenProcessToken(GetCurrentProcess(), TOKEN_QUERY, &token)) {
        return NULL;
    }
    const BOOL has_user = GetTokenInformation(token, TokenUser, &user, sizeof user, &size);
    CloseHandle(token);
    if (has_user && ConvertSidToStringSidA(user.token.User.Sid, &sid)) {
        snprintf(text, sizeof text, "D:P(A;;FA;;;SY)(A;;FA;;;%s)", sid);
        LocalFree(sid);
        (void)ConvertStringSecurityDescriptorToSecurityDescriptorA(text, SDDL_REVISION_1, &access, NULL);
    }
    return access;
}

/* Frees `access`. */
static inline int windows_set_access(int file, PSECURITY_DESCRIPTOR access) {
    HANDLE handle = ReOpenFile(windows_handle(file), READ_CONTROL | WRITE_DAC, WINDOWS_SHARE_ALL, 0);
    int error = windows_result(handle != INVALID_HANDLE_VALUE);
    if (error == 0) {
        error = windows_result(SetKernelObjectSecurity(handle, DACL_SECURITY_INFORMATION, access));
        CloseHandle(handle);
    }
    LocalFree(access);
    return error;
}

static inline void file_copy_owner(int file, const struct file_info *other) {
    (void)file, (void)other;
}

static inline int file_copy_access(int file, const char *other_path, const struct file_info *other) {
    wchar_t wide[PLATFORM_PATH_SIZE];
    PSECURITY_DESCRIPTOR access;
    (void)other;
    if (!windows_widen(other_path, wide)) {
        return windows_result(FALSE);
    }
    SetLastError(
        GetNamedSecurityInfoW(wide, SE_FILE_OBJECT, DACL_SECURITY_INFORMATION, NULL, NULL, NULL, NULL, &access));
    return GetLastError() == ERROR_SUCCESS ? windows_set_access(file, access) : windows_result(FALSE);
}

static inline int file_make_private(int file) {
    PSECURITY_DESCRIPTOR access = windows_private_access();
    return access != NULL ? windows_set_access(file, access) : windows_result(FALSE);
}

static inline int file_set_mode(int file, uint32_t mode) {
    (void)file, (void)mode;
    return 0;
}

/* ---- Open files ---- */

static inline int file_open(const char *path, unsigned flags) {
    wchar_t wide[PLATFORM_PATH_SIZE];
    SECURITY_ATTRIBUTES security = {.nLength = sizeof security};
    const bool is_private = (flags & (OPEN_CREATE | OPEN_PUBLIC)) == OPEN_CREATE;
    if (!windows_widen(path, wide) ||
        (is_private && (security.lpSecurityDescriptor = windows_private_access()) == NULL)) {
        return windows_result(FALSE);
    }
    DWORD access = FILE_READ_ATTRIBUTES;
    access |= (flags & OPEN_READ) != 0 ? GENERIC_READ : 0;
    access |= (flags & OPEN_WRITE) != 0 ? GENERIC_WRITE : 0;
    DWORD options = FILE_FLAG_BACKUP_SEMANTICS; /* opens directories too */
    options |= (flags & OPEN_NO_LINK) != 0 ? FILE_FLAG_OPEN_REPARSE_POINT : 0;
    const DWORD creation = (flags & OPEN_EXCLUSIVE) != 0 ? CREATE_NEW : OPEN_ALWAYS;
    HANDLE handle = CreateFileW(wide, access, WINDOWS_SHARE_ALL, &security,
                                (flags & OPEN_CREATE) != 0 ? creation : OPEN_EXISTING, options, NULL);
    const int error = windows_result(handle != INVALID_HANDLE_VALUE);
    LocalFree(security.lpSecurityDescriptor);
    if (error != 0) {
        return error;
    }
    const int file = _open_osfhandle((intptr_t)handle, _O_NOINHERIT | ((flags & OPEN_APPEND) != 0 ? _O_APPEND : 0));
    if (file < 0) {
        CloseHandle(handle);
        return platform_error(EMFILE);
    }
    return file;
}

static inline int file_close(int file) {
    return _close(file) == 0 ? 0 : platform_error(errno);
}

static inline int file_read(int file, void *bytes, size_t size, size_t *count) {
    struct file_info info;
    *count = 0;
    for (int part = 1; *count < size && part != 0; *count += (size_t)part) {
        part = _read(file, (char *)bytes + *count, size - *count < INT_MAX ? (unsigned)(size - *count) : INT_MAX);
        if (part < 0) {
            const int error = errno;
            return platform_error(file_describe(file, &info) == 0 && info.kind == FILE_KIND_DIRECTORY ? EISDIR : error);
        }
    }
    return 0;
}

static inline int file_write(int file, const void *bytes, size_t size) {
    for (size_t count = 0; count < size;) {
        const unsigned rest = size - count < INT_MAX ? (unsigned)(size - count) : INT_MAX;
        const int part = _write(file, (const char *)bytes + count, rest);
        if (part <= 0) {
            return platform_error(part < 0 ? errno : ENOSPC);
        }
        count += (size_t)part;
    }
    return 0;
}

static inline int file_seek(int file, uint64_t offset) {
    return _lseeki64(file, (int64_t)offset, SEEK_SET) >= 0 ? 0 : platform_error(errno);
}

static inline int file_truncate(int file, uint64_t size) {
    FILE_END_OF_FILE_INFO end = {.EndOfFile.QuadPart = (LONGLONG)size};
    return windows_result(SetFileInformationByHandle(windows_handle(file), FileEndOfFileInfo, &end, sizeof end));
}

static inline int file_sync(int file) {
    return windows_result(FlushFileBuffers(windows_handle(file)));
}

static inline uint64_t windows_join(DWORD high, DWORD low) {
    return (uint64_t)high << 32 | low;
}

static inline int file_describe(int file, struct file_info *info) {
    BY_HANDLE_FILE_INFORMATION about;
    *info = (struct file_info){.kind = FILE_KIND_OTHER};
    if (GetFileType(windows_handle(file)) != FILE_TYPE_DISK) {
        return 0;
    }
    if (!GetFileInformationByHandle(windows_handle(file), &about)) {
        return windows_result(FALSE);
    }
    info->kind = (about.dwFileAttributes & FILE_ATTRIBUTE_DIRECTORY) != 0 ? FILE_KIND_DIRECTORY : FILE_KIND_REGULAR;
    info->device = about.dwVolumeSerialNumber;
    info->inode = windows_join(about.nFileIndexHigh, about.nFileIndexLow);
    info->size = windows_join(about.nFileSizeHigh, about.nFileSizeLow);
    info->link_count = about.nNumberOfLinks;
    info->modified = (int64_t)windows_join(about.ftLastWriteTime.dwHighDateTime, about.ftLastWriteTime.dwLowDateTime);
    return 0;
}

static inline int file_duplicate(int from, int to) {
    if (_dup2(from, to) != 0) {
        return platform_error(errno);
    }
    return windows_result(SetHandleInformation(windows_handle(to), HANDLE_FLAG_INHERIT, 0));
}

/* Locks are mandatory, so this locks a byte that nobody reads. */
static inline bool file_lock(int file) {
    return LockFile(windows_handle(file), 0, INT_MAX, 1, 0) || GetLastError() != ERROR_LOCK_VIOLATION;
}

static inline void file_unlock(int file) {
    (void)UnlockFile(windows_handle(file), 0, INT_MAX, 1, 0);
}

/* ---- Paths ---- */

static inline size_t path_directory_length(const char *path) {
    size_t length = strlen(path);
    while (length > 0 && strchr("/\\:", path[length - 1]) == NULL) {
        length--;
    }
    return length;
}

static inline int windows_describe_path(const char *path, unsigned flags, struct file_info *info) {
    const int file = file_open(path, flags);
    if (file < 0) {
        *info = (struct file_info){0};
        return file;
    }
    const int error = file_describe(file, info);
    _close(file);
    return error;
}

static inline int path_describe(const char *path, struct file_info *info) {
    return windows_describe_path(path, 0, info);
}

static inline int path_describe_link(const char *path, struct file_info *info) {
    return windows_describe_path(path, OPEN_NO_LINK, info);
}

static inline int path_follow_links(const char *path, char target[PLATFORM_PATH_SIZE]) {
    wchar_t wide[PLATFORM_PATH_SIZE];
    if (!windows_widen(path, wide)) {
        return windows_result(FALSE);
    }
    const DWORD attributes = GetFileAttributesW(wide);
    if (attributes != INVALID_FILE_ATTRIBUTES && (attributes & FILE_ATTRIBUTE_REPARSE_POINT) != 0) {
        const int file = file_open(path, 0);
        if (file < 0) {
            return file;
        }
        const DWORD length = GetFinalPathNameByHandleW(windows_handle(file), wide, PLATFORM_PATH_SIZE, 0);
        _close(file);
        if (length == 0 || length >= PLATFORM_PATH_SIZE) {
            return platform_error(ENAMETOOLONG);
        }
    }
    return windows_result(WideCharToMultiByte(CP_UTF8, 0, wide, -1, target, PLATFORM_PATH_SIZE, NULL, NULL) != 0);
}

/* A file cannot be replaced while a reader, such as a virus scanner, has it open. That is ETXTBSY rather than EACCES,
 * which would make callers write in place. */
static inline int path_rename(const char *from, const char *to) {
    enum { ATTEMPTS = 100, PAUSE_MS = 20 };
    wchar_t wide_from[PLATFORM_PATH_SIZE], wide_to[PLATFORM_PATH_SIZE];
    if (!windows_widen(from, wide_from) || !windows_widen(to, wide_to)) {
        return windows_result(FALSE);
    }
    for (unsigned i = 0; i < ATTEMPTS; i++) {
        const BOOL is_done = MoveFileExW(wide_from, wide_to, MOVEFILE_REPLACE_EXISTING | MOVEFILE_WRITE_THROUGH);
        if (is_done || (GetLastError() != ERROR_ACCESS_DENIED && GetLastError() != ERROR_SHARING_VIOLATION)) {
            return windows_result(is_done);
        }
        Sleep(PAUSE_MS);
    }
    return platform_error(ETXTBSY);
}

static inline int path_link(const char *from, const char *to) {
    wchar_t wide_from[PLATFORM_PATH_SIZE], wide_to[PLATFORM_PATH_SIZE];
    return windows_result(windows_widen(from, wide_from) && windows_widen(to, wide_to) &&
                          CreateHardLinkW(wide_to, wide_from, NULL));
}

static inline int path_remove(const char *path) {
    wchar_t wide[PLATFORM_PATH_SIZE];
    return windows_result(windows_widen(path, wide) && DeleteFileW(wide));
}

/* Windows cannot sync a directory. path_rename has waited for the disk. */
static inline int path_sync_directory(const char *path) {
    (void)path;
    return 0;
}

#endif
