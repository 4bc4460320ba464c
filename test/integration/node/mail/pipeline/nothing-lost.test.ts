/**
 * Generated MIME trees go through the incoming pipeline to a next hop without BINARYMIME. Every file arrives byte for byte,
 * the structure stays, and whatever a conversion changes comes with a notice and its original.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import * as fc from 'fast-check';
import { getDisposition, getFileName } from '#domain/formats/mime/attachment.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { toSevenBitForm } from '#domain/formats/mime/seven-bit-form.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { walkEntities } from '#domain/formats/mime/tree.ts';
import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import type { MessageVersion, PlannedMail } from '#domain/mail/stages.ts';
import { UNPROTECTED } from '#domain/policy/planning/plan.ts';
import status from '#locales/en/status.json' with { type: 'json' };
import { parseContent } from '#node/mail/pipeline/content/content.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { rewriteVersion } from '#node/mail/pipeline/rewrite/rewrite-version.ts';
import { votingButtons, writeTnef } from '#test/support/domain/formats/tnef/tnef-file.ts';
import {
  bob,
  buildMessage,
  clearSigned,
  type DecryptionStage,
  decryptionStage,
  pgpEncrypted,
  pkcs7,
} from './decryption-stage.ts';

let stage: DecryptionStage;
before(async () => {
  stage = await decryptionStage();
});
after(() => stage?.remove());

type Tree =
  | { readonly kind: 'text' | 'html' | 'document' | 'pgp-file' | 'winmail' }
  | { readonly kind: 'file'; readonly type: string; readonly encoding: string; readonly content: string }
  | { readonly kind: 'message' | 'signed' | 'encrypted-message'; readonly inner: Tree }
  | { readonly kind: 'multipart'; readonly type: string; readonly framed: boolean; readonly parts: Tree[] };

const FRAGMENTS = [
  '\r',
  '\n',
  '\r\n',
  '\0',
  '\xff\x80',
  '.',
  '--',
  ' ',
  '=41',
  'From ',
  'a;b',
  'x'.repeat(1000),
];
const { tree } = fc.letrec<{ tree: Tree }>((tie) => ({
  tree: fc.oneof(
    { maxDepth: 3 },
    {
      weight: 3,
      arbitrary: fc.record({
        kind: fc.constant('file' as const),
        type: fc.constantFrom('application/gzip', 'image/png', 'text/csv', 'text/plain'),
        encoding: fc.constantFrom('binary', 'binary', '8bit', 'base64', 'quoted-printable'),
        content: fc.array(fc.constantFrom(...FRAGMENTS), { maxLength: 8 }).map((pieces) => pieces.join('')),
      }),
    },
    {
      weight: 3,
      arbitrary: fc.record({ kind: fc.constantFrom('text', 'html', 'document', 'pgp-file', 'winmail') }),
    },
    {
      weight: 2,
      arbitrary: fc.record({
        kind: fc.constantFrom('message', 'signed', 'encrypted-message'),
        inner: tie('tree'),
      }),
    },
    { weight: 3, arbitrary: arbitraryMultipart(tie('tree')) },
  ),
}));

function arbitraryMultipart(part: fc.Arbitrary<Tree>): fc.Arbitrary<Tree> {
  return fc.record({
    kind: fc.constant('multipart' as const),
    type: fc.constantFrom('mixed', 'mixed', 'mixed', 'alternative', 'related'),
    framed: fc.boolean(),
    parts: fc.array(part, { minLength: 2, maxLength: 3 }),
  });
}

/** One part of the delivered message. Strings have one character per byte. */
interface Part {
  readonly type: string;
  readonly name: string;
  /** Of a multipart: preamble and epilogue. */
  readonly content: string;
  readonly isAttachment: boolean;
}

/** `check` asserts that the entity has arrived. */
interface Built {
  readonly entity: string;
  check(parts: readonly Part[], report: string): void;
}

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');
const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');
const { converted } = status.report;
const hasPart = (parts: readonly Part[], expected: Partial<Part>): boolean =>
  parts.some((part) => Object.entries(expected).every(([key, value]) => part[key as keyof Part] === value));

function buildFile(name: string, type: string, encoding: string, content: string): Built {
  const hex = (text: string): string => bytes(text).toString('hex').toUpperCase().replace(/../g, '=$&');
  const base64 = bytes(content).toString('base64').replace(/.{76}/g, '$&\r\n');
  const quoted = `${hex(content).replace(/.{75}/g, '$&=\r\n')}=\r\n`;
  const body = { base64, 'quoted-printable': quoted }[encoding] ?? content;
  return {
    entity: `Content-Type: ${type}\r\nContent-Disposition: attachment; filename="${name}"\r\nContent-Transfer-Encoding: ${encoding}\r\n\r\n${body}`,
    check: (parts) => assert.ok(hasPart(parts, { name, type, content }), `${name} arrives byte for byte`),
  };
}

/** Ciphertext arrives either decrypted, or as it was sent and with a report that says so. */
const decryptedOrKept = (entity: string, ciphertext: Buffer, inner: Built['check']): Built => ({
  entity,
  check(parts, report) {
    if (hasPart(parts, { content: latin1(ciphertext) }))
      assert.match(report, /was not decrypted|was not checked/);
    else inner(parts, report);
  },
});

function build(node: Tree, id: string): Built {
  switch (node.kind) {
    case 'file':
      return buildFile(`${id}.dat`, node.type, node.encoding, node.content);
    case 'document':
      return buildFile(
        `${id}.xml.p7m`,
        'application/pkcs7-mime',
        'binary',
        latin1(stage.cmsSign('<Invoice/>\n')),
      );
    case 'pgp-file': {
      const ciphertext = stage.gpg(['--encrypt'], `${id}\n\r\0`);
      const { entity } = buildFile(`${id}.bin.pgp`, 'application/octet-stream', 'base64', latin1(ciphertext));
      return decryptedOrKept(entity, ciphertext, (parts) => {
        const decrypted = parts.find(({ name }) => name === `${id}.bin`);
        assert.equal(decrypted?.content, `${id}\n\r\0`);
        assert.match(decrypted.type, /^application\/(?:x-)?octet-stream$/);
      });
    }
    case 'text':
      return {
        entity: `Content-Type: text/plain\r\n\r\ntext ${id}\r\n`,
        check: (parts) =>
          assert.ok(
            parts.some(({ content }) => content.endsWith(`text ${id}\r\n`)),
            `text ${id}`,
          ),
      };
    case 'html':
      return buildHtml(id);
    case 'winmail':
      return buildWinmail(id);
    case 'multipart':
      return buildMultipart(node, id);
    default:
      return buildWrapper(node.kind, build(node.inner, `${id}i`), id);
  }
}

function buildHtml(id: string): Built {
  const content = `<p>page ${id}</p><img src="https://partner.example/${id}.png">\r\n`;
  return {
    entity: `Content-Type: text/html\r\n\r\n${content}`,
    check(parts, report) {
      const htmlPart = parts.find(
        (part) => part.type === 'text/html' && part.content.includes(`page ${id}<`),
      );
      assert.ok(htmlPart, `page ${id}`);
      if (htmlPart.content.endsWith(content)) return;
      const notices = [converted.disarmed, converted.surroundingsDisarmed];
      assert.ok(
        notices.some((notice) => report.includes(notice)),
        `notice for page ${id}`,
      );
      assert.ok(
        hasPart(parts, { type: 'text/plain', content, isAttachment: true }),
        `original of page ${id}`,
      );
    },
  };
}

function buildWinmail(id: string): Built {
  const inside = { title: `${id}.bin`, content: bytes(`${id}\n\r\0`) };
  const content = latin1(writeTnef({ files: [inside], properties: [votingButtons(['Yes'])] }));
  return {
    entity: buildFile('winmail.dat', 'application/ms-tnef', 'binary', content).entity,
    check(parts, report) {
      assert.ok(hasPart(parts, { content }), `winmail.dat ${id} is still there`);
      if (!hasPart(parts, { name: inside.title })) return;
      assert.ok(hasPart(parts, { name: inside.title, content: latin1(inside.content) }), inside.title);
      assert.ok(report.includes(converted.outlookOnly), `notice for winmail.dat ${id}`);
    },
  };
}

const isMoved = (node: Tree): boolean =>
  node.kind === 'multipart'
    ? node.parts.every(isMoved)
    : node.kind === 'pgp-file' || node.kind === 'encrypted-message';

function buildMultipart(node: Extract<Tree, { kind: 'multipart' }>, id: string): Built {
  const children = node.parts.map((part, i) => build(part, `${id}${i}`));
  const [preamble, epilogue] = node.framed ? [`Preamble ${id}\r\n`, `Epilogue ${id}\r\n`] : ['', ''];
  const body = children.map(({ entity }) => `--b${id}.\r\n${entity}\r\n`).join('');
  const type = `multipart/${node.type}`;
  return {
    entity: `Content-Type: ${type}; boundary="b${id}."\r\n\r\n${preamble}${body}--b${id}.--\r\n${epilogue}`,
    check(parts, report) {
      const content = `${preamble.trim()}|${epilogue.trim()}`;
      // Decrypted parts move to the top level, which can leave a multipart without its first part, or empty.
      const isIntact = hasPart(parts, { type, content });
      const hasLostFirstPart =
        isMoved(node.parts[0]!) && hasPart(parts, { type: 'multipart/mixed', content });
      const isEmptied = isMoved(node) && parts.some((part) => part.content.includes(epilogue.trim()));
      assert.ok(isIntact || hasLostFirstPart || isEmptied, `${type} ${id}`);
      for (const child of children) child.check(parts, report);
    },
  };
}

function buildWrapper(kind: 'message' | 'signed' | 'encrypted-message', inner: Built, id: string): Built {
  const asAttachment = (entity: string): string =>
    `Content-Type: message/rfc822\r\n\r\nFrom: other@partner.example\r\nSubject: ${id}\r\nMIME-Version: 1.0\r\n${entity}`;
  if (kind === 'message') return { entity: asAttachment(inner.entity), check: inner.check };
  if (kind === 'encrypted-message') {
    const ciphertext = stage.cmsEncrypt(bytes(inner.entity), ['-aes-256-gcm']);
    return decryptedOrKept(asAttachment(pkcs7(ciphertext)), ciphertext, inner.check);
  }
  const signature = stage.cmsSign(bytes(inner.entity), []);
  const entity = clearSigned(inner.entity, signature);
  return {
    entity,
    check(parts, report) {
      inner.check(parts, report);
      // A signature that the gateway verified and reported is a protection layer; any other one must survive.
      if (
        hasPart(parts, { content: latin1(signature) }) ||
        /Valid signature|is signed,? by|outside the enc/.test(report)
      )
        return;
      const body = entity.slice(entity.indexOf('\r\n\r\n')).trimEnd();
      assert.ok(
        parts.some((part) => part.type === 'application/octet-stream' && part.content.includes(body)),
        `original of signed ${id}`,
      );
      assert.ok(report.includes(converted.signatureRemoved), `notice for signed ${id}`);
    },
  };
}

const PROTECTIONS: Readonly<Record<string, (entity: Buffer) => string>> = {
  none: latin1,
  'clear-signed': (entity) => clearSigned(latin1(entity), stage.cmsSign(entity, [])),
  'opaque-signed': (entity) => pkcs7(stage.cmsSign(entity)),
  'AES-CBC': (entity) => pkcs7(stage.cmsEncrypt(entity)),
  'signed, AES-CBC': (entity) => pkcs7(stage.cmsEncrypt(pkcs7(stage.cmsSign(entity)))),
  'AES-GCM': (entity) => pkcs7(stage.cmsEncrypt(entity, ['-aes-256-gcm'])),
  OpenPGP: (entity) =>
    pgpEncrypted(stage.gpg(['--armor', '--local-user', bob, '--sign', '--encrypt'], entity)),
};

/** What a next hop without BINARYMIME receives. */
async function deliver(version: MessageVersion, isBinary: boolean): Promise<Buffer> {
  const copy = { decrypt: true, verify: { tagSubject: false }, protection: UNPROTECTED, headerEdits: [] };
  const message = { facts: { zone: 'outside', commands: new Set() }, header: { spoolId: 'x', session: {} } };
  const { octets } = await rewriteVersion(
    { version, copy } as unknown as CopyGroup,
    message as unknown as PlannedMail,
    {
      commands: new Set(),
      language: 'en',
      files: [],
      autocrypt: null,
      detachKeys: false,
      allRecipientsInternal: true,
    },
    { keys: { mac: async () => bytes('mac') } } as unknown as PipelinePorts,
  );
  return Buffer.from(
    concatChunks(isBinary ? (toSevenBitForm(octets)?.chunks() ?? assert.fail()) : octets.chunks()),
  );
}

function getParts(wire: Buffer): Part[] {
  const { octets, entity } = parseContent(toOctets(wire)) ?? assert.fail();
  const sliceText = (start: number, end: number): string => latin1(octets.slice(start, end)).trim();
  const parts = [...walkEntities(entity)].map((part) => ({
    type: part.contentType.value,
    name: getFileName(part),
    content:
      part.children.length === 0
        ? latin1(concatChunks(decodedBody(octets, part)))
        : `${sliceText(part.bodyStart, part.preambleEnd)}|${sliceText(part.epilogueStart, part.end)}`,
    isAttachment: getDisposition(part) === 'attachment',
  }));
  const messages = parts.filter(({ name }) => /^decrypted-message.*\.eml$/.test(name));
  return [...parts, ...messages.flatMap(({ content }) => getParts(bytes(content)))];
}

/** Cases that the generator seldom produces. */
const RARE_CASES: [Tree, string][] = [
  [{ kind: 'file', type: 'text/csv', encoding: 'binary', content: 'no line end' }, 'none'],
  [{ kind: 'file', type: 'text/csv', encoding: 'binary', content: 'no line end' }, 'AES-GCM'],
  [{ kind: 'file', type: 'image/png', encoding: '8bit', content: '\0' }, 'clear-signed'],
];

describe('an incoming message', () => {
  it('keeps its files and its structure, or comes with a notice and the original', async () => {
    const protections = fc.constantFrom(...Object.keys(PROTECTIONS));
    await fc.assert(
      fc.property(
        fc.oneof(tree, arbitraryMultipart(tree), arbitraryMultipart(tree)),
        protections,
        async (node, protection) => {
          const built = build(node, 'p');
          const sent = bytes(buildMessage(PROTECTIONS[protection]?.(bytes(built.entity)) ?? assert.fail()));
          const isBinary = /^(?:none|clear-signed)$/.test(protection);
          const { version } = isBinary ? await stage.readBinary(sent) : await stage.read(sent);
          const wire = await deliver(version, isBinary);
          assert.doesNotMatch(
            latin1(wire),
            /\r(?!\n)|(?<!\r)\n|\0|^.{999}/m,
            'SMTP DATA carries it unchanged',
          );
          const parts = getParts(
            wire.subarray(-2).equals(bytes('\r\n')) ? wire : Buffer.concat([wire, bytes('\r\n')]),
          );
          const report =
            /^X-Sealgate-Report: (.*)/m.exec(latin1(wire).replace(/\r\n(?=[ \t])/g, ''))?.[1] ?? '';
          built.check(parts, report);
          // With no conversion and no protected part inside, the tree is the same, part for part.
          if (
            /^ ?converted=|; converted=/m.test(latin1(wire)) ||
            /"(?:signed|encrypted-message|pgp-file)"/.test(JSON.stringify(node))
          )
            return;
          const outline = (entities: readonly Part[]): string[] =>
            entities.map(({ type, name }) => `${type} ${name}`);
          const content = protection === 'clear-signed' ? parts.slice(1, -1) : parts;
          assert.deepEqual(outline(content), outline(getParts(bytes(built.entity))));
        },
      ),
      { seed: 30, numRuns: 150, endOnFailure: true, examples: RARE_CASES },
    );
  });
});
