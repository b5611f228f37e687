"""The configuration of simulated nodes."""

from tests.sim.contract.promises import Promises

RECEIVERS = ("page", "log")
FALLBACK = "spare"
"""This receiver is the fallback of ``page``, in the runs that have one."""
LEAD = "lead"
"""This receiver gets the alerts of ``page`` too, in the runs that have a ``min_age``."""

_TEXT = """
route:
  receiver: page
  group_by: [service]
  group_wait: {group_wait_s:g}s
  group_interval: {group_interval_s:g}s
  repeat_interval: {repeat_interval_s:g}s
  routes: [{{receiver: log, matchers: [severity="info"]}}{more}{escalation}]
receivers:
- name: page
  webhook_configs: [{{url: http://page/, timeout: {answer_s:g}s}}]
- name: log
  webhook_configs: [{{url: http://log/, timeout: {answer_s:g}s}}]
- name: spare
  webhook_configs: [{{url: http://spare/, timeout: {answer_s:g}s}}]
- name: lead
  webhook_configs: [{{url: http://lead/, timeout: {answer_s:g}s}}]
inhibit_rules:
- {{source_matchers: [severity="critical"], target_matchers: [severity="warning"], equal: [service]}}
"""
_MORE = ', {{receiver: log, matchers: [service="none-{reloads}"]}}'
_ESCALATION = ", {receiver: page, continue: true}, {receiver: lead}"


def config_text(promises: Promises, reloads: int) -> str:
    """Return the configuration file after ``reloads`` changes, none of which concerns a simulated alert."""
    return _TEXT.format(
        group_wait_s=promises.group_wait_s,
        group_interval_s=promises.group_interval_s,
        repeat_interval_s=promises.repeat_interval_s,
        answer_s=promises.answer_s,
        more=_MORE.format(reloads=reloads) if reloads else "",
        escalation=_ESCALATION if promises.min_age_s else "",
    )


def extra_text(promises: Promises) -> str:
    """Return ``amfast.yml``."""
    if promises.min_age_s:
        return f"receivers: {{{LEAD}: {{min_age: {promises.min_age_s:g}s}}}}"
    after_s = promises.fallback_after_s
    if after_s:
        return f"receivers: {{page: {{fallback: {FALLBACK}, fallback_after: {after_s:g}s}}}}"
    return ""
