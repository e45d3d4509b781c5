"""`doctor` names an outage by its outcomes, whatever the cause."""

from nodes import plugin
from orders import OrdersTest


class OutcomesTest(OrdersTest):
    def test_failing_workflows_and_refused_requests_are_named_with_their_error(self):
        self.start('a', plugin('checkout'))
        self.post('a', 'call/stock/tea/restock', {'count': 0})
        self.assertIn('all is well', self.doctor())
        for number in range(20):
            response = self.http('POST', f'call/checkout/{number}/order', {'item': 'tea', 'cents': 1})
            self.assertEqual(response.status, 422)
        text = self.doctor()
        for part in ("workflows of the type 'checkout' have failed", "starts of the type 'stock' have failed",
                     'requests have got the status 422'):
            self.assertRegex(text, f"20 of the last 20 .*{part} on a, mostly with 'sold_out'")
