"""
Real programs save a shared document on a mount, and a WebDAV client a private one. Nobody's access changes.

    saves.py (sed | rsync | vim | soffice | webdav | chmod)...
"""
import io
import json
import os
import re
import subprocess
import sys
import tempfile
import zipfile

from interfaces import OWNER, STRANGER, Http, Node, Refused, admin, request, run
from model import attempt, require
from shares import HOME, eos

MODES = re.compile(r"^\S+", re.MULTILINE)
# Opens, edits and saves the document, as a user of the editor does.
MACRO = """<script:module xmlns:script="http://openoffice.org/2000/script"
script:name="Module1" script:language="StarBasic">
Sub Main
  doc = StarDesktop.loadComponentFromURL(ConvertToURL(Environ("DOC")), "_blank", 0, Array())
  doc.Text.String = "second"
  doc.store()
  doc.close(True)
  StarDesktop.terminate()
End Sub
</script:module>"""
SAVES = {
    "sed": 'sed -i s/first/second/ "$1"',
    "rsync": 'rsync -a ~/doc.txt "$1"',
    "vim": "vim -Nes -u NONE -c 'set writebackup backupcopy=no backupskip=' -c s/first/second/ -c wq \"$1\"",
    "soffice": f"""
        profile=-env:UserInstallation=file://$HOME/office &&
        soffice "$profile" --headless --terminate_after_init &&
        echo '{MACRO}' > office/user/basic/Standard/Module1.xba &&
        DOC="$1" timeout 100 soffice "$profile" --headless macro:///Standard.Module1.Main
        """.strip(),
}


def as_owner(node: Node, script: str, path: str = "") -> None:
    user = "setpriv", "--reuid", OWNER, "--regid", OWNER, "--clear-groups"
    shell = "env", "-i", "PATH=/usr/bin:/bin", f"HOME={node.folder}/local", "sh", "-c", f"cd && {script}", "sh"
    run(*user, *shell, node.mounts[0] + path.removeprefix("/eos"))


def check_program(node: Node, name: str) -> None:
    dav, path = Http(node, "dav"), f"{HOME}/{name}/doc.txt"
    eos("mkdir", f"{HOME}/{name}")
    dav.write(OWNER, path, b"first\n")
    eos("share", "add", path, "--with", "stranger")
    before = os.stat(node.mounts[0] + path.removeprefix("/eos")).st_ino
    as_owner(node, SAVES[name], path)
    require(os.stat(node.mounts[0] + path.removeprefix("/eos")).st_ino != before, f"{name} has made no new file")
    require(b"second" in dav.read(STRANGER, path), f"{name} has not saved the document")


def list_archive(node: Node, path: str) -> list[str]:
    code = re.findall(r"#login=([^&\s]+)", run("eos", "-r", STRANGER, STRANGER, "console").decode())[0]
    body, headers = json.dumps({"code": code}), {"Content-Type": "application/json"}
    login = request(node.at["http"], "POST", "/console/api/session/login", body, headers)
    headers = {"Cookie": login.headers["Set-Cookie"].split(";")[0]}
    answer = request(node.at["http"], "GET", f"/console/api/files/archive?path={path}", None, headers)
    return zipfile.ZipFile(io.BytesIO(answer.body)).namelist()


def check_folder(node: Node) -> None:
    dav, top = Http(node, "dav"), f"{HOME}/folder"
    for name in "open", "closed":
        eos("mkdir", "-p", f"{top}/{name}")
    for name in "open/f", "closed/f", "private", "new":
        dav.write(OWNER, f"{top}/{name}", b"text")
    admin(f"chmod 600 {top}/private", f"chmod 700 {top}/closed")
    eos("share", "add", top, "--with", "stranger")

    dav.rename(OWNER, f"{top}/new", f"{top}/private")
    eos("chmod", "-r", "--files", "u+w", top)
    eos("sync", top, f"{node.folder}/copy")
    eos("sync", f"{node.folder}/copy", top)

    require(isinstance(attempt(dav.read, STRANGER, f"{top}/private"), Refused), "a save has opened a private file")
    names = list_archive(node, top)
    require(names == ["open/", "open/f"], f"the archive has {names}")


def check_chmod(node: Node, top: str) -> None:
    dav = Http(node, "dav")
    eos("mkdir", "-p", f"{top}/open/deep", f"{top}/closed")
    for name in "open/deep/f", "closed/f":
        dav.write(OWNER, f"{top}/{name}", b"text")
    eos("chmod", "700", f"{top}/closed")
    eos("share", "add", top, "--with", "stranger")
    commands = [f"ls -l {top}/{name}" for name in ("", "open", "open/deep", "closed")]
    before = admin(*commands)

    as_owner(node, 'ls -R "$1" && chmod -R u+w "$1" && chmod -R u-w "$1" && chmod -R u+w "$1"', top)

    after = admin(*commands)
    require(MODES.findall(before) == MODES.findall(after), f"chmod has changed\n{before}\nto\n{after}")
    require(dav.read(STRANGER, f"{top}/open/deep/f") == b"text", "chmod has closed a folder")
    require(isinstance(attempt(dav.read, STRANGER, f"{top}/closed/f"), Refused), "chmod has opened a folder")


def main() -> None:
    folder = tempfile.mkdtemp(prefix="eos-saves-", dir="/tmp")
    os.chmod(folder, 0o755)
    os.umask(0o022)
    os.mkdir(f"{folder}/local")
    os.chown(f"{folder}/local", OWNER, OWNER)
    node = Node(folder)
    try:
        node.start(mounts=("a",))
        admin(f"user add owner --uid {OWNER} --gid {OWNER}", f"user add stranger --uid {STRANGER} --gid {STRANGER}")
        as_owner(node, "echo second > doc.txt")
        for name in sys.argv[1:]:
            if name == "webdav":
                check_folder(node)
            elif name == "chmod":
                admin("team add lab owner")
                for top in HOME, "/eos/dev/teams/lab":
                    check_chmod(node, f"{top}/modes")
            else:
                check_program(node, name)
    finally:
        node.stop()
        subprocess.run(["rm", "-rf", "--one-file-system", folder], check=False)


if __name__ == "__main__":
    main()
