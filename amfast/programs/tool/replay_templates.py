"""Compares and checks template files for ``replay``, which renders no messages.

The tool often runs where only the configuration file is, so a file that is not found is no proof of a change.
"""

from collections.abc import Callable, Sequence
from copy import replace
from functools import partial
from os.path import realpath
from typing import NamedTuple

from amfast.config.load import loads, read_config_bytes, read_extra_bytes
from amfast.config.types import Config
from amfast.matching.matcher import MatcherMode
from amfast.model.errors import AmfastError
from amfast.receivers.template_warnings import typos
from amfast.template import globs, gotime
from amfast.template.loading import load_templates


class LocalTemplates(NamedTuple):
    """What this machine has of the templates of a configuration."""

    digest: str
    patterns: Sequence[str]
    files: list[str]
    flaws: list[str]
    """Why texts of the configuration can never be rendered."""
    new_flaws: list[str]
    """Those of them whose texts the present configuration does not have."""
    absent: list[str]
    """The absolute patterns that match no file. They are meant for the node's machine, and this may be another."""


class TemplateComparison(NamedTuple):
    """What a replay has to say of the templates."""

    flaws: list[str]
    is_changed: bool = False
    caveat: str = ""


def read_templates(
    path: str, extra_path: str, mode: MatcherMode, present: Config | None = None
) -> LocalTemplates:
    """Raises AmfastError if a template file would fail a reload."""
    data = read_config_bytes(path)
    extra = read_extra_bytes(extra_path) if extra_path else None
    read = partial(loads, data, mode=mode, extra=extra, keeps_variables=True)
    config = read(path, extra_name=extra_path)
    templates = load_templates(config.templates, lambda: gotime.GoTime(0))
    files = [realpath(file) for glob in config.templates for file in globs.expand(glob)]
    absent = [glob for glob in read("").templates if glob.startswith("/") and not globs.expand(glob)]
    present_texts = set()
    if present is not None:
        present_texts = {template.text for template in present.located_templates}
    new_templates = [template for template in config.located_templates if template.text not in present_texts]
    added = replace(config, located_templates=tuple(new_templates))
    return LocalTemplates(
        templates.digest,
        config.templates,
        files,
        list(typos(config, templates)),
        list(typos(added, templates)),
        absent,
    )


def compare_templates(
    new: LocalTemplates,
    present_path: str,
    mode: MatcherMode,
    ask_node: Callable[[], str | None],
    exported_digest: str | None,
) -> TemplateComparison:
    """Compare with the files that ``present_path`` names, or else with those of the node, if it gives their digest.

    The digest in an export comes last. It may be older than the present files, so it cannot prove a change.
    """
    if new.absent and not new.files:
        return TemplateComparison(
            [], caveat=f"The templates are not checked, as this machine has no {', '.join(new.absent)}"
        )
    digest = None
    lone_path = ""
    if present_path:
        try:
            present = read_templates(present_path, "", mode)
        except AmfastError:  # The new files mend a template that does not parse.
            return TemplateComparison(new.flaws, is_changed=True)
        if present.files and present.files != new.files:
            digest = present.digest
        elif not new.patterns:
            return TemplateComparison(new.new_flaws)
        if new.files and present.patterns and not present.files:
            lone_path = present_path
    if not digest:
        digest = ask_node()
    if digest is None:
        return _without_present_files(new, lone_path, exported_digest)
    if digest != new.digest and (new.absent or not new.files):
        return TemplateComparison(
            [f"no template file is found for {', '.join(new.absent) or 'it'} on this machine"]
        )
    is_changed = digest != new.digest
    flaws = new.flaws if is_changed else new.new_flaws
    return TemplateComparison(flaws, is_changed)


def _without_present_files(
    new: LocalTemplates, lone_path: str, exported_digest: str | None
) -> TemplateComparison:
    """What can be said without the present templates. ``lone_path`` is a present file that lacks those it names."""
    if exported_digest == new.digest:
        caveat = "The template files are those that the node had at the export; what it has loaded since is not known"
        return TemplateComparison(new.new_flaws, caveat=caveat if new.files else "")
    if lone_path:
        return TemplateComparison(
            [*new.flaws, f"no template file of {lone_path} is found; check its folder out whole"]
        )
    if not (new.files or exported_digest):
        return TemplateComparison(new.new_flaws)
    if exported_digest is not None:
        return TemplateComparison(
            [*new.flaws, "its template files are not those that the node had at the export"]
        )
    caveat = "The template files are not compared, as those of the present configuration are not known"
    return TemplateComparison(new.flaws, caveat=caveat)
