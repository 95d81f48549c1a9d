#!/bin/bash
# Process 1 of the emulated node.
export PATH=/usr/local/bin:/usr/sbin:/usr/bin
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t tmpfs tmpfs /run
mount --make-rshared /
hostname localhost
ulimit -n 1048576
modprobe --all virtio_net br_netfilter overlay
ip -batch - <<END
link set lo up
link set eth0 up
address add 10.0.2.15/24 dev eth0
route add default via 10.0.2.2
END
iptables --table nat --append POSTROUTING --out-interface eth0 --jump MASQUERADE

mkdir -p /etc/cni/net.d
cat >/etc/cni/net.d/bridge.conf <<END
{"cniVersion": "0.4.0", "name": "bridge", "type": "bridge", "isDefaultGateway": true, "ipam": {"type": "host-local", "subnet": "10.244.0.0/24"}}
END
# Under emulation, crun starts a container in a fraction of the time of runc.
cat >/etc/containerd/config.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause:latest"
disable_apparmor = true
cni.bin_dir = "/usr/lib/cni"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options.BinaryName = "/usr/bin/crun"
END
cat >/etc/kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
resolvConf: ""
runtimeRequestTimeout: 10m
END

export GOGC=400
socat -t 900 TCP-LISTEN:2222,fork 'EXEC:bash -e,stderr' &
containerd &>/var/log/containerd.log &
until [ -S /run/containerd/containerd.sock ]; do sleep 1; done
kubelet --config /etc/kubelet.yaml --kubeconfig /etc/kubeconfig --node-ip 10.0.2.15 --housekeeping-interval 60s &>/var/log/kubelet.log &
kube-proxy --kubeconfig /etc/kubeconfig --conntrack-max-per-core 0 --iptables-sync-period 1h &>/var/log/kube-proxy.log &
wait
