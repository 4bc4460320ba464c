"""Reads a JSON list of base64-encoded messages from standard input, and prints as JSON what a mail client would display.

The messages are parsed by Python's email package, which shares no code with Sealgate.
"""
import base64
import email
import email.policy
import json
import sys


def decoded(content, charset):
    """If the charset is missing or unknown, mail clients try UTF-8."""
    for name in (charset, 'utf-8'):
        try:
            return content.decode(name)
        except (LookupError, UnicodeDecodeError):
            pass
    return content.decode('windows-1252', 'replace')


def shown(octets):
    mail = email.message_from_bytes(octets, policy=email.policy.default)
    texts, files = [], []
    for part in mail.walk():
        if part.is_multipart():
            continue
        name = part.get_filename() or ''
        content = part.get_payload(decode=True) or b''
        if part.get_content_maintype() == 'text' and not name:
            texts.append(decoded(content, part.get_content_charset('utf-8')))
        else:
            files.append({'name': name, 'type': part.get_content_type(), 'content': base64.b64encode(content).decode()})
    fields = {name: [str(value) for value in mail.get_all(name, [])] for name in ('From', 'To', 'Subject')}
    return {'texts': texts, 'files': files, 'fields': fields}


print(json.dumps([shown(base64.b64decode(text)) for text in json.load(sys.stdin)]))
