"""Precompiled headers, for checks that compile many small files with the same includes."""
import subprocess


def with_precompiled(command, folder, *headers):
    """The compiler's command, with these headers precompiled into the folder and included first."""
    header = folder / "precompiled.hpp"
    header.write_text("".join(f"#include <{name}>\n" for name in headers), encoding="utf-8")
    subprocess.run([*command, "-x", "c++-header", header, "-o", f"{header}.gch"], check=True)
    return [*command, "-include", str(header)]
