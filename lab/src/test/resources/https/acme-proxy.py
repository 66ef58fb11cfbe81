# A proxy for the authority. It passes on the next request whose "PATH read" or "PATH write" matches the
# pattern in /tmp/hold, renames the file to /tmp/held, and keeps the answer to itself.
import http.client, http.server, json, os, re, ssl


class Proxy(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        trust = ssl.create_default_context(cafile="/tmp/pebble.pem")
        authority = http.client.HTTPSConnection("acme.test", 14000, context=trust)
        authority.request(self.command, self.path, body, dict(self.headers))
        answer = authority.getresponse()
        text = answer.read()
        request = self.path + (" write" if body and json.loads(body)["payload"] else " read")
        if answer.status < 300 and os.path.exists("/tmp/hold") and re.search(open("/tmp/hold").read().strip(), request):
            os.rename("/tmp/hold", "/tmp/held")
            return
        self.send_response_only(answer.status)
        for name, value in answer.getheaders():
            if name.lower() not in ("content-length", "transfer-encoding"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_HEAD = do_POST


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("/tmp/pebble.pem", "/tmp/pebble.key")
server = http.server.ThreadingHTTPServer(("", 14001), Proxy)
server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
