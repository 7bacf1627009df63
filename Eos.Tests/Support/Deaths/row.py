"""One row of the death table: a machine dies beside all workloads, and comes back."""

import random
import signal
import time
from collections.abc import Callable
from dataclasses import dataclass

from instance import Instance
from site_machine import Machine
from system import Failure, wait_until
from workload import Workload

ROLES = ["leader", "gateway", "follower"]
REBOOT_SECONDS = 3

# The others have removed the victim by then, so it comes back as one that they have given up.
MIN_DEATH_SECONDS = 15

# A kernel acknowledges received bytes within 200 ms. From then on, the sender's TCP has no timer running.
ACKNOWLEDGMENT_SECONDS = 0.25


@dataclass(frozen=True)
class Death:
    """The victim is stopped with SIGSTOP when `begin` is called."""

    begin: Callable[[Machine], None]
    end: Callable[[Machine], None]


def resume(machine: Machine) -> None:
    machine.signal_node(signal.SIGCONT)


def reboot(machine: Machine) -> None:
    machine.power_off()
    time.sleep(REBOOT_SECONDS)
    machine.power_on()


def packet_loss(*, inbound: bool, outbound: bool) -> Death:
    def begin(machine: Machine) -> None:
        machine.drop_packets(inbound=inbound, outbound=outbound)
        resume(machine)

    return Death(begin, Machine.pass_packets)


DEATHS = {
    "kill": Death(Machine.kill_node, Machine.start_node),
    "silent": packet_loss(inbound=True, outbound=True),
    "drop-in": packet_loss(inbound=True, outbound=False),
    "drop-out": packet_loss(inbound=False, outbound=True),
    "frozen": Death(lambda _: None, resume),
    "power-loss": Death(Machine.power_off, Machine.power_on),
    "reboot": Death(reboot, lambda _: None),
}


def choose_victim(instance: Instance, role: str) -> Machine:
    """The leader of the metadata store gets the master role too. A follower has as few roles as possible."""
    leader = instance.find_leader()
    gateways = instance.find_gateways()
    if role == "leader":
        name = leader
        if instance.find_master() != leader:
            instance.admin(f"ns master {leader}")
    elif role == "gateway" and gateways:
        name = gateways.get("mount") or gateways["dotnet"]
    else:
        roles = [leader, leader, instance.find_master(), *gateways.values()]
        name = min((machine.name for machine in instance.machines), key=roles.count)
    return Machine(name)


def describe_roles(instance: Instance, victim: str) -> str:
    roles = {"leader": instance.find_leader(), "master": instance.find_master()}
    roles |= {f"gateway of the {client} client": host for client, host in instance.find_gateways().items()}
    return ", ".join(role for role, host in roles.items() if host == victim) or "follower"


class Row:
    def __init__(
        self, instance: Instance, victim: Machine, death: str, workloads: list[Workload], bound: float
    ) -> None:
        self.death = death
        self.workloads = workloads
        self.hanging: list[Workload] = []
        self.died_at = 0.0
        self.ended_at = 0.0
        self._instance = instance
        self._victim = victim
        self._bound = bound

    def run(self, say: Callable[[str], None]) -> None:
        for workload in self.workloads:
            workload.start()
        if late := self._wait_for_steps(1, time.monotonic() + self._bound):
            raise Failure(f"before the death, {', '.join(workload.label for workload in late)} made no progress")

        roles = describe_roles(self._instance, self._victim.name)
        requests = self._stop_with_requests_in_flight()
        DEATHS[self.death].begin(self._victim)
        say(f"{self.death} of {self._victim.name} ({roles}), with {requests} unread requests at its data port")
        # The first step is the one that the death has met. The second must not wait for the victim either.
        self.hanging = self._wait_for_steps(2, self.died_at + self._bound)
        time.sleep(max(0, self.died_at + MIN_DEATH_SECONDS - time.monotonic()))

        self.ended_at = time.monotonic()
        DEATHS[self.death].end(self._victim)
        self._victim.start_node()
        say(f"{self._victim.name} comes back")
        self._instance.wait_until_whole()
        self._wait_for_steps(1, time.monotonic() + self._bound / 3)
        self._stop_workloads()

    def _stop_with_requests_in_flight(self) -> int:
        """Stops the node in a burst of requests. Returns how many more its kernel has accepted since."""
        for _ in range(10):
            time.sleep(random.uniform(2, 3))
            for workload in self.workloads:
                workload.wake()
            time.sleep(random.uniform(0, 0.05))
            self.died_at = time.monotonic()
            self._victim.signal_node(signal.SIGSTOP)

            time.sleep(ACKNOWLEDGMENT_SECONDS)
            while time.monotonic() < self.died_at + 1:
                if self._victim.count_unread_requests():
                    time.sleep(ACKNOWLEDGMENT_SECONDS)
                    return self._victim.count_unread_requests()
                time.sleep(0.1)
            resume(self._victim)
        raise Failure(f"no request has reached the data port of {self._victim.name}")

    def _wait_for_steps(self, count: int, deadline: float) -> list[Workload]:
        """Returns the workloads that have neither done so many more steps by the deadline, nor failed."""
        goals = {workload: workload.steps + count for workload in self.workloads}
        while True:
            late = [workload for workload, goal in goals.items() if workload.steps < goal and workload.is_running]
            if not late or time.monotonic() > deadline:
                return late
            for workload in late:
                workload.wake_if_idle()
            time.sleep(0.5)

    def _stop_workloads(self) -> None:
        for workload in self.workloads:
            workload.stop()
        try:
            wait_until(lambda: not any(one.is_running for one in self.workloads), "all stop", self._bound * 2 / 3, 0.1)
        except Failure:
            self.hanging += [one for one in self.workloads if one.is_running and one not in self.hanging]
