"""Answers 304 if the client already has the response (RFC 9110, section 13.1.2)."""

from collections.abc import Awaitable

from xxhash import xxh3_64

from amfast.web.message import Handler, Response, WebRequest


def tagging(handler: Handler, client_tags: str) -> Handler:
    """Wrap a handler so that its responses have an ``ETag``. ``client_tags`` is the client's ``If-None-Match``.

    The tag is a hash of the whole body, so it is right whatever the body depends on. A streamed response keeps the tag
    that its handler gave it, because its head is sent before the body is known.
    """
    tags = {tag.strip().removeprefix("W/") for tag in client_tags.split(",")}

    def tagged(response: Response) -> Response:
        if response.status != 200:  # noqa: PLR2004
            return response
        header = next((pair for pair in response.headers if pair[0] == "ETag"), None)
        if header is None:
            if response.parts is not None:
                return response
            # The tag is weak, because the compressed response has the same one.
            header = ("ETag", f'W/"{xxh3_64(response.body).hexdigest()}"')
            response.headers = (*response.headers, header)
        if header[1].removeprefix("W/") in tags or "*" in tags:
            return Response(304, b"", (header,))
        return response

    async def awaited(awaitable: Awaitable[Response]) -> Response:
        return tagged(await awaitable)

    def answer(request: WebRequest) -> Response | Awaitable[Response]:
        result = handler(request)
        return tagged(result) if isinstance(result, Response) else awaited(result)

    return answer
