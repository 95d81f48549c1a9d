"""The life of a release of the Helm chart, with a real kubelet. check.sh starts this in new namespaces."""

import base64
import contextlib
import json
from collections.abc import Iterator

import checks
import kube
from checks import equal
from checks import true
from deployed import PATIENCE
from deployed import expect_objects
from deployed import ready
from deployed import run_in_order
from deployed import shell
from deployed import status_of
from deployed import store_objects
from deployed import succeeds
from deployed import wait
from kube import on_node
from mixed_load import MIB
from mixed_load import Load
from process import exit_with

from s3 import Client

CHART = "deploy/helm/holdall"
VALUES = ("--set image.pullPolicy=Never,service.type=NodePort "
          "--set resources.limits.memory=512Mi,resources.requests.memory=512Mi,resources.requests.cpu=100m")
RECORD = "configmap/holdall-deployment"
# In holdall-volume.json. A later program raises it.
RELEASED_FORMAT = 1
LOAD_SECONDS = 45
SITE = """
[listen]
public_url = "http://files.example.com"
[webdav]
address = ":9003"
"""


def get(name: str, path: str) -> str:
    """Returns a field of an object, or nothing."""
    return shell(f"kubectl get {name} --ignore-not-found --output 'jsonpath={{{path}}}'")


def port(name: str) -> int:
    return int(get("service/holdall", f'.spec.ports[?(@.name=="{name}")].nodePort'))


def connect() -> Client:
    secret = {name: base64.b64decode(value).decode() for name, value in json.loads(get("secret/holdall", ".data")).items()}
    return Client(port("s3"), secret["HOLDALL_ACCESS_KEY"], secret["HOLDALL_SECRET_KEY"])


def disk(pod: str = "holdall-0") -> str:
    return "/disks/" + get(f"pvc/volume-1-{pod}", ".spec.volumeName")


def identity(field: str) -> object:
    return json.loads(on_node(f"cat {disk()}/holdall-volume.json"))[field]


def helm(arguments: str, given: str = "") -> None:
    shell(f"helm {arguments}; kubectl rollout status statefulset/holdall --timeout {PATIENCE}s", given)


def expect_record() -> None:
    """Waits for the record of the present release, and compares it with the volume."""
    role = get("role/holdall-deployment", ".metadata.uid")
    wait("the record", lambda: role in get(RECORD, ".metadata.ownerReferences"))
    equal(get(RECORD, ".data.deployment-id"), identity("deployment_id"), "the record")


def expect_refusal(pod: str, reason: str) -> None:
    wait(f"the refusal of {pod}", lambda: reason in get(f"pod/{pod}", ".status.initContainerStatuses"))
    equal(get(f"pod/{pod}", ".status.phase"), "Pending", "the phase of the pod")
    equal(on_node(f"ls -A {disk(pod)}"), "", "the files on the empty volume")


@contextlib.contextmanager
def stopped() -> Iterator[None]:
    shell(f"kubectl scale statefulset holdall --replicas 0; kubectl wait --for delete pod/holdall-0 --timeout {PATIENCE}s")
    yield
    shell("kubectl scale statefulset holdall --replicas 1")


def uninstall() -> None:
    shell(f"helm uninstall holdall; kubectl wait --for delete pod/holdall-0 --timeout {PATIENCE}s")


def released() -> None:
    """The released chart installs the released program."""
    kube.start()
    helm(f"install holdall $WORK/released/{CHART} {VALUES} --set image.tag=released")
    equal(identity("format"), RELEASED_FORMAT, "the format that HOLDALL_OLD_BIN writes")
    store_objects(connect())


def upgrade() -> None:
    """An upgrade with the old values and the old image records the deployment."""
    helm(f"upgrade holdall {CHART} --reuse-values")
    expect_objects(connect())
    expect_record()


def rollback() -> None:
    """A rollback to the released chart keeps data and record."""
    helm("rollback holdall 1")
    equal(get("pod/holdall-0", ".spec.containers[*].name"), "holdall", "the containers")
    expect_objects(connect())
    true(get(RECORD, ".data"), "the record is gone")


def site() -> None:
    """An upgrade to this program publishes the net disk and WebDAV."""
    helm(f"upgrade holdall {CHART} --reuse-values --set image.tag=latest,service.webdav=true,ingress.enabled=true --values -",
         json.dumps({"config": SITE}))
    expect_objects(connect())
    expect_record()
    true(identity("format") != RELEASED_FORMAT, "the volume still has the released format")
    host = {"Host": "files.example.com"}
    status, headers, _ = checks.http("GET", f"http://127.0.0.1:{port('s3')}/", headers=host | {"Accept": "text/html"}, follow=False)
    equal((status, headers.get_content_type()), (200, "text/html"), "the page of the net disk")
    for name in ("s3", "webdav"):
        url = f"http://127.0.0.1:{port(name)}"
        true(json.loads(checks.http("GET", f"{url}/status.php", headers=host, follow=False)[2])["installed"], f"no sync at the port {name}")
        equal(checks.http("PROPFIND", f"{url}/dav/", headers=host, follow=False)[0], 401, f"WebDAV without a password at the port {name}")


def commands() -> None:
    """Commands in the pod need no options."""
    output = shell("kubectl exec statefulset/holdall -- sh -ec 'holdall status; holdall bucket list; holdall doctor || [ $? = 1 ]'")
    true("kept" in output and "The server is running" in output, output)


def load() -> None:
    """Mixed requests succeed under an enforced limit of 512 MiB."""
    root, node_port = connect(), port("s3")
    summary = Load(lambda: Client(node_port, root.access_key, root.secret_key, timeout=PATIENCE)).run(LOAD_SECONDS)
    limit, peak, *lines = shell("kubectl exec holdall-0 -- cat /sys/fs/cgroup/memory.{max,peak,events} /proc/1/status").splitlines()
    values = {words[0]: words[1] for words in map(str.split, lines) if len(words) > 1}
    print(f"{summary}; peak of the control group with its page cache {int(peak) // MIB} MiB, of the server {int(values['VmHWM:']) >> 10} MiB")
    equal((limit, values["oom_kill"]), (str(512 * MIB), "0"), "the limit, and the kills for memory")
    expect_objects(root)
    equal(get("pod/holdall-0", ".status.containerStatuses[*].restartCount"), "0 0", "the restarts")


def scale() -> None:
    """A second pod does not start, and gets no request."""
    shell("kubectl scale statefulset holdall --replicas 2")
    expect_refusal("holdall-1", "a second pod")
    client = connect()
    for _ in range(20):
        equal(status_of(client, "/kept/small"), 200, "GET on a new connection")
        client.connection.close()
    shell(f"kubectl scale statefulset holdall --replicas 1; kubectl wait --for delete pod/holdall-1 --timeout {PATIENCE}s")


def old_program() -> None:
    """After a rollback across the format, the released program refuses the volume, and the steps of the README undo that."""
    shell("helm rollback holdall 1")
    wait("the refusal", lambda: succeeds("kubectl logs holdall-0 --container holdall | grep 'newer than this release'"))
    helm("rollback holdall; kubectl delete pod holdall-0")
    expect_objects(connect())
    expect_record()


def wrong_image() -> None:
    """The steps of the README undo an upgrade to a missing image."""
    shell(f"helm upgrade holdall {CHART} --reuse-values --set image.tag=missing")
    wait("the missing image", lambda: "ErrImageNeverPull" in get("pod/holdall-0", ".status"))
    helm("rollback holdall; kubectl delete pod holdall-0")
    expect_objects(connect())


def unmounted() -> None:
    """An unmounted disk is refused, also by a new installation, until it is back."""
    path = disk()
    uninstall()
    on_node(f"mv {path} /disks/away; mkdir {path}")
    shell(f"helm install holdall {CHART} {VALUES} --set image.tag=latest")
    expect_refusal("holdall-0", "no volume has the deployment")
    with stopped():
        on_node(f"mount --bind /disks/away {path}")
    expect_objects(connect())
    expect_record()


def new_claim() -> None:
    """A new claim becomes a deployment only after the record is deleted."""
    with stopped():
        shell("kubectl delete pvc volume-1-holdall-0")
    expect_refusal("holdall-0", "no volume has the deployment")
    with stopped():
        shell(f"kubectl delete {RECORD}")
    equal(status_of(ready(connect()), "/kept"), 404, "the old bucket")
    expect_record()


def install() -> None:
    """The record goes with release and claims, and a new release creates its deployment."""
    uninstall()
    shell("kubectl delete pvc --all")
    wait("the end of the record", lambda: not get(RECORD, ".data"))
    helm(f"install holdall {CHART} {VALUES} --set image.tag=latest,storage.volumes=3")
    store_objects(connect())
    expect_objects(connect())
    expect_record()


STEPS = [released, upgrade, rollback, site, commands, load, scale, old_program, wrong_image, unmounted, new_claim, install]

if __name__ == "__main__":
    exit_with(lambda: run_in_order("chart", STEPS, kube.describe))
