"""A small parser for C++. It finds blocks and lambdas, and knows neither types nor the preprocessor."""
import re
from typing import NamedTuple

TOKEN = re.compile(
    r"//[^\n]*|/\*.*?\*/"                                  # comments
    r'|R"(?P<mark>[^\s()\\]{0,16})\(.*?\)(?P=mark)"'       # raw strings
    r'|"(?:\\.|[^"\\\n])*"'                                # strings
    r"|'(?:\\.|[^'\\\n])+'"                                # characters
    r"|\#[^\n]*(?:\\\n[^\n]*)*"                            # preprocessor lines
    r"|\d(?:'?[\w.])*"                                     # numbers, digit separators included
    r"|\w+|->|::|&&|\|\||[^\s\w]", re.S)
TYPE_OPENERS = {"namespace", "struct", "class", "enum", "union", "extern", "concept"}
BEFORE_BLOCK = {")", "{", "}", ";", ":", "else", "do", "try", "const", "noexcept", "override", "final", "mutable", "]"}


class Token(NamedTuple):
    text: str
    line: int


class Block(NamedTuple):
    """A `{...}` with statements. `kind` is "type", "lambda" or "code"."""
    kind: str
    head: list   # tokens of the statement before the brace
    first_line: int
    last_line: int
    depth: int   # the number of code blocks that contain it


def tokens(text):
    line, at = 1, 0
    for match in TOKEN.finditer(text):
        line += text.count("\n", at, match.start())
        at = match.start()
        word = match.group()
        if not word.startswith(("//", "/*", "#")):
            yield Token(word, line)


class Reader:
    """Parses a file into `blocks`."""

    def __init__(self, text):
        self.tokens = list(tokens(text))
        self.blocks = []
        self.at = 0
        while self.at < len(self.tokens):
            self._statements(0)

    def _statements(self, depth):
        """Reads statements up to the brace that closes the block."""
        while self.at < len(self.tokens):
            if self.tokens[self.at].text == "}":
                self.at += 1
                return
            self._statement(depth)

    def _statement(self, depth):
        statement, closers = [], []  # its tokens without those of nested blocks, and the brackets that are still due
        lambdas = 0
        while self.at < len(self.tokens):
            token = self.tokens[self.at]
            if token.text == "}" and not closers:
                return
            self.at += 1
            if token.text == ";" and not closers:
                return
            is_attribute = token.text == "[" and self.tokens[self.at].text == "["
            if token.text == "[" and not is_attribute and self._opens_lambda(statement):
                lambdas += 1
            if token.text == "{":
                kind = self._kind(statement, lambdas)
                if kind == "value":
                    closers.append("}")
                else:
                    self._block(kind, statement, token, depth)
                    lambdas -= kind == "lambda"
                    if kind != "lambda" and not closers:
                        return
                    continue
            elif token.text in "([":
                closers.append({"(": ")", "[": "]"}[token.text])
            elif closers and token.text == closers[-1]:
                closers.pop()
            statement.append(token)

    def _block(self, kind, statement, opening, depth):
        head = list(statement)
        self._statements(depth if kind == "type" else depth + 1)
        last = self.tokens[self.at - 1].line
        self.blocks.append(Block(kind, head, head[0].line if head else opening.line, last, depth))

    @staticmethod
    def _opens_lambda(statement):
        """Whether the next "[" begins a lambda. After a name or a closing bracket, it begins an index or an array
        bound."""
        if not statement:
            return True
        before = statement[-1].text
        return before in {"return", "co_return", "co_await", "co_yield"} or not re.fullmatch(r"\w+|[\])\[>\"]", before)

    @staticmethod
    def _kind(statement, lambdas):
        words = [token.text for token in statement]
        if not words:
            return "code"
        if TYPE_OPENERS.intersection(words) and "(" not in words and "=" not in words:
            return "type"
        if lambdas and (words[-1] in BEFORE_BLOCK or "->" in words):
            return "lambda"
        if words[-1] in BEFORE_BLOCK:
            return "code"
        # `auto f() -> awaitable<void> {`: a trailing return type ends in a name or '>'.
        if "->" in words and words[words.index("->") - 1] == ")" and "co_await" not in words:
            return "code"
        return "value"
