# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a notified host answers. Pure."""

from __future__ import annotations

from fnmatch import fnmatchcase

from .messages import Answer, Request, json_answer

# Ansible's modules and Alertmanager take only these services' own answers for a success.
# The patterns cover the method, the host and the path; the first match counts.
_ANSWERS = {
    "* *discord*.com/*wait=true*": json_answer(200, {"id": "1"}),
    "POST *discord*.com/*": Answer(204),
    "POST events*.pagerduty.com/v2/*": json_answer(202, {"status": "success", "dedup_key": "twin"}),
    "POST api.honeybadger.io/*": json_answer(201, {"status": "OK"}),
    "* api.telegram.org/*": json_answer(200, {"ok": True, "result": {"message_id": 1, "chat": {"id": 1}}}),
    "* qyapi.weixin.qq.com/*": json_answer(200, {"errcode": 0, "access_token": "twin"}),
    "* hooks.slack.com/*": Answer(200, b"ok"),
}
# Slack's module reads these three members. Most other clients need only valid JSON.
_USUAL_ANSWER = json_answer(200, {"ok": True, "ts": "1.0", "channel": "twin"})


def answer_notification(request: Request) -> Answer:
    """Return a success, in the form that the real service has if that is known."""
    line = f"{request.method} {request.host}{request.path}"
    return next((answer for pattern, answer in _ANSWERS.items() if fnmatchcase(line, pattern)), _USUAL_ANSWER)
