"""Converts between Python and C values. A wrong type raises TypeError, and a wrong value ValueError."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from typing import Any, Optional, Union

from selkie._native import ffi, lib

Content = Union[str, bytes, bytearray, memoryview]
Path = Union[str, "os.PathLike[str]", None]
Tags = Mapping[str, Union[str, int]]

FOREVER_US = 2**64 - 1
NUMBER_MAX = 2**32 - 1


def text_of(pointer: Any) -> str:
    return str(ffi.string(pointer).decode(errors="replace"))


def optional_text_of(pointer: Any) -> Optional[str]:
    return text_of(pointer) if pointer else None


def address_text_of(inet: Any) -> str:
    text = ffi.new("char[]", lib.SELKIE_INET_TEXT_SIZE)
    lib.selkie_inet_format(inet, text)  # the pointer that it returns would not keep the buffer alive
    return text_of(text)


def bytes_of(pointer: Any, size: int) -> bytes:
    return bytes(ffi.buffer(pointer, size)) if size > 0 else b""


def wrong_type(what: str, value: object, expected: str) -> TypeError:
    return TypeError(f"{what} must be {expected}, not {type(value).__name__}")


def c_text(what: str, text: Optional[str]) -> Any:
    """Encodes a string as a C string, which cannot contain NUL."""
    if text is None:
        return ffi.NULL
    if not isinstance(text, str):
        raise wrong_type(what, text, "a str")
    if "\0" in text:
        raise ValueError(f"{what} contains a NUL byte")
    return text.encode(errors="surrogateescape")


def c_required_text(what: str, text: str) -> Any:
    """For C functions that do not accept NULL."""
    if text is None:
        raise wrong_type(what, text, "a str")
    return c_text(what, text)


def c_path(what: str, path: Path) -> Any:
    if path is not None and not isinstance(path, (str, os.PathLike)):
        raise wrong_type(what, path, "a path")
    return c_text(what, None if path is None else os.fspath(path))


def c_bytes(what: str, content: Content) -> bytes:
    if isinstance(content, bytes):
        return content
    if isinstance(content, str):
        return content.encode()
    if not hasattr(content, "__len__"):  # the numbers of NumPy have buffers, too
        raise wrong_type(what, content, "a str or bytes")
    try:
        return memoryview(content).tobytes()
    except TypeError:
        raise wrong_type(what, content, "a str or bytes") from None


def c_texts(what: str, texts: Union[str, Iterable[str]]) -> Any:
    """Encodes one string or several as NUL-terminated strings, followed by an empty string."""
    found = [c_text(what, text) for text in ([texts] if isinstance(texts, str) else texts)]
    if not all(text and isinstance(text, bytes) for text in found):
        raise ValueError(f"{what} must not contain an empty string or None")
    return b"".join(text + b"\0" for text in found) + b"\0" if found else ffi.NULL


def tag_value(key: str, value: Union[str, int]) -> str:
    if not isinstance(value, (str, int, float, os.PathLike)):
        raise wrong_type(f"the value of the tag {key!r}", value, "a str or a number")
    return f"{value}"


def check_tag_keys(tags: Mapping[str, object]) -> None:
    if not isinstance(tags, Mapping):
        raise wrong_type("tags", tags, "a dict")
    for key in tags:
        if not isinstance(key, str):
            raise wrong_type("the key of a tag", key, "a str")
        if "=" in key or not key:
            raise ValueError(f"{key!r} is not a valid tag key: expected a non-empty string without '='")


def c_tags(tags: Tags) -> Any:
    check_tag_keys(tags)
    return c_texts("tags", [f"{key}={tag_value(key, value)}" for key, value in tags.items()])


def c_tag_changes(tags: Mapping[str, Union[str, int, None]]) -> Any:
    """Encodes the changes for selkie_node_set_tags, where a key without a value removes the tag."""
    check_tag_keys(tags)
    changes = [key if value is None else f"{key}={tag_value(key, value)}" for key, value in tags.items()]
    return c_texts("tags", changes) if changes else b""


def c_flag(what: str, flag: bool) -> bool:
    if not isinstance(flag, int) or flag not in (0, 1):
        raise wrong_type(what, flag, "a bool")
    return bool(flag)


def c_number(what: str, number: int, minimum: int = 0, maximum: int = NUMBER_MAX) -> int:
    if not isinstance(number, int):
        raise wrong_type(what, number, "an int")
    if not minimum <= number <= maximum:
        raise ValueError(f"{what} is {number}: expected {minimum} to {maximum}")
    return number


def c_timeout(what: str, seconds: float) -> int:
    """Like c_duration, but a negative timeout has simply expired."""
    return c_duration(what, max(0, seconds) if isinstance(seconds, (int, float)) else seconds)


def c_duration(what: str, seconds: float, minimum: float = 0) -> int:
    """Converts seconds to microseconds. The result is never 0, which selects a default in C."""
    if not isinstance(seconds, (int, float)):
        raise wrong_type(what, seconds, "a number of seconds")
    if not seconds >= minimum:
        raise ValueError(f"{what} is {seconds!r}: expected at least {minimum} seconds")
    return max(1, int(min(seconds * 1e6, FOREVER_US)))
