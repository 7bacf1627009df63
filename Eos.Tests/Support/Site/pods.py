"""pods.py MANIFESTS: runs the StatefulSets from `helm template` on the machines of site.sh, as Kubernetes would.

The Service is a TCP proxy on localhost:8443. The file `ready` appears when all pods are ready. The file `roll` starts a
rolling update, in which each pod gets a new address, and `rolled` appears when it is over.

With the file `lose` instead, the first pod is deleted with its volume, and `replaced` appears when it is ready again.
After that, `lose-two` kills the first two pods and starts them with empty volumes, and `lost-two` appears.
Finally, `restore` kills all pods, runs that file in the third, and starts them with the file `settings` added.
"""

import base64
import contextlib
import itertools
import os
import socket
import subprocess
import sys
import threading
import time
import urllib.request
from pathlib import Path

import yaml

objects = list(yaml.safe_load_all(Path(sys.argv[1]).read_text()))
secrets = {one["metadata"]["name"]: one["data"] for one in objects if one["kind"] == "Secret"}
sets = sorted((one for one in objects if one["kind"] == "StatefulSet"), key=lambda one: one["metadata"]["name"])
# Without a uid in the manifests, the pods get one that has no name, as on OpenShift.
user = str(sets[0]["spec"]["template"]["spec"]["securityContext"].get("runAsUser", 1000650000))
machines = iter(["host1", "host2", "host3", "box"])
addresses = (f"10.9.0.{number}" for number in itertools.count(101))


class Pod:
    def __init__(self, stateful, number):
        self.name, self.machine = f"{stateful['metadata']['name']}-{number}", next(machines)
        self.spec = stateful["spec"]["template"]["spec"]
        (self.container,) = self.spec["containers"]
        self.address, self.process, self.is_ready, self.is_ending = "", None, False, False
        self.as_root("install -d -o eos /run/eos")  # As in the image.
        for mount in self.container["volumeMounts"]:
            volume = next((one for one in self.spec["volumes"] if one["name"] == mount["name"]), {})
            self.as_root(f"install -d -m 2775 -g {user} {mount['mountPath']}")
            for key, data in secrets[volume["secret"]["secretName"]].items() if "secret" in volume else ():
                self.as_root(f"cat >{mount['mountPath']}/{key}", base64.b64decode(data))

    def as_root(self, line, data=b""):
        subprocess.run(["on", self.machine, "sh", "-ec", line], input=data, check=True)

    def spawn(self, command):
        fields = {"metadata.name": self.name, "spec.nodeName": self.machine}
        variables = {
            one["name"]: one["value"] if "value" in one else fields[one["valueFrom"]["fieldRef"]["fieldPath"]]
            for one in self.container["env"]
        }
        command = [word.replace("/usr/lib/eos/", "/mnt/repository/deploy/") for word in command]
        identity = ["setpriv", "--reuid", user, "--regid", user, "--clear-groups"]
        with open(f"{self.machine}/log", "ab") as log:
            return subprocess.Popen(
                ["on", self.machine, *identity, *command], env=os.environ | variables, stdout=log, stderr=log
            )

    def start(self):
        self.address, self.is_ending = next(addresses), False
        self.as_root(f"ip addr add {self.address}/24 dev eth0")
        self.process = self.spawn(self.container["command"] + self.container["args"])
        publish_names()
        threading.Thread(target=self.probe, args=(self.process,), daemon=True).start()

    def probe(self, process):
        startup, readiness = self.container["startupProbe"], self.container["readinessProbe"]
        while self.spawn(startup["exec"]["command"]).wait(startup["timeoutSeconds"]) != 0:
            if process.poll() is not None:
                return
            time.sleep(1)  # Like the readiness probe below, this runs more often than the chart asks, to save time.
        url = f"http://{self.address}:{readiness['httpGet']['port']}{readiness['httpGet']['path']}"
        failures = 0
        while process.poll() is None:
            try:
                urllib.request.urlopen(url, timeout=readiness["timeoutSeconds"]).close()
                failures, self.is_ready = 0, True
            except OSError:
                failures += 1
                self.is_ready &= failures < readiness["failureThreshold"]
            time.sleep(1)

    def stop(self):
        self.is_ending = True
        end = time.monotonic() + self.spec["terminationGracePeriodSeconds"]
        hook = self.spawn(self.container["lifecycle"]["preStop"]["exec"]["command"])
        assert hook.wait(end - time.monotonic()) == 0, f"{self.name} was not drained"
        self.process.terminate()
        assert self.process.wait(end - time.monotonic()) == 0, f"{self.name} did not stop cleanly"
        self.is_ready = False
        self.as_root("ip addr flush dev eth0")

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.is_ready = False
        self.as_root("ip addr flush dev eth0")

    def lose_volume(self):
        self.kill()
        self.as_root("rm -rf /var/lib/eos/node /var/lib/eos/disk")
        Path(f"{self.machine}/log").write_text("")


def publish_names():
    domain = f"{sets[0]['spec']['serviceName']}.default.svc"
    lines = ["127.0.0.1 localhost", *(f"{pod.address} {pod.name}.{domain}" for pod in pods if pod.address)]
    for pod in pods:
        with open(f"{pod.machine}/hosts", "r+") as hosts:  # In place, so that no lookup finds the file empty.
            hosts.write("\n".join(lines).ljust(1000) + "\n")


def forward(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 16):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_WR)


def serve():
    listener = socket.create_server(("127.0.0.1", 8443))
    for turn in itertools.count():
        client, _ = listener.accept()
        ready = [pod for pod in pods[:3] if pod.is_ready and not pod.is_ending]
        if not ready:
            client.close()
            continue
        node = socket.create_connection((ready[turn % len(ready)].address, 8443))
        for ends in (client, node), (node, client):
            threading.Thread(target=forward, args=ends, daemon=True).start()


def wait_until(condition):
    while not condition():
        assert all(pod.process.poll() is None for pod in pods), "a node has exited"
        time.sleep(0.2)


pods = [Pod(stateful, number) for stateful in sets for number in range(stateful["spec"]["replicas"])]
for pod in pods:
    pod.as_root("ip addr flush dev eth0")
    pod.start()
threading.Thread(target=serve, daemon=True).start()
wait_until(lambda: all(pod.is_ready for pod in pods))
Path("ready").touch()
wait_until(lambda: Path("roll").exists() or Path("lose").exists())
if Path("roll").exists():
    for pod in reversed(pods):
        pod.stop()
        pod.start()
        wait_until(lambda: all(pod.is_ready for pod in pods))
    Path("rolled").touch()
else:
    pods[0].stop()
    pods[0].lose_volume()
    pods[0].start()
    wait_until(lambda: pods[0].is_ready)
    Path("replaced").touch()
    wait_until(Path("lose-two").exists)
    for pod in pods[:2]:
        pod.lose_volume()
    for pod in pods[:2]:
        pod.start()
    Path("lost-two").touch()
    wait_until(Path("restore").exists)
    for pod in pods[:2]:
        pod.lose_volume()
    for pod in pods[2:]:
        pod.kill()
    assert pods[2].spawn(["sh", "restore"]).wait() == 0, "the restore has failed"
    for pod in pods:
        pod.as_root("cat settings >>/etc/eos/settings/eos.conf")
        pod.start()
    wait_until(lambda: all(pod.is_ready for pod in pods))
    Path("restored").touch()
wait_until(lambda: False)
