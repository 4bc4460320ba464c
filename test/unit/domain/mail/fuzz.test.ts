/**
 * Runs mutated real messages through every parser of untrusted mail, and expects only documented results.
 *
 * SEALGATE_FUZZ_SECONDS and SEALGATE_FUZZ_SEED select longer or different runs. A failure prints its message.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseAddressList, parseFrom } from '#domain/formats/address/address-list.ts';
import { prepareForSigning } from '#domain/formats/mime/canonical.ts';
import { inspectForTransport, isSevenBit } from '#domain/formats/mime/findings.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { repairMessage } from '#domain/formats/mime/repair.ts';
import { entityChunks } from '#domain/formats/mime/split-header.ts';
import { totalByteLength } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, parseMime, walkEntities } from '#domain/formats/mime/tree.ts';
import { disarmMessage } from '#domain/mail/disarm/disarm-message.ts';
import { protectHeader } from '#domain/mail/headers/header-protection.ts';
import { restoreHeader } from '#domain/mail/headers/header-restoration.ts';
import { applyEdits } from '#domain/mail/headers/rewrite.ts';
import { buildDsn } from '#domain/mail/notices/dsn.ts';
import { extractMessageProperties } from '#domain/mail/properties.ts';
import { composeSubject } from '#domain/mail/status/compose-subject.ts';
import { stripForgedFields } from '#domain/mail/status/forged-status.ts';
import { cpuMs } from '#test/support/cpu-clock.ts';
import { fixture, fixtureNames, inChunks, joinBytes } from '#test/support/domain/formats/mime/fixture.ts';
import { fuzz, fuzzCases, fuzzSeed, stretch, toTokens } from '#test/support/fault/mutation.ts';

const CASES = 250;
const seed = fuzzSeed(2026);
/** The limit for one message of a few KiB, with a margin for a shared machine. */
const MAIL_MS_MAX = 3_000;

/** mulberry32, so that a seed reproduces its run. */
function seededRandom(start: number): (below: number) => number {
  let state = start >>> 0;
  return (below) => {
    state = (state + 0x6d2b79f5) >>> 0;
    let t = Math.imul(state ^ (state >>> 15), state | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return Math.floor((((t ^ (t >>> 14)) >>> 0) / 4_294_967_296) * below);
  };
}

const TOKENS = [
  '\r\n', '\n', '\r', '\r\n\r\n', '--', '\u0000', '\u00ff', '"', '(', ')', '<', '>', '@', ';', ':', '=', '=?utf-8?q?', '?=', ' ', '\t', ',', '\\',
  'Content-Type: multipart/mixed; boundary=b\r\n', 'Content-Type: message/rfc822\r\n\r\n', 'Content-Transfer-Encoding: base64\r\n',
  'Content-Transfer-Encoding: quoted-printable\r\n', 'From: a@b.example\r\n', 'Subject: [encrypted]\r\n', 'hp="cipher"', '; charset=utf-16', '<img src=',
]; // biome-ignore format: a list

function mutate(messages: readonly Buffer[], random: (below: number) => number): Buffer {
  let bytes: Buffer = Buffer.from(messages[random(messages.length)]!);
  for (let n = 1 + random(6); n > 0; n -= 1) {
    const start = random(bytes.length + 1);
    const end = Math.min(bytes.length, start + random(200));
    const other = messages[random(messages.length)]!;
    const from = random(other.length);
    const inserted = [
      () => Buffer.from(TOKENS[random(TOKENS.length)]!, 'latin1'),
      () => Buffer.concat([bytes.subarray(start, end), bytes.subarray(start, end)]),
      () => other.subarray(from, from + random(300)),
      () => Buffer.from([random(256)]),
      () => Buffer.alloc(0),
    ][random(5)]!();
    bytes = Buffer.concat([
      bytes.subarray(0, start),
      inserted,
      bytes.subarray(random(3) === 0 ? start : end),
    ]);
  }
  return bytes;
}

/** Runs each parser and rewriter once, and asserts the invariants of their results. */
function exercise(bytes: Buffer, octets: Octets): void {
  const result = parseMime(octets);
  if (result.kind === 'failed') {
    assert.equal(result.name, 'too-complex');
    return;
  }
  const root: MimeEntity = result.value;
  for (const entity of walkEntities(root)) {
    totalByteLength(decodedBody(octets, entity));
    for (const field of entity.header.fields) parseAddressList(field.value);
  }
  parseFrom(root.header.fields);
  extractMessageProperties(octets, root);
  assert.deepEqual(joinBytes(applyEdits(octets, root.header, [])), bytes);
  for (const purpose of ['smime', 'openpgp'] as const) {
    const prepared = prepareForSigning(octets, root, purpose);
    const { inner, outer, sevenBit } = protectHeader(root, prepared.encoding, true, 'hidden');
    const part = joinBytes(entityChunks(inner, prepared.body()));
    if (sevenBit && prepared.sevenBit) assert.ok(isSevenBit(inspectForTransport([part])));
    const inside = parseMime(toOctets(part));
    const outside = parseMime(toOctets(outer));
    if (inside.kind === 'continue' && outside.kind === 'continue')
      restoreHeader(outside.value.header, inside.value, []);
  }
  const repaired = repairMessage(octets, root, () => 'new');
  if (repaired !== null) parseMime(repaired);
  const stripForged = (entity: typeof root) => [
    ...stripForgedFields(entity),
    ...composeSubject(entity.header, { removeTags: 'forged' }),
  ];
  const cleaned = joinBytes(applyEdits(octets, root.header, stripForged(root)));
  const reparsed = parseMime(toOctets(cleaned));
  if (reparsed.kind === 'continue') assert.equal(stripForged(reparsed.value).length, 0);
  const disarmed = disarmMessage(octets, root);
  if (disarmed !== null)
    assert.doesNotMatch(joinBytes(disarmed.chunks).toString('latin1', 0, 200), /^\s*<script/);
  const report = buildDsn({
    kind: 'failed', reportingMta: 'g.example', sender: 'a@b.example', envid: null, arrivalMs: 0, nowMs: 0, messageId: '<a@b>', boundary: 'b',
    recipients: [], original: root.header,
  }); // biome-ignore format: facts
  assert.ok(isSevenBit(inspectForTransport(report)));
}

describe('parsers of untrusted mail', () => {
  it(`give documented results for mutated messages (seed ${seed})`, () => {
    const random = seededRandom(seed);
    const corpus = fixtureNames.map(fixture);
    const messages = [...corpus];
    for (const n of fuzzCases(CASES, 1 / 2)) {
      const bytes = mutate(messages, random);
      const started = cpuMs();
      try {
        exercise(bytes, n % 4 === 0 ? inChunks(bytes, 1 + random(97)) : toOctets(bytes));
        assert.ok(cpuMs() - started < MAIL_MS_MAX, 'too slow');
      } catch (error) {
        throw new Error(`mail ${n} of seed ${seed}, base64: ${bytes.toString('base64')}`, { cause: error });
      }
      // Some mutants are mutated further, up to a limit on number and size.
      if (n % 10 === 0 && bytes.length < 20_000 && messages.length < corpus.length * 3) messages.push(bytes);
    }
  });

  it(`stay within their time limit if a piece is repeated many times (seed ${seed})`, () =>
    fuzz({
      cases: 5,
      share: 1 / 2,
      seed,
      corpus: fixtureNames.map(fixture),
      tokens: toTokens(...TOKENS),
      mutators: [stretch],
      feed: (input) => exercise(input, toOctets(input)),
    }));
});
