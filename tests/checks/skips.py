"""skips.py RESULTS: fails if CTest's JUnit file has a test that was skipped for want of a tool.

What cannot be installed, such as IPv6 or the right to mount, may be missing. Such a test prints
"skipped: this machine ...".
"""
import sys
from xml.etree import ElementTree

skipped = {case.get('name'): case.findtext('system-out', '')
           for case in ElementTree.parse(sys.argv[1]).iterfind('testcase[skipped]')}
wrong = {name: output for name, output in skipped.items() if 'skipped: this machine ' not in output}
for name, output in wrong.items():
    print(f'FAILED: {name} did not run:\n{output}')
sys.exit(1 if wrong else 0)
