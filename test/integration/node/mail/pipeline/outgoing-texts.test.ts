/**
 * Whatever bytes arrive from inside, the recipient sees every text and file of the message.
 *
 * Well-formed and malformed messages, as programs and scripts write them, go from `receive` to the entity that is
 * signed or encrypted. An independent parser reports what they show.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { inspectForTransport, isSevenBit } from '#domain/formats/mime/findings.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import type { SessionInfo } from '#domain/formats/smtp/envelope.ts';
import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import type { MessageVersion, PlannedMail } from '#domain/mail/stages.ts';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import { buildInnerEntity } from '#node/mail/pipeline/content/inner-entity.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { rewriteVersion } from '#node/mail/pipeline/rewrite/rewrite-version.ts';
import { HeaderEndFinder, readHeader } from '#node/mail/receive/header-summary.ts';
import { buildTraceFields } from '#node/mail/receive/trace-fields.ts';
import { readByPython } from '#test/support/mail-reader.ts';

const SAMPLE_COUNT = 400;

const SESSION = {
  receivedAtMs: Date.UTC(2026, 11, 18),
  helo: 'script.example.org',
  peerAddress: '127.0.0.1',
  esmtp: true,
  tls: null,
} as unknown as SessionInfo;

/** As `receive` spools it. */
function addTraceFields(message: Buffer): Buffer {
  const end = new HeaderEndFinder().find(message);
  const facts = readHeader(message.subarray(0, end === -1 ? message.length : end));
  return Buffer.concat([
    buildTraceFields(facts, 'gw.example.org', 'id', { smtpUtf8: false, sender: null }, SESSION).bytes,
    message,
  ]);
}

async function stampMessage(message: Buffer): Promise<MessageVersion> {
  const octets = toOctets(addTraceFields(message));
  const tree = parseMime(octets);
  assert.ok(tree.kind === 'continue', 'the message cannot be parsed');
  const version = { octets, entity: tree.value, verdict: NO_PROTECTION, isUnwrapped: false };
  const group = {
    version,
    copy: { untouched: false, verify: null, headerEdits: [], protection: { encrypt: null } },
  } as unknown as CopyGroup;
  const planned = { facts: { zone: 'inside', commands: new Set() } } as unknown as PlannedMail;
  return rewriteVersion(
    group,
    planned,
    { commands: new Set(), language: 'en', files: [], autocrypt: null, detachKeys: false },
    {} as PipelinePorts,
  );
}

/** The unencrypted form, and the entity that is signed or encrypted with each technology. */
async function buildOutgoingForms(message: Buffer): Promise<Record<string, Buffer>> {
  const version = await stampMessage(message);
  const inner = (purpose: 'smime' | 'openpgp', encrypts: boolean): Buffer =>
    Buffer.concat(
      [...buildInnerEntity(version, purpose, encrypts, 'hidden').chunks()].map((p) => Buffer.from(p)),
    );
  return {
    clear: Buffer.concat([...version.octets.chunks()].map((piece) => Buffer.from(piece))),
    'signed by S/MIME': inner('smime', false),
    'encrypted by S/MIME': inner('smime', true),
    'signed by OpenPGP': inner('openpgp', false),
    'encrypted by OpenPGP': inner('openpgp', true),
  };
}

interface Sample {
  readonly message: Buffer;
  readonly texts: readonly string[];
  readonly files: readonly { readonly name: string; readonly content: Buffer }[];
}

const utf8 = (text: string): Buffer => Buffer.from(text);
const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');

/** Ways in which a script's text may begin. A random number is appended, so that the text can be found again. */
const firstWords = fc.constantFrom(
  'All 14 backups failed', 'Server: db1 is down', 'https://backup.example/log', ' indented at first', 'From what we know it failed',
  'Größe: 12 MB', ': odd', 'Status of all hosts', '- first of a list', '> quoted', 'Date: yesterday',
); // biome-ignore format: a list
const text = fc.tuple(firstWords, fc.integer({ min: 1000, max: 9999 })).map(([start, n]) => `${start} ${n}`);
const encode = fc.constantFrom(utf8, latin1);

const header = fc
  .subarray(
    [
      'Subject: Bericht für Köln', 'MIME-Version: 1.0', 'X-Mailer: script', 'To: Jörg <joerg@partner.example>',
      `References: ${'<a@example.org> '.repeat(90).trim()}`, 'X-Job: 4711',
    ], // biome-ignore format: a list
  )
  .map((fields) => ['From: Jürgen <alice@example.org>', ...fields]);

/** The separator between the header fields and the text. */
const gap = fc.constantFrom('\r\n', '\r\n', '');

const plain = fc
  .tuple(
    header,
    fc.constantFrom(
      null, 'text/plain', 'text', 'text/plain; charset=utf-8', 'text/plain charset=utf-8', 'Text', 'plain',
      'text/x-odd; charset=x-unknown', 'multipart/mixed', 'multipart/mixed; boundary=never', '/;;=',
    ), // biome-ignore format: a list
    fc.constantFrom(null, '7bit', '8bit', '8-bit', 'none', 'x-odd'),
    gap,
    text,
    fc.integer({ min: 1000, max: 9999 }).map((n) => `Call me ${n}`), // Every parser treats two field-like lines as a header.
    encode,
    fc.constantFrom('\r\n', ''),
  )
  .map(([fields, type, encoding, empty, first, second, encoded, end]): Sample => {
    const lines = [
      ...fields,
      ...(type === null ? [] : [`Content-Type: ${type}`]),
      ...(encoding === null ? [] : [`Content-Transfer-Encoding: ${encoding}`]),
    ];
    const body = `${first}\r\n${second}\r\n\r\nzum Schluß 1${end}`;
    const asUtf8 = type?.includes('utf-8') === true;
    const message = `${lines.join('\r\n')}\r\n${empty}${body}`;
    return { message: (asUtf8 ? utf8 : encoded)(message), texts: [first, second, 'zum Schluß 1'], files: [] };
  });

const withoutHeader = fc
  .tuple(text, text, fc.constantFrom('', '\r\n', 'From root Fri Dec 18 10:00:00 2026\r\nSubject: x\r\n\r\n'))
  .map(([first, second, prefix]): Sample => {
    return { message: utf8(`${prefix}${first}\r\n\r\n${second}\r\n`), texts: [first, second], files: [] };
  });

const parts = fc
  .tuple(
    header,
    fc.record({
      boundary: fc.constantFrom('b', '', 'other'),
      preamble: fc.constantFrom('', 'Read this first 1', 'Für alle 2'),
      epilogue: fc.constantFrom('', 'Geprüft 3', 'A footer 4'),
      closed: fc.boolean(),
      empty: gap,
      partHeader: fc.constantFrom('\r\n', '', 'Content-Type: text/plain; charset=utf-8\r\n\r\n', 'Content-Type: text\r\n'),
      kind: fc.constantFrom('mixed', 'related'),
      encoding: fc.constantFrom('', 'Content-Transfer-Encoding: quoted-printable\r\n', 'Content-Transfer-Encoding: 8-bit\r\n'),
    }), // biome-ignore format: a table
    text,
    text,
    fc.uint8Array({ minLength: 1, maxLength: 90 }),
  )
  .map(([fields, quirks, first, attached, octets]): Sample => {
    const name = quirks.boundary === '' ? '' : `; boundary=${quirks.boundary}`;
    const content = Buffer.from(octets);
    const between = quirks.preamble === '' ? '' : `${quirks.preamble}\r\n`;
    const empty = between === '' ? quirks.empty : '\r\n';
    const body = [
      `--b\r\n${quirks.partHeader}${first}`,
      `--b\r\nContent-Type: application/pdf; name="Übersicht.pdf"\r\nContent-Transfer-Encoding: base64\r\n\r\n${content.toString('base64')}`,
      `--b\r\nContent-Type: message/rfc822\r\n\r\nSubject: attached\r\n${attached}`,
    ].join('\r\n');
    const end = quirks.closed ? `\r\n--b--\r\n${quirks.epilogue}\r\n` : '\r\n';
    const type = `Content-Type: multipart/${quirks.kind}${name}\r\n${quirks.encoding}`;
    return {
      message: utf8(`${fields.join('\r\n')}\r\n${type}${empty}${between}${body}${end}`),
      texts: [first, attached],
      files: [{ name: 'Übersicht.pdf', content }],
    };
  });

const normaliseSpaces = (text: string): string => text.replace(/\s+/g, ' ');

describe('a message from inside', () => {
  it('arrives with every text and file, however it was written', async () => {
    const samples = await fc.sample(fc.oneof(plain, withoutHeader, parts), {
      seed: 822,
      numRuns: SAMPLE_COUNT,
    });
    const outputs: { sample: Sample; form: string; octets: Buffer }[] = [];
    for (const sample of samples) {
      for (const [form, octets] of Object.entries(await buildOutgoingForms(sample.message)))
        outputs.push({ sample, form, octets });
    }
    const parsedMessages = readByPython(outputs.map(({ octets }) => octets));
    outputs.forEach(({ sample, form, octets }, i) => {
      const parsedMessage = parsedMessages[i]!;
      const shownText = normaliseSpaces(parsedMessage.texts.join('\n'));
      const diagnostic = `${form}\n--- in\n${sample.message}\n--- out\n${octets}\n--- shown\n${JSON.stringify(parsedMessage)}`;
      for (const expectedText of sample.texts)
        assert.ok(shownText.includes(normaliseSpaces(expectedText).trim()), `${expectedText}: ${diagnostic}`);
      for (const { name, content } of sample.files) {
        const found = parsedMessage.files.find((file) => file.name === name);
        assert.equal(found?.content, content.toString('base64'), diagnostic);
      }
      if (form !== 'clear') assert.ok(isSevenBit(inspectForTransport([octets])), diagnostic);
    });
  });
});
