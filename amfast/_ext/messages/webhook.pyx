# cython: freethreading_compatible=True
"""Writes what stands around the alerts in the message of a webhook (docs/development/alertmanager/notify.md, Webhook)."""

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize
from libc.stdio cimport snprintf
from libc.stdlib cimport free

from amfast._ext.messages.message cimport Text, put_text, reserve
from amfast._ext.alerts.pieces cimport put

cdef enum:
    FRAME_BYTES = 1024  # of a message, without what differs from one to the next
    NUMBER_BYTES = 32


cdef int put_bytes(Text* text, const char* source, size_t size) except -1:
    reserve(text, size)
    text.size = put(text.bytes + text.size, source, size) - text.bytes
    return 0


cdef int put_labels(Text* text, labels) except -1:
    cdef bint follows = False
    put_bytes(text, b"{", 1)
    for name, value in labels.items():
        if follows:
            put_bytes(text, b",", 1)
        put_text(text, name)
        put_bytes(text, b":", 1)
        put_text(text, value)
        follows = True
    return put_bytes(text, b"}", 1)


def before_alerts(str receiver, bint is_firing):
    cdef Text text = Text(NULL, 0, 0)
    try:
        put_bytes(&text, b'{"receiver":', 12)
        put_text(&text, receiver)
        if is_firing:
            put_bytes(&text, b',"status":"firing","alerts":[', 29)
        else:
            put_bytes(&text, b',"status":"resolved","alerts":[', 31)
        return PyBytes_FromStringAndSize(<const char*>text.bytes, text.size)
    finally:
        free(text.bytes)


def after_alerts(written, notification, Py_ssize_t included, str version):
    cdef Text text = Text(NULL, 0, 0)
    cdef bytes common_labels = written.common_labels
    cdef bytes common_notes = written.common_annotations
    cdef char[NUMBER_BYTES] left_out
    try:
        reserve(&text, FRAME_BYTES + len(common_labels) + len(common_notes))
        put_bytes(&text, b'],"notification_reason":', 24)
        put_text(&text, notification.reason)
        put_bytes(&text, b',"groupLabels":', 15)
        put_labels(&text, notification.group_labels)
        put_bytes(&text, b',"commonLabels":', 16)
        put_bytes(&text, PyBytes_AS_STRING(common_labels), len(common_labels))
        put_bytes(&text, b',"commonAnnotations":', 21)
        put_bytes(&text, PyBytes_AS_STRING(common_notes), len(common_notes))
        put_bytes(&text, b',"routeLabels":', 15)
        put_labels(&text, notification.route_labels)
        put_bytes(&text, b',"externalURL":', 15)
        put_text(&text, notification.external_url)
        put_bytes(&text, b',"version":', 11)
        put_text(&text, version)
        put_bytes(&text, b',"groupKey":', 12)
        put_text(&text, notification.group_key)
        if included == len(notification.alerts):
            put_bytes(&text, b',"truncatedAlerts":0}\n', 22)
        else:
            put_bytes(&text, left_out, snprintf(
                left_out, NUMBER_BYTES, b',"truncatedAlerts":%zd}\n', <Py_ssize_t>len(notification.alerts) - included
            ))
        return PyBytes_FromStringAndSize(<const char*>text.bytes, text.size)
    finally:
        free(text.bytes)
