"""A system call that waits for the supervisor, and the thread that made it. See seccomp_unotify(2)."""

from __future__ import annotations

import errno
import fcntl
import os
import struct

_RECEIVE, _SEND, _CHECK_ID, _ADD_DESCRIPTOR = 0xC0502100, 0xC0182101, 0x40082102, 0x40182103
_NOTIFICATION = struct.Struct("=QIIiIQ6Q")
_CONTINUE_FLAG = _REPLACE_FLAG = 1


class Call:
    """The next call that waits at a listener. A method raises OSError if the thread no longer waits."""

    def __init__(self, listener: int) -> None:
        notification = bytearray(_NOTIFICATION.size)
        fcntl.ioctl(listener, _RECEIVE, notification)
        fields = _NOTIFICATION.unpack(notification)
        self._listener = listener
        self._id: int = fields[0]
        self.process_folder = f"/proc/{fields[1]}"
        self.number: int = fields[3]
        self.arguments: tuple[int, ...] = fields[6:]

    def get_integer(self, index: int) -> int:
        """Return an argument of the C type `int`, as the kernel reads it."""
        return int.from_bytes(self.arguments[index].to_bytes(8, "little")[:4], "little", signed=True)

    def read_memory(self, address: int, size: int) -> bytes:
        """Return a copy, which the program's other threads cannot change after it was checked."""
        memory = self._open_memory(address)
        try:
            return os.pread(memory, size, address)
        finally:
            os.close(memory)

    def write_memory(self, address: int, content: bytes) -> None:
        memory = self._open_memory(address)
        try:
            os.pwrite(memory, content, address)
        finally:
            os.close(memory)

    def read_descriptor_flags(self, descriptor: int) -> int:
        with open(f"{self.process_folder}/fdinfo/{descriptor}", "rb") as file:
            return int(file.read().partition(b"flags:")[2].split()[0], 8)

    def install_descriptor(self, source: int, flags: int, replaced: int | None = None) -> int:
        """Give the program a copy of `source`, with O_NONBLOCK and O_CLOEXEC from `flags`. Return its number."""
        os.set_blocking(source, not flags & os.O_NONBLOCK)
        mode = 0 if replaced is None else _REPLACE_FLAG
        request = struct.pack("=QIIII", self._id, mode, source, replaced or 0, flags & os.O_CLOEXEC)
        return int(fcntl.ioctl(self._listener, _ADD_DESCRIPTOR, bytearray(request)))

    def respond(self, result: int | None, error_number: int = 0) -> None:
        """End the call with a result or an error. With None, the kernel makes the call as it was asked."""
        flags = _CONTINUE_FLAG if result is None else 0
        fcntl.ioctl(self._listener, _SEND, struct.pack("=QqiI", self._id, result or 0, -error_number, flags))

    def _open_memory(self, address: int) -> int:
        if address >= 2**62:
            raise OSError(errno.EFAULT, "bad address")
        memory = os.open(f"{self.process_folder}/mem", os.O_RDWR)
        try:
            # The thread may have died, and another process may have its id.
            fcntl.ioctl(self._listener, _CHECK_ID, struct.pack("Q", self._id))
        except OSError:
            os.close(memory)
            raise
        return memory
