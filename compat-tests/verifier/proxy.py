"""A TCP proxy that can delay or drop replies and close its connections."""
import asyncio
import threading
from typing import Never


class Proxy:
    """Forwards connections to the target. Its event loop has its own thread. Another thread sets the
    faults, which apply to open and to new connections."""

    def __init__(self, port: int, target_host: str, target_port: int, host: str = "127.0.0.1") -> None:
        self.host = host
        self.port = port
        self.target_host = target_host
        self.target_port = target_port
        self.reply_delay_seconds = 0.0
        self.swallows_replies = False
        self.open: set[asyncio.StreamWriter] = set()
        self.loop = asyncio.new_event_loop()
        started = threading.Event()
        self.thread = threading.Thread(target=self.run, args=(started,), daemon=True)
        self.thread.start()
        started.wait()

    def run(self, started: threading.Event) -> None:
        asyncio.set_event_loop(self.loop)
        server = self.loop.run_until_complete(asyncio.start_server(self.connected, self.host, self.port))
        started.set()
        self.loop.run_forever()
        server.close()

    def close(self) -> None:
        self.drop()
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()

    def drop(self) -> None:
        """Closes every connection on both sides; the broker still handles requests that have arrived."""
        def close_all() -> None:
            for writer in list(self.open):
                writer.transport.abort()
        self.loop.call_soon_threadsafe(close_all)

    def heal(self) -> None:
        """Ends delays and dropped replies; closes connections that have missed a reply."""
        self.reply_delay_seconds = 0.0
        if self.swallows_replies:
            self.swallows_replies = False
            self.drop()

    async def connected(self, client_reader: asyncio.StreamReader,
                        client_writer: asyncio.StreamWriter) -> None:
        try:
            broker_reader, broker_writer = await asyncio.open_connection(self.target_host, self.target_port)
        except OSError:
            client_writer.transport.abort()
            return
        both = {client_writer, broker_writer}
        self.open |= both
        try:
            await asyncio.gather(self.pass_on(client_reader, broker_writer, False),
                                 self.pass_on(broker_reader, client_writer, True))
        except OSError:
            pass
        finally:
            self.open -= both
            for writer in both:
                writer.transport.abort()

    async def pass_on(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter,
                      replies: bool) -> Never:
        while data := await reader.read(65536):
            if replies and self.reply_delay_seconds:
                await asyncio.sleep(self.reply_delay_seconds)
            if replies and self.swallows_replies:
                continue
            writer.write(data)
            await writer.drain()
        raise ConnectionResetError("the other side has closed")
