"""A binding that follows the rules in selkie/thread.h needs only the shared library, and no C compiler."""

import ctypes
import select
import unittest

import _selkie

NOTIFY_INTERRUPTED = 19
ERRMSG_SIZE = 512


class Options(ctypes.Structure):
    """Only the first fields of struct selkie_thread_options."""

    _fields_ = [("struct_size", ctypes.c_size_t), ("bind", ctypes.c_char_p)]


class Notification(ctypes.Structure):
    _fields_ = [("kind", ctypes.c_int), ("level", ctypes.c_int), ("text", ctypes.c_char_p)]


class Binding(unittest.TestCase):
    def test_a_member_runs_through_a_foreign_function_interface(self):
        library = ctypes.CDLL(str(_selkie.BUILD / "src/libselkie-thread.so"))
        library.selkie_thread_next.restype = ctypes.POINTER(Notification)
        library.selkie_node_strerror.restype = ctypes.c_char_p
        thread, message = ctypes.c_void_p(), ctypes.create_string_buffer(ERRMSG_SIZE)
        options = Options(ctypes.sizeof(Options), b"127.0.0.1:0")
        self.assertEqual(library.selkie_thread_new(ctypes.byref(thread), ctypes.byref(options), message), 0)

        self.assertEqual(library.selkie_thread_interrupt(thread), 0)
        kinds = []
        while NOTIFY_INTERRUPTED not in kinds:
            self.assertTrue(select.select([library.selkie_thread_fd(thread)], [], [], 120)[0])
            while notification := library.selkie_thread_next(thread):
                kinds.append(notification.contents.kind)
                library.selkie_thread_notification_free(notification)

        self.assertFalse(hasattr(library, "selkie_thread_get_stats"))
        stats = (ctypes.c_size_t * 4)(0, 0, 0, 7)  # the library fills only the size that it is given
        size = 3 * ctypes.sizeof(ctypes.c_size_t)
        self.assertEqual(library.selkie_thread_get_stats_(thread, stats, ctypes.c_size_t(size)), 0)
        self.assertEqual(stats[3], 7)

        error = library.selkie_thread_set_tag(thread, b"a=b", b"c")
        self.assertLess(error, 0)
        self.assertTrue(library.selkie_node_strerror(error))
        self.assertEqual(library.selkie_thread_stop(thread, ctypes.c_uint64(1000000)), 0)


if __name__ == "__main__":
    unittest.main()
