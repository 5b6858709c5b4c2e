"""Shows the certificates of a PEM file, exactly as they stand there, in one TLS handshake for each line of the input.

.NET sends only the chain that it has built itself, so it cannot play this part.

    connect PORT FILE   as a client of a member; prints whether the member accepted them
    serve FILE          as a server; prints its port, then whether the first client accepted them
"""
import socket
import ssl
import sys

socket.setdefaulttimeout(60)


def context_of(protocol, file, above):
    context = ssl.SSLContext(protocol)
    context.set_ciphers("DEFAULT:@SECLEVEL=0")  # weak certificates are for the other side to refuse
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.load_cert_chain(file)
    context.set_alpn_protocols([above])
    return context


def connect(port, file):
    context = context_of(ssl.PROTOCOL_TLS_CLIENT, file, "http/1.1")
    with socket.create_connection(("127.0.0.1", int(port))) as connection:
        return verdict(context.wrap_socket(connection, do_handshake_on_connect=False), b"GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n")


def serve(file):
    context = context_of(ssl.PROTOCOL_TLS_SERVER, file, "h2")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        print(listener.getsockname()[1], flush=True)
        return verdict(context.wrap_socket(listener.accept()[0], server_side=True, do_handshake_on_connect=False), b"")


def verdict(secured, request):
    """Only a side that trusts the certificates sends data. A timeout is no verdict, and ends the program."""
    with secured:
        try:
            secured.do_handshake()
            secured.sendall(request)
            return "accepted" if secured.recv(1) else "refused"
        except (ssl.SSLError, ConnectionError):
            return "refused"


for line in sys.stdin:
    command, *arguments = line.split()
    print({"connect": connect, "serve": serve}[command](*arguments), flush=True)
