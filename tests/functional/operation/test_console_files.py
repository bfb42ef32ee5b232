#!/usr/bin/env python3
"""Goal: browsers find the console and get its files without a token; other clients get what they always got.
Method: plain requests to a node with tokens. tests/console has the tests with a browser."""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import musterd
from secured import SecuredTest

FOLDER = Path(__file__).resolve().parents[3] / "server/console"
TYPES = {".html": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8",
         ".js": "text/javascript; charset=utf-8", ".svg": "image/svg+xml"}
BROWSER = {"Accept": "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"}
JAVA = {"Accept": "text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2", "User-Agent": "Java/11.0.2"}


class ConsoleFiles(SecuredTest):
    def setUp(self):
        super().setUp()
        self.start()

    def anonymous(self, status, target, headers=None, method="GET"):
        return self.expect(status, method, target, headers=headers, token=None)

    def test_each_file_is_served_as_it_is_in_the_folder(self):
        files = {f"/ui/{one.relative_to(FOLDER)}": one for one in FOLDER.rglob("*") if one.suffix in TYPES}
        for target, file in {**files, "/ui/": files["/ui/index.html"], "/ui/?a": files["/ui/index.html"]}.items():
            reply = self.anonymous(200, target)
            self.assertEqual((reply.raw, reply.headers["content-type"]), (file.read_bytes(), TYPES[file.suffix]))
            self.assertEqual(reply.headers["x-content-type-options"], "nosniff")
            self.assertRegex(reply.headers["content-security-policy"], "^default-src 'none'; script-src 'self';")
            self.anonymous(304, target, {"If-None-Match": reply.headers["etag"]})
        self.assertEqual(self.anonymous(200, "/ui/main.js", {"Accept-Encoding": "gzip"}).headers["content-encoding"],
                         "gzip")

    def test_nothing_else_is_served(self):
        for target in ("/ui/README.md", "/ui/lib", "/ui/main.js/", "/ui//", "/ui/../metrics", "/ui/%2e%2e/metrics"):
            self.anonymous(404, target)
        self.anonymous(405, "/ui/", method="POST")

    def test_only_a_browser_is_led_from_the_front_page_to_the_console(self):
        for target, headers in (("/", BROWSER), ("/?a", {"Accept": "text/html"}), ("/ui", None)):
            self.assertEqual(self.anonymous(302, target, headers).headers["location"], "ui/")
        for headers in (None, {"Accept": "*/*"}, {"Accept": "application/json"}, JAVA,
                        {**JAVA, "User-Agent": "myapp Java/17"}):
            self.anonymous(401, "/", headers)
            self.assertIn("curl -X PUT", self.expect(200, "GET", "/", headers=headers).text)

    def test_a_script_gets_a_challenge_that_opens_no_password_box(self):
        for headers, scheme in ((BROWSER, "Basic"), ({"x-requested-with": "a"}, "Bearer")):
            reply = self.anonymous(401, "/v1/services", headers)
            self.assertEqual(reply.headers["www-authenticate"], f'{scheme} realm="muster"')


if __name__ == "__main__":
    musterd.main()
