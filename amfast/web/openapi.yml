# The node serves this as /api/v2/openapi.json. tests/integration/test_openapi.py holds real answers against it.
openapi: 3.1.0
info:
  title: amfast
  version: "2"
  description: >-
    The HTTP API of an amfast node: version 2 of Alertmanager's API, and additions. Operations with the tag `amfast`
    do not exist in Alertmanager. Later versions may add fields to any object, so a client must ignore unknown ones.
    Every GET takes `If-None-Match`, and compresses its answer if `Accept-Encoding` allows that. With a
    `rate_limit` in the file of `--web.config.file`, any request may get status 429.
  license: {name: Apache-2.0, identifier: Apache-2.0}
servers:
- url: ../..
  description: The node that serves this document, with its route prefix.
security: [{}, {password: []}, {token: []}]
tags:
- {name: alertmanager, description: Alertmanager has these operations too.}
- {name: amfast, description: Only amfast has these operations.}

paths:
  /api/v2/alerts:
    get:
      operationId: getAlerts
      summary: List the alerts that fire, by fingerprint.
      tags: [alertmanager]
      parameters: &selection
      - &filter {$ref: '#/components/parameters/filter'}
      - &receiver {$ref: '#/components/parameters/receiver'}
      - &receiverMatchers {$ref: '#/components/parameters/receiver_matchers'}
      - &search {$ref: '#/components/parameters/search'}
      - &id {$ref: '#/components/parameters/id'}
      - &active {$ref: '#/components/parameters/active'}
      - &silenced {$ref: '#/components/parameters/silenced'}
      - &inhibited {$ref: '#/components/parameters/inhibited'}
      - &muted {$ref: '#/components/parameters/muted'}
      - &acknowledged {$ref: '#/components/parameters/acknowledged'}
      responses:
        '200':
          description: The alerts.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Alert'}}}}
        <<: &reading
          '304': {$ref: '#/components/responses/Unchanged'}
          '400': &invalid {$ref: '#/components/responses/Invalid'}
          '401': &unauthorized {$ref: '#/components/responses/Unauthorized'}
          '403': &forbidden {$ref: '#/components/responses/Forbidden'}
          '503': &busy {$ref: '#/components/responses/Busy'}
    post:
      operationId: postAlerts
      summary: Report alerts that fire or have ended.
      description: If the answer is 400 with a string, it names the invalid alerts, and the valid ones were stored.
      tags: [alertmanager]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: array, items: {$ref: '#/components/schemas/PostedAlert'}}
            example: [{labels: {alertname: HostDown, instance: db1}, annotations: {summary: db1 does not answer}}]
      responses:
        '200': {description: All alerts were stored.}
        <<: &writing
          '400': *invalid
          '401': *unauthorized
          '403': *forbidden
          '413': {$ref: '#/components/responses/TooLarge'}
          '415': &malformed {$ref: '#/components/responses/Malformed'}
          '422': *malformed
          '503': *busy

  /api/v2/alerts/groups:
    get:
      operationId: getAlertGroups
      summary: List the groups with the alerts that the filters leave in them.
      tags: [alertmanager]
      parameters: *selection
      responses:
        '200':
          description: The groups, by their labels and then by receiver.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Group'}}}}
        <<: *reading

  /api/v2/alerts/groups/summary:
    get:
      operationId: getSummary
      summary: List a line for each group, the worst first.
      tags: [amfast]
      parameters:
        [*filter, *receiver, *receiverMatchers, *search, *id, *active, *silenced, *inhibited, *muted, *acknowledged,
         {name: limit, in: query, description: The number of groups on a page.,
          schema: {type: integer, minimum: 1, maximum: 1000, default: 50}},
         {name: alerts, in: query, schema: {type: integer, minimum: 1, maximum: 1000},
          description: Add so many alerts to each group. The product with `limit` may be up to 1000.},
         {name: state, in: query, description: List only groups with an alert that counts as one of these.,
          schema: {type: array, items: {type: string, enum: [active, acknowledged, silenced, inhibited, muted]}}},
         {name: incidents, in: query, schema: {type: boolean, default: false},
          description: 'List alerts that several receivers get once, by severity and then by `stage`.'},
         {name: fold, in: query, schema: {type: boolean, default: false},
          description: 'With `incidents`, list five or more rows of one `alertname` and `severity` as one.'},
         {name: by, in: query, schema: {type: string}, description: The label of `total.values`.},
         {name: heartbeats, in: query, schema: {type: boolean},
          description: Whether heartbeats count. With `incidents` and without `id` they do not by default.},
         &after {name: after, in: query, description: The `next` of the page before., schema: {type: string}},
         {name: live, in: query, schema: {type: boolean},
          description: At the end of a query that follows an event. All such clients share one answer.}]
      responses:
        '200':
          description: One page.
          content: {application/json: {schema: {$ref: '#/components/schemas/Summary'}}}
        <<: *reading

  /api/v2/alerts/labels:
    get:
      operationId: getLabels
      summary: Suggest label names and values of the selected alerts.
      tags: [amfast]
      parameters:
        [*filter, *receiver, *receiverMatchers, *search, *id, *active, *silenced, *inhibited, *muted, *acknowledged,
         {name: part, in: query, description: What the name or the value contains.,
          schema: {type: string, maxLength: 200}},
         {name: name, in: query, description: Suggest only values of this label., schema: {type: string}},
         {name: limit, in: query, description: The length of each list.,
          schema: {type: integer, minimum: 1, maximum: 100, default: 20}}]
      responses:
        '200':
          description: The suggestions.
          content: {application/json: {schema: {$ref: '#/components/schemas/Suggestions'}}}
        <<: *reading

  /api/v2/alerts/silenced:
    get:
      operationId: getSilencedCounts
      summary: Count the selected alerts that each silence matches.
      tags: [amfast]
      parameters: *selection
      responses:
        '200':
          description: The counts by the ID of the silence. Silences that match nothing are left out.
          content: {application/json: {schema: {$ref: '#/components/schemas/Counts'}}}
        <<: *reading

  /api/v2/silences/unused:
    get:
      operationId: getUnusedSilences
      summary: Name the active silences that match no firing alert, without recurring ones and acknowledgements.
      tags: [amfast]
      responses:
        '200':
          description: The silences.
          content:
            application/json:
              schema:
                type: object
                required: [doubts, silenceIDs]
                properties:
                  doubts: {type: array, items: {type: string}, description: Why alerts may fire that this node lacks.}
                  silenceIDs: {type: array, items: {type: string}}
        <<: *reading

  /api/v2/silences:
    get:
      operationId: getSilences
      summary: List silences, first the active ones, then the pending and the expired ones.
      tags: [alertmanager]
      parameters:
      - name: filter
        in: query
        description: Matchers that the silence must have, with the same name, operator and value.
        schema: &texts {type: array, items: {type: string}}
      - {name: active, in: query, description: List active silences., schema: &yes {type: boolean, default: true}}
      - {name: pending, in: query, description: List silences that have not begun., schema: *yes}
      - {name: expired, in: query, description: List silences that have ended., schema: *yes}
      responses:
        '200':
          description: The silences.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Silence'}}}}
        '500': &unshowable
          description: A silence has several sets of matchers, which this API cannot show.
          content: &reason {application/json: {schema: {type: string}}}
        <<: *reading
    post:
      operationId: postSilences
      summary: Create or change a silence, or begin a recurring silence.
      tags: [alertmanager]
      parameters: [&seen {$ref: '#/components/parameters/seen'}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/PostedSilence'}
            example:
              matchers: [{name: instance, value: db1, isRegex: false}]
              startsAt: '2040-01-01T22:00:00Z'
              endsAt: '2040-01-01T23:00:00Z'
              createdBy: ada
              comment: The disk is replaced.
      responses:
        '200':
          description: The silence is stored. A change that cannot be made in place gives it a new ID.
          content:
            application/json:
              schema: {type: object, required: [silenceID], properties: {silenceID: {type: string}}}
        '404': {description: No silence has this `id`., content: *reason}
        '412': &overtaken
          description: A silence is not as `Amfast-Seen` says, or a new one would double another.
          headers: &coded {Amfast-Error: {$ref: '#/components/headers/ErrorCode'}}
          content: *reason
        <<: *writing

  /api/v2/silence/{silenceID}:
    parameters:
    - {name: silenceID, in: path, required: true, schema: {type: string, format: uuid}}
    get:
      operationId: getSilence
      summary: Show one silence.
      tags: [alertmanager]
      responses:
        '200':
          description: The silence.
          content: {application/json: {schema: {$ref: '#/components/schemas/Silence'}}}
        '404': &noSilence {description: No silence has this ID.}
        '422': *malformed
        '500': *unshowable
        <<: *reading
    delete:
      operationId: deleteSilence
      summary: Expire a silence. Any ID of a recurring silence ends it.
      tags: [alertmanager]
      parameters: [*seen]
      responses:
        '200':
          description: The silence has expired. Only the answer for a recurring silence has a body.
          content:
            application/json:
              schema:
                type: object
                required: [seriesID, message]
                properties:
                  seriesID: {type: string}
                  message: {type: string}
                  runningID: {type: string, description: The window that runs on because a later one was named.}
        '404': *noSilence
        '412': *overtaken
        <<: *writing

  /api/v2/acknowledgements:
    parameters: *selection
    post:
      operationId: postAcknowledgements
      summary: Acknowledge the selected alerts.
      description: >-
        One of `filter`, `search`, `receiver` and `id` is required. Silenced, inhibited and muted alerts are left out,
        unless the parameter of that name is given as true. While an Alertmanager is a member, the status is 400 with
        the code `alertmanagerMember`.
      tags: [amfast]
      parameters:
      - &without {name: without, in: query, description: The `without` of a row of the summary., schema: *texts}
      - name: onlyFiring
        in: query
        description: Leave out the alerts that have recovered, even if people have not been notified of that.
        schema: {type: boolean, default: false}
      - name: recovered
        in: query
        description: Also take the notified alerts in a gap that have the routes and, but for the host, the labels of a firing one.
        schema: {type: boolean, default: false}
      - {name: confirm, in: query, description: Acknowledge heartbeats too., schema: {type: boolean, default: false}}
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                createdBy: {type: string, description: Required unless a user is signed in.}
                comment: {type: string, default: Acknowledged}
                atMost: {type: string, default: 4h, description: A duration from 1s to 366d.}
      responses:
        '200':
          description: The silences that stand for the acknowledgement.
          content:
            application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Acknowledgement'}}}
        '404':
          description: No such alert is active.
          headers: *coded
          content: *reason
        '409': {description: All the alerts are heartbeats and `confirm` is not set., content: *reason}
        <<: *writing
    delete:
      operationId: deleteAcknowledgements
      summary: Take back the acknowledgements of the selected alerts.
      description: >-
        One of `filter`, `search`, `receiver` and `id` is required. If an acknowledgement is taken back within 30 s,
        those of other people that it has replaced hold again.
      tags: [amfast]
      parameters:
      - *without
      - *seen
      - {name: by, in: query, description: Who takes it back. A user who is signed in goes first., schema: {type: string}}
      responses:
        '200':
          description: The silences that were expired.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/BriefSilence'}}}}
        '404': {description: No such alert fires and is acknowledged., headers: *coded, content: *reason}
        '412': *overtaken
        <<: *writing

  /api/v2/series:
    get:
      operationId: getSeries
      summary: List each recurring silence once.
      tags: [amfast]
      parameters:
      - name: windows
        in: query
        description: The number of windows to list for each recurring silence.
        schema: {type: integer, minimum: 1, maximum: 62, default: 3}
      - name: id
        in: query
        description: Any ID of the only recurring silence to list.
        schema: {type: string}
      responses:
        '200':
          description: The recurring silences.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Series'}}}}
        <<: *reading

  /api/v2/series/finish:
    post:
      operationId: finishWindow
      summary: End the running window of a recurring silence within two seconds. The later ones stay.
      tags: [amfast]
      parameters: [*seen]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [id]
              properties: {id: {type: string, description: Any ID of the recurring silence.}}
      responses: &windowChanged
        '200':
          description: The window as it was, and the next one unless it was the last.
          content: {application/json: {schema: {$ref: '#/components/schemas/WindowChange'}}}
        '404':
          description: No recurring silence has this ID.
          headers: *coded
          content: {application/json: {schema: {type: string}}}
        '412': *overtaken
        '422': *malformed
        <<: *writing

  /api/v2/series/skip:
    post:
      operationId: skipWindow
      summary: Leave out the window of a day, or else the next one that has not begun. The others stay.
      tags: [amfast]
      parameters: [*seen]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [id]
              properties: &ofWindow
                id: {type: string, description: Any ID of the recurring silence.}
                day: {type: string, format: date, description: The `day` with which the window is listed.}
      responses: *windowChanged

  /api/v2/series/unskip:
    post:
      operationId: unskipWindow
      summary: Bring back a skipped window whose time has not begun.
      tags: [amfast]
      parameters: [*seen]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [id, day]
              properties: *ofWindow
      responses: *windowChanged

  /api/v2/series/move:
    post:
      operationId: moveWindow
      summary: Give a window that has not begun other times, even if it is skipped. The others stay.
      tags: [amfast]
      parameters: [*seen]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [id, day, startsAt, endsAt]
              properties:
                <<: *ofWindow
                startsAt: {type: string, format: date-time}
                endsAt: {type: string, format: date-time}
      responses: *windowChanged

  /api/v2/receivers/retest:
    post:
      operationId: retestReceiver
      summary: Send a test alert through the failing integrations of a receiver. One that takes it is failing no more.
      tags: [amfast]
      parameters:
      - {name: receiver, in: query, required: true, description: The name of the receiver., schema: {type: string}}
      - {name: label, in: query, description: 'Labels of the alert, as name=value.', schema: {type: array, items: {type: string}}}
      responses:
        '200':
          description: The integrations that were tried. The error of one that is failing no more is empty.
          content:
            application/json:
              schema:
                type: object
                required: [integrations]
                properties:
                  integrations:
                    type: array
                    items:
                      type: object
                      required: [name, index, error, warning]
                      properties:
                        {name: {type: string}, index: {type: integer}, error: {type: string}, warning: {type: string}}
        '404':
          description: No receiver has this name.
          content: {application/json: {schema: {type: string}}}
        <<: *writing

  /api/v2/history:
    get:
      operationId: getHistory
      summary: List what fired, who was notified, what failed and what was muted, the newest first.
      tags: [amfast]
      parameters:
      - *filter
      - *receiver
      - *search
      - {name: group, in: query, description: The `id` of a group in the summary., schema: {type: string}}
      - name: event
        in: query
        description: List only entries of these kinds. The default is all but `unannounced`.
        schema: {type: array, items: {$ref: '#/components/schemas/HistoryEvent'}}
      - name: since
        in: query
        description: &when A time in RFC 3339, or a duration before now, such as `24h`.
        schema: {type: string}
      - {name: until, in: query, description: *when, schema: {type: string}}
      - *after
      - name: limit
        in: query
        description: The most entries on a page. A page with very many alerts ends earlier.
        schema: {type: integer, minimum: 1, maximum: 1000, default: 50}
      - name: alerts
        in: query
        description: The most alerts in an entry.
        schema: {type: integer, minimum: 1, maximum: 10000, default: 10}
      - name: join
        in: query
        description: >-
          List the retries of a failure, the repeats of a notification and a reload of several nodes as their latest
          entry, with `run`. An acknowledgement gets the `by` and the alerts of the page's `silenced` entries about it.
        schema: {type: boolean, default: false}
      responses:
        '200':
          description: One page.
          content: {application/json: {schema: {$ref: '#/components/schemas/History'}}}
        '404': {description: The history is switched off., content: *reason}
        '422': {description: The search would take too long., content: *reason}
        <<: *reading

  /api/v2/history/counts:
    get:
      operationId: getHistoryCounts
      summary: Count the history in equal steps of a time, by default the last day, and name the noisiest alerts.
      tags: [amfast]
      parameters:
      - *filter
      - *receiver
      - *search
      - {name: since, in: query, description: *when, schema: {type: string}}
      - {name: until, in: query, description: *when, schema: {type: string}}
      - name: steps
        in: query
        description: The number of steps.
        schema: {type: integer, minimum: 1, maximum: 500, default: 24}
      - name: group
        in: query
        description: The `id` of each group whose alerts are also counted alone.
        schema: {type: array, items: {type: string}, maxItems: 250}
      responses:
        '200':
          description: The numbers of the whole cluster.
          content: {application/json: {schema: {$ref: '#/components/schemas/HistoryCounts'}}}
        '404': {description: The history is switched off., content: *reason}
        '422': {description: The search would take too long., content: *reason}
        <<: *reading

  /api/v2/alerts/groups/fate:
    get:
      operationId: getGroupFate
      summary: Say what has become of the alerts of a group, also if it is gone.
      tags: [amfast]
      parameters:
      - *filter
      - *receiver
      - {name: id, in: query, description: The `id` that the group had in the summary., schema: {type: string}}
      - name: also
        in: query
        description: Fingerprints of further alerts that the group had.
        schema: &fingerprints {type: array, items: {type: string, pattern: '^[0-9a-f]{16}$'}, maxItems: 100}
      - {name: only, in: query, description: Follow only the alerts with these fingerprints., schema: *fingerprints}
      responses:
        '200':
          description: The alerts of its last outage.
          content: {application/json: {schema: {$ref: '#/components/schemas/GroupFate'}}}
        <<: *reading

  /api/v2/explain:
    get:
      operationId: getExplanations
      summary: Say why alerts were notified or not, and when they will be.
      tags: [amfast]
      parameters:
      - name: filter
        in: query
        required: true
        description: Matchers of the alerts. For an alert that does not exist, the answer says what would happen.
        schema: *texts
        example: ['alertname="HostDown"']
      - name: limit
        in: query
        description: The most alerts to explain. An alert with exactly the labels of the filters is the only one.
        schema: {type: integer, minimum: 1, maximum: 100, default: 10}
      - name: at
        in: query
        description: Suppose that the alert begins at this time in RFC 3339, up to 366 days ahead.
        schema: {type: string}
      - name: firing
        in: query
        description: Explain the firing that had begun last at this time in RFC 3339, such as that of its entry `ended`.
        schema: {type: string}
      responses:
        '200':
          description: The explanations, those of firing alerts first.
          content: {application/json: {schema: {$ref: '#/components/schemas/Explanations'}}}
        <<: *reading

  /api/v2/routes:
    get:
      operationId: getRoutes
      summary: Show the routing tree, and which routes take an alert.
      tags: [amfast]
      parameters:
      - {name: filter, in: query, description: 'The labels of an alert, each as `name="value"`.', schema: *texts}
      responses:
        '200':
          description: The root of the tree.
          content: {application/json: {schema: {$ref: '#/components/schemas/Route'}}}
        <<: *reading

  /api/v2/receivers:
    get:
      operationId: getReceivers
      summary: List the receivers, with the last attempt of each integration.
      tags: [alertmanager]
      parameters: [*receiverMatchers]
      responses:
        '200':
          description: The receivers in the order of the configuration.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Receiver'}}}}
        <<: *reading

  /api/v2/status:
    get:
      operationId: getStatus
      summary: Show the node's peers, configuration and version.
      tags: [alertmanager]
      responses:
        '200':
          description: The status.
          content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}
        <<: *reading

  /api/v2/user:
    get:
      operationId: getUser
      summary: Say who is signed in, and what the access rules grant them.
      tags: [amfast]
      responses:
        '200':
          description: The user.
          content:
            application/json:
              schema:
                type: object
                required: [hasRules, may, only]
                properties:
                  name: {type: string, description: It is missing if nobody is signed in.}
                  signOutURL: {type: string, description: Where a person whom the proxy has signed in signs out.}
                  hasRules: {type: boolean, description: Whether the configuration has access.}
                  may:
                    type: array
                    items: {type: string, enum: [health, metrics, send, read, silence, reload, name_author]}
                  only:
                    type: array
                    description: The user may silence only alerts with all labels of one item. Empty if nothing narrows that.
                    items: {type: object, additionalProperties: {type: string}}
        <<: *reading
  /api/v2/time:
    get:
      operationId: getTime
      summary: Read a time or a duration as people type it.
      tags: [amfast]
      parameters:
      - {name: text, in: query, description: 'Such as `2h`, `tomorrow 9am` or `2026-12-26 13:44`.', schema: {type: string}}
      - name: zone
        in: query
        description: The time zone of a text that names none, such as `Europe/Berlin`.
        schema: {type: string, default: UTC}
      - name: tense
        in: query
        description: >-
          Where `2h` or `03:00` lies. `since` is the past, where a whole day means its beginning. `length` is the future
          in a field for a duration, where `1:30` is ambiguous.
        schema: {type: string, enum: [future, length, past, since], default: future}
      - {name: now, in: query, description: The present in RFC 3339. The default is the node's time., schema: {type: string}}
      - {name: from, in: query, description: The time in RFC 3339 from which `tense` counts. The default is `now`., schema: {type: string}}
      responses:
        '200':
          description: Either `time` or `problem`.
          content:
            application/json:
              schema:
                type: object
                properties:
                  time: {type: string, format: date-time}
                  problem: {type: string, description: 'Why the text names no time, or several.'}
        <<: *reading
  /api/v2/status/digests:
    get:
      operationId: getDigests
      summary: Show a digest of the secrets of each configuration file, by which a replay compares them.
      tags: [amfast]
      responses:
        '200':
          description: The digests and their salt. That of a file without secrets, or without variables in them, is empty.
          content:
            application/json:
              schema:
                type: object
                required: [salt, original, extra, originalVariables, extraVariables, emptyLists, templates, fileNames]
                properties:
                  salt: {type: string}
                  original: {type: string}
                  extra: {type: string}
                  originalVariables: {type: string}
                  extraVariables: {type: string}
                  templates: {type: string, description: The digest of the template files; empty if there are none.}
                  fileNames: {type: string, description: The digest of the file names in the first file as they are written; empty if there are none.}
                  emptyLists: {type: string, description: 'The paths of the empty lists that the status leaves out, with spaces between them.'}
        <<: *reading

  /api/v2/cluster:
    get:
      operationId: getCluster
      summary: Ask all members whether all is well.
      tags: [amfast]
      parameters:
      - name: recent
        in: query
        description: Accept an answer that is up to ten seconds old. Clients that poll share their requests so.
        schema: {type: boolean, default: false}
      responses:
        '200':
          description: The findings. The status is 200 whatever they are.
          content: {application/json: {schema: {$ref: '#/components/schemas/Cluster'}}}
        <<: *reading

  /api/v2/events:
    get:
      operationId: getEvents
      summary: Follow what changes, as server-sent events.
      tags: [amfast]
      responses:
        '200':
          description: >-
            An endless stream. The data of a message is `alerts`, `silences` or `cluster`. After a quiet second an
            event of the type `alive` comes with the time.
          content: {text/event-stream: {schema: {type: string}}}
        '401': *unauthorized
        '403': *forbidden
        '503': *busy

  /api/v2/openapi.json:
    get:
      operationId: getOpenApi
      summary: Get this document.
      tags: [amfast]
      responses:
        '200': {description: The document., content: {application/json: {schema: {type: object}}}}
        <<: *reading

  /-/healthy:
    get: &check
      operationId: getHealthy
      summary: Check that the node answers.
      tags: [alertmanager]
      responses:
        '200': {description: The node answers., content: &text {text/plain: {schema: {type: string}}}}
        '401': *unauthorized
        '403': *forbidden
        '503': *busy
    head: &headCheck
      <<: *check
      operationId: headHealthy
      responses:
        '200': {description: The node answers.}
        '401': {description: Nobody is signed in.}
        '403': {description: The user lacks the permission.}
  /-/ready:
    description: A node is ready when each peer has answered or failed once. Until then this path, and those of silences, acknowledgements and recurring silences, answer 503.
    get: {<<: *check, operationId: getReady}
    head: {<<: *headCheck, operationId: headReady}
  /-/reload:
    post:
      operationId: postReload
      summary: Reload the configuration.
      tags: [alertmanager]
      responses:
        '200': {description: The new configuration is in force. A line of text warns of each token that is wrong or grants nothing.}
        '401': *unauthorized
        '403': *forbidden
        '500': {description: The reload failed and the old configuration stays in force., content: *text}
        '503': *busy
  /metrics:
    get:
      operationId: getMetrics
      summary: Get the node's metrics.
      tags: [alertmanager]
      responses:
        '200':
          description: The metrics in the format that `Accept` prefers.
          content: {<<: *text, application/vnd.google.protobuf: {}}
        '401': *unauthorized
        '403': *forbidden
        '503': *busy

components:
  securitySchemes:
    password: {type: http, scheme: basic, description: Required if `--web.config.file` names users.}
    token: {type: http, scheme: bearer, description: One of `access.tokens` in `amfast.yml`.}

  parameters:
    seen:
      name: Amfast-Seen
      in: header
      description: >-
        Change nothing unless these silences are as the client saw them: `none`, or up to 64 of `ID@NANOSECONDS/STATE`
        with commas between. Only amfast has this.
      schema: {type: string}
    filter:
      name: filter
      in: query
      description: Matchers that an alert must satisfy. Each value is one matcher, or several in braces.
      schema: *texts
      example: ['alertname="HostDown"']
    receiver:
      name: receiver
      in: query
      description: A regular expression for the whole name of a receiver.
      schema: {type: string}
    receiver_matchers:
      {name: receiver_matchers, in: query, description: Matchers for the labels of a receiver., schema: *texts}
    search:
      name: search
      in: query
      description: >-
        Texts that an alert must have in labels or annotations, in either case, or its fingerprint. Annotations that are an
        address are not searched, and of others the first 64 KiB. Only amfast has this.
      schema: {type: array, maxItems: 8, items: {type: string, maxLength: 200}}
    id:
      name: id
      in: query
      description: The `id` of a group in the summary. Only amfast has this.
      schema: {type: string}
    active: {name: active, in: query, description: Include alerts that nothing mutes., schema: *yes}
    silenced: {name: silenced, in: query, description: Include silenced alerts., schema: *yes}
    inhibited: {name: inhibited, in: query, description: Include inhibited alerts., schema: *yes}
    muted: {name: muted, in: query, description: Include groups that a time interval mutes., schema: *yes}
    acknowledged:
      name: acknowledged
      in: query
      description: >-
        Include acknowledged alerts. By default they go with the active alerts in the summary, and with the silenced
        ones elsewhere. Only amfast has this.
      schema: {type: boolean}

  headers:
    ErrorCode:
      description: >-
        Tells apart some errors that have the same status. With 404 it is `unknownPath`, `unknownSeries`, `noAlert` or
        `onlyMuted`. With 400 it is `alertmanagerMember`, `badMatchers`, `badRepetition`, `badTimeZone` or `badLastDay`.
        With 412 it is `changed`, `exists` or `behind`. Later versions may add codes. Only amfast has this.
      schema: {type: string}

  responses:
    Unchanged: {description: The answer has the `ETag` that `If-None-Match` names.}
    Invalid:
      description: A parameter or the body is invalid. A body that cannot be parsed gets an object, the rest a string.
      headers: *coded
      content: {application/json: {schema: {oneOf: [{type: string}, {$ref: '#/components/schemas/Error'}]}}}
    Malformed:
      description: The body is not JSON, lacks a required field, or a value has the wrong format.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    Unauthorized:
      description: Nobody is signed in. With access rules, the answer is JSON.
      content: {<<: *text, application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    Forbidden:
      description: The user lacks a permission, or `--web.cors.origin` does not allow the origin of the page.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    TooLarge: {description: The body is too large.}
    Busy:
      description: A limit of time or of concurrent requests was reached, or the history cannot be read.
      content: {<<: [*text, *reason], text/html: {schema: {type: string}}}

  schemas:
    Error:
      type: object
      required: [code, message]
      properties: {code: &integer {type: integer}, message: &string {type: string}}
    Labels: {type: object, additionalProperties: *string}
    Counts: {type: object, additionalProperties: *integer}
    ReceiverName: {type: object, required: [name], properties: {name: *string}}

    PostedAlert:
      type: object
      required: [labels]
      properties:
        labels: &labels {$ref: '#/components/schemas/Labels'}
        annotations: *labels
        startsAt: &time {type: string, format: date-time}
        endsAt: {<<: *time, description: By default `resolve_timeout` from now. A past time resolves the alert.}
        generatorURL: {type: string, format: uri}
    Alert:
      type: object
      required: [labels, annotations, fingerprint, receivers, startsAt, endsAt, updatedAt, status]
      properties:
        labels: *labels
        annotations: *labels
        fingerprint: &fingerprint {type: string, pattern: '^[0-9a-f]{16}$'}
        generatorURL: *string
        receivers: {type: array, items: &receiverName {$ref: '#/components/schemas/ReceiverName'}}
        startsAt: *time
        endsAt: *time
        updatedAt: *time
        status:
          type: object
          required: [state, silencedBy, inhibitedBy, mutedBy]
          properties:
            state: {type: string, enum: [active, suppressed, unprocessed]}
            silencedBy: {<<: *texts, description: The IDs of silences.}
            inhibitedBy: {<<: *texts, description: The fingerprints of alerts.}
            mutedBy: {<<: *texts, description: The names of time intervals.}
    Group:
      type: object
      required: [labels, receiver, alerts]
      properties:
        labels: *labels
        routeLabels: *labels
        receiver: *receiverName
        alerts: &alerts {type: array, items: {$ref: '#/components/schemas/Alert'}}

    AlertCounts:
      type: object
      description: Each alert counts once, as silenced before inhibited, and as inhibited before muted.
      required: [active, silenced, inhibited, muted]
      properties: {active: *integer, silenced: *integer, inhibited: *integer, muted: *integer, acknowledged: *integer}
    Summary:
      type: object
      required: [groups, next, total]
      properties:
        groups: {type: array, items: {$ref: '#/components/schemas/GroupSummary'}}
        next: &next {type: [string, 'null'], description: The `after` of the next page. It is null on the last.}
        total:
          type: object
          description: The numbers of all pages.
          required: [groups, alerts, severities]
          properties:
            groups: *integer
            rows: {type: integer, description: With `fold`. So many folds and other rows are listed.}
            heartbeats: {type: integer, description: So many heartbeats are left out.}
            unprocessed: {type: integer, description: It is not known yet what mutes so many alerts.}
            omitted:
              type: integer
              description: >-
                With `incidents`. Memory is too short to make rows for so many alerts, on any page. They count in all
                numbers of alerts, also of folds, but not in those of groups or rows, nor in what `receivers` lack.
            isCut: {type: boolean, description: Memory is short. The page has fewer groups or alerts than were asked for.}
            values:
              type: array
              description: >-
                With `by`. Up to 20 values of that label among the alerts in the states asked for. Those with the worst
                alert come first, and then those with the most.
              items:
                type: object
                required: [value, alerts, urgency]
                properties:
                  value: *string
                  alerts: *integer
                  urgency: {type: integer, description: Of its worst alert. It is only for comparing; higher is worse.}
            alerts: &alertCounts {$ref: '#/components/schemas/AlertCounts'}
            severities:
              type: array
              items:
                type: object
                required: [severity, alerts]
                properties: {severity: *string, alerts: *alertCounts}
    Fold:
      type: object
      description: >-
        The row stands for all selected alerts that have its two `labels`. Its `id` is that of no group, and its
        `receivers` are empty. The numbers count groups, and the five after `groups` add up to it while any alert fires.
      required: [groups, notified, queued, acknowledged, undelivered, waiting, escalated, quiet, failures, unsent, differing]
      properties:
        groups: {type: integer, description: 'Those with an active or acknowledged alert, or else the quiet ones.'}
        notified: *integer
        queued: *integer
        acknowledged: *integer
        undelivered: *integer
        waiting: {type: integer, description: 'Some alerts wait for a flush, or no receiver notifies anybody.'}
        escalated: *integer
        quiet: {type: integer, description: Those whose alerts are all muted.}
        unrouted: {type: integer, description: Those of the waiting ones whose receivers notify nobody.}
        receivers:
          type: array
          description: The groups with active alerts, counted for each receiver. A number that is 0 is left out.
          items:
            type: object
            required: [name]
            properties:
              name: *string
              notified: *integer
              queued: *integer
              undelivered: *integer
              waiting: *integer
              muted: {type: integer, description: A time interval mutes the route.}
              toEscalate: {type: integer, description: The receiver has a `min_age` and has not got the alerts.}
              fallback: *string
              atFallback: {type: integer, description: The fallback has got some of the alerts.}
        acknowledgedBy: {type: array, items: *string, description: Up to ten people.}
        acknowledgedUntil: {<<: *time, description: The first deadline of their acknowledgements.}
        silencedBy: {type: array, items: *string, description: Up to ten authors of the silences that mute its alerts.}
        silencedUntil: {<<: *time, description: The first end of these silences.}
        unsent:
          type: object
          description: By integration, how many alerts were acknowledged before it had got them.
          additionalProperties: *integer
        failures:
          type: array
          description: Up to three integrations that fail, such as `pager/pagerduty[0]`.
          items: {type: object, required: [integration, reason], properties: {integration: *string, reason: *string}}
        differing:
          type: array
          description: Up to five labels in which the alerts differ, each with its three most frequent values.
          items:
            type: object
            required: [name, distinct, values]
            properties:
              name: *string
              distinct: *integer
              values:
                type: array
                items: {type: object, required: [value, alerts], properties: {value: *string, alerts: *integer}}
    GroupSummary:
      type: object
      required: [id, labels, receiver, alerts, severity, startsAt, commonLabels, commonAnnotations]
      properties:
        id: {type: string, description: It is the same on all nodes with the same configuration.}
        labels: *labels
        routeLabels: *labels
        receiver: *receiverName
        alerts: *alertCounts
        severity: {type: string, description: 'The worst of the active alerts, or of all if none is active.'}
        startsAt: {<<: *time, description: The oldest start of those alerts.}
        commonLabels: *labels
        commonAnnotations: *labels
        oldest:
          type: object
          description: What the oldest alert of that severity has besides the common labels and annotations.
          properties: {labels: *labels, annotations: *labels}
        varying:
          type: object
          description: A label in which the alerts differ, with its values in the worst of them.
          required: [name, values]
          properties: {name: *string, values: *texts}
        undelivered: &undelivered
          type: array
          description: The integrations whose notification has not arrived.
          items: {type: object, required: [integration, reason], properties: {integration: *string, reason: *string}}
        queued: &queued {<<: *texts, description: The integrations whose notification waits for a rate limit.}
        fold: {$ref: '#/components/schemas/Fold'}
        escalation:
          type: object
          description: When a receiver with a `min_age` will be notified.
          required: [minAge, at]
          properties: {minAge: *string, at: &timeOrNull {type: [string, 'null'], format: date-time}}
        without: {<<: *texts, description: Alerts of the group that also take these routes are in other rows.}
        routedBy:
          type: object
          description: The row's values of the labels that any route asks for, or else the routes of `without`.
          additionalProperties: *texts
        stage:
          type: string
          description: With `incidents`, rows of one severity come in this order, and all quiet ones last. The first three have active alerts.
          enum: [undelivered, escalated, unacknowledged, acknowledged, quiet]
        receivers:
          type: array
          description: With `incidents`, what each receiver has got of the active and acknowledged alerts.
          items:
            type: object
            required: [name, groups]
            properties:
              name: *string
              groups: {<<: *texts, description: The IDs of up to ten of its groups that have these alerts.}
              notifiedAt: *time
              lacks: {type: integer, description: It has not got so many of the active alerts.}
              unknown: {type: integer, description: Of so many others the log does not show whether it has got them.}
              notifiedEarlier: {type: boolean, description: It got an alert at a time that the log no longer has.}
              unsent:
                type: object
                description: By integration, how many alerts were acknowledged before it had got them.
                additionalProperties: *integer
              undelivered: *undelivered
              queued: *queued
              fallback: {type: object, required: [name, notifiedAt], properties: {name: *string, notifiedAt: *time}}
              minAge: *string
              escalatesAt: *time
              mutedBy: *texts
        worst: {<<: *alerts, description: The first alerts if the query has `alerts`.}
        silencedBy: {$ref: '#/components/schemas/Counts', description: With `alerts`. How many each of the first ten silences mutes.}
        inhibitedBy: {$ref: '#/components/schemas/Counts', description: The same by the fingerprint of an inhibiting alert.}
        acknowledgement:
          type: object
          required: [silenceID, createdBy, comment, since, endsAt, authors]
          description: The group's latest acknowledgement, with the first deadline and the authors of all of them.
          properties:
            silenceID: *string
            createdBy: *string
            comment: *string
            since: *time
            endsAt: *time
            authors: *texts
            silenceIDs: *texts
            lastComment:
              type: object
              required: [by, text]
              description: That of the latest acknowledgement for which a person has written one.
              properties: {by: *string, text: *string}
    Suggestions:
      type: object
      required: [names, labels]
      properties:
        names:
          type: array
          items:
            type: object
            required: [name, values, alerts]
            properties: {name: *string, values: *integer, alerts: *integer}
        labels:
          type: array
          items:
            type: object
            required: [name, value, alerts]
            properties: {name: *string, value: *string, alerts: *integer}

    Matcher:
      type: object
      required: [name, value, isRegex]
      properties: {name: *string, value: *string, isRegex: &boolean {type: boolean}, isEqual: *yes}
    PostedSilence:
      type: object
      required: [matchers, comment]
      properties:
        id: {type: string, description: The silence to change.}
        matchers: &matchers {type: array, minItems: 1, items: {$ref: '#/components/schemas/Matcher'}}
        startsAt: &windowTime {<<: *time, description: Required except for a recurring silence.}
        endsAt: *windowTime
        createdBy: {type: string, description: Required unless a user is signed in.}
        comment: *string
        annotations:
          <<: *labels
          description: With `amfast_repeat` and `amfast_until`, the silence begins a recurring silence.
    Silence:
      type: object
      required: [id, status, matchers, startsAt, endsAt, updatedAt, createdBy, comment]
      properties:
        id: *string
        status:
          type: object
          required: [state]
          properties: {state: &silenceState {type: string, enum: [active, pending, expired]}}
        matchers: *matchers
        startsAt: *time
        endsAt: *time
        updatedAt: *time
        createdBy: *string
        comment: *string
        annotations: *labels
    BriefSilence:
      type: object
      required: [silenceID, matchers, createdBy, comment, restores]
      properties:
        <<: &brief {silenceID: *string, matchers: *texts, createdBy: *string, comment: *string}
        notAllowed:
          type: integer
          description: How many of the selected alerts stay acknowledged because the user may not silence them, if any.
        restores:
          type: array
          description: The other people whose acknowledgements hold again because of the whole request.
          items: *string
    Acknowledgement:
      type: object
      required: [silenceID, matchers, createdBy, comment, endsAt, alerts, leftOut, notNotified, replaces, alsoCovers]
      properties:
        <<: *brief
        endsAt: *time
        alerts: *integer
        leftOut:
          type: object
          description: How many alerts the whole request has left out, by what mutes them.
          required: [silenced, inhibited, muted]
          properties: {silenced: *integer, inhibited: *integer, muted: *integer}
        notAllowed:
          type: integer
          description: How many alerts the whole request has left out because the user may not silence them, if any.
        heartbeats:
          type: array
          description: The names of the heartbeats that the whole request has left out, if any.
          items: *string
        recovered:
          type: integer
          description: How many alerts the whole request has taken that do not fire at the moment, if any.
        stillRinging:
          type: array
          description: >-
            The services, such as PagerDuty, that have or may have got an alert of the whole request and go on ringing
            until somebody acknowledges there, if any.
          items: *string
        notNotified:
          type: object
          description: >-
            The alerts of the whole request that no receiver has got, with the labels of up to five, and the receivers
            without a min_age that lack one of the others.
          required: [alerts, examples, receivers]
          properties: {alerts: *integer, examples: {type: array, items: *labels}, receivers: *texts}
        replaces: {<<: *texts, description: The people whose acknowledgements the whole request has replaced.}
        alsoCovers:
          type: object
          description: It is empty, because an acknowledgement covers no other alerts.
          required: [firingAlerts, combinations, examples]
          properties: {firingAlerts: *integer, combinations: *integer, examples: {type: array, items: *labels}}
    Series:
      type: object
      required: [id, silenceID, matchers, createdBy, comment, later, repeat, until, windows, skipped]
      properties:
        <<: *brief
        id: *string
        repeat: *string
        until: {type: string, description: It is empty if the recurring silence has no end.}
        foundBy: {type: string, description: The parameter `id` if it was given.}
        hasEnded: {type: boolean, description: Beside `foundBy`. Whether the recurring silence was ended while its last window still runs.}
        later:
          type: object
          description: The last stored window, whose matchers and comment all have that have not begun.
          required: [silenceID, matchers, createdBy, comment]
          properties: *brief
        windows: &plannedWindows
          type: array
          items:
            type: object
            required: [day, startsAt, endsAt]
            properties:
              day: &windowDay {type: string, format: date, description: 'The day of the schedule that it stands for, wherever it is moved.'}
              startsAt: *time
              endsAt: *time
              isMoved: *boolean
        skipped: *plannedWindows
    WindowChange:
      type: object
      required: [seriesID, window]
      properties:
        seriesID: *string
        window: &storedWindow
          type: object
          required: [silenceID, day, startsAt, endsAt]
          properties: {silenceID: *string, day: *windowDay, startsAt: *time, endsAt: *time}
        next: *storedWindow
        singleID: {type: string, description: 'The ordinary silence that the window has become, if it was moved past another.'}

    Unasked:
      type: object
      description: A member that could not be asked, so that the answer may lack what it knows.
      required: [node, reason]
      properties:
        node: *string
        reason: *string
        lost: *boolean
        retired: {type: boolean, description: 'It has left for good, and only its failed attempts are missing.'}
    Coverage:
      type: object
      description: Which members the answer is made of. It is absent if clustering is off.
      required: [node, asked, unasked]
      properties:
        node: *string
        asked: *texts
        unasked: &unasked {type: array, items: {$ref: '#/components/schemas/Unasked'}}
    GroupFate:
      type: object
      required: [alerts, isCut, isInGap, end, unread, unasked]
      properties:
        alerts:
          type: array
          items:
            type: object
            required: [fingerprint, labels, state]
            properties:
              fingerprint: *fingerprint
              labels: *labels
              state: {type: string, enum: [firing, gap, gone], description: A gap lasts for five minutes after the end.}
        isCut: {type: boolean, description: The group may have had more alerts.}
        isInGap: {type: boolean, description: An alert has ended so recently that its episode goes on.}
        end:
          type: [object, 'null']
          description: When the last alert ended. It is null unless the history has the ends of all.
          required: [at, by]
          properties: {at: *time, by: {type: string, enum: [sender, expiry, unknown]}}
        unread: {type: [string, 'null'], description: Why the history could not be asked.}
        unasked: {type: array, items: {type: string}, description: The members that could not be asked.}

    HistoryEvent:
      type: string
      enum:
        [fired, ended, notified, failed, silenced, inhibited, muted, silence, started, stopped, reloaded, lost, joined,
         damaged, unannounced, notice]
    History:
      type: object
      required: [entries, next]
      properties:
        entries: {type: array, items: {$ref: '#/components/schemas/HistoryEntry'}}
        next: *next
        isCut: {type: boolean, description: Memory is short. The page has fewer entries or alerts than were asked for.}
        cluster: &coverage {$ref: '#/components/schemas/Coverage'}
        coverage: &historyCoverage {$ref: '#/components/schemas/HistoryCoverage'}
        lacks:
          type: array
          description: What the coverage lacks, for people. Without `from`, that reaches back to any time.
          items:
            type: object
            required: [kind, from, to, sentence]
            properties:
              kind:
                type: string
                description: Of `failures`, only the failed attempts of one member are missing.
                enum: [beginning, gap, failures]
              from: *timeOrNull
              to: *time
              sentence: *string
    HistoryCoverage:
      type: object
      description: Only within this does a missing entry prove that nothing happened.
      required: [since, gaps, unasked, complete]
      properties:
        since: {type: string, format: date-time, description: From this time on the asked nodes have a record.}
        gaps:
          type: array
          items: {type: object, required: [from, to, reason], properties: {from: *time, to: *time, reason: *string}}
        unasked: {type: array, items: *string}
        newcomers:
          type: object
          description: By name, when the record of a member begins that lacks the failed attempts of any predecessor.
          additionalProperties: *time
        departed:
          type: object
          description: By name, when a member has gone with the record of its failed attempts.
          additionalProperties: *time
        complete: {type: boolean, description: Whether the whole period is covered and every member was asked.}
    HistoryCounts:
      type: object
      description: In a cluster these are estimates. An event between two steps may count twice.
      required: [since, until, knownSince, fired, notified, failed, failedGroups, muted, noisiest, groups]
      properties:
        since: *time
        until: *time
        knownSince: {type: string, format: date-time, description: Before this time the numbers are incomplete.}
        fired: &steps {type: array, items: *integer}
        notified: *steps
        failed: *steps
        failedGroups:
          type: object
          description: How many groups had a failed attempt or were being retried, in the whole time and in each step. `failed` counts each entry of each node.
          required: [total, steps]
          properties: {total: *integer, steps: *steps}
        muted: *steps
        noisiest:
          type: array
          items:
            type: object
            required: [alertname, fired, alerts, notifications]
            properties: {alertname: *string, fired: *integer, alerts: *integer, notifications: *integer}
        groups: {type: object, additionalProperties: *steps, description: The numbers of `fired` by the id of a group.}
        cluster: *coverage
        coverage: *historyCoverage
    HistoryEntry:
      type: object
      description: Which of the optional fields an entry has depends on its `event`.
      required: [id, at, event]
      properties:
        id: {type: string, description: A number that is the same at every node. The parameter `after` takes it.}
        at: *time
        event: {$ref: '#/components/schemas/HistoryEvent'}
        node: {type: [string, 'null'], description: 'The node that acted, or that saw the event first.'}
        alerts:
          type: array
          items:
            type: object
            required: [fingerprint]
            properties:
              fingerprint: *fingerprint
              labels: *labels
              annotations: *labels
              generatorURL: *string
              state: &alertState {type: string, enum: [firing, resolved]}
              startsAt: *time
              endsAt: *time
              endedBy: &endedBy {type: string, enum: [sender, expiry]}
              routes:
                type: array
                description: The routes that took the alert when it began to fire.
                items:
                  type: object
                  required: [group, receiver, groupWait, groupInterval]
                  properties:
                    {group: *string, receiver: *string, groupWait: *string, groupInterval: *string, minAge: *string,
                     hasIntegrations: *boolean, joined: {type: boolean, description: The group had been flushed before.}}
        endedBy: *endedBy
        total: {type: integer, description: The number of alerts. The entry may list fewer.}
        group:
          type: object
          required: [id, key, labels, receiver]
          properties: {id: *string, key: *string, labels: *labels, receiver: *receiverName}
        integration: {type: object, required: [name, index], properties: {name: *string, index: *integer}}
        receiver: *receiverName
        notice:
          type: object
          description: What amfast itself has told a channel of `receiver`. The entry has an `error` if that has failed.
          required: [headline, lines, more, link]
          properties:
            headline: *string
            lines: *texts
            more: {type: integer, description: The number of lines for which the message had no room.}
            link: *string
        reason: *string
        firing: *integer
        resolved: *integer
        attempts: *integer
        run:
          type: object
          description: With `join`, the entries that this one stands for. They never span a gap of the history. A failure has the alerts of all of them.
          required: [since, mayBeOlder, count, nodes]
          properties:
            since: {type: string, format: date-time, description: "The time of the first. That of a failure may be before the period."}
            mayBeOlder: {type: boolean, description: The record that was read does not show that it began then.}
            count: {type: integer, description: "The number of attempts, of reloads, or of notifications with the first one."}
            nodes: {type: array, items: *string, description: The nodes that acted.}
        checksum:
          type: string
          description: In a cluster, this is equal for notifications with the same firing and resolved alerts, whatever the filter.
        destination:
          type: string
          description: In a cluster, this tells a receiver's destinations apart, whatever position each node gives them.
        fromLog: &fromLog {type: boolean, description: Only the notification log shows this notification.}
        error: {type: string, description: One that begins with `never arrived` means that the alerts will not be sent there.}
        warning: {type: string, description: What did not work of a notification that was delivered.}
        annotationsOf: {type: string, enum: [start], description: "The annotations that were sent are not known, and those with which each alert began are shown."}
        waitedSeconds: {type: integer, description: "How long the notification has waited in line, from ten seconds on."}
        onlyChanges: {type: boolean, description: The message has listed only those of these alerts that had changed.}
        over: {type: boolean, description: 'The muted alerts were over, so at most their resolution was held back.'}
        cause:
          type: string
          description: >-
            Why the alerts of an `unannounced` entry were not notified. They ended before the first flush (`group_wait`),
            fell between two (`group_interval`), or were muted or did not fire at each (`held_back`). Their episode was
            too short to escalate (`min_age`), or partly muted or too soon after another escalation (`not_escalated`). Or
            they fired again while an integration without `send_resolved` had them as firing (`no_news`). Or they were
            over while they waited for the rate of the channel in `integration`, and a notice named them (`named_as_over`).
          enum: [group_wait, group_interval, held_back, min_age, not_escalated, no_news, named_as_over]
        setting: {type: string, description: The duration of the setting that the cause is about.}
        partly: {type: boolean, description: Some recipients have got the message.}
        fallbackFor: {type: string, description: In whose place the receiver was tried or notified. A reason says that by itself.}
        mayHaveArrived: {type: boolean, description: The attempt has left the node and got no answer.}
        triesAgain: {type: boolean, description: It is false if the node gave up until the next flush.}
        by:
          type: object
          description: The silence, the inhibiting alert or the time intervals that muted.
          properties:
            silence: *string
            createdBy: *string
            comment: *string
            endsAt: *time
            rule: *string
            fingerprint: *fingerprint
            labels: *labels
            timeIntervals: *texts
        silence:
          type: object
          required: [id, state, matchers, createdBy, comment, startsAt, endsAt]
          properties:
            {id: *string, state: *silenceState, matchers: *texts, createdBy: *string, comment: *string,
             startsAt: *time, endsAt: *time, annotations: *labels, acknowledgedAt: *time}
        user: {type: string, description: Who was signed in.}
        version: *string
        changed: {type: boolean, description: Whether a reload changed the configuration.}
        member: *string
        missing:
          type: [object, 'null']
          description: Between these times the history of a node lacks entries, after a kill, a full disk or damage.
          properties: {from: *timeOrNull, to: *time}
        sentence: {type: string, description: That gap and its reason in words.}

    Explanations:
      type: object
      required: [alerts, time, total]
      properties:
        alerts: {type: array, items: {$ref: '#/components/schemas/ExplainedAlert'}}
        time: *time
        total: {type: integer, description: The number of alerts that match.}
        cluster: *coverage
    ExplainedAlert:
      type: object
      required: [labels, fingerprint, state, sentences, groups, silencedBy, inhibitedBy, startsAt, endsAt, turn]
      properties:
        labels: *labels
        fingerprint: *fingerprint
        state:
          type: string
          description: Of an absent alert the answer says what would happen if it fired. It does not count in `total`.
          enum: [firing, resolved, absent]
        at: {<<: *time, description: The parameter `at` if it was given.}
        startsAt: *timeOrNull
        endsAt: *timeOrNull
        incidentBeganAt: {<<: *timeOrNull, description: When the last episode of the alert began.}
        endedBy: {type: [string, 'null'], enum: [sender, expiry, null]}
        firedAgainAt: {<<: *time, description: 'With `firing`, when the next firing began. The answer ends there.'}
        lastFiring:
          type: [object, 'null']
          description: The last firing that the history has.
          properties: {startsAt: *timeOrNull, endsAt: *timeOrNull}
        coverage: {oneOf: [{$ref: '#/components/schemas/HistoryCoverage'}, {type: 'null'}]}
        node: *string
        sentences: {<<: *texts, description: 'The answer for people, the most important first.'}
        groups: {type: array, items: {$ref: '#/components/schemas/ExplainedGroup'}}
        silencedBy:
          type: array
          items:
            type: object
            required: [id, createdBy, comment, startsAt, endsAt]
            properties:
              {id: *string, createdBy: *string, comment: *string, startsAt: *time, endsAt: *time,
               acknowledgedAt: *timeOrNull}
        inhibitedBy:
          type: [object, 'null']
          required: [fingerprint, labels, sourceMatchers, targetMatchers, equal]
          properties:
            {fingerprint: *fingerprint, labels: *labels, name: *string, sourceMatchers: *texts,
             targetMatchers: *texts, equal: *texts}
        turn:
          type: [object, 'null']
          description: The members that notify before this node, and its peer wait.
          required: [after, node, settled, wait]
          properties:
            after: {type: array, items: {type: object, properties: {name: *string, address: *string}}}
            node: *string
            settled: *boolean
            wait: *string
    ExplainedGroup:
      type: object
      required: [id, labels, receiver, matchers, integrations, mutedBy, refusedBy, lastFlush, nextFlush, flushing]
      properties:
        id: {type: [string, 'null'], description: It is null if the group does not exist yet.}
        labels: *labels
        receiver: *receiverName
        matchers: *texts
        groupWait: *string
        groupInterval: *string
        repeatInterval: *string
        minAge: &stringOrNull {type: [string, 'null']}
        lastFlush: *timeOrNull
        nextFlush: *timeOrNull
        flushing: *boolean
        wouldNotifyAt: {<<: *timeOrNull, description: With `at`. When the alert would be notified; null if no time is found.}
        foreseenUntil: {<<: *timeOrNull, description: The forecast has stopped at this time.}
        integrations: {type: array, items: {$ref: '#/components/schemas/ExplainedIntegration'}}
        fallback:
          type: [object, 'null']
          required: [receiver, after]
          properties: {receiver: *receiverName, after: *string, failingSince: *timeOrNull, dueAt: *timeOrNull}
        mutedBy:
          type: array
          items:
            type: object
            required: [name, active, endsAt]
            properties: {name: *string, active: *boolean, endsAt: *timeOrNull}
        refusedBy:
          type: array
          description: The routes before this one that do not match.
          items:
            type: object
            required: [matchers, mismatch, receiver]
            properties: {matchers: *texts, mismatch: *string, receiver: *receiverName}
    ExplainedIntegration:
      type: object
      required: [name, index, sendResolved, sentence, lastTold, nextTold, attempt]
      properties:
        name: *string
        index: *integer
        sendResolved: *boolean
        sentence: *string
        lastTold:
          type: [object, 'null']
          description: >-
            The last notification about the alert by any node. `at` is null if the group has had another since, and `cut`
            says that the message has only counted some alerts.
          required: [at, state]
          properties: {at: *timeOrNull, state: *alertState, node: *string, cut: *boolean, warning: *string}
        notKnown: {<<: *stringOrNull, description: Why there may have been a notification that is not recorded.}
        nextTold:
          type: [object, 'null']
          description: The next notification about the alert. It is null if none is due, or none by foreseenUntil.
          required: [at, earliest, reason, state]
          properties:
            at: *time
            earliest: {<<: *time, description: It may come at this flush already. Milliseconds decide.}
            reason: *string
            state: *alertState
        attempt: {$ref: '#/components/schemas/Attempt'}
        otherAttempts: {type: array, items: {$ref: '#/components/schemas/Attempt'}}
    Attempt:
      type: [object, 'null']
      description: The last attempt of a notification that is not delivered yet.
      required: [error, next, startedAt, underWay]
      properties: {error: *string, next: *timeOrNull, startedAt: *timeOrNull, underWay: *boolean, node: *string}

    Route:
      type: object
      required: [receiver, matchers, groupBy, continue, muteTimeIntervals, activeTimeIntervals, routes, takes]
      properties:
        receiver: *string
        matchers: *texts
        groupBy: *texts
        continue: *boolean
        muteTimeIntervals: *texts
        activeTimeIntervals: *texts
        routes: {type: array, items: {$ref: '#/components/schemas/Route'}}
        takes: {type: boolean, description: Whether the route takes the alert of the query.}
    Receiver:
      type: object
      required: [name, labels, integrations]
      properties:
        name: *string
        labels: *labels
        unasked: *unasked
        integrations:
          type: array
          items:
            type: object
            required:
              [name, index, sendResolved, lastNotifyAttempt, lastNotifyAttemptDuration, lastNotifyAttemptError,
               nextNotifyAttempt]
            properties:
              name: *string
              index: *integer
              sendResolved: *boolean
              lastNotifyAttempt: *timeOrNull
              lastNotifyAttemptDuration: *stringOrNull
              lastNotifyAttemptError: {type: string, description: It is empty unless the attempt failed.}
              lastNotifyAttemptWarning: {type: string, description: What did not work of an attempt that succeeded.}
              nextNotifyAttempt: {<<: *timeOrNull, description: After a failure. The attempt may come sooner.}
              failingSince: {<<: *timeOrNull, description: Only a delivery or a change of its settings ends the failure.}
              throttled: {type: boolean, description: The error has only made the message wait. That is no failure.}
              node: *stringOrNull
              fromLog: *fromLog
    Status:
      type: object
      required: [cluster, config, uptime, versionInfo]
      properties:
        cluster:
          type: object
          required: [status, peers]
          properties:
            name: *string
            status: {type: string, enum: [ready, settling, disabled]}
            peers:
              type: array
              items:
                type: object
                required: [name, address]
                properties: {name: *string, address: *string, sharesAlerts: *boolean, notSharingBecause: *string}
        config:
          type: object
          description: Both configuration files, without their secrets.
          required: [original]
          properties: {original: *string, extra: *string}
        uptime: {<<: *time, description: When the node started.}
        user: {type: string, description: Who is signed in.}
        versionInfo:
          type: object
          required: [version, revision, branch, buildUser, buildDate, goVersion]
          properties:
            {version: *string, revision: *string, branch: *string, buildUser: *string, buildDate: *string,
             goVersion: *string}

    Cluster:
      type: object
      required: [name, time, health, members, absent, problems, unknown]
      properties:
        name: *string
        time: *time
        health: {type: string, enum: [ok, unknown, failing]}
        title: {type: string, description: The value of `--web.page-title`.}
        members: {type: array, items: {$ref: '#/components/schemas/Member'}}
        absent:
          type: array
          items:
            type: object
            required: [name, address, state, since, missing]
            properties:
              name: *string
              address: *string
              state: {type: string, enum: [lost, left, unreachable]}
              since: *timeOrNull
              missing: {type: boolean, description: It is false if the absence is no problem.}
        problems: &findings {type: array, items: {$ref: '#/components/schemas/Finding'}}
        unknown: *findings
        warnings: *findings
    Finding:
      type: object
      required: [kind, members, text]
      properties: {kind: *string, members: *texts, text: *string}
    Member:
      type: object
      required: [name, address, position, answer, reason, report]
      properties:
        name: *string
        address: *string
        position: {type: integer, description: 'The place in the peer wait, from 0.'}
        answer: {type: string, enum: [answered, noAnswer, cannotSay]}
        reason: {type: string, description: Why there is no report.}
        report:
          type: [object, 'null']
          required: [version, configHash, settled, reloadFailed, peerWaitSeconds, failingFiles, failingIntegrations]
          properties:
            version: *string
            configHash: *integer
            settled: *boolean
            reloadFailed: *boolean
            peerWaitSeconds: {type: number}
            failingFiles: *texts
            notSharingWith: {type: object, additionalProperties: *string, description: The reasons by peer.}
            failingIntegrations:
              type: array
              items:
                type: object
                required: [receiver, integration, error]
                properties: {receiver: *string, integration: *string, error: *string}
