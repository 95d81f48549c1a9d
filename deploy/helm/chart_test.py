"""Tests of the Helm chart. check.sh runs them, with the path of Helm in HELM."""

import os
import re
import subprocess
import unittest
from pathlib import Path

import kubernetes_validate
import yaml

CHART = Path(__file__).parent / "holdall"
ROOT = CHART.parents[2]

# The oldest version that Chart.yaml accepts, and the newest one with a published schema.
KUBERNETES = ["1.27", kubernetes_validate.latest_version()]

SCALE_OUT = ["scaleOut.enabled=true", "existingSecret=secrets"]
ONLY_S3 = 'config=[listen]\naddress = ":9100" # S3\nadmin_address = "127.0.0.1:9001"\n\n[console]\naddress = "off"'
WEBDAV = 'config=[webdav]\naddress = ":9103"'
SITE = 'config=[listen]\npublic_url = "https://files.example.com:8443/"'
MODES = {
    "a site": [f'{SITE}\ntrusted_proxies = ["10.0.0.0/8"]', "ingress.enabled=true", "ingress.tlsSecret=tls"],
    "WebDAV": [WEBDAV, "service.webdav=true"],
    "one server": [],
    "three volumes": ["storage.volumes=3", "storage.className=local"],
    "many servers": SCALE_OUT,
    "only S3": [ONLY_S3],
    "everything": [
        "tls.secret=tls", "ingress.enabled=true", "ingress.className=nginx", "ingress.tlsSecret=tls", "ingress.annotations.a=b",
        "service.type=LoadBalancer", "service.annotations.a=b", "monitoring.enabled=true", "monitoring.labels.a=b",
        "imagePullSecrets[0].name=registry", "nodeSelector.disk=fast", "tolerations[0].operator=Exists",
        "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].topologyKey=zone",
        "extraVolumes[0].name=setup", "extraVolumes[0].secret.secretName=setup",
        "extraVolumeMounts[0].name=setup", "extraVolumeMounts[0].mountPath=/etc/setup",
    ],
}


def helm(*values):
    options = [f"--set-literal={value}" if value.startswith("config=") else f"--set={value}" for value in values]
    command = [os.environ["HELM"], "template", "holdall", CHART, *options]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def render(*values):
    """Returns the objects of a release by kind and name."""
    result = helm(*values)
    assert result.returncode == 0, result.stderr
    return {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(result.stdout) if item}


class Chart(unittest.TestCase):
    def test_every_mode_has_the_schema_of_kubernetes(self):
        for mode, values in MODES.items():
            objects = render(*values)
            published = [item for item in objects.values() if "monitoring.coreos.com" not in item["apiVersion"]]
            self.assertGreater(len(published), 4)
            for version in KUBERNETES:
                for item in published:
                    with self.subTest(mode=mode, version=version, kind=item["kind"]):
                        kubernetes_validate.validate(item, version, strict=True)

    def test_pods_can_have_a_service_account(self):
        for values, name in [((), None), (("serviceAccountName=archive",), "archive")]:
            pod = render(*values)["StatefulSet", "holdall"]["spec"]["template"]["spec"]
            self.assertEqual(pod.get("serviceAccountName"), name)

    def test_one_server_has_volumes_and_many_servers_have_none(self):
        one = render("storage.volumes=2")["StatefulSet", "holdall"]["spec"]
        self.assertEqual([claim["metadata"]["name"] for claim in one["volumeClaimTemplates"]], ["volume-1", "volume-2"])
        self.assertIn("/volumes/{1...2}", one["template"]["spec"]["containers"][0]["args"])
        objects = render(*SCALE_OUT)
        many = objects["Deployment", "holdall"]["spec"]
        self.assertEqual([volume["name"] for volume in many["template"]["spec"]["volumes"]], ["config"])
        self.assertNotIn("replicas", many, "an upgrade would undo the work of the autoscaler")
        self.assertIn(("HorizontalPodAutoscaler", "holdall"), objects)
        self.assertIn(("PodDisruptionBudget", "holdall"), objects)

    def test_only_s3_and_the_console_are_public(self):
        objects = render("service.type=LoadBalancer", "ingress.enabled=true", "ingress.consoleHosts[0]=files.example.com")
        self.assertEqual([port["name"] for port in objects["Service", "holdall"]["spec"]["ports"]], ["s3", "console"])
        hosts = {rule["host"]: rule["http"]["paths"][0]["backend"] for rule in objects["Ingress", "holdall"]["spec"]["rules"]}
        self.assertEqual(hosts["files.example.com"]["service"]["port"], {"name": "console"})
        self.assertEqual(objects["Service", "holdall-admin"]["spec"]["clusterIP"], "None")
        rules = objects["NetworkPolicy", "holdall"]["spec"]["ingress"]
        ports = [([port["port"] for port in rule["ports"]], "from" in rule) for rule in rules]
        self.assertEqual(ports, [(["s3", "console"], False), (["admin"], True)])

    def test_a_second_pod_with_volumes_gets_no_requests(self):
        for values, pod in [([], "holdall-0"), (SCALE_OUT, None)]:
            for service in ["holdall", "holdall-admin"]:
                self.assertEqual(render(*values)["Service", service]["spec"]["selector"].get("statefulset.kubernetes.io/pod-name"), pod)

    def test_only_the_container_that_records_has_a_token(self):
        # `--reuse-values` from an earlier chart has no `record`.
        for values in [[], ["record=null"]]:
            objects = render("serviceAccountName=archive", *values)
            pod = objects["StatefulSet", "holdall"]["spec"]["template"]["spec"]
            tokens = {item["name"]: "record-account" in str(item) for item in pod["initContainers"] + pod["containers"]}
            self.assertEqual(tokens, {"check": False, "holdall": False, "record": True})
            self.assertEqual(objects["RoleBinding", "holdall-deployment"]["subjects"][0]["name"], "archive")
            self.assertTrue(all(rule["resourceNames"] for rule in objects["Role", "holdall-deployment"]["rules"]))
        for values in [["record.enabled=false"], SCALE_OUT]:
            objects = render(*values)
            self.assertNotIn(("Role", "holdall-deployment"), objects)
            self.assertNotIn("serviceAccountToken", str(objects))

    def test_the_record_keeps_the_class_of_service(self):
        small = {"cpu": "20m", "memory": "32Mi"}
        for value, expected in [
            ("resources.limits.cpu=500m", {"requests": small, "limits": small}),
            ("resources=null", {}),
            ("record.resources.limits.memory=64Mi", {"limits": {"memory": "64Mi"}}),
        ]:
            self.assertEqual(render(value)["StatefulSet", "holdall"]["spec"]["template"]["spec"]["containers"][1]["resources"], expected)

    def test_the_ingress_has_the_public_url(self):
        for more in [[], ["ingress.consoleHosts[0]=files.example.com"], ["ingress.hosts={s3.example.com,files.example.com}"]]:
            ingress = render(*MODES["a site"], *more)["Ingress", "holdall"]["spec"]
            ports = [(rule["host"], rule["http"]["paths"][0]["backend"]["service"]["port"]["name"]) for rule in ingress["rules"]]
            self.assertEqual(ports, [("s3.example.com", "s3"), ("files.example.com", "s3")])
            self.assertEqual(ingress["tls"][0]["hosts"], ["s3.example.com", "files.example.com"])

    def test_webdav_is_published_on_request(self):
        for values, expected in [([WEBDAV], ["s3", "console"]), (MODES["WebDAV"], ["s3", "console", "webdav"])]:
            objects = render(*values)
            container = objects["StatefulSet", "holdall"]["spec"]["template"]["spec"]["containers"][0]
            self.assertIn({"name": "webdav", "containerPort": 9103}, container["ports"])
            self.assertEqual([port["targetPort"] for port in objects["Service", "holdall"]["spec"]["ports"]], expected)
            self.assertEqual([port["port"] for port in objects["NetworkPolicy", "holdall"]["spec"]["ingress"][0]["ports"]], expected)
        self.assertIn("needs the listener", helm("service.webdav=true").stderr)

    def test_ports_and_probes_follow_the_settings(self):
        objects = render(ONLY_S3, "tls.secret=tls")
        container = objects["StatefulSet", "holdall"]["spec"]["template"]["spec"]["containers"][0]
        self.assertEqual(container["ports"], [{"name": "s3", "containerPort": 9100}])
        self.assertEqual(container["readinessProbe"]["httpGet"], {"path": "/minio/health/ready", "port": "s3", "scheme": "HTTPS"})
        self.assertEqual(objects["NetworkPolicy", "holdall"]["spec"]["ingress"], [{"ports": [{"port": "s3"}]}])
        for value in [ONLY_S3, "config=console.address = 'off'", 'config=console = { address = "off" }', "service.console=false"]:
            self.assertEqual([port["name"] for port in render(value)["Service", "holdall"]["spec"]["ports"]], ["s3"], value)

    def test_variables_of_the_chart_do_not_override_the_settings(self):
        for config, scheme in [("", None), ("[tls]\nadmin = true", "HTTPS")]:
            pod = render("tls.secret=tls", f"config={config}")["StatefulSet", "holdall"]["spec"]["template"]["spec"]
            container = pod["containers"][0]
            self.assertEqual("HOLDALL_TLS_ADMIN" in [variable["name"] for variable in container["env"]], not config)
            probe = container["livenessProbe"]["httpGet"]
            self.assertEqual((probe["path"], probe["port"], probe.get("scheme")), ("/health/live", "admin", scheme))
        self.assertIn("data", render()["Secret", "holdall"])
        self.assertNotIn("data", render('config=[credentials]\naccess_key = "admin"')["Secret", "holdall"])

    def test_settings_that_the_chart_cannot_obey_are_refused(self):
        for values, message in [
            (['config=[storage]\nvolumes = ["/data"]'], "remove storage.volumes"),
            (['config=[listen]\naddress = "127.0.0.1:9000"'], "loopback"),
            (['config=[console]\naddress = ":9001"'], "same port"),
            ([SITE, "ingress.enabled=true"], "needs listen.trusted_proxies"),
            ([f'{SITE}\nadmin_address = "127.0.0.1:9001"'], "the probes need"),
            ([ONLY_S3, "monitoring.enabled=true"], "admin listener"),
            ([ONLY_S3, "ingress.enabled=true", "ingress.consoleHosts[0]=files.example.com"], "needs the console"),
        ]:
            self.assertIn(message, helm(*values).stderr)

    def test_mistakes_are_refused(self):
        for value, message in {"scaleOut.enabled=true": "existingSecret", "storage.sizes=1": "sizes", "storage.volumes=0": "volumes"}.items():
            result = helm(value)
            self.assertNotEqual(result.returncode, 0, value)
            self.assertIn(message, result.stderr)

    def test_settings_restart_the_server(self):
        def annotations(*values):
            return render(*values)["StatefulSet", "holdall"]["spec"]["template"]["metadata"]["annotations"]

        self.assertEqual(annotations(), annotations())
        self.assertNotEqual(annotations(), annotations("config=[log]"))

    def test_the_alerts_are_those_of_the_repository(self):
        rule = render("monitoring.enabled=true")["PrometheusRule", "holdall"]
        self.assertEqual(rule["spec"], yaml.safe_load((ROOT / "deploy/monitoring/alerts.yml").read_text()))

    def test_variables_and_version_are_those_of_the_server(self):
        settings = (ROOT / "docs/reference/settings.md").read_text()
        files = [path for path in CHART.rglob("*") if path.is_file()]
        names = {name for path in files for name in re.findall(r"HOLDALL_[A-Z_]+", path.read_text())}
        self.assertIn("HOLDALL_ACCESS_KEY", names)
        self.assertEqual([name for name in names if f"`{name}`" not in settings], [])
        version = re.search(r'^version = "(.*)"', (ROOT / "Cargo.toml").read_text(), re.MULTILINE)[1]
        chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
        self.assertEqual((chart["version"], chart["appVersion"]), (version, version))


if __name__ == "__main__":
    unittest.main()
