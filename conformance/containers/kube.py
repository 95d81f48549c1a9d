"""A Kubernetes cluster with RBAC, Pod Security "restricted" and local volumes, but without DNS or an Ingress controller.

The control plane runs in the network namespace of this process. A kubelet changes control groups and settings of the kernel, so the
node is a machine in QEMU. It is emulated, because some virtual machines offer a KVM in which no kernel boots. All of it ends with the
PID namespace of check.sh.
"""

import json
import os
import secrets
import socket

from checks import true
from deployed import PATIENCE
from deployed import WORK
from deployed import shell
from deployed import succeeds
from deployed import wait
from process import Process

# The address at which QEMU shows our loopback interface to the node.
HOST = "10.0.2.2"
SHELL_PORT, KUBELET_PORT = 2222, 10250
NODE_PORTS = range(30000, 30008)
DISKS = 6


def on_node(commands: str) -> str:
    """Runs commands on the node, up to the first error, and returns their output."""
    with socket.create_connection(("127.0.0.1", SHELL_PORT), PATIENCE) as connection:
        connection.sendall(f"{commands}\necho done; exit\n".encode())
        output = connection.makefile().read()
    true(output.endswith("done\n"), f"on the node: {commands}\n{output}")
    return output.removesuffix("done\n").strip()


def launch(command: str) -> None:
    Process(["bash", "-c", f"cd $WORK; exec {command}"], WORK / f"{command.split()[0]}.log", os.environ).start()


def start_node() -> None:
    # The images are unpacked here, where that takes seconds.
    shell(f"""
        root=$WORK/node
        cp -a "$(podman image mount docker.io/library/node)" $root
        podman image unmount docker.io/library/node
        install conformance/containers/node.sh $(command -v kubelet kube-proxy) $root/usr/local/bin/
        sed s/127.0.0.1/{HOST}/ $KUBECONFIG >$root/etc/kubeconfig
        echo 127.0.0.1 localhost >$root/etc/hosts
        : >$root/etc/resolv.conf
        mkdir -p $root/disks/disk-{{1..{DISKS}}}
        printf 'version = 2\\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\\n' >$root/etc/containerd/config.toml
        podman save --multi-image-archive docker.io/library/{{pause,holdall,holdall:released}} |
            unshare --mount --pid --fork --kill-child chroot $root sh -ec '
                mount -t proc proc /proc; mount -t tmpfs tmpfs /run
                containerd &
                ctr --connect-timeout {PATIENCE}s --namespace k8s.io images import -
                kill $!; wait'
        mkfs.ext4 -q -d $root $WORK/node.disk 30G
    """)
    forwarded = ",".join(f"hostfwd=tcp:127.0.0.1:{port}-:{port}" for port in (SHELL_PORT, KUBELET_PORT, *NODE_PORTS))
    launch("qemu-system-x86_64 -accel tcg -cpu Westmere -m 3G -nographic -kernel node/boot/kernel -initrd node/boot/initrd "
           "-append 'root=/dev/vda rootfstype=ext4 rw init=/usr/local/bin/node.sh console=ttyS0 quiet apparmor=0 mitigations=off no_timer_check' "
           f"-drive file=node.disk,format=raw,if=virtio,cache=unsafe -nic user,model=virtio,ipv6=off,{forwarded}")


def start() -> None:
    """Returns when `kubectl` and `helm` can use the cluster."""
    token = secrets.token_hex()
    for name in [name for name in os.environ if name.startswith(("HELM_", "KUBE"))]:
        del os.environ[name]
    os.environ["KUBECONFIG"] = str(WORK / "kubeconfig")
    shell(f"""
        echo {token},admin,admin,system:masters >$WORK/tokens
        openssl genrsa -out $WORK/accounts.key 2048
        kubectl config set-cluster checks --server https://127.0.0.1:6443 --insecure-skip-tls-verify
        kubectl config set-credentials admin --token {token}
        kubectl config set-context checks --cluster checks --user admin
        kubectl config use-context checks
    """)
    launch("etcd --unsafe-no-fsync")
    launch(f"kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir . --bind-address 127.0.0.1 --advertise-address {HOST} "
           "--authorization-mode RBAC --token-auth-file tokens --service-account-issuer checks --service-account-key-file accounts.key "
           "--service-account-signing-key-file accounts.key --service-cluster-ip-range 10.96.0.0/24 "
           f"--service-node-port-range {NODE_PORTS[0]}-{NODE_PORTS[-1]}")
    start_node()
    wait("the API server", lambda: succeeds("kubectl get --raw /readyz; kubectl get namespace default"))
    common = "--kubeconfig kubeconfig --leader-elect=false --secure-port 0"
    launch(f"kube-controller-manager {common} --root-ca-file apiserver.crt --node-monitor-grace-period {PATIENCE}s")
    launch(f"kube-scheduler {common}")
    shell("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted")
    anywhere = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/os", "operator": "Exists"}]}]}}
    shell("kubectl create --filename -", "".join(json.dumps({
        "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"disk-{number}"},
        "spec": {"capacity": {"storage": "100Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": f"/disks/disk-{number}"},
                 "nodeAffinity": anywhere},
    }) for number in range(1, DISKS + 1)))
    shell(f"for state in create condition=Ready; do kubectl wait --timeout {PATIENCE}s --for $state node/localhost; done")


def describe() -> str:
    return shell("set +e; exec 2>&1; tail -n 5 $WORK/qemu*.log; kubectl get pods; kubectl events | tail -20\n"
                 "for name in check holdall record; do kubectl logs holdall-0 --container $name --tail 15; done; true")
