"""failing-relay.py PORT TEXT: prints its own port, and relays WebSocket connections to a local port.

The node sees the client at another address. The relay exits instead of passing on a message that contains the text.
"""

import asyncio
import os
import sys
from asyncio import StreamReader, StreamWriter


def without_mask(data: bytes) -> bytes:
    """Cancels the four-byte mask of WebSocket frames, by combining each byte with the fourth after it."""
    return bytes(one ^ other for one, other in zip(data, data[4:]))


async def copy(source: StreamReader, target: StreamWriter) -> None:
    while data := await source.read(1 << 16):
        if without_mask(sys.argv[2].encode()) in without_mask(data):
            os._exit(0)
        target.write(data)
    target.close()


async def relay(from_client: StreamReader, to_client: StreamWriter) -> None:
    from_node, to_node = await asyncio.open_connection("127.0.0.1", int(sys.argv[1]), local_addr=("127.0.0.2", 0))
    await asyncio.gather(copy(from_client, to_node), copy(from_node, to_client))


async def main() -> None:
    server = await asyncio.start_server(relay, "127.0.0.1", 0)
    print(server.sockets[0].getsockname()[1], flush=True)
    await asyncio.wait_for(server.serve_forever(), 120)


asyncio.run(main())
