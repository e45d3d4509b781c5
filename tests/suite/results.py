"""results.py skips|costliest FILES: reads CTest's JUnit files.

skips      fails if a test was skipped for want of a tool. What cannot be installed, such as IPv6 or the right
           to mount, may be missing. Such a test prints "skipped: this machine ...".
costliest  prints the twenty tests that took longest
"""
import sys
from xml.etree import ElementTree

tests = [test for file in sys.argv[2:] for test in ElementTree.parse(file).iterfind('testcase')]
if sys.argv[1] == 'costliest':
    times = sorted(((float(test.get('time')), test.get('name')) for test in tests), reverse=True)
    for seconds, name in times[:20]:
        print(f'{seconds:6.0f} s  {name}')
    sys.exit()
skipped = {test.get('name'): test.findtext('system-out', '')
           for test in tests if test.find('skipped') is not None}
wrong = {name: output for name, output in skipped.items() if 'skipped: this machine ' not in output}
for name, output in wrong.items():
    print(f'FAILED: {name} did not run:\n{output}')
sys.exit(1 if wrong else 0)
