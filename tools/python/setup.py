"""Installs each top-level module as a package of its name: only a package can tell type checkers that it has
hints (PEP 561). In this folder they stay plain files, to be copied."""

from pathlib import Path

from setuptools import setup
from setuptools.command.build_py import build_py


class AsTypedPackages(build_py):
    def get_module_outfile(self, build_dir: str, package: list[str], module: str) -> str:
        if any(package):
            return super().get_module_outfile(build_dir, package, module)
        return str(Path(build_dir, module, '__init__.py'))

    def run(self) -> None:
        super().run()
        for module in self.py_modules:
            Path(self.build_lib, module, 'py.typed').touch()


setup(cmdclass={'build_py': AsTypedPackages})
