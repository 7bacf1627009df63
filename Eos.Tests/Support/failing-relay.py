"""failing-relay.py PORT TEXT SOURCE: prints its own port, and relays WebSocket connections to a local port.

The node sees the client at the address SOURCE. Of the relays that run in one directory, the first to receive a
message that contains the text creates the directory "failed" and exits instead of passing the message on.
"""

import asyncio
import contextlib
import os
import sys
from asyncio import StreamReader, StreamWriter


def without_mask(data: bytes) -> bytes:
    """Cancels the four-byte mask of WebSocket frames, by combining each byte with the fourth after it."""
    return bytes(one ^ other for one, other in zip(data, data[4:]))


async def copy(source: StreamReader, target: StreamWriter) -> None:
    while data := await source.read(1 << 16):
        if without_mask(sys.argv[2].encode()) in without_mask(data):
            with contextlib.suppress(FileExistsError):
                os.mkdir("failed")
                os._exit(0)
        target.write(data)
    target.close()


async def relay(from_client: StreamReader, to_client: StreamWriter) -> None:
    from_node, to_node = await asyncio.open_connection("127.0.0.1", int(sys.argv[1]), local_addr=(sys.argv[3], 0))
    await asyncio.gather(copy(from_client, to_node), copy(from_node, to_client))


async def main() -> None:
    server = await asyncio.start_server(relay, "127.0.0.1", 0)
    print(server.sockets[0].getsockname()[1], flush=True)
    await asyncio.wait_for(server.serve_forever(), 120)


asyncio.run(main())
