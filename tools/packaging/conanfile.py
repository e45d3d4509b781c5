"""The Conan 2 recipe of the library and its test kit: `conan create tools/packaging --build missing`."""
import re
from pathlib import Path

from conan import ConanFile
from conan.errors import ConanInvalidConfiguration
from conan.tools.build import check_min_cppstd
from conan.tools.cmake import CMake, CMakeDeps, CMakeToolchain, cmake_layout
from conan.tools.files import copy
from conan.tools.gnu import PkgConfigDeps

ROOT = Path(__file__).resolve().parents[2]
SOURCES = ('CMakeLists.txt', 'LICENSE', 'README.md', 'CHANGELOG.md', 'cmake/*', 'core/*', 'strategies/*',
           'transport/*')
# Conan's cppzmq and spdlog pin one version of zeromq and of fmt, so they must be resolved first.
LINKED = ('cppzmq/[>=4.9 <5]', 'zeromq/[>=4.3.4 <5]', 'boost/[>=1.74 <2]', 'spdlog/[>=1.10 <2]', 'fmt/[>=9]',
          'nlohmann_json/[>=3.11 <4]', 'abseil/[>=20220623.0]', 'xxhash/[>=0.8 <1]', 'sqlite3/[>=3.38 <4]')
# By option. A node loads these at run time, so they must be shared libraries.
LOADED = {'postgresql': 'libpq/[>=15]', 'gateway': 'libmicrohttpd/[>=0.9.75]', 'otlp': 'libcurl/[>=7.88 <9]'}


class ProcessHub(ConanFile):
    name = 'processhub'
    description = 'A message bus on ZeroMQ with supervised workers'
    license = 'Apache-2.0'
    package_type = 'shared-library'
    settings = 'os', 'arch', 'compiler', 'build_type'
    options = {part: [True, False] for part in LOADED}
    default_options = dict.fromkeys(LOADED, True) | {
        f"{reference.split('/')[0]}/*:shared": True for reference in LOADED.values()}

    def _has(self, part: str) -> bool:
        return bool(self.options.get_safe(part))  # type: ignore[attr-defined]

    def set_version(self) -> None:
        text = (ROOT / 'CMakeLists.txt').read_text(encoding='utf-8')
        self.version = re.findall(r'project\(processhub VERSION (\S+)', text)[0]

    def export_sources(self) -> None:
        for pattern in SOURCES:
            copy(self, pattern, str(ROOT), self.export_sources_folder)

    def requirements(self) -> None:
        self.requires('msgpack-cxx/[>=4.1]', transitive_headers=True)
        for reference in (*LINKED, *(one for part, one in LOADED.items() if self._has(part))):
            self.requires(reference)

    def validate(self) -> None:
        if self.settings.get_safe('os') != 'Linux':  # type: ignore[attr-defined]
            raise ConanInvalidConfiguration('ProcessHub runs on Linux only')
        check_min_cppstd(self, 20)

    def layout(self) -> None:
        cmake_layout(self)

    def generate(self) -> None:
        toolchain = CMakeToolchain(self)
        for part in ('tools', 'tests', 'examples', *LOADED):
            toolchain.cache_variables[f'PROCESSHUB_{part.upper()}'] = self._has(part)
        toolchain.generate()
        CMakeDeps(self).generate()
        PkgConfigDeps(self).generate()

    def build(self) -> None:
        cmake = CMake(self)
        cmake.configure()
        cmake.build()

    def package(self) -> None:
        for component in ('library', 'development'):
            CMake(self).install(component=component)
        copy(self, 'LICENSE', self.source_folder, f'{self.package_folder}/licenses')

    def package_info(self) -> None:
        # The installed CMake files also have the target processhub::testing.
        self.cpp_info.set_property('cmake_find_mode', 'none')
        self.cpp_info.builddirs = ['lib/cmake/processhub']
        self.cpp_info.libs = ['processhub']
        self.cpp_info.defines = ['MSGPACK_NO_BOOST']
