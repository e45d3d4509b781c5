"""Precompiled headers, for checks that compile many small files with the same includes."""
import os
import shutil
import subprocess


def cached(compiler, root, folder):
    """The compiler's command through ccache. All clones share the objects if the folder is below the root."""
    if not shutil.which("ccache"):
        return [compiler]
    return ["env", "-C", str(folder), f"CCACHE_BASEDIR={root}", "CCACHE_SLOPPINESS=pch_defines,time_macros,"
            "include_file_mtime,include_file_ctime", "ccache", compiler]


def with_precompiled(command, folder, *headers):
    """The compiler's command, with these headers precompiled into the folder and included first."""
    header = folder / "precompiled.hpp"
    header.write_text("".join(f"#include <{name}>\n" for name in headers), encoding="utf-8")
    # Without the depend mode, ccache ignores a changed comment. But `#pragma once` compares whole files.
    subprocess.run([*command, "-MD", "-MF", f"{header}.d", "-c", "-x", "c++-header", header, "-o",
                    f"{header}.gch"], check=True, env={**os.environ, "CCACHE_DEPEND": "1"})
    return [*command, "-include", str(header)]
