/** The LDAP protocol at the byte level: what no well-behaved client sends, and what a slow or hostile one does. */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { setImmediate as breath } from 'node:timers/promises';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { BerCursor } from '#node/formats/crypto/asn1/ber-reader.ts';
import {
  boolean,
  type Der,
  encodeDer,
  enumerated,
  integer,
  octetString,
  sequence,
  tlv,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { peekMessageSize, readMessage } from '#node/partners/key-server/ldap/message.ts';
import { createDirectorySearch } from '#node/partners/key-server/ldap/search.ts';
import { START_TLS } from '#node/partners/key-server/ldap/server-entries.ts';
import type { PublicKeysPort, PublishedUser } from '#node/partners/key-server/lookup/port.ts';
import { fuzz, fuzzSeed } from '#test/support/fault/mutation.ts';
import {
  type RunningDirectory,
  runningDirectory,
} from '#test/support/node/partners/key-server/ldap/running-directory.ts';

const ALICE: PublishedUser = {
  address: 'alice@example.org',
  name: 'Alice',
  certificates: [{ der: Buffer.from('der'), chain: [] }],
  openPgp: null,
};
const keys: PublicKeysPort = {
  findByAddress: async ({ address }) => (address === ALICE.address ? ALICE : null),
  findByWebKeyName: async () => null,
  findByKeyId: async () => null,
  isPublished: async () => true,
  domainKeyDocument: async () => null,
  branding: async () => null,
  listCas: async () => null,
};

// RFC 4511 §4.2 to §4.12, and §4.1.9.
const REQUEST = { bind: 0x60, unbind: 0x42, search: 0x63, extended: 0x77, unassigned: 0x7e };
const SEARCH_ENTRY = 0x64;
const RESPONSE_NAMES: Record<number, string> = { 97: 'bind', 101: 'search', 120: 'extended' };
const RESULT_NAMES: Record<number, string> = {
  0: 'success',
  2: 'protocolError',
  7: 'authMethodNotSupported',
};

const text = (value: string): Der => octetString(Buffer.from(value));
const context = (number: number, ...parts: Der[]): Der => tlv(0xa0 | number, ...parts);
const message = (id: number, operation: Der): Buffer => encodeDer(sequence(integer(id), operation));
const mailEquals = (value: string): Der => context(3, text('mail'), text(value));
const search = (id: number, filter: Der): Buffer => {
  const scope = [enumerated(2), enumerated(0)];
  const limits = [integer(0), integer(0)];
  return message(id, tlv(REQUEST.search, text(''), ...scope, ...limits, boolean(false), filter, sequence()));
};
const startTls = message(7, tlv(REQUEST.extended, tlv(0x80, Buffer.from(START_TLS))));

/** The types and results of the responses, until the server closes the connection. */
function readResponses(port: number, pieces: readonly Buffer[]): Promise<string[]> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1');
    let bytes = Buffer.alloc(0);
    socket.on('data', (piece) => {
      bytes = Buffer.concat([bytes, piece]);
    });
    socket.on('error', reject);
    socket.on('close', () => resolve(describeResponses(bytes)));
    socket.setNoDelay(true);
    for (const piece of pieces) socket.write(piece);
  });
}

function describeResponses(bytes: Buffer): string[] {
  const summaries: string[] = [];
  for (let rest = bytes; rest.length > 0; rest = rest.subarray(peekMessageSize(rest) ?? rest.length)) {
    const parts = new BerCursor(rest).sequence();
    parts.number();
    const operation = parts.next();
    const isEntry = operation.tag === SEARCH_ENTRY;
    summaries.push(
      isEntry
        ? 'entry'
        : `${RESPONSE_NAMES[operation.tag]}: ${RESULT_NAMES[operation.children().next().number()]}`,
    );
  }
  return summaries;
}

describe('the LDAP protocol', () => {
  let directory: RunningDirectory;
  before(async () => {
    directory = await runningDirectory(keys);
  });
  after(() => directory?.stop());
  const unbind = message(9, tlv(REQUEST.unbind));
  const sendRequests = (...pieces: Buffer[]): Promise<string[]> => readResponses(directory.port, pieces);

  it('accepts fragmented and pipelined messages, and answers them in order', async () => {
    const pipelined = Buffer.concat([
      search(1, mailEquals('alice@example.org')),
      search(2, mailEquals('bob@example.org')),
      unbind,
    ]);
    const expected = ['entry', 'search: success', 'search: success'];
    assert.deepEqual(await sendRequests(pipelined), expected);
    assert.deepEqual(await sendRequests(...[...pipelined].map((byte) => Buffer.of(byte))), expected);
  });

  it('disconnects a client that does not speak LDAP', async () => {
    const deep = Array.from({ length: 100 }).reduce<Der>(
      (inside) => context(2, inside),
      mailEquals('a@b.example'),
    );
    const invalidInputs = {
      HTTP: Buffer.from('GET / HTTP/1.1\r\n\r\n'),
      'a message of 2 GB': Buffer.from('3084ffffffff', 'hex'),
      'a message without an end': Buffer.from('3080020101', 'hex'),
      'an unknown operation': message(1, tlv(REQUEST.unassigned)),
      'message ID 0, which is reserved for the server': message(
        0,
        tlv(REQUEST.bind, integer(3), text(''), tlv(0x80)),
      ),
      'deeply nested filters': search(1, deep),
      'a filter of an unknown type': search(1, context(12)),
    };
    for (const [what, bytes] of Object.entries(invalidInputs))
      assert.deepEqual(await sendRequests(bytes), ['extended: protocolError'], what);
  });

  it('supports neither SASL passwords nor other extensions', async () => {
    const sasl = message(
      1,
      tlv(REQUEST.bind, integer(3), text(''), context(3, text('PLAIN'), text('\0a\0b'))),
    );
    const whoAmI = message(2, tlv(REQUEST.extended, tlv(0x80, Buffer.from('1.3.6.1.4.1.4203.1.11.3'))));
    assert.deepEqual(await sendRequests(sasl, whoAmI, unbind), [
      'bind: authMethodNotSupported',
      'extended: protocolError',
    ]);
  });

  it('does not treat plaintext sent after StartTLS as encrypted', async () => {
    assert.deepEqual(
      await sendRequests(Buffer.concat([startTls, search(1, mailEquals('alice@example.org'))])),
      ['extended: success'],
    );
  });

  it('closes a connection that is idle or stops in the middle of a request', async (test) => {
    test.mock.timers.enable({ apis: ['setTimeout'] });
    for (const bytes of [unbind.subarray(0, 3), Buffer.alloc(0)]) {
      let isClosed = false;
      const responses = sendRequests(bytes).finally(() => {
        isClosed = true;
      });
      while (!isClosed) {
        test.mock.timers.tick(1000);
        await breath();
      }
      assert.deepEqual(await responses, []);
    }
  });

  const seed = fuzzSeed(4511);
  it(`survives mutated input, seed ${seed}`, async () => {
    const runSearch = createDirectorySearch(
      { keys, lookUp: async () => ({ kind: 'not-found' as const }) },
      () => true,
    );
    const substringFilter = context(
      4,
      text('mail'),
      sequence(tlv(0x80, Buffer.from('a')), tlv(0x81, Buffer.from('b'))),
    );
    const extensibleFilter = context(
      9,
      tlv(0x82, Buffer.from('mail')),
      tlv(0x83, Buffer.from('a@b.example')),
    );
    const combinedFilter = context(
      0,
      mailEquals('a@b.example'),
      context(1, substringFilter, extensibleFilter, tlv(0x87, Buffer.from('cn'))),
    );
    const bind = message(1, tlv(REQUEST.bind, integer(3), text('cn=x'), tlv(0x80, Buffer.from('secret'))));
    let parsedCount = 0;
    const feed = async (input: Buffer): Promise<void> => {
      try {
        const size = peekMessageSize(input);
        if (size === null || size > input.length) return;
        const { request } = readMessage(input.subarray(0, size));
        parsedCount += 1;
        if (request.kind === 'search') await runSearch(request, '192.0.2.1');
      } catch (error) {
        if (!(error instanceof Asn1Error)) throw error;
      }
    };
    const corpus = [search(1, combinedFilter), bind, startTls, unbind];
    const tokens = ['30', 'a0', '04', '0a', '80', '84ffffffff', '2a', '5c'].map((hex) =>
      Buffer.from(hex, 'hex'),
    );
    await fuzz({ cases: 5000, seed, corpus, tokens, feed });
    assert.ok(parsedCount > 50, `only ${parsedCount} read`);
  });
});
