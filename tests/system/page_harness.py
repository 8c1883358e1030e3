"""What the tests of the page do in a browser."""

import atexit
import functools
import json
import unittest

import browser
import harness

MARKUP = "<img src=x onerror=alert(1)>"


@functools.cache
def shared_browser(trusted_key):
    """Starting Chromium takes longer than most tests."""
    page = browser.Browser(trusted_key=trusted_key)
    atexit.register(page.close)
    return page


@unittest.skipUnless(browser.CHROMIUM, "chromium is not installed")
class PageTest(unittest.TestCase):
    def open(self, url, trusted_key=b""):
        self.page = shared_browser(trusted_key)
        self.page.shape(1200, 900)
        self.page.console.clear()
        self.page.asked.clear()
        self.addCleanup(self.page.open, "about:blank")
        self.addCleanup(lambda: self.assertEqual(self.texts("img, main script"), []))
        self.page.open(url)

    def texts(self, selector):
        return self.page.run(f"[...document.querySelectorAll({json.dumps(selector)})].map(one => one.innerText)")

    def text(self, selector):
        return "\n".join(self.texts(selector)).replace("\n\t", "\t")

    def wait_for_text(self, selector, *words):
        harness.wait_until(lambda: all(word in self.text(selector) for word in words),
                           lambda: f"{words} are in {self.text(selector)[:2000]!r}; {self.page.console}", every=0.05)

    def navigate(self, action):
        """Does something that leads to another view of the data, and waits for that view."""
        self.page.run("byId('found').ariaBusy = null")
        action()
        harness.wait_until(lambda: self.page.run("byId('found').ariaBusy") == "false", every=0.02)

    def activate(self, label):
        """Presses Enter on a link or a button."""
        self.page.run(f"""[...document.querySelectorAll('a, button')]
            .find(one => one.checkVisibility() && one.innerText === {json.dumps(label)}).focus()""")
        self.page.press("Enter", "\r")

    def follow(self, label):
        self.navigate(lambda: self.activate(label))

    def back(self):
        self.navigate(lambda: self.page.run("history.back()"))

    def search(self, text, button, field="key"):
        self.page.run(f"byId('{field}').focus(); byId('{field}').select()")
        self.page.type(text)
        self.follow(button)

    def assert_fits_a_phone(self):
        self.page.shape(360, 740)
        self.assertLessEqual(self.page.run("document.documentElement.scrollWidth"), 360)
        self.page.shape(1200, 900)
