"""Chromium without a window, driven through the DevTools protocol over a pipe."""

import base64
import fcntl
import hashlib
import itertools
import json
import os
import shutil
import ssl
import subprocess
import tempfile

CHROMIUM = shutil.which("chromium")


def public_key(address):
    """Returns the key of a TLS server, for Browser's `trusted_key`."""
    certificate = ssl.get_server_certificate(tuple(address.split(":")))
    key = subprocess.check_output(["openssl", "x509", "-pubkey", "-noout"], input=certificate, text=True)
    return base64.b64decode("".join(key.splitlines()[1:-1]))


class Browser:
    """One page. What it says on its console and which addresses it asks for is kept."""

    def __init__(self, width=1200, height=900, dark=False, trusted_key=b""):
        """`trusted_key`: a server's public key in DER, accepted without a certificate authority."""
        self.pin = base64.b64encode(hashlib.sha256(trusted_key).digest()).decode()
        self.ids = itertools.count(1)
        self.console, self.asked, self.dialogs = [], [], []
        self.loader = None
        self.profile = tempfile.mkdtemp(prefix="starling-browser.")
        self.process, self.to, self.back = self.launch()
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        for domain in ("Page", "Runtime", "Log", "Network"):
            self.call(f"{domain}.enable")
        self.call("Page.setLifecycleEventsEnabled", enabled=True)
        self.shape(width, height, dark)

    def launch(self):
        """Chromium reads commands from its file 3 and answers in its file 4."""
        commands, answers = os.pipe(), os.pipe()
        theirs = [fcntl.fcntl(end, fcntl.F_DUPFD, 10) for end in (commands[0], answers[1])]
        process = subprocess.Popen(
            [CHROMIUM, "--headless=new", "--remote-debugging-pipe", "--no-first-run", "--disable-gpu",
             "--hide-scrollbars", "--disable-background-networking", "--disable-component-update",
             "--disable-dev-shm-usage", f"--ignore-certificate-errors-spki-list={self.pin}",
             f"--user-data-dir={self.profile}", *(["--no-sandbox"] if os.getuid() == 0 else [])],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, pass_fds=(3, 4),
            preexec_fn=lambda: [os.dup2(end, number) for number, end in enumerate(theirs, 3)])
        for end in (commands[0], answers[1], *theirs):
            os.close(end)
        return process, open(commands[1], "wb", buffering=0), open(answers[0], "rb")

    def receive(self):
        message = bytearray()
        while (byte := self.back.read(1)) != b"\0":
            if not byte:
                raise ConnectionError("Chromium has ended")
            message += byte
        return json.loads(message)

    def send(self, method, **params):
        number = next(self.ids)
        session = {"sessionId": self.session} if hasattr(self, "session") else {}
        self.to.write(json.dumps({"id": number, "method": method, "params": params, **session}).encode() + b"\0")
        return number

    def call(self, method, **params):
        number = self.send(method, **params)
        while (answer := self.receive()).get("id") != number:
            self.note(answer)
        if "error" in answer:
            raise RuntimeError(f"{method}: {answer['error']}")
        return answer["result"]

    def note(self, event):
        if "method" not in event:  # the answer to a command that nobody waits for
            return
        params = event.get("params", {})
        if event["method"] == "Log.entryAdded":
            self.console.append(params["entry"]["text"])
        elif event["method"] == "Runtime.consoleAPICalled":
            self.console.append(str([arg.get("value") for arg in params["args"]]))
        elif event["method"] == "Runtime.exceptionThrown":
            self.console.append(params["exceptionDetails"]["exception"].get("description", "an exception"))
        elif event["method"] == "Network.requestWillBeSent":
            self.asked.append(params["request"]["url"])
        elif event["method"] == "Page.lifecycleEvent" and params["name"] == "DOMContentLoaded":
            self.loader = params["loaderId"]
        elif event["method"] == "Page.javascriptDialogOpening":
            self.dialogs.append(params["type"])
            self.send("Page.handleJavaScriptDialog", accept=True)

    def shape(self, width, height, dark=False):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1,
                  mobile=width < 600)
        self.call("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}])

    def open(self, url):
        """Returns once the new document is parsed, or the next navigation might still meet the old one's dialog."""
        result = self.call("Page.navigate", url=url)
        while "errorText" not in result and result.get("loaderId", self.loader) != self.loader:
            self.note(self.receive())

    def run(self, script):
        """What a JavaScript expression is in the page."""
        answer = self.call("Runtime.evaluate", expression=script, awaitPromise=True, returnByValue=True)
        if "exceptionDetails" in answer:
            raise RuntimeError(answer["exceptionDetails"]["exception"].get("description"))
        return answer["result"].get("value")

    def press(self, key, text=None):
        for kind in ("keyDown", "keyUp"):
            more = {"text": text} if text and kind == "keyDown" else {}
            code = {"Tab": 9, "Enter": 13}.get(key, 0)
            self.call("Input.dispatchKeyEvent", type=kind, key=key, windowsVirtualKeyCode=code, **more)

    def type(self, text):
        self.call("Input.insertText", text=text)

    def picture(self):
        """The whole page as a PNG."""
        return base64.b64decode(self.call("Page.captureScreenshot", format="png", captureBeyondViewport=True)["data"])

    def close(self):
        del self.session  # what follows is for the browser, not for the page
        self.call("Browser.close")
        self.process.wait()  # its other processes have ended by then, and write no more into the profile
        self.to.close()
        self.back.close()
        shutil.rmtree(self.profile, ignore_errors=True)
