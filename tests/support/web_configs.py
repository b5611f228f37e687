"""Files for ``--web.config.file``, valid and invalid, and whether Alertmanager 0.34 accepts them."""

from pathlib import Path
from typing import NamedTuple

from tests.support.certificates import Authority, encrypt

FILE = Path(__file__).parents[1] / "vectors" / "web_config.txt"


class Case(NamedTuple):
    name: str
    text: str
    is_taken: bool


def cases() -> list[Case]:
    """The cases of the file. Each begins with ``=== taken: what it is`` or ``=== refused: …``."""
    found = []
    for part in FILE.read_text().removeprefix("=== ").split("\n=== "):
        heading, _, text = part.partition("\n")
        verdict, colon, name = heading.partition(": ")
        found.append(Case(name if colon else heading, text.rstrip("\n") + "\n", verdict == "taken"))
    return found


def folder_of(folder: Path) -> Path:
    """The folder, with the certificates that the files name."""
    authority = Authority(folder)
    for name in ("server", "client", "encrypted"):
        authority.sign(name)
    encrypt(folder / "encrypted-key.pem")
    return folder


def write(folder: Path, case: Case) -> Path:
    """The file of a case, with the texts of certificates where it asks for them."""
    text = case.text
    for word, name in (("CERT", "server.pem"), ("KEY", "server-key.pem"), ("AUTHORITY", "authority.pem")):
        text = text.replace(f'"{word}"', '"' + (folder / name).read_text().replace("\n", "\\n") + '"')
    path = folder / "web.yml"
    path.write_text(text)
    return path
