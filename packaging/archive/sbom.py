#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Prints an SPDX 2.3 document of the code that is linked into the archives, and copies its
licences. It reads the linker's maps, since scanners find nothing in a static program.

    VERSION=... SOURCE_DATE_EPOCH=... sbom.py WORK LICENCE_FOLDER
"""
import json
import os
import re
import shutil
import subprocess
import sys
import time
import uuid
from pathlib import Path
from typing import NamedTuple
from urllib.parse import quote

COMPILERS = Path("/opt/compilers")
PREPARED = Path("/opt/pvm")  # prepare.sh builds the source NAME in PROCESSOR/NAME
LICENCES = {"fuse3": "LGPL-2.1-only",
            "gcc": "GPL-3.0-or-later WITH GCC-exception-3.1", "glibc": "LGPL-2.1-or-later",
            "libbsd": "BSD-2-Clause AND BSD-3-Clause AND ISC", "libedit": "BSD-3-Clause",
            "libmicrohttpd": "LGPL-2.1-or-later", "libuv1": "MIT",
            "ncurses": "X11-distribute-modifications-variant", "openssl": "Apache-2.0",
            "xxhash": "BSD-2-Clause"}
# No map shows a library that is compiled in from its header, so a file of its package stands in.
COMPILED_IN = {Path("/usr/lib/x86_64-linux-gnu/pkgconfig/libxxhash.pc")}


class Part(NamedTuple):
    name: str
    version: str
    source: str  # a package URL without the version
    copyright: Path


def output_of(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True).strip()


def linked_archives(work: Path) -> set[Path]:
    """The static libraries of others from which the linker took a member."""
    names = {name for path in work.glob("*/*/src/**/*.linked")
             for name in re.findall(r"^(/\S+\.a)\(", path.read_text(), re.MULTILINE)}
    return {Path(name).resolve() for name in names if not Path(name).is_relative_to(work)}


def conda_part(archive: Path) -> Part:
    records = (json.loads(path.read_text()) for path in sorted(COMPILERS.glob("conda-meta/*.json")))
    record = next(r for r in records if str(archive.relative_to(COMPILERS)) in r["files"])
    name, same = ("glibc", "libc6") if "sysroot" in record["name"] else ("gcc", "libgcc-s1")
    return Part(name, record["version"], f"conda/{record['name']}",
                Path("/usr/share/doc", same, "copyright"))


def part_of(archive: Path) -> Part:
    if archive.is_relative_to(COMPILERS):
        return conda_part(archive)
    if archive.is_relative_to(PREPARED):
        name = archive.relative_to(PREPARED).parts[1]
        debian = PREPARED / name / "debian"
        version = output_of("dpkg-parsechangelog", "-SVersion", "-l", debian / "changelog")
        return Part(name, version, f"deb/debian/{name}", debian / "copyright")
    owner = output_of("dpkg-query", "-S", archive).partition(": ")[0]
    package, source, version = output_of(
        "dpkg-query", "-Wf", "${Package} ${source:Package} ${source:Version}", owner).split()
    return Part(re.sub("^gcc-.*", "gcc", source), version, f"deb/debian/{source}",
                Path("/usr/share/doc", package, "copyright"))


def package(name: str, version: str, source: str, licence: str) -> dict[str, object]:
    qualifier = {"deb": "?arch=source", "conda": "?channel=conda-forge", "generic": ""}
    url = f"pkg:{source}@{quote(version)}{qualifier[source.partition('/')[0]]}"
    return {"SPDXID": re.sub("[^A-Za-z0-9.]", "-", f"SPDXRef-{source}-{version}"), "name": name,
            "versionInfo": version, "licenseDeclared": licence, "filesAnalyzed": False,
            "downloadLocation": "NOASSERTION",
            "externalRefs": [{"referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl",
                              "referenceLocator": url}]}


def document(parts: list[Part], version: str, epoch_s: int) -> dict[str, object]:
    pvm = package("pvm", version, "generic/pvm", "BSD-3-Clause")
    others = [package(p.name, p.version, p.source, LICENCES[p.name]) for p in parts]
    links = [("SPDXRef-DOCUMENT", "DESCRIBES", pvm["SPDXID"]),
             *((pvm["SPDXID"], "STATIC_LINK", other["SPDXID"]) for other in others)]
    return {"spdxVersion": "SPDX-2.3", "dataLicense": "CC0-1.0", "SPDXID": "SPDXRef-DOCUMENT",
            "name": f"pvm-{version}",
            "documentNamespace": uuid.uuid5(uuid.NAMESPACE_URL, f"{epoch_s} {links}").urn,
            "creationInfo": {"created": time.strftime("%FT%TZ", time.gmtime(epoch_s)),
                             "creators": [f"Tool: pvm-sbom-{version}"]},
            "packages": [pvm, *others],
            "relationships": [{"spdxElementId": start, "relationshipType": kind,
                               "relatedSpdxElement": end} for start, kind, end in links]}


def main(work: Path, licences: Path) -> None:
    parts = sorted({part_of(archive) for archive in linked_archives(work) | COMPILED_IN})
    if changed := {part.name for part in parts} ^ set(LICENCES):
        sys.exit(f"sbom.py: LICENCES and the linker's maps differ in {changed}; update LICENCES")
    licences.mkdir()
    for part in parts:
        shutil.copyfile(part.copyright, licences / part.name)
    for name in "Apache-2.0", "GPL-3", "LGPL-2.1":  # Debian's texts only refer to these
        shutil.copyfile(Path("/usr/share/common-licenses", name), licences / name)
    print(json.dumps(document(parts, os.environ["VERSION"], int(os.environ["SOURCE_DATE_EPOCH"])),
                     indent=2))


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
