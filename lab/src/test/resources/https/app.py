# A web application for HttpsTest: a page that opens a WebSocket, uploads, and an echo.
import base64, hashlib, http.server, struct, threading

PAGE = b"""<!doctype html><title>skep</title><p>no socket yet
<script>
  const socket = new WebSocket("wss://" + location.host + "/echo");
  socket.onopen = () => socket.send("hello");
  socket.onmessage = answer => {
    document.querySelector("p").textContent = "the socket says " + answer.data;
    socket.send("shown");
  };
</script>
<img src=/shown>"""  # ends the loading of the page when the text is there
shown = threading.Event()


class Application(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        if self.headers.get("Upgrade", "").lower() == "websocket":
            self.echo()
        elif self.path == "/shown":
            shown.wait(20)
            shown.clear()
            self.answer(b"")
        else:
            self.answer(PAGE)

    def do_POST(self):
        left = length = int(self.headers["Content-Length"])
        while left:
            left -= len(self.rfile.read(min(left, 65536)))
        self.answer(b"%d bytes" % length)

    def answer(self, body):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def echo(self):
        key = self.headers["Sec-WebSocket-Key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
        self.send_response(101)
        self.send_header("Upgrade", "websocket")
        self.send_header("Connection", "Upgrade")
        accepted = base64.b64encode(hashlib.sha1(key.encode()).digest()).decode()
        self.send_header("Sec-WebSocket-Accept", accepted)
        self.end_headers()
        self.close_connection = True
        while head := self.rfile.read(2):
            mask = self.rfile.read(4)
            text = bytes(b ^ mask[i % 4] for i, b in enumerate(self.rfile.read(head[1] & 127)))
            if head[0] & 15 != 1:
                return
            if text == b"shown":
                shown.set()
            else:
                self.wfile.write(struct.pack("BB", 0x81, len(text)) + text)


http.server.ThreadingHTTPServer(("", 8000), Application).serve_forever()
