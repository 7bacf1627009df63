"""Carries packets between the devices near and far. Each line of standard input is a round trip in ms, or "cut"."""
import fcntl, heapq, os, select, struct, time

TUNSETIFF, TUN_WITHOUT_HEADER = 0x400454CA, 0x1001
ends = [os.open("/dev/net/tun", os.O_RDWR) for _ in range(2)]
for end, name in zip(ends, (b"near", b"far")):
    fcntl.ioctl(end, TUNSETIFF, struct.pack("16sH", name, TUN_WITHOUT_HEADER))
peers, packets, delay = dict(zip(ends, reversed(ends))), [], 0.0

while True:
    timeout = max(0, packets[0][0] - time.monotonic()) if packets else None
    for ready in select.select([0, *ends], [], [], timeout)[0]:
        data = os.read(ready, 1 << 16)
        if ready == 0:
            order = data.split()[-1]
            delay = None if order == b"cut" else int(order) / 2000
        elif delay is not None:
            heapq.heappush(packets, (time.monotonic() + delay, peers[ready], data))
    while packets and packets[0][0] <= time.monotonic():
        try:
            os.write(*heapq.heappop(packets)[1:])
        except OSError:
            pass  # the device is not up yet
