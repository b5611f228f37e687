"""What an outage is played with: the tool's configuration and alerts, or the user's."""

import secrets
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from amfast.config.files import read_file_or_pipe
from amfast.programs.load.outage.alerts import NumberedAlerts, OutageAlerts, silenced
from amfast.programs.load.outage.flags import OutageSettings
from amfast.programs.load.outage.routed_alerts import NUMBER_LABEL, RoutedAlerts
from amfast.programs.load.outage.routes import TWIN_LABEL
from amfast.programs.load.outage.safe_config import SafeConfig, safe_config
from amfast.programs.load.outage.saved_alerts import saved_alerts
from amfast.programs.load.outage.scenario import OutageScenario, duration
from amfast.programs.load.outage.stand_ins import AS_SLACK
from amfast.programs.load.process import free_port
from amfast.programs.load.target import Target


class Workload:
    """Reads the user's files. Raises AmfastError."""

    def __init__(self, settings: OutageSettings) -> None:
        self.saved = saved_alerts(settings.alerts_file) if settings.alerts_file else []
        self.safe: SafeConfig | None = None
        self.mail: Target | None = None
        """The tool's mail server, which only the user's file needs."""
        self._settings = settings
        self._routed: dict[int, RoutedAlerts] = {}
        if settings.config_file or self.saved:
            self.mail = Target("127.0.0.1", free_port())
            path = settings.config_file or Path("the tool's configuration")
            data = (
                read_file_or_pipe(path, "--config.file") if settings.config_file else settings.config.encode()
            )
            self.safe = safe_config(data, path, settings.receiver, self.mail)

    def config(self, scenario: OutageScenario) -> str:
        return self.safe.text(scenario) if self.safe else scenario.config(self._settings.receiver_url)

    def alerts(self, scenario: OutageScenario) -> NumberedAlerts:
        """The alerts for a run. Raises AmfastError."""
        if self.safe is None:
            return OutageAlerts(secrets.token_hex(3))
        if scenario.alerts not in self._routed:
            self._routed = {scenario.alerts: RoutedAlerts(self.safe, self.saved, scenario)}
        return self._routed[scenario.alerts]

    def fates(self, scenario: OutageScenario) -> str:
        """How much of an outage had to be notified at all."""
        alerts = self.alerts(scenario)
        muted = silenced(scenario.silences)

        def fate(number: int) -> str:
            if not alerts.groups(number):
                return "unheard"
            if number in muted:
                return "silenced"
            sources = alerts.sources(number, scenario.alerts)
            return "inhibited" if sources and sources[0] < scenario.alerts else "owed"

        counts = Counter(map(fate, range(scenario.alerts)))
        return (
            f"Of the {scenario.alerts:,} alerts at the beginning, {counts['owed']:,} were owed a notification, "
            f"{counts['silenced']:,} silenced, {counts['inhibited']:,} inhibited, and {counts['unheard']:,} went "
            "only to receivers without integrations."
        )

    def notes(self, scenario: OutageScenario) -> Iterator[str]:
        """What the reader of a report must know of the user's files. It has names of keys, and none of their values."""
        settings = self._settings
        alerts = self.alerts(scenario)
        if self.safe is None or not isinstance(alerts, RoutedAlerts):
            return
        if settings.alerts_file:
            yield (
                f"The alerts are the {len(self.saved):,} of `{settings.alerts_file.name}`, repeated as often as "
                f"needed and numbered by the label `{NUMBER_LABEL}`. All fire, also those that had ended."
            )
        else:
            yield "The alerts are made up to fit the routes. `--alerts-file` takes real ones."
        if settings.config_file is None:
            yield "The configuration is the tool's: two routes, one inhibition rule and a webhook."
            return
        safe = self.safe
        twins = sum(branch.twin > 0 for branch in safe.root.all())
        yield (
            f"`{settings.config_file.name}` has {alerts.routes:,} route(s), of which the alerts reach "
            f"{alerts.reached_routes:,}, {len(safe.inhibit_rules):,} inhibition rule(s) and "
            f"{safe.template_files:,} file(s) of templates.{'' if safe.warnings or twins else ' These are unchanged.'}"
        )
        yield from safe.warnings
        if twins:
            yield (
                f"{twins:,} route(s) have the matchers and the receiver of another, as for day and night. Each got "
                f"a matcher on `{TWIN_LABEL}` that all alerts fulfil, so that it notifies and is judged by itself."
            )
        yield (
            f"All routes have `group_wait: {duration(scenario.group_wait_s)}` and `group_interval: "
            f"{duration(scenario.group_interval_s)}`, repeat nothing, and have no time intervals."
        )
        kinds = ", ".join(f"{count:,} {kind}" for kind, count in sorted(safe.kinds.items()))
        yield f"All integrations send to the tool on this machine, with made-up credentials: {kinds or 'none'}."
        for kind in sorted(safe.kinds.keys() & AS_SLACK):
            yield f"The texts for {kind} are sent as messages to Slack, which can be kept on this machine."
        if safe.added_webhooks:
            yield (
                f"{safe.added_webhooks:,} receiver(s) got one more webhook, since the tool judges each receiver "
                "by a webhook that is told of all alerts. Its cost is in the figures."
            )
        if settings.config_file.with_name("amfast.yml").exists():
            yield "`amfast.yml` is not used, so that both programs have the same work."
        if safe.left_out:
            yield f"These keys are left out: {', '.join(f'`{name}`' for name in safe.left_out)}."
