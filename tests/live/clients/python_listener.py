#!/usr/bin/env python3
"""python_listener.py ENDPOINT [PYTHON_FOLDER]: counts the publications on ticks.> until one comes on `end`.

Prints how many it has received, how many were reported exactly, the inexact reports about reliable ones, and
how many came out of order. With the client of an older release, it counts `missed` instead of reports.
"""
import sys
from pathlib import Path

own = Path(__file__).resolve().parents[3] / 'tools' / 'python'
sys.path.insert(0, sys.argv[2] if len(sys.argv) > 2 else str(own))
import processhub  # noqa: E402

losses, delivered, repeated, disordered, last = [], 0, 0, 0, 0
has_reports = hasattr(processhub, 'Missed')
with processhub.Client([sys.argv[1]]) as client:
    client.subscribe('ticks.>', 'end', **({'on_missed': losses.append} if has_reports else {}))
    print('subscribed', flush=True)
    while (message := client.next_message(300)).topic != 'end':
        delivered, repeated = delivered + 1, repeated + message.missed
        disordered, last = disordered + (message.body[0] <= last), message.body[0]
missed = sum(loss.count for loss in losses if loss.exact and loss.topic != 'end') if has_reports else repeated
print(delivered, missed, sum(loss.reliable and not loss.exact for loss in losses), disordered, flush=True)
