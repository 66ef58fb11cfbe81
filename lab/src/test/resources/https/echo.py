# A task that answers on three ports with the port and the request that it has got.
import http.server, threading


class Echo(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        lines = [f"task {self.server.server_port} {self.command} {self.path}"]
        lines += [f"task {name.lower()}: {value}" for name, value in self.headers.items()]
        body = "\n".join(lines).encode()
        self.send_response(200)
        self.send_header("X-Powered-By", "echo")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET


for port in (8001, 8002, 8003):
    threading.Thread(target=http.server.ThreadingHTTPServer(("", port), Echo).serve_forever).start()
