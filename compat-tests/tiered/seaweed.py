"""SeaweedFS in place of MinIO."""
import json
import os

from harness import conda
from harness.broker import Command, free_ports
from tiered.minio import KEY_ID, SECRET, Minio


class Seaweed(Minio):
    name = "seaweedfs"
    ready_seconds = 90  # it first elects a master

    def command(self) -> Command:
        self.data.mkdir(exist_ok=True)
        users = self.folder / "users.json"
        users.write_text(json.dumps({"identities": [{
            "name": "tests", "actions": ["Admin"],
            "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}]}]}))
        names = ["s3.port.grpc", *(f"{part}.port{end}" for part in ("master", "volume", "filer")
                                   for end in ("", ".grpc"))]
        ports = [f"-{name}={port}" for name, port in zip(names, free_ports(len(names)), strict=True)]
        # Each bucket takes several volumes.
        return ["env", "-i", f"HOME={self.folder}", f"PATH={os.defpath}",
                conda.install("seaweedfs", "4.18") / "weed", "-logtostderr", "server", f"-dir={self.data}",
                "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
                "-volume.max=5000", "-master.volumeSizeLimitMB=64", "-volume.preStopSeconds=0", "-s3",
                f"-s3.config={users}", f"-s3.port={self.port}", "-s3.port.iceberg=0", *ports]
