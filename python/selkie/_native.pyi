"""The extension module that setup.py builds from native.py."""

from typing import Any

ffi: Any
lib: Any
