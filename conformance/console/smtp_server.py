"""An SMTP server on 127.0.0.1. It prints its port, and then each mail as a line of JSON, until its input ends.

With the arguments CERTIFICATE KEY USER PASSWORD, it takes mail only after STARTTLS and with this password.
"""

import asyncio
import email
import email.policy
import json
import ssl
import sys

from aiosmtpd.smtp import SMTP
from aiosmtpd.smtp import AuthResult


class Printer:
    async def handle_DATA(self, server, session, envelope):
        message = email.message_from_bytes(envelope.content, policy=email.policy.strict)
        mail = {
            "recipients": envelope.rcpt_tos,
            "from": message["from"].addresses[0].addr_spec,
            "subject": str(message["subject"]),
            "date": message["date"],
            "text": message.get_body(("plain",)).get_content(),
            "isProtected": session.ssl is not None and bool(session.authenticated),
        }
        print(json.dumps(mail), flush=True)
        return "250 OK"


def protection(certificate, key, user, password):
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(certificate, key)

    def check(server, session, envelope, mechanism, given):
        return AuthResult(success=(given.login, given.password) == (user.encode(), password.encode()), handled=False)

    return {"tls_context": context, "require_starttls": True, "auth_required": True, "authenticator": check}


async def main():
    options = protection(*sys.argv[1:]) if sys.argv[1:] else {}
    loop = asyncio.get_running_loop()
    listener = await loop.create_server(lambda: SMTP(Printer(), hostname="localhost", **options), "127.0.0.1", 0)
    print(listener.sockets[0].getsockname()[1], flush=True)
    await loop.run_in_executor(None, sys.stdin.read)


asyncio.run(main())
