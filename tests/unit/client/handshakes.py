"""Real TLS handshakes between our client and a server."""

import asyncio
import ssl

from amfast.client.sockets import dial
from amfast.client.tls import make_context


def shake_hands(config, pair, **options):
    """Dial a server that shows the pair; returns the version of TLS. ``options`` are set on the server's context.

    ``config`` is a ``tls_config``, or the context of somebody else.
    """
    ours = config if isinstance(config, ssl.SSLContext) else make_context(config)
    server_side = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server_side.set_ciphers(options.pop("ciphers", "ALL:@SECLEVEL=0"))
    for name, value in options.items():
        setattr(server_side, name, value)
    server_side.load_cert_chain(*pair)

    async def run():
        async def hold(reader, writer):
            await reader.read()
            writer.close()

        server = await asyncio.start_server(hold, "127.0.0.1", 0, ssl=server_side)
        shaken = asyncio.get_running_loop().create_future()

        class Client(asyncio.Protocol):
            def connection_made(self, transport):
                shaken.set_result(transport.get_extra_info("ssl_object").version())
                transport.close()

        port = server.sockets[0].getsockname()[1]
        try:
            await dial(Client(), "127.0.0.1", port, ours, "127.0.0.1")
            return await shaken
        finally:
            server.close()

    return asyncio.run(run())
