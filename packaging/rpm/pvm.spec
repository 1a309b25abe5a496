# SPDX-License-Identifier: BSD-3-Clause
# The files of the binary archive under /usr, so that one package serves glibc 2.17 and newer.
# Nothing is compiled here; building the archive needs GCC 16 and clang 22.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
# The rpm of RHEL 7 reads no zstd.
%global _binary_payload w6.gzdio
# Agents are for other hosts, and modules are optional.
%global __provides_exclude_from ^/usr/lib(64)?/pvm3/
%global __requires_exclude_from ^/usr/lib(64)?/pvm3/

Name: pvm
Version: 5.0.0
Release: 1
Summary: Parallel Virtual Machine
License: BSD-3-Clause AND BSD-2-Clause AND ISC AND MIT AND X11-distribute-modifications-variant AND Apache-2.0 AND LGPL-2.1-only AND LGPL-2.1-or-later AND GPL-3.0-or-later WITH GCC-exception-3.1
Source0: pvm-%{version}-linux-%{_target_cpu}.tar.gz
ExclusiveArch: x86_64 aarch64

%description
PVM joins a set of computers into one. Programs start tasks on any host,
exchange messages and are notified of failures.

%prep
%setup -q -n pvm-%{version}-linux-%{_target_cpu}

%install
mkdir -p %{buildroot}/usr/lib64/pvm3
cp -a bin include lib share %{buildroot}/usr
cp SBOM.spdx.json %{buildroot}/usr/share/doc/pvm
cd %{buildroot}/usr
rm lib/LINUX* lib/aimk lib/pvm lib/pvmd lib/pvmgetarch lib/pvmgs
mv lib/lib* lib/cmake lib/pkgconfig lib64
for archive in lib/pvm3/lib/*/*.a; do
    ln -sfr "lib64/${archive##*/}" "$archive"
done
# The shared library looks for modules beside itself, the static one in /usr/lib/pvm3.
ln -sr lib/pvm3/*.so lib64/pvm3
# The MPI library and its compilers find libpvm3 two folders up. The programs look in /usr/lib/pvm3.
mv lib/pvm3/mpi lib64/pvm3
ln -sr lib64/pvm3/mpi lib/pvm3
sed -i 's|^prefix=.*|prefix=/usr|; s|^libdir=.*|libdir=${prefix}/lib64|; s| -Wl,[^ ]*||g' \
    lib64/pkgconfig/*.pc
echo 'RPM package; update it with dnf or zypper' >lib/pvm3/installed_by

%post -p /sbin/ldconfig

%postun -p /sbin/ldconfig

%files
/usr/bin/*
/usr/include/*
/usr/lib/pvm3
/usr/lib/systemd/user/*
/usr/lib/tmpfiles.d/*
/usr/lib64/lib*
/usr/lib64/cmake
/usr/lib64/pkgconfig
/usr/lib64/pvm3
/usr/share/bash-completion
/usr/share/doc/pvm
/usr/share/fish
/usr/share/man/man?/*
/usr/share/zsh
