"""An upgrade from 0.3 that skips releases. tests/stored has more files of 0.3, and those of earlier versions."""

from _machines import NEW, Case, _network

VERSION_0_3 = "b6a0e4a6"


class Skipping(Case):
    def test_the_store_loads_whole_and_the_original_file_is_kept(self):
        machine = self.add_machine()
        machine.version = VERSION_0_3
        machine.start()
        for key in ("kept", "deleted", "replaced", "expired"):
            machine.write(key, "old")
        machine.write("deleted", None)
        machine.write("replaced", "new", ttl_s=3600)
        machine.write("expired", "new", ttl_s=0.1)
        machine.write("ephemeral", "here", ephemeral=True)
        expected = {"kept": "old", "replaced": "new"}
        self.until_values(machine, "", expected)
        machine.stop()
        original = machine.file.read_bytes()

        machine.version = NEW
        for _ in range(2):  # with the old file, and with the converted file
            machine.start()
            self.assertEqual(machine.values(""), expected)
            self.assertTrue(3000 < machine.entries("")["replaced"]["ttl_s"] < 3600)
            machine.stop()
        (copy,) = machine.state.glob("kv.v1*")
        self.assertEqual((copy.name, copy.read_bytes(), copy.stat().st_mode & 0o777), ("kv.v1", original, 0o600))


if __name__ == "__main__":
    _network.main()
