"""Decides what a member may ask this node (docs/reference/access.md, What a member may ask)."""

from collections.abc import Callable

from amfast.cli.flags import Options
from amfast.cluster.peer import Peer
from amfast.cluster.questions import Refusal, Topic
from amfast.cluster.roster import LiveMember
from amfast.model.health_check import SHARING_IS_OFF
from amfast.sharing.policy import FIELD, Policy


class MemberRights:
    """Every question of a member passes :meth:`refusal`.

    A batch of updates (``cluster/batches.py``) asks nothing and needs no right, as anybody can gossip the same.
    """

    def __init__(
        self, options: Options, peer: Peer, policy: Policy, asks_credentials: Callable[[], bool]
    ) -> None:
        self._options = options
        self._peer = peer
        self._policy = policy
        self._asks_credentials = asks_credentials

    def refusal(self, topic: Topic, member: LiveMember) -> str:
        """Return why a member gets no answer about a topic now, or an empty text if it gets one."""
        match topic:
            case Topic.EPISODES | Topic.CLOCK | Topic.SILENCES:
                # Escalations depend on episodes, and the notification log gives every member fingerprints and times.
                # A member may also end an episode, which is less than it can do by gossiping a silence.
                # Gossip gives every member all silences.
                return ""
            case Topic.HEALTH_CHECK:
                return self._exposure()
            case Topic.RECORDS:
                return self._exposure() or self._distrust(member)
            case Topic.HEARTBEATS:
                return self._distrust(member)
            case Topic.ALERTS:
                is_offered = FIELD in self._peer.roster.fields
                if not is_offered:
                    return SHARING_IS_OFF
                return self._policy.objection(member.fields)

    def may_offer_alerts(self) -> bool:
        """Return whether this node may announce that it shares alerts."""
        if self._options.cluster_share_alerts is not None:
            return self._options.cluster_share_alerts
        return not self._exposure()

    def _exposure(self) -> str:
        """Refuse if the port of the gossip would be a way around the web server's authentication."""
        is_exposed = not self._peer.is_protected and self._asks_credentials()
        return Refusal.EXPOSED if is_exposed else ""

    def _distrust(self, member: LiveMember) -> str:
        """Refuse unless the answers are switched on and the member is of this installation."""
        if not self._options.cluster_answer_peers:
            return Refusal.SWITCHED_OFF
        return "" if self._policy.is_same_installation(member.fields) else Refusal.STRANGER
