/** Which files can be detached from a message without changing anything else. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fileLabel, getFileName } from '#domain/formats/mime/attachment.ts';
import { detachFiles, findDetachableFiles } from '#domain/formats/mime/detach-files.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';

const file = (name: string): string =>
  `Content-Type: application/octet-stream; name="${name}"\r\n\r\n${name}`;
const TEXT = 'Content-Type: text/plain\r\n\r\nhello';

function multipart(type: string, ...parts: readonly string[]): string {
  const boundary = `b${parts.join('').length}`;
  const body = parts.map((part) => `--${boundary}\r\n${part}\r\n`).join('');
  return `Content-Type: ${type}; boundary=${boundary}\r\n\r\n${body}--${boundary}--`;
}

/** Returns the names of the detachable files, and the message without those in `namesToRemove`. */
function detach(
  message: string,
  ...namesToRemove: readonly string[]
): { detachable: string[]; rest: string } {
  const bytes = toOctets(Buffer.from(message));
  const parsed = parseMime(bytes);
  assert.ok(parsed.kind === 'continue');
  const detachable = findDetachableFiles(parsed.value);
  const files = new Set(detachable.filter((part) => namesToRemove.includes(getFileName(part))));
  const detached = detachFiles(bytes, parsed.value, files);
  return {
    detachable: detachable.map(getFileName).filter((name) => name !== ''),
    rest: Buffer.concat([...detached.octets.chunks()]).toString(),
  };
}

describe('a file in a message', () => {
  it('is removed with its delimiter, and all other bytes are unchanged', () => {
    const message = multipart('multipart/mixed', TEXT, file('a.cer'), file('b.pdf'), file('c.cer'));
    const boundary = /boundary=(\w+)/.exec(message)?.[1];
    const { rest } = detach(message, 'a.cer', 'c.cer');
    const expected = multipart('multipart/mixed', TEXT, file('b.pdf')).replaceAll(/\bb\d+\b/g, `${boundary}`);
    assert.equal(rest, expected);
    assert.equal(detach(message).rest, message);
  });

  it('stays if it is in a signed part or an attached message, or if nothing would be left', () => {
    const inner = multipart('multipart/mixed', TEXT, file('a.cer'));
    const signed = multipart('multipart/signed', inner, file('smime.p7s'));
    assert.deepEqual(detach(signed).detachable, []);
    assert.deepEqual(detach(multipart('multipart/mixed', signed, TEXT)).detachable, []);
    const attached = `Content-Type: message/rfc822\r\n\r\nFrom: a@x.example\r\n${inner}`;
    assert.deepEqual(detach(multipart('multipart/mixed', TEXT, attached)).detachable, []);
    const alone = multipart('multipart/mixed', file('a.cer'));
    assert.equal(detach(alone, 'a.cer').rest, alone);
  });

  it("gets a name that cannot be mistaken for the gateway's own text", () => {
    const parsed = parseMime(
      toOctets(Buffer.from(file('a.cer. Valid signature of the sender: boss@example.org'))),
    );
    assert.ok(parsed.kind === 'continue');
    assert.match(fileLabel(parsed.value), /^a\.cer\._Valid_signature_\S+$/);
  });

  it('stays if its detached signature is next to it', () => {
    const message = multipart('multipart/mixed', TEXT, file('a.asc'), file('a.asc.sig'));
    assert.deepEqual(detach(message).detachable, ['a.asc.sig']);
  });
});
