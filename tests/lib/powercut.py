# SPDX-License-Identifier: BSD-3-Clause
"""Builds what a power cut may leave of a folder, from the trace of system/detached/disk_trace.c.

The model is that of docs/dev/disk.md. Of a file that was not synchronised, the size and each sector
are as at some moment since, independently, and a sector that did not exist then has zeros. A folder
has its names as at some moment since it was synchronised. Files and folders do not wait for each
other.
"""
import collections
import os
import shutil

SECTOR = 512
NO_RECORDER = "the recorder needs Linux and glibc"
# |node| numbers a file or folder. |change| is a file's new content, or a folder's new names.
Step = collections.namedtuple("Step", "kind path node change")


def recorder(build):
    """The library to preload, or None."""
    path = build.helpers / "libdisk_trace.so"
    return path if path.exists() and build.is_linux() else None


def read_tree(folder):
    """Folders are dictionaries, and files bytes."""
    return {path.name: read_tree(path) if path.is_dir() else path.read_bytes()
            for path in folder.iterdir()}


def frozen(tree):
    return tree if isinstance(tree, bytes) else tuple(
        (name, frozen(tree[name])) for name in sorted(tree))


def difference(found, expected, path=""):
    """The first one between two trees, or ""."""
    if not isinstance(found, dict) or not isinstance(expected, dict):
        return "" if found == expected else "%s is %.150r, not %.80r" % (path, found, expected)
    each = (difference(found.get(name), expected.get(name), path + "/" + name)
            for name in sorted({*found, *expected}))
    return next(filter(None, each), "")


class Recording:
    """Made before the commands, when all in |root| counts as being on the disk."""

    def __init__(self, root):
        self.root, self.nodes, self.inodes, self.steps = root, [], {}, []
        self.pool = root.with_name("pool")
        self._scan(root)
        self.first = list(self.nodes)

    def _add(self, inode, content):
        self.inodes[inode] = len(self.nodes)
        self.nodes.append(content)
        return self.inodes[inode]

    def _scan(self, path):
        node = self._add(path.stat().st_ino, {} if path.is_dir() else path.read_bytes())
        if path.is_dir():
            self.nodes[node] = {each.name: self._scan(each) for each in path.iterdir()}
        return node

    def _folder_of(self, path):
        *way, name = os.path.relpath(path, self.root).split("/")
        node = 0
        for folder in way:
            node = self.nodes[node][folder]
        return node, name

    def _change_names(self, kind, inode, path, old):
        node, name = self._folder_of(path)
        names = dict(self.nodes[node])
        if kind == "unlink":
            del names[name]
        elif kind == "rename":
            assert self._folder_of(old)[0] == node, "a file moves to another folder: " + path
            names[name] = names.pop(self._folder_of(old)[1])
        elif kind == "link":
            names[name] = self.inodes[inode]
        else:
            self.first.append({} if kind == "mkdir" else b"")
            names[name] = self._add(inode, self.first[-1])
        return node, names

    def _take(self, kind, inode, number, path, data):
        node, change = self.inodes.get(inode), None
        if kind == "write":
            old = self.nodes[node].ljust(number, b"\0")
            change = old[:number] + data + old[number + len(data):]
        elif kind == "truncate":
            change = self.nodes[node][:number].ljust(number, b"\0")
        elif not kind.startswith("sync"):
            node, change = self._change_names(kind, inode, path, data.decode())
        if change is not None:
            self.nodes[node] = change
        self.steps.append(Step(kind, path, node, change))

    def read(self, trace):
        """After the commands. Fails if the trace does not explain all that is in the folder."""
        with open(trace, "rb") as file:
            for line in file:
                kind, inode, number, length, path = line.decode()[:-1].split(" ", 4)
                self._take(kind, int(inode), int(number), path, file.read(int(length)))
        traced, real = self.tree(self.nodes), read_tree(self.root)
        assert traced == real, "the trace misses a change: " + difference(traced, real)
        self.pool.mkdir()
        self._keep(0, self.root)

    def _keep(self, node, path):
        """A file keeps its inode over a cut."""
        if isinstance(self.nodes[node], dict):
            for name, each in self.nodes[node].items():
                self._keep(each, path / name)
        elif not (self.pool / str(node)).exists():
            os.link(path, self.pool / str(node))

    def tree(self, state, node=0):
        if isinstance(state[node], bytes):
            return state[node]
        return {name: self.tree(state, each) for name, each in state[node].items()}

    def point_of(self, name):
        """The first point at which the file |name| had been made."""
        return 1 + next(point for point, step in enumerate(self.steps)
                        if step.kind == "create" and step.path.endswith("/" + name))

    def cut(self, point, draw, is_omitted=lambda step: False):
        """A state after the first |point| steps. The syncs that |is_omitted| names do nothing."""
        versions = [[content] for content in self.first]  # since the last sync
        for step in self.steps[:point]:
            if step.change is not None:
                versions[step.node].append(step.change)
            elif not is_omitted(step):
                for each in versions if step.kind == "syncfs" else [versions[step.node]]:
                    del each[:-1]
        # Disks tend to treat all names alike, and all files.
        luck_of_names, luck_of_files = draw.choice([0, 0.5, 0.9, 1, 1]), draw.choice([0, 0.5, 0.8])
        return [survivor(each, luck_of_names if isinstance(each[0], dict) else luck_of_files, draw)
                for each in versions]

    def restore(self, state, node=0, path=None):
        if not path:
            shutil.rmtree(path := self.root)
        if isinstance(state[node], dict):
            path.mkdir()
            for name, each in state[node].items():
                self.restore(state, each, path / name)
        else:
            (self.pool / str(node)).write_bytes(state[node])
            os.link(self.pool / str(node), path)


def survivor(versions, luck, draw):
    if len(versions) == 1 or draw.random() < luck:
        return versions[-1]
    if isinstance(versions[0], dict) or draw.random() < 0.3:
        return draw.choice([versions[0], draw.choice(versions)])
    size = len(draw.choice([versions[-1], draw.choice(versions)]))
    sources = draw.choice([versions[:1], versions])
    return b"".join(draw.choice(sources)[at:at + SECTOR].ljust(SECTOR, b"\0")
                    for at in range(0, size, SECTOR))[:size]
