"""Runs the pods of a Kubernetes manifest with Docker, with this project's image in each container.

Imitates variables, volumes, init containers, users, capabilities, names in the network and probes. There is
no scheduler: all pods start together, and their names resolve as soon as they run.
"""
import base64
import json
import re
import subprocess
from pathlib import Path
from typing import Any

from drop_in.docker import Engine, docker, succeeds

Object = dict[str, Any]
NAMESPACE = "default"
DOMAIN = f".{NAMESPACE}.svc.cluster.local"
TO_JSON = "import json, sys, yaml; json.dump(list(filter(None, yaml.safe_load_all(sys.stdin))), sys.stdout)"


class Manifest:
    def __init__(self, path: Path) -> None:
        text = subprocess.run(["/usr/bin/python3", "-c", TO_JSON], input=path.read_bytes(), check=True,
                              stdout=subprocess.PIPE).stdout
        self.objects: list[Object] = json.loads(text)

    def of_kind(self, kind: str) -> list[Object]:
        return [one for one in self.objects if one["kind"] == kind]

    def files(self, kind: str, name: str) -> dict[str, bytes]:
        """Of a ConfigMap or Secret; none if it does not exist."""
        decode = base64.b64decode if kind == "Secret" else str.encode
        return {key: decode(value) for one in self.of_kind(kind) if one["metadata"]["name"] == name
                for key, value in one["data"].items()}

    def volume_files(self, volume: Object) -> dict[str, bytes]:
        if "projected" in volume:
            return {path: content for source in volume["projected"]["sources"]
                    for path, content in self.volume_files(source).items()}
        source = volume.get("configMap") or volume.get("secret") or {}
        files = self.files("ConfigMap" if "configMap" in volume else "Secret",
                           source.get("name") or source.get("secretName", ""))
        return {item["path"]: files[item["key"]] for item in source["items"]} if "items" in source else files


class Pod:
    """Of a StatefulSet or a Job. Its volumes are folders in `folder`, and outlast its containers."""

    def __init__(self, engine: Engine, manifest: Manifest, owner: Object, index: int, folder: Path) -> None:
        self.engine, self.manifest, self.owner = engine, manifest, owner
        self.spec = owner["spec"]["template"]["spec"]
        self.name = f"{owner['metadata']['name']}-{index}"
        self.folder = folder / self.name
        self.container = ""
        claims = [{"name": one["metadata"]["name"]} for one in owner["spec"].get("volumeClaimTemplates", [])]
        for volume in self.spec.get("volumes", []) + claims:
            (path := self.folder / volume["name"]).mkdir(parents=True)
            path.chmod(0o777)
            for name, content in manifest.volume_files(volume).items():
                (path / name).write_bytes(content)

    def variables(self, container: Object) -> dict[str, str]:
        found = {"KUBERNETES_SERVICE_HOST": "127.0.0.1"}
        for one in container.get("env", []):
            source = one.get("valueFrom", {})
            if field := source.get("fieldRef"):
                value = {"metadata.name": self.name, "metadata.namespace": NAMESPACE}[field["fieldPath"]]
            elif secret := source.get("secretKeyRef"):
                value = self.manifest.files("Secret", secret["name"])[secret["key"]].decode()
            else:
                value = re.sub(r"\$\((\w+)\)", lambda name: found.get(name[1], name[0]), one.get("value", ""))
            found[one["name"]] = value
        return found

    def host_names(self) -> list[str]:
        if "serviceName" not in self.owner["spec"]:
            return []
        services = [one["metadata"]["name"] for one in self.manifest.of_kind("Service")]
        names = [f"{self.name}.{self.owner['spec']['serviceName']}", *services]
        return [name + ending for name in names for ending in ("", f".{NAMESPACE}.svc", DOMAIN)]

    def run(self, container: Object, aliases: list[str]) -> str:
        rules = {**self.spec.get("securityContext", {}), **container.get("securityContext", {})}
        options = ["--hostname", self.name, "--no-healthcheck",
                   "--domainname", self.owner["spec"].get("serviceName", "none") + DOMAIN,
                   "--user", f"{rules.get('runAsUser', 0)}:{rules.get('runAsGroup', 0)}",
                   *(f"--network-alias={name}" for name in aliases),
                   *(f"--cap-drop={name}" for name in rules.get("capabilities", {}).get("drop", [])),
                   *(["--read-only"] if rules.get("readOnlyRootFilesystem") else [])]
        for mount in container.get("volumeMounts", []):
            source = self.folder / mount["name"] / mount.get("subPath", "")
            if not source.exists():
                source.mkdir()
                source.chmod(0o777)
            options += ["-v", f"{source}:{mount['mountPath']}"]
        command = container.get("command", [])
        options += ["--entrypoint", command[0]] if command else []
        return self.engine.start(*options, variables=self.variables(container),
                                 command=command[1:] + container.get("args", []))

    def start(self) -> None:
        for container in self.spec.get("initContainers", []):
            assert self.engine.exit_code(self.run(container, [])) == 0, container["name"]
        self.container = self.run(self.spec["containers"][0], self.host_names())

    def delete(self) -> None:
        docker("stop", self.container)

    def passes_probes(self) -> bool:
        container = self.spec["containers"][0]
        return all(self.passes(container[kind]) for kind in ("livenessProbe", "readinessProbe"))

    def passes(self, probe: Object) -> bool:
        if "exec" in probe:
            return succeeds("exec", self.container, *probe["exec"]["command"])
        ports = {one["name"]: one["containerPort"] for one in self.spec["containers"][0].get("ports", [])}
        target = probe.get("httpGet") or probe["tcpSocket"]
        host, port = self.engine.address(self.container), str(ports.get(target["port"], target["port"]))
        check = (["curl", "-sf", f"http://{host}:{port}{target['path']}"] if "httpGet" in probe
                 else ["nc", "-z", host, port])
        return succeeds("exec", self.container, *check)
