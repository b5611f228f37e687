"""Messages for the official protobuf library, from the numbers and kinds of their fields."""

from collections.abc import Mapping
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

F = descriptor_pb2.FieldDescriptorProto
KINDS = {"string": F.TYPE_STRING, "bytes": F.TYPE_BYTES, "int64": F.TYPE_INT64, "int32": F.TYPE_INT32,
         "uint32": F.TYPE_UINT32, "uint64": F.TYPE_UINT64, "sint32": F.TYPE_SINT32, "sint64": F.TYPE_SINT64,
         "bool": F.TYPE_BOOL, "double": F.TYPE_DOUBLE}  # fmt: skip


def message_classes(messages: Mapping[str, Mapping[int, str]]) -> dict[str, Any]:
    """A class for each message; a field is written ``kind name``, with ``.Message`` or ``*kind`` as well."""
    file = descriptor_pb2.FileDescriptorProto(name="t.proto", package="t", syntax="proto3")
    for name, fields in messages.items():
        message = file.message_type.add(name=name)
        for number, text in fields.items():
            kind, field_name = text.split()
            repeated = kind.startswith("*")
            kind = kind.lstrip("*")
            field = message.field.add(name=field_name, number=number)
            field.label = F.LABEL_REPEATED if repeated else F.LABEL_OPTIONAL
            if kind.startswith("."):
                field.type, field.type_name = F.TYPE_MESSAGE, f".t{kind}"
            else:
                field.type = KINDS[kind]
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    return {
        name: message_factory.GetMessageClass(pool.FindMessageTypeByName(f"t.{name}")) for name in messages
    }
