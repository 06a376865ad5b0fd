"""A Kerberos realm for tests: MIT's KDC on a port of 127.0.0.1, with all of its files in one folder."""
import os
import subprocess
from pathlib import Path
from typing import Self

from harness.broker import free_ports
from harness.waiting import wait

REALM = "EXAMPLE.COM"
PATH = f"{os.environ['PATH']}:/usr/sbin:/sbin"


class Kdc:
    """The KDC runs inside the `with` block. `environment` is for the programs that use it."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        folder.mkdir(parents=True)
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        self.krb5_conf = folder / "krb5.conf"
        # Tickets may be used for a second after their end, instead of five minutes.
        self.krb5_conf.write_text(f"""[libdefaults]
  default_realm = {REALM}
  dns_lookup_realm = false
  dns_lookup_kdc = false
  rdns = false
  clockskew = 1
[realms]
  {REALM} = {{
    kdc = {self.address}
  }}
[logging]
  kdc = FILE:{folder}/requests.log
""")
        (folder / "kdc.conf").write_text(f"""[realms]
  {REALM} = {{
    database_name = {folder}/principals
    key_stash_file = {folder}/stash
    acl_file = {folder}/acl
    kdc_listen = {self.address}
    kdc_tcp_listen = {self.address}
  }}
""")
        self.environment = {**os.environ, "PATH": PATH, "KRB5_CONFIG": os.fspath(self.krb5_conf),
                            "KRB5_KDC_PROFILE": os.fspath(folder / "kdc.conf"),
                            "KRB5CCNAME": f"FILE:{folder}/tickets", "KRB5RCACHEDIR": os.fspath(folder)}
        self.run("kdb5_util", "create", "-s", "-r", REALM, "-P", "master")
        self.process: subprocess.Popen[bytes] | None = None

    def run(self, *words: str | Path) -> str:
        """Returns the output of a command of Kerberos."""
        done = subprocess.run(words, env=self.environment, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, check=False)
        if done.returncode:
            raise RuntimeError(f"{words}: {done.stdout}{done.stderr}")
        return done.stdout

    def add(self, principal: str, *options: str) -> Path:
        """Adds a principal with options of kadmin's addprinc, and returns a keytab with its keys."""
        keytab = self.folder / f"{principal.replace('/', '-')}.keytab"
        self.run("kadmin.local", "-r", REALM, "-q", f"addprinc -randkey {' '.join(options)} {principal}")
        self.run("kadmin.local", "-r", REALM, "-q", f"ktadd -k {keytab} {principal}")
        return keytab

    def start(self, clock: str = "") -> Self:
        """With a `clock` such as "-10m", that of the KDC differs from the machine's."""
        environment = self.environment
        if clock:  # the command faketime would start the KDC as a child
            library = next(Path("/usr/lib").glob("*/faketime/libfaketime.so.1"))
            environment = {**environment, "LD_PRELOAD": os.fspath(library), "FAKETIME": clock}
        log = self.folder / "kdc.log"
        with log.open("w") as output:
            self.process = subprocess.Popen(["krb5kdc", "-n"], env=environment, stdin=subprocess.DEVNULL,
                                            stdout=output, stderr=output)
        try:
            wait(f"the KDC starts; see {log}", lambda: "starting" in log.read_text(), 20, 0.02)
        except AssertionError:
            self.stop()
            raise
        return self

    def stop(self) -> None:
        if self.process is not None:
            self.process.terminate()
            self.process.wait()
            self.process = None

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()
