"""Prints its port, and a line for each S3 event. It refuses them while the file "refusing" exists.

The file "details" gets each accepted event's key, ETag and Authorization header.
"""
import http.server, json, os


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        (event,) = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["Records"]
        is_refused, file = os.path.exists("refusing"), event["s3"]["object"]
        details = [file[key] for key in ("key", "size", "versionId") if key in file]
        fields = event["s3"]["bucket"]["name"], event["eventName"], *details
        print(*["refused"] if is_refused else fields)
        if not is_refused:
            with open("details", "a") as log:
                print(file["key"], file.get("eTag"), self.headers["Authorization"], file=log)
        self.send_response(503 if is_refused else 204)
        self.end_headers()


server = http.server.HTTPServer(("127.0.0.1", 0), Webhook)
print(server.server_port)
server.serve_forever()
