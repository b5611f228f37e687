"""Warns of the members of a cluster that an answer does not cover."""

from typing import Any

from amfast.model import coverage
from amfast.programs.tool import formats
from amfast.programs.tool.call import Call


class CoverageWatch:
    """Follows the field ``cluster`` of a command's answers, and warns once of each node that could not be asked."""

    def __init__(self, call: Call, *, is_quiet: bool = False) -> None:
        """With ``is_quiet`` nothing is printed, because an earlier request of the command has given the warnings."""
        self._call = call
        self._is_quiet = is_quiet
        self._warned: set[str] = set()
        self.has_others = False
        """Whether the cluster has other members than the node that answers."""
        self.has_lost = False
        self.of_history: coverage.Coverage | None = None
        """What all pages from the history cover. It is None if a node has not said that."""
        self._has_taken = self._was_cut = False

    @property
    def is_complete(self) -> bool:
        return not self._warned

    def take(self, answer: Any) -> Any:  # noqa: ANN401 - JSON
        """Look at an answer, and return it. Raises AmfastError."""
        with formats.expected():
            stated = coverage.Coverage.from_json(answer.get("coverage"))
            if not self._has_taken:
                self.of_history = stated
            elif stated and self.of_history:
                self.of_history = self.of_history.shared_with(stated)
            else:
                self.of_history = None
            self._has_taken = True
            if answer.get("isCut") and not (self._is_quiet or self._was_cut):
                self._was_cut = True
                self._call.warn(
                    "Warning: the node is short of memory, so an event may list only some of its alerts\n"
                )
            cluster = answer.get("cluster", {"asked": [], "unasked": []})
            self.has_others |= len(cluster["asked"]) + len(cluster["unasked"]) > 1
            for member in cluster["unasked"]:
                self.has_lost |= bool(member["lost"])
                if not (self._is_quiet or member["node"] in self._warned or member.get("retired")):
                    self._warned.add(member["node"])
                    cause = f"{member['node']} could not be asked: {member['reason']}"
                    text = f"Warning: the answer is incomplete, as {cause}"
                    self._call.warn(f"{formats.printable(text)}\n")
        return answer
