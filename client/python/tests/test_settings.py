"""Goal: wrong settings and names cause errors that say what to do. Method: tries wrong values of each kind.
The shared cases test URLs and names."""
import dataclasses
import os
import pickle
import unittest
from unittest import mock

from . import support  # noqa: F401  pylint: disable=unused-import

from muster.errors import Refused, SettingError
from muster.settings import Options, Settings, instance_key, service_key


class SettingsTest(unittest.TestCase):
    def test_each_setting_has_a_type_as_a_keyword(self):
        self.assertEqual({one.name for one in dataclasses.fields(Settings)}, set(Options.__annotations__))

    def test_errors_can_be_pickled(self):
        for error in (SettingError("wrong"), Refused(400, "invalid-field", "too great", "port")):
            copy = pickle.loads(pickle.dumps(error))
            self.assertEqual((type(copy), str(copy), vars(copy)), (type(error), str(error), vars(error)))

    def test_the_error_names_the_setting(self):
        for options, word in (({"nodes": []}, "nodes"), ({"nodes": "http://a"}, "list"), ({"nodes": ["a:1"]}, "http://HOST:PORT"),
                              ({"nodes": [5]}, "http://HOST:PORT"), ({"nodes": [f"http://n{number}" for number in range(65)]}, "65 URLs"),
                              ({"nodes": None}, "nodes is None"),
                              ({"poll_ms": 0}, "poll_ms"), ({"preserve_ms": "x"}, "preserve_ms"), ({"drain_ms": -1}, "drain_ms"),
                              ({"call_connect_timeout_ms": 0}, "call_connect_timeout_ms"), ({"zone": 1}, "zone"),
                              ({"attempt_timeout_ms": -1}, "attempt_timeout_ms"), ({"warm_up_ms": -1}, "warm_up_ms")):
            with self.assertRaises(SettingError, msg=str(options)) as raised:
                Settings(**options)
            self.assertIn(word, str(raised.exception))

    def test_the_cache_folder_comes_from_the_environment(self):
        with mock.patch.dict(os.environ, MUSTER_CACHE_DIR="lists"):
            self.assertEqual([Settings(cache_dir=given).cache_dir for given in (None, "own", "")], ["lists", "own", ""])

    def test_names_that_are_not_texts(self):
        for name in ("\ud800", None, 5):
            for function in (service_key, instance_key):
                with self.assertRaises(SettingError, msg=name):
                    function(name)


if __name__ == "__main__":
    unittest.main()
