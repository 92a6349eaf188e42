"""The C servers of the section "Overload" in docs/requests.md. long_pages.py runs the one in Python."""

import os
import pathlib
import subprocess
import tempfile

import selkie
from _cases import Case, address_of, main, until

BUILD = pathlib.Path(os.environ["SELKIE_BUILD_DIR"])


class Overload(Case):
    async def start_server(self, program):
        """Returns a client."""
        key = self.stack.enter_context(tempfile.NamedTemporaryFile("w"))
        print(selkie.keygen(), file=key, flush=True)
        client = await self.start(key_file=key.name)
        server = self.stack.enter_context(subprocess.Popen([program, key.name, "127.0.0.1:0", str(address_of(client))]))
        self.stack.callback(server.kill)
        await until(lambda: client.owners("", among="role=renderer"))
        return client

    async def test_a_thread_skips_the_requests_that_nobody_awaits(self):
        await self.assert_renderer_outlasts_a_burst(await self.start_server(BUILD / "examples" / "overload_thread"))

    async def test_a_program_on_libuv_rejects_what_it_cannot_finish(self):
        await self.assert_renderer_outlasts_a_burst(await self.start_server(BUILD / "examples" / "overload_uv"))


if __name__ == "__main__":
    main()
