"""An outgoing proxy (port 3128, login ann:pw) and an HTTPS webhook receiver (port 8443).

The proxy connects every name to this host. Notices are printed.
"""

import select
import socket
import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_CONNECT(self):
        if self.headers["Proxy-Authorization"] != "Basic YW5uOnB3":
            self.send_error(407)
            return
        with socket.create_connection(("127.0.0.1", self.path.split(":")[1])) as server:
            self.send_response(200)
            self.end_headers()
            other = {server: self.connection, self.connection: server}
            while True:
                source = select.select(list(other), [], [])[0][0]
                data = source.recv(65536)
                if not data:
                    return
                other[source].sendall(data)

    def do_POST(self):
        print(self.rfile.read(int(self.headers["Content-Length"])).decode(), flush=True)
        self.send_response(204)
        self.end_headers()


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("server.pem", "server.key")
receiver = ThreadingHTTPServer(("127.0.0.1", 8443), Handler)
receiver.socket = tls.wrap_socket(receiver.socket, server_side=True)
threading.Thread(target=receiver.serve_forever).start()
ThreadingHTTPServer(("127.0.0.1", 3128), Handler).serve_forever()
