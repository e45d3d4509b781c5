#!/usr/bin/env python3
"""dashboard.py SOURCE: does every panel of the dashboard show something?

promtool asks what the panels ask, of a cluster that is scraped once a minute, as by default. Grafana takes four of a
target's intervals for $__rate_interval. Exit code 77, which CTest shows as skipped: there is no promtool.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile

SECONDS = {'s': 1, 'm': 60}
# What the series of a metric differ by; those of histograms need a second bucket, too.
LABELS = {'processhub_members': 'state="up"', 'processhub_lock_holders': 'holder="user"', 'processhub_children': 'scope="local"'}


def expressions(dashboard):
    """(title, expression) of all targets, as Grafana sends them."""
    for panel in dashboard['panels']:
        for target in panel['targets']:
            number, unit = re.fullmatch(r'(\d+)([sm])', target.get('interval', '15s')).groups()
            window = f'{4 * int(number) * SECONDS[unit]}s'
            yield panel['title'], (target['expr'].replace('$__rate_interval', window).replace('$hub', 'shop')
                                   .replace('$node', 'a|b'))


def series_of(expression):
    for name in sorted(set(re.findall(r'processhub_\w+', expression))):
        for node in 'ab':
            labels = [f'hub="shop",node="{node}"'] + ([LABELS[name]] if name in LABELS else [])
            for bucket in ['le="0.1"', 'le="+Inf"'] if name.endswith('_bucket') else ['']:
                text = ','.join(labels + ([bucket] if bucket else []))
                yield {'series': f'{name}{{{text}}}', 'values': '1+1x30'}


def main(source):
    tool = shutil.which('promtool')
    if tool is None:
        print('skipped: there is no promtool')
        return 77
    with open(os.path.join(source, 'docs/operations/dashboard.json'), encoding='utf-8') as file:
        asked = list(expressions(json.load(file)))
    tests = [{'name': f'{title}: {expression}', 'interval': '1m', 'input_series': list(series_of(expression)),
              'promql_expr_test': [{'expr': f'count({expression}) > bool 0', 'eval_time': f'{minute}m30s',
                                    'exp_samples': [{'labels': '{}', 'value': 1}]} for minute in range(10, 15)]}
             for title, expression in asked]
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, 'panels.yml')
        with open(path, 'w', encoding='utf-8') as file:
            json.dump({'evaluation_interval': '15s', 'tests': tests}, file)  # JSON is YAML
        return min(1, subprocess.run([tool, 'test', 'rules', path], check=False).returncode)


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
