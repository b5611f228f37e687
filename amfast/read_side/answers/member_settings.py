"""Finds what is wrong in the fields that members announce. These are known also of a member that gives no report."""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from copy import replace

from amfast.cluster.roster import ACCESS, INSTALLATION, Roster
from amfast.model.health_check import CONFIG_FILES, Finding, HealthCheckResult
from amfast.sharing.policy import in_force_at

_FieldsByMember = Mapping[str, Mapping[str, str]]


def with_settings(health: HealthCheckResult, roster: Roster) -> HealthCheckResult:
    """Add the members that have another configuration, or through which one gets around the access rules."""
    announced = {roster.name: roster.fields} | {member.name: member.fields for member in roster.others()}
    return replace(
        health,
        problems=(*health.problems, *_other_configurations(health, announced)),
        warnings=(*_ways_around_rules(announced), *health.warnings),
    )


def _other_configurations(health: HealthCheckResult, announced: _FieldsByMember) -> Iterator[Finding]:
    own_configuration = in_force_at(announced[health.name])
    for member in health.members:
        in_force = in_force_at(announced.get(member.name, {}))
        if member.report is None and in_force and in_force != own_configuration:
            text = (
                f"the configuration of {member.name} differs from that of {health.name} in {CONFIG_FILES[0]}"
            )
            yield Finding("configuration", (health.name, member.name), text)


def _ways_around_rules(announced: _FieldsByMember) -> Iterator[Finding]:
    names_by_rules: dict[str, list[str]] = defaultdict(list)
    for name in sorted(announced):
        names_by_rules[announced[name].get(ACCESS, "")].append(name)
    without_rules = names_by_rules.pop("", [])
    if not names_by_rules:
        return
    for name in without_rules:
        if INSTALLATION in announced[name]:
            text = (
                f"{name} has no access rules, so anybody may read and send alerts there, and nobody may silence; "
                "give all members the same amfast.yml"
            )
        else:
            text = (
                f"{name} is Alertmanager, so its clients get around the access rules; "
                "replace it, or let only Prometheus reach its web port"
            )
        yield Finding("setting", (name,), text)
    if len(names_by_rules) > 1:
        sides = " and ".join(", ".join(names) for names in names_by_rules.values())
        text = (
            f"the access rules differ between {sides}, so a client may do what any of them allows; "
            "give all members the same amfast.yml"
        )
        yield Finding("setting", tuple(sorted(announced.keys() - without_rules)), text)
