#!/usr/bin/env python3
"""Goal: `musterd token` lists and revokes exactly what the file has. Method: it runs beside a daemon, and on files as
editors save them."""
import hashlib
import subprocess

from teams import TeamsTest

# isort: split
import musterd


class TokenCommands(TeamsTest):
    def setUp(self) -> None:
        self.serve({}, options=())

    def token(self, *words: str, code: int = 0) -> subprocess.CompletedProcess[str]:
        done = subprocess.run([musterd.binary(), "token", *words, "--file", self.tokens_file], capture_output=True,
                              text=True, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def names(self) -> list[str]:
        return [line.split()[0] for line in self.token("list").stdout.splitlines()[1:]]

    def test_the_last_token_can_be_revoked(self) -> None:
        self.assertIn("No token is left", self.token("revoke", "admin").stderr)
        self.soon(lambda: self.assertEqual(self.ask("admin", "GET", "/v1/services").status, 401))
        self.assertEqual(self.names(), [])

    def test_one_of_several_is_chosen_by_its_id(self) -> None:
        old, new, _ = (self.token("new", "shop", "--role", "read").stdout.strip() for _ in range(3))
        old_id = hashlib.sha256(old.encode()).hexdigest()[:12]
        self.assertRegex(self.token("list").stdout, f"shop +{old_id} +read +made ")
        for words in (["shop"], ["shop", "--id", "0"], ["admin", "--id", ""], ["nobody"], [old]):
            self.assertNotIn(old, self.token("revoke", *words, code=2).stderr)
        self.token("revoke", "shop", "--id", old_id)
        self.soon(lambda: self.assertEqual([self.ask(one, "GET", "/").status for one in (old, new)], [401, 200]))
        self.token("revoke", "shop", "--all")
        self.assertEqual(self.names(), ["admin"])

    def test_a_second_token_of_a_name_tells_of_the_first(self) -> None:
        self.assertNotIn("other tokens", self.token("new", "shop", "--role", "read").stderr)
        self.assertIn("other tokens", self.token("new", "shop", "--role", "read:shop-*").stderr)

    def test_other_lines_stay(self) -> None:
        for end in ("\n", "\r\n", "\r"):
            rest = f'{end}# ours{end}b cert:"B # B" read, operate{end}c cert:c read'.encode()
            self.tokens_file.write_bytes("\ufeffa cert:a read".encode() + rest)
            self.token("revoke", "a")
            self.assertTrue(self.tokens_file.read_bytes().endswith(rest))
            self.token("revoke", "c")
            self.assertEqual(self.names(), ["b"])

    def test_a_file_in_utf16_is_read_by_nodes_but_not_changed(self) -> None:
        token = self.token("new", "shop", "--role", "read:shop").stdout.strip()
        saved = self.tokens_file.read_text().replace("read:shop", "read").encode("utf-16")
        self.tokens_file.write_bytes(saved)
        self.soon(lambda: self.assertIn("read", self.ask(token, "GET", "/v1/whoami").json().get("roles", [])))
        for words in (["new", "pay", "--role", "read"], ["revoke", "shop"]):
            self.assertIn("is in UTF-16; save it as UTF-8", self.token(*words, code=2).stderr)
        self.assertEqual(self.tokens_file.read_bytes(), saved)

    def test_roles_with_patterns_get_no_warning_and_wrong_ones_are_refused(self) -> None:
        for role in ("read:a*", "OPERATE:*", "read,register:a*"):
            self.assertNotIn("Warning", self.token("new", "a", "--role", role).stderr)
        for role in ("read:", "replicate:a", "register"):
            self.token("new", "a", "--role", role, code=2)


if __name__ == "__main__":
    musterd.main()
