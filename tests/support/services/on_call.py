"""Mocks of the services that page people. Each class names the sources of its limits."""

import json
from urllib.parse import unquote

from tests.support.recording_server import Reply
from tests.support.services.base import Call, Cause, Rate, Refusal, Service, as_json, as_text, utf16_units

NO_DEVICES = "asleep"
"""This user of Pushover has no active device."""


class PagerdutyService(Service):
    """The events APIs 1 and 2.

    - PagerDuty/developer-docs, Events API v2 Overview: 512 KB, the required fields, and the severities.
    - The same repository, Events API Rate Limits: 120 events a minute for a key, and then 429.
    - PagerDuty's staff in its forum: API 1 answers 403 instead.
    - Alertmanager's source, which cites the API's reference: a summary has 1,024 characters.
    """

    rates = (Rate(120, 60.0),)

    def answer(self, call: Call) -> Reply:
        event = call.json()
        key, payload = event.get("routing_key") or event.get("service_key"), event.get("payload") or {}
        summary = payload.get("summary", event.get("description", ""))

        def invalid(cause: Cause, why: str) -> Refusal:
            body = {"status": "invalid event", "message": "Event object is invalid", "errors": [why]}
            return Refusal(cause, as_json(400, body))

        if len(call.body) > 512_000 or len(summary) > 1024:
            raise invalid("size", "the event or its summary is too long")
        if not key:
            raise invalid("auth", "'routing_key' is missing")
        if "trigger" in (event.get("event_action"), event.get("event_type")):
            if not summary.strip() or not payload.get("source", "API 1").strip():
                raise invalid("content", "'payload.summary' or 'payload.source' is missing or blank")
            if payload.get("severity", "error") not in ("critical", "error", "warning", "info"):
                raise invalid("content", "'payload.severity' is invalid")
        self.keep_rate(key)
        self.arrive(key, [summary, json.dumps(payload.get("custom_details", event.get("details")))], event)
        return as_json(202 if payload else 200, {"status": "success", "message": "Event processed"})

    def too_often(self, _wait_s: float) -> Reply:
        return as_text(429 if self.calls[-1].json().get("payload") else 403, "Requests are throttled")


class OpsgenieService(Service):
    """The alert API of Opsgenie and of Jira Service Management. Its rates depend on the plan, so none is enforced.

    - docs.opsgenie.com, Alert API and Alerts and Alert Fields: the lengths. They do not say how an emoji counts; here
      it counts twice. That a longer description or details are truncated, and not refused, is an assumption.
    - elastic/kibana, pull request 291698: a longer message is refused.
    """

    def answer(self, call: Call) -> Reply:
        scheme, _, key = call.headers.get("authorization", "").partition(" ")
        if scheme != "GenieKey":
            raise Refusal("auth", as_json(401, {"message": "Could not authenticate"}))
        alert, invalid = call.json(), as_json(422, {"message": "Request body is not processable."})
        if utf16_units(alert.get("message", "")) > 130:
            raise Refusal("size", invalid)
        if call.path.endswith("/v2/alerts") and not (
            alert.get("message", "").strip() and alert.get("priority", "P3") in ("P1", "P2", "P3", "P4", "P5")
        ):
            raise Refusal("content", invalid)
        details = "".join(name + value for name, value in alert.get("details", {}).items())
        limited = ((alert.get("description", ""), 15_000), (details, 8000), (alert.get("note", ""), 25_000))
        texts = [self.truncated(text, most - (utf16_units(text) - len(text))) for text, most in limited]
        self.arrive(key, [alert.get("message"), *texts], alert)
        return as_json(202, {"result": "Request will be processed", "requestId": str(len(self.calls))})


class VictoropsService(Service):
    """The REST endpoint of Splunk On-Call. No rate was found in its documentation.

    - prometheus/alertmanager, pull request 769, which quotes the service's support: ``state_message`` has 20 KB.
    """

    def answer(self, call: Call) -> Reply:
        message, team = call.json(), unquote(call.path.rpartition("/")[2])
        if not (team and message.get("message_type")):
            raise Refusal("content", as_json(400, {"result": "failure", "message": "Missing fields"}))
        text = self.truncated(message.get("state_message", ""), 20 << 10, in_bytes=True)
        self.arrive(team, [message.get("entity_display_name"), text], message)
        return as_json(200, {"result": "success", "entity_id": message.get("entity_id")})


class PushoverService(Service):
    """The message API. It has a quota for each account and month, and no rate.

    - pushover.net/api: the lengths in characters, the priorities, ``retry`` and ``expire``, and 10,000 messages.
      Beyond them the answer is 429. No 4xx is worth repeating, and many within minutes block the sender's address.
    - Answers that clients of the API have recorded: a user without a device gets status 1 and a remark in ``info``.
    """

    quota = 10_000

    def answer(self, call: Call) -> Reply:
        message = {**call.query, **call.form()}

        def refusal(cause: Cause, why: str, status: int = 400) -> Refusal:
            return Refusal(cause, as_json(status, {"status": 0, "errors": [why]}))

        if not (message.get("token") and message.get("user")):
            raise refusal("auth", "application token is invalid")
        for name, most in (("message", 1024), ("title", 250), ("url", 512), ("url_title", 100)):
            if len(message.get(name, "")) > most:
                raise refusal("size", f"{name} cannot be longer than {most} characters")
        if not message.get("message", "").strip():
            raise refusal("content", "message cannot be blank")
        priority = message.get("priority", "")
        if priority not in ("", "-2", "-1", "0", "1", "2"):
            raise refusal("content", "priority is invalid")
        if priority == "2" and (int(message["retry"]) < 30 or int(message["expire"]) > 10_800):
            raise refusal("content", "retry or expire is invalid")
        if len(self.arrived) >= self.quota:
            raise refusal("rate", "application has exceeded its monthly quota", 429)
        if message["user"] == NO_DEVICES:
            raise Refusal("content", as_json(200, {"status": 1, "info": "no active devices to send to"}))
        self.arrive(message["user"], [message.get("title"), message["message"]], message)
        return as_json(200, {"status": 1, "request": str(len(self.calls))})


class IncidentioService(Service):
    """An alert source for Alertmanager. No rate was found in its documentation.

    - Alertmanager's source, ``notify/incidentio``: a message has 512 KiB.
    """

    def answer(self, call: Call) -> Reply:
        if not call.headers.get("authorization", "").startswith("Bearer "):
            raise Refusal("auth", as_json(401, {"errors": [{"message": "No authorization material"}]}))
        if len(call.body) > 512 << 10:
            raise Refusal("size", as_json(413, {"errors": [{"message": "Payload too large"}]}))
        self.arrive(call.path, [call.body.decode()], call.json())
        return as_json(202, {"status": "accepted"})
