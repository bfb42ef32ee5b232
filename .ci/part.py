"""Describes one part of CI: a command, what must have run before it, and the files that it depends on."""
from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum


class Pace(Enum):
    """How a part shares the machine."""

    COMPUTES = "computes"  # it has no deadlines, so it runs at a low priority and takes the CPU time that is left
    INSTALLS = "installs"  # it has a low priority too, but mostly downloads, and so needs no core of its own
    WAITS = "waits"  # it has deadlines, and mostly waits
    ALONE = "alone"  # it measures, or needs a core to meet its deadlines, so only parts without any run beside it

    @property
    def has_deadlines(self) -> bool:
        return self in (Pace.WAITS, Pace.ALONE)

    @property
    def niceness(self) -> int:
        """Installations take turns, and each holds up a test. So they get the CPU before the builds."""
        return {Pace.COMPUTES: 19, Pace.INSTALLS: 10}.get(self, 0)


class Stage(Enum):
    """The values of TEST_STAGE, which tests/support/stages.sh explains."""

    INSTALL = "install"  # with the machine's network
    RUN = "run"  # in a network namespace of its own, without a route out
    WHOLE = ""  # as people run it, with the machine's network. It makes its own namespaces, if it needs any


@dataclass(frozen=True, eq=False)
class Part:
    """A path is the beginning of a file's path, and `*` in it stands for any text within one folder.

    The empty path covers all files. Of the others, only one that ends with `.md` covers such files, so that a README
    beside the code starts no test.
    """

    name: str
    command: str
    needs: tuple["Part", ...] = ()  # these run first
    subject: tuple[str, ...] = ()  # paths of what it tests, and of its tests; a change there selects it for --since
    reads: tuple[str, ...] = ()  # other paths that can change its result
    pace: Pace = Pace.WAITS
    stage: Stage = Stage.RUN
    lock: str = ""  # parts with the same lock run one after the other
    clones: bool = False  # it tests the last commit, and not the files as they are

    def inputs(self) -> set[str]:
        """The paths that can change its result, including those of the builds that it needs."""
        if self.stage is Stage.INSTALL:
            return set(self.reads)  # what it needs only has to come first
        return {*self.subject, *self.reads}.union(*(need.inputs() for need in self.needs))


def with_needs(parts: Iterable[Part]) -> list[Part]:
    """Returns the parts and all that they need, each once and after its needs."""
    ordered: dict[Part, None] = {}

    def add(part: Part) -> None:
        if part not in ordered:
            for need in part.needs:
                add(need)
            ordered[part] = None

    for part in parts:
        add(part)
    return list(ordered)
