"""Goal: the client ignores damaged cache files, and reports once that it cannot write its folder. Method: the tests use
temporary folders. The shared cases test names, contents and the removal of old files."""
import os
import tempfile
import unittest

from .support import A

from muster.cache import Cache, file_name, pack, unpack
from muster.view import View


class CacheTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    def test_a_folder_that_cannot_be_written_is_reported_once(self):
        path = os.path.join(self.folder, "file")
        with open(path, "wb"):
            pass
        cache = Cache(path, [A])
        with self.assertLogs("muster", "WARNING") as logs:
            for _ in range(3):
                self.assertFalse(cache.write("nodes.jsonl", "nodes", {}))
        self.assertEqual((len(logs.output), cache.errors), (1, 3))
        self.assertIn(path, logs.output[0])
        self.assertIn("set cache_dir to another folder", logs.output[0])
        os.unlink(path)
        self.assertTrue(cache.write("nodes.jsonl", "nodes", {}))
        self.assertEqual(os.listdir(path), ["nodes-f9b9ec75d8d3a98f.jsonl"])

    def test_every_changed_byte_is_noticed(self):
        whole = pack("service", {"service": "s", "instances": []})
        for at in range(whole.index(b"\n") + 1, len(whole)):
            for damaged in (whole[:at], whole[:at] + bytes([whole[at] ^ 1]) + whole[at + 1:]):
                with self.assertRaises(ValueError):
                    unpack(damaged, "service")

    def test_text_is_written_as_utf_8(self):
        self.assertLess(len(pack("service", {"text": "\u0416" * 10_000})), 20_200)
        self.assertEqual(unpack(pack("service", {"text": "\u0416\ud800"}), "service")["text"], "\u0416?")

    def test_a_file_of_another_service_is_ignored(self):
        with open(os.path.join(self.folder, file_name("s")), "wb") as file:
            file.write(pack("service", {"nodes": [A], "service": "t", "instances": []}))
        cache, view = Cache(self.folder, [A]), View("s", 1000, 0)
        view.read(cache, 0, 0)
        self.assertEqual((view.source, cache.ignored), ("none", 1))

    def test_a_pipe_is_not_read(self):
        os.mkfifo(os.path.join(self.folder, "x"))
        cache = Cache(self.folder, [A])
        self.assertEqual((cache.read("x", "service"), cache.ignored), (None, 1))

    def test_a_missing_folder_needs_no_cleanup(self):
        cache = Cache(os.path.join(self.folder, "none"), [A])
        cache.sweep()
        self.assertEqual((cache.errors, cache.last_error), (0, None))


if __name__ == "__main__":
    unittest.main()
