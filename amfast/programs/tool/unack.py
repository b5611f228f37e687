"""The command ``unack``: takes an acknowledgement back."""

from dataclasses import dataclass
from typing import Final
from urllib.parse import urlencode

from amfast.cli.declare import argument, option
from amfast.model.silence import UNDO_NS
from amfast.model.timestamp import NS
from amfast.programs.tool import formats
from amfast.programs.tool.ack import RECEIVER_HELP, explained, path_for
from amfast.programs.tool.call import Call
from amfast.programs.tool.commands import command
from amfast.programs.tool.post_silence import author

_ABOUT: Final = """\
Take back the acknowledgement of alerts, which page again.

If the acknowledgement also covers alerts that you do not name, those stay acknowledged.

  amfast-tool unack HostDown instance=db1"""


@dataclass(frozen=True, slots=True, kw_only=True)
class UnackOptions:
    """The arguments of ``unack``."""

    author: str = option("--author", "-a", help="Who takes it back; the user's name by default.")
    receiver: str = option("--receiver", "-r", help=RECEIVER_HELP)
    matchers: tuple[str, ...] = argument("[MATCHER]...", help="What the labels of the alerts must fulfil.")


def run(options: UnackOptions, call: Call) -> None:
    """End the acknowledgements, and say whose they were. Raises AmfastError."""
    path = path_for(options.matchers, options.receiver, call)
    path += "&" + urlencode({"by": author(call, options.author)})
    with explained(options.matchers, options.receiver, call):
        ended = call.api.delete(path)
    if call.common.output == "json":
        call.write(formats.json_line(ended))
        return
    with formats.expected():
        authors = formats.printable(", ".join(sorted({silence["createdBy"] for silence in ended})))
        restored = formats.printable(", ".join(ended[0].get("restores", ())))
        if count := ended[0].get("notAllowed"):
            call.write(
                f"Alerts that stay muted, by acknowledgements that you may not take back: {count:d}.\n"
            )
    if restored:
        call.write(
            f"No longer acknowledged by {authors}. The earlier acknowledgement by {restored} holds again,\n"
            "until its deadline. Run unack once more to take that back too.\n"
        )
        return
    subject = "Any other alerts" if count else "The alerts"
    call.write(
        f"No longer acknowledged by {authors}. {subject} page again within their group_interval.\n"
        f"If the acknowledgement was less than {UNDO_NS // NS} seconds old, it counts as a slip: no extra page comes.\n"
    )


COMMAND: Final = command("unack", _ABOUT, UnackOptions, run)
