/* platform/errors.h on Windows. It also includes the system's headers for the other files here. */
#ifndef SELKIE_PLATFORM_WINDOWS_ERRORS_H
#define SELKIE_PLATFORM_WINDOWS_ERRORS_H

#include <winsock2.h> /* must precede windows.h */

#include <windows.h>

enum { PLATFORM_EDQUOT = -5000 }; /* never occurs: a full quota is ENOSPC */

/* The numbers are those of uv/errno.h, which are part of libuv's ABI. EILSEQ becomes UV_ECHARSET. */
static inline int platform_error(int number) {
    static const int codes[][2] = {
        {EACCES, -4092},  {EADDRINUSE, -4091}, {EADDRNOTAVAIL, -4090}, {EAFNOSUPPORT, -4089}, {EAGAIN, -4088},
        {EBADF, -4083},   {EBUSY, -4082},      {EEXIST, -4075},        {EHOSTUNREACH, -4073}, {EINVAL, -4071},
        {EISDIR, -4068},  {ELOOP, -4067},      {EMFILE, -4066},        {EMSGSIZE, -4065},     {ENAMETOOLONG, -4064},
        {ENOBUFS, -4060}, {ENOENT, -4058},     {ENOMEM, -4057},        {ENETUNREACH, -4062},  {ENOSPC, -4055},
        {EPERM, -4048},   {EROFS, -4043},      {ETXTBSY, -4038},       {EXDEV, -4037},        {EILSEQ, -4080},
        {EIO, -4070}};
    size_t i = 0;
    while (codes[i][0] != number && codes[i][0] != EIO) {
        i++;
    }
    return codes[i][1];
}

/* Returns the value of errno for the thread's last error, of Windows or of Winsock. */
static inline int windows_errno(void) {
    static const int numbers[][2] = {{WSAEWOULDBLOCK, EAGAIN},
                                     {WSAEADDRINUSE, EADDRINUSE},
                                     {WSAEADDRNOTAVAIL, EADDRNOTAVAIL},
                                     {WSAEAFNOSUPPORT, EAFNOSUPPORT},
                                     {WSAENETUNREACH, ENETUNREACH},
                                     {WSAEHOSTUNREACH, EHOSTUNREACH},
                                     {WSAEMSGSIZE, EMSGSIZE},
                                     {WSAEACCES, EACCES},
                                     {WSAEINVAL, EINVAL},
                                     {WSAEMFILE, EMFILE},
                                     {WSAENOBUFS, ENOBUFS},
                                     {WSAENOTSOCK, EBADF},
                                     {ERROR_FILE_NOT_FOUND, ENOENT},
                                     {ERROR_PATH_NOT_FOUND, ENOENT},
                                     {ERROR_INVALID_NAME, ENOENT},
                                     {ERROR_ACCESS_DENIED, EACCES},
                                     {ERROR_FILE_EXISTS, EEXIST},
                                     {ERROR_ALREADY_EXISTS, EEXIST},
                                     {ERROR_SHARING_VIOLATION, ETXTBSY},
                                     {ERROR_DISK_FULL, ENOSPC},
                                     {ERROR_HANDLE_DISK_FULL, ENOSPC},
                                     {ERROR_WRITE_PROTECT, EROFS},
                                     {ERROR_NOT_SAME_DEVICE, EXDEV},
                                     {ERROR_NOT_ENOUGH_MEMORY, ENOMEM},
                                     {ERROR_NO_UNICODE_TRANSLATION, EILSEQ},
                                     {ERROR_FILENAME_EXCED_RANGE, ENAMETOOLONG},
                                     {ERROR_INSUFFICIENT_BUFFER, ENAMETOOLONG}};
    const int error = (int)GetLastError();
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        if (numbers[i][0] == error) {
            return numbers[i][1];
        }
    }
    return EIO;
}

/* Returns 0, or after a failure the libuv error for the thread's last error. */
static inline int windows_result(BOOL is_done) {
    return is_done ? 0 : platform_error(windows_errno());
}

#endif
