#!/usr/bin/env python3
"""python_listener.py ENDPOINT [PYTHON_FOLDER]: counts the publications on ticks.> until one comes on `end`.

Prints how many it has received, how many were reported exactly, the inexact reports about reliable ones, and
how many came out of order.
"""
import sys
from pathlib import Path

own = Path(__file__).resolve().parents[3] / 'tools' / 'python'
sys.path.insert(0, sys.argv[2] if len(sys.argv) > 2 else str(own))
import processhub  # noqa: E402

losses, delivered, disordered, last = [], 0, 0, 0
with processhub.Client([sys.argv[1]]) as client:
    client.subscribe('ticks.>', 'end', on_missed=losses.append)
    print('subscribed', flush=True)
    while (message := client.next_message(300)).topic != 'end':
        delivered += 1
        disordered, last = disordered + (message.body[0] <= last), message.body[0]
missed = sum(loss.count for loss in losses if loss.exact and loss.topic != 'end')
print(delivered, missed, sum(loss.reliable and not loss.exact for loss in losses), disordered, flush=True)
